using System.Text;

namespace ActorBroker.Core.Security.Sasl;

/// <summary>OAUTHBEARER (RFC 7628): the client sends a token that an identity provider has signed.</summary>
/// <param name="check">Checks a token.</param>
internal sealed class OAuthBearerServer(Func<string, SaslStep> check) : ISaslServer
{
    private const char Separator = '\u0001';

    private static readonly byte[] InvalidToken = "{\"status\":\"invalid_token\"}"u8.ToArray();

    private SaslStep.Refused? _refused;

    /// <remarks>The client must confirm a refusal by another token, and then gets the error.</remarks>
    public SaslStep Next(ReadOnlySpan<byte> token)
    {
        if (_refused is not null) return _refused;
        var step = Encoding.UTF8.GetString(token).Split(Separator) is [['n' or 'y', ',', .. var actingAs], .. var values]
            && Array.Find(values, value => value.StartsWith("auth=Bearer ", StringComparison.OrdinalIgnoreCase)) is { } found
            ? Check(found["auth=Bearer ".Length..].Trim(), actingAs.TrimEnd(','))
            : new SaslStep.Refused("malformed OAUTHBEARER message");
        if (step is not SaslStep.Refused refused) return step;
        _refused = refused;
        return new SaslStep.Continue(InvalidToken);
    }

    private SaslStep Check(string token, string actingAs) =>
        check(token) is var step && step is SaslStep.Accepted accepted && actingAs.Length > 0 && actingAs != $"a={accepted.User}"
            ? new SaslStep.Refused($"'{accepted.User}' is not allowed to act as another user")
            : step;
}
