namespace ActorBroker.Client.Connections;

/// <summary>The broker has closed a connection without a login at its first request. If that happens several times, the client has the
/// wrong <c>security.protocol</c>.</summary>
internal sealed class FirstRequestException() : IOException($"the broker closed it at the first request. {Advice}")
{
    public const string Advice = "Does it use TLS, or need a login (security.protocol)? Does the client need a certificate?";
}
