using System.Text;

namespace ActorBroker.Core.Security.Sasl;

/// <summary>PLAIN (RFC 4616): one token with user and password.</summary>
/// <param name="matches">Checks the password of a user. It must take the same time for an unknown user.</param>
internal sealed class PlainServer(Func<string, string, bool> matches) : ISaslServer
{
    public SaslStep Next(ReadOnlySpan<byte> token)
    {
        if (Encoding.UTF8.GetString(token).Split('\0') is not [var actingAs, var user, var password] || user.Length == 0)
            return new SaslStep.Refused("malformed PLAIN message");
        if (actingAs.Length > 0 && actingAs != user) return new SaslStep.Refused($"'{user}' is not allowed to act as another user");
        return matches(user, password)
            ? new SaslStep.Accepted(user, [])
            : new SaslStep.Refused($"unknown user '{user}' or incorrect password");
    }
}
