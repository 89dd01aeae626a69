using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Protocol.Sasl;

/// <summary>The client's side of SCRAM (RFC 5802).</summary>
/// <param name="nonce">A random text without commas.</param>
internal sealed class ScramClient(ScramMechanism mechanism, string user, string password, string nonce) : ISaslClient
{
    private const string Binding = "n,,";

    /// <summary>A server could occupy the client for hours by a large number.</summary>
    private const int MaxIterations = 1_000_000;

    private readonly string _first = $"n={ScramMessage.Escape(user)},r={nonce}";
    private byte[]? _signature;
    private int _step;

    public byte[]? Next(ReadOnlySpan<byte> challenge)
    {
        switch (_step++)
        {
            case 0: return Encoding.UTF8.GetBytes(Binding + _first);
            case 1: return Prove(challenge);
            default:
                if (ScramMessage.Bytes(ScramMessage.Parse(challenge)[0, 'v']) is not { } signature
                    || !CryptographicOperations.FixedTimeEquals(signature, _signature))
                    throw new SaslException("The server failed to prove that it knows the user's password.");
                return null;
        }
    }

    private byte[] Prove(ReadOnlySpan<byte> challenge)
    {
        var message = ScramMessage.Parse(challenge);
        if (message[0, 'r'] is not { } both || !both.StartsWith(nonce, StringComparison.Ordinal) || both.Length == nonce.Length
            || ScramMessage.Bytes(message[1, 's']) is not { } salt
            || !int.TryParse(message[2, 'i'], NumberStyles.None, CultureInfo.InvariantCulture, out var iterations)
            || iterations is < 1 or > MaxIterations)
            throw new SaslException("The server sent an invalid SCRAM response.");
        var salted = ScramHash.SaltedPassword(mechanism, password, salt, iterations);
        var proof = ScramHash.ClientKey(mechanism, salted);
        var last = $"c={Convert.ToBase64String(Encoding.UTF8.GetBytes(Binding))},r={both}";
        var signed = $"{_first},{Encoding.UTF8.GetString(challenge)},{last}";
        ScramHash.Xor(proof, ScramHash.Hmac(mechanism, ScramHash.Hash(mechanism, proof), signed));
        _signature = ScramHash.Hmac(mechanism, ScramHash.ServerKey(mechanism, salted), signed);
        return Encoding.UTF8.GetBytes($"{last},p={Convert.ToBase64String(proof)}");
    }
}
