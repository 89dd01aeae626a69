namespace ActorBroker.Core.Security.Sasl;

/// <summary>The server's side of one authentication by a mechanism of SASL (RFC 4422).</summary>
internal interface ISaslServer
{
    /// <summary>Processes the client's next token. Not called again after <see cref="SaslStep.Accepted"/> or
    /// <see cref="SaslStep.Refused"/>.</summary>
    SaslStep Next(ReadOnlySpan<byte> token);
}

/// <summary>The server's reaction to a token.</summary>
internal abstract record SaslStep
{
    /// <summary>The client must send another token.</summary>
    public sealed record Continue(byte[] Reply) : SaslStep;

    /// <param name="Expires">When the client's proof ends, as that of a token does; null: never.</param>
    public sealed record Accepted(string User, byte[] Reply, DateTimeOffset? Expires = null) : SaslStep;

    /// <param name="Why">For the broker's log. The client must not get it, because it could tell existing users from others.</param>
    public sealed record Refused(string Why) : SaslStep;
}
