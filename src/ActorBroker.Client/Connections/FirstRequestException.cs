namespace ActorBroker.Client.Connections;

/// <summary>The broker has closed a connection without a login at its first request. If that happens several times, the client has the
/// wrong <c>security.protocol</c>.</summary>
internal sealed class FirstRequestException() : IOException($"closed by the broker on the first request. {Advice}")
{
    public const string Advice =
        "Check whether the listener requires TLS, SASL authentication (security.protocol) or a client certificate.";
}
