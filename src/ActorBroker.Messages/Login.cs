namespace ActorBroker.Messages;

/// <summary>Logs in at a listener with SASL, for all actors of this system and until the connection ends. Answered by
/// <see cref="LoggedIn"/>. The message contains the password itself, so the listener should use TLS.</summary>
public sealed record Login(string User, string Password) : Request
{
    public override string ToString() => $"Login {{ Id = {Id}, User = {User} }}";
}

/// <summary>As <see cref="Login"/>, by a token of an identity provider (OAUTHBEARER).</summary>
public sealed record LoginWithToken(string Token) : Request
{
    public override string ToString() => $"LoginWithToken {{ Id = {Id} }}";
}

/// <param name="Lifetime">The login must be repeated within this time, or the subscriptions end. Null: it does not expire.</param>
public sealed record LoggedIn(Guid RequestId, string User, TimeSpan? Lifetime) : Answer(RequestId);
