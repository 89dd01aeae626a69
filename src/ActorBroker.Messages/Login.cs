namespace ActorBroker.Messages;

/// <summary>
/// Authenticates on a SASL listener, on behalf of all actors in this system, for the lifetime of the connection. The response is
/// <see cref="LoggedIn"/>. The password is sent in plain text, so the listener should use TLS.
/// </summary>
public sealed record Login(string User, string Password) : Request
{
    public override string ToString() => $"Login {{ Id = {Id}, User = {User} }}";
}

/// <summary>Authenticates like <see cref="Login"/>, but with a token from an identity provider (OAUTHBEARER).</summary>
public sealed record LoginWithToken(string Token) : Request
{
    public override string ToString() => $"LoginWithToken {{ Id = {Id} }}";
}

/// <param name="Lifetime">The time within which the client must reauthenticate to keep its subscriptions, or null if the session does not
/// expire.</param>
public sealed record LoggedIn(Guid RequestId, string User, TimeSpan? Lifetime) : Response(RequestId);
