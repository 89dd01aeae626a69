namespace ActorBroker.Messages;

/// <summary>Logs in at a listener with SASL, for all actors of this system and until the connection ends. The answer is
/// <see cref="LoggedIn"/>. The message contains the password itself, so the listener should use TLS.</summary>
public sealed record Login(string User, string Password) : Request
{
    public override string ToString() => $"Login {{ Id = {Id}, User = {User} }}";
}

/// <summary>Logs in like <see cref="Login"/>, but with a token of an identity provider (OAUTHBEARER).</summary>
public sealed record LoginWithToken(string Token) : Request
{
    public override string ToString() => $"LoginWithToken {{ Id = {Id} }}";
}

/// <param name="Lifetime">The time within which the login must be repeated, or else the subscriptions end. Null means that it does not
/// expire.</param>
public sealed record LoggedIn(Guid RequestId, string User, TimeSpan? Lifetime) : Answer(RequestId);
