using System.Text;

namespace ActorBroker.Protocol.Sasl;

/// <summary>The client's side of OAUTHBEARER (RFC 7628).</summary>
internal sealed class OAuthBearerClient(string token) : ISaslClient
{
    public const string Mechanism = "OAUTHBEARER";

    private bool _sent;

    public byte[]? Next(ReadOnlySpan<byte> challenge)
    {
        // A challenge is an error, which the client must confirm.
        if (_sent) return challenge.IsEmpty ? null : [1];
        _sent = true;
        return Encoding.UTF8.GetBytes($"n,,\u0001auth=Bearer {token}\u0001\u0001");
    }
}
