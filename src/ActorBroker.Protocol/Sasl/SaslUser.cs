using System.Security.Cryptography;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Protocol.Sasl;

/// <summary>The name and password with which a client logs in at brokers, or a broker at others.</summary>
/// <param name="Mechanism">The mechanism is PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER.</param>
/// <param name="Name">The name is empty with OAUTHBEARER, because the token has the name.</param>
/// <param name="Password">With OAUTHBEARER this is the token.</param>
internal sealed record SaslUser(string Mechanism, string Name, string Password)
{
    /// <param name="choose">Sends the request and waits for its response, as does <paramref name="authenticate"/>.</param>
    /// <returns>The time after which the client must repeat the login, or null if it need not.</returns>
    /// <exception cref="SaslException">The broker refuses the login.</exception>
    public async Task<TimeSpan?> LogInAsync(
        Func<SaslHandshakeRequest, Task<SaslHandshakeResponse>> choose,
        Func<SaslAuthenticateRequest, Task<SaslAuthenticateResponse>> authenticate)
    {
        var chosen = await choose(new(Mechanism)).ConfigureAwait(false);
        if (chosen.ErrorCode != ErrorCode.None)
            throw new SaslException(chosen.ErrorCode, chosen.ErrorCode == ErrorCode.IllegalSaslState
                ? "The listener does not use SASL authentication. Set security.protocol to PLAINTEXT or SSL."
                : $"The listener does not support {Mechanism}. Enabled mechanisms: {string.Join(", ", chosen.Mechanisms)}.");
        ISaslClient client = ScramHash.Parse(Mechanism) is not ScramMechanism.Unknown and var scram
            ? new ScramClient(scram, Name, Password, Convert.ToBase64String(RandomNumberGenerator.GetBytes(24)))
            : Mechanism == OAuthBearerClient.Mechanism ? new OAuthBearerClient(Password) : new PlainClient(Name, Password);
        var answer = new SaslAuthenticateResponse(ErrorCode.None, null, []);
        while (client.Next(answer.AuthBytes) is { } token)
        {
            answer = await authenticate(new(token)).ConfigureAwait(false);
            if (answer.ErrorCode != ErrorCode.None)
                throw new SaslException(answer.ErrorCode, answer.ErrorMessage ?? "Authentication failed.");
        }
        return answer.SessionLifetimeMs > 0 ? TimeSpan.FromMilliseconds(answer.SessionLifetimeMs) : null;
    }

    public override string ToString() => $"{Name} via {Mechanism}"; // The text must not have the password.
}
