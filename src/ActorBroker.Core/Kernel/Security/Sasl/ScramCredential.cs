using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Sasl;

namespace ActorBroker.Core.Security.Sasl;

/// <summary>What a broker stores of a user's password for one mechanism (RFC 5802, section 3). The password can't be computed from
/// it.</summary>
internal sealed record ScramCredential(
    ScramMechanism Mechanism, int Iterations, ImmutableArray<byte> Salt, ImmutableArray<byte> StoredKey, ImmutableArray<byte> ServerKey)
{
    public static ScramCredential Of(
        ScramMechanism mechanism, string password, ReadOnlySpan<byte> salt, int iterations = ScramHash.MinIterations) =>
        OfSalted(mechanism, ScramHash.SaltedPassword(mechanism, password, salt, iterations), salt, iterations);

    public static ScramCredential OfSalted(
        ScramMechanism mechanism, ReadOnlySpan<byte> saltedPassword, ReadOnlySpan<byte> salt, int iterations) => new(
        mechanism, iterations, [.. salt],
        [.. ScramHash.Hash(mechanism, ScramHash.ClientKey(mechanism, saltedPassword))],
        [.. ScramHash.ServerKey(mechanism, saltedPassword)]);

    /// <summary>True if this is the password. The check is as slow as <see cref="ScramHash.SaltedPassword"/>, whatever the result
    /// is.</summary>
    public bool Matches(string password) => CryptographicOperations.FixedTimeEquals(
        Of(Mechanism, password, Salt.AsSpan(), Iterations).StoredKey.AsSpan(), StoredKey.AsSpan());

    /// <summary>Omits the keys, so that logs may show the text.</summary>
    public override string ToString() => $"{ScramHash.NameOf(Mechanism)}, {Iterations} iterations";
}

/// <summary>Credentials of users that do not exist. Each looks the same every time and like that of a real user, and no password matches
/// it. So a client can't find out which users exist.</summary>
/// <param name="secret">A secret that only the brokers know.</param>
/// <param name="real">The credentials of all users. Decoys have the same numbers of iterations and kinds of salt, in the same
/// proportions.</param>
internal sealed class DecoyCredentials(byte[] secret, IEnumerable<ScramCredential> real)
{
    /// <summary>The key of a random credential in the metadata. Its <see cref="ScramCredential.StoredKey"/> is the secret that all brokers
    /// share. No user can have the empty name.</summary>
    public static readonly (string User, ScramMechanism Mechanism) SecretKey = ("", ScramMechanism.Sha256);

    private const string Base36 = "0123456789abcdefghijklmnopqrstuvwxyz";

    private static readonly Shape[] Default = [new(ScramHash.MinIterations, ScramHash.SaltBytes, IsText: false)];

    /// <summary>The shapes of the real credentials. They are sorted, so that a new user changes few decoys.</summary>
    private readonly Dictionary<ScramMechanism, Shape[]> _shapes = real.GroupBy(each => each.Mechanism, Shape.Of).ToDictionary(
        shapes => shapes.Key, shapes => shapes.OrderBy(each => (each.Iterations, each.SaltBytes, each.IsText)).ToArray());

    /// <param name="IsText">True if the salt consists of digits and letters, as the salts of Kafka's tools do.</param>
    private readonly record struct Shape(int Iterations, int SaltBytes, bool IsText)
    {
        public static Shape Of(ScramCredential credential) =>
            new(credential.Iterations, credential.Salt.Length, credential.Salt.All(each => Base36.Contains((char)each)));
    }

    public ScramCredential Of(string user, ScramMechanism mechanism)
    {
        var shapes = _shapes.GetValueOrDefault(mechanism, Default);
        var place = BinaryPrimitives.ReadUInt32BigEndian(Derive("shape", user, mechanism));
        var (iterations, saltBytes, isText) = shapes[(int)(((ulong)place * (ulong)shapes.Length) >> 32)];
        var salt = SaltOf(secret, user, mechanism, saltBytes);
        return new(
            mechanism, iterations, isText ? [.. salt.Select(each => (byte)Base36[each % Base36.Length])] : [.. salt],
            [.. Derive("stored", user, mechanism)], [.. Derive("server", user, mechanism)]);
    }

    /// <summary>Returns the same salt for a user every time.</summary>
    public static byte[] SaltOf(byte[] secret, string user, ScramMechanism mechanism, int bytes = ScramHash.SaltBytes)
    {
        const int maxInfoBytes = 1024; // OpenSSL refuses a longer info, and an unauthenticated client chooses the name.
        var info = Encoding.UTF8.GetBytes($"salt {mechanism} {user}");
        return HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, bytes, info: info.Length > maxInfoBytes ? SHA256.HashData(info) : info);
    }

    private byte[] Derive(string purpose, string user, ScramMechanism mechanism) =>
        ScramHash.Hmac(mechanism, secret, Encoding.UTF8.GetBytes($"{purpose} {user}"));
}
