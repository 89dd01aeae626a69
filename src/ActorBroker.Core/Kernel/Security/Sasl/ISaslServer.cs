namespace ActorBroker.Core.Security.Sasl;

/// <summary>The server's side of one authentication by a mechanism of SASL (RFC 4422).</summary>
internal interface ISaslServer
{
    /// <summary>Processes the client's next token. The caller stops after <see cref="SaslStep.Accepted"/> or
    /// <see cref="SaslStep.Refused"/>.</summary>
    SaslStep Next(ReadOnlySpan<byte> token);
}

/// <summary>The server's reaction to a token.</summary>
internal abstract record SaslStep
{
    /// <summary>The client must send another token.</summary>
    public sealed record Continue(byte[] Reply) : SaslStep;

    /// <param name="Expires">The time at which the client's proof, such as a token, expires, or null if it never expires.</param>
    public sealed record Accepted(string User, byte[] Reply, DateTimeOffset? Expires = null) : SaslStep;

    /// <param name="Why">The reason for the broker's log. The client must not receive it, because it would reveal which users
    /// exist.</param>
    public sealed record Refused(string Why) : SaslStep;
}
