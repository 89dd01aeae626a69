using System.Security.Cryptography;
using System.Text;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Protocol.Sasl;

/// <summary>The functions of SCRAM (RFC 5802, section 2.2) with the hash of a mechanism.</summary>
internal static class ScramHash
{
    /// <summary>These are Kafka's limits (KIP-554).</summary>
    public const int MinIterations = 4096, MaxIterations = 16384;

    /// <summary>The length of the salts that ActorBroker creates.</summary>
    public const int SaltBytes = 16;

    /// <summary>The name of the mechanism in SASL.</summary>
    public static string NameOf(ScramMechanism mechanism) => mechanism == ScramMechanism.Sha512 ? "SCRAM-SHA-512" : "SCRAM-SHA-256";

    /// <summary>Returns <see cref="ScramMechanism.Unknown"/> for the name of another mechanism.</summary>
    public static ScramMechanism Parse(string name) => name switch
    {
        "SCRAM-SHA-256" => ScramMechanism.Sha256,
        "SCRAM-SHA-512" => ScramMechanism.Sha512,
        _ => ScramMechanism.Unknown,
    };

    public static int LengthOf(ScramMechanism mechanism) => mechanism == ScramMechanism.Sha512 ? 64 : 32;

    public static byte[] Hash(ScramMechanism mechanism, ReadOnlySpan<byte> data) =>
        mechanism == ScramMechanism.Sha512 ? SHA512.HashData(data) : SHA256.HashData(data);

    public static byte[] Hmac(ScramMechanism mechanism, ReadOnlySpan<byte> key, ReadOnlySpan<byte> data) =>
        mechanism == ScramMechanism.Sha512 ? HMACSHA512.HashData(key, data) : HMACSHA256.HashData(key, data);

    public static byte[] Hmac(ScramMechanism mechanism, ReadOnlySpan<byte> key, string data) =>
        Hmac(mechanism, key, Encoding.UTF8.GetBytes(data));

    /// <summary>Computes Hi(password, salt, iterations). That is slow on purpose: 4096 iterations take about a millisecond.</summary>
    public static byte[] SaltedPassword(ScramMechanism mechanism, string password, ReadOnlySpan<byte> salt, int iterations) =>
        Rfc2898DeriveBytes.Pbkdf2(Encoding.UTF8.GetBytes(password), salt, iterations, AlgorithmOf(mechanism), LengthOf(mechanism));

    public static byte[] ClientKey(ScramMechanism mechanism, ReadOnlySpan<byte> saltedPassword) =>
        Hmac(mechanism, saltedPassword, "Client Key");

    public static byte[] ServerKey(ScramMechanism mechanism, ReadOnlySpan<byte> saltedPassword) =>
        Hmac(mechanism, saltedPassword, "Server Key");

    public static void Xor(Span<byte> target, ReadOnlySpan<byte> other)
    {
        for (var i = 0; i < target.Length; i++) target[i] ^= other[i];
    }

    private static HashAlgorithmName AlgorithmOf(ScramMechanism mechanism) =>
        mechanism == ScramMechanism.Sha512 ? HashAlgorithmName.SHA512 : HashAlgorithmName.SHA256;
}
