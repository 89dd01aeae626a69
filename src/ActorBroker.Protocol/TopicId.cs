using System.Buffers.Binary;

namespace ActorBroker.Protocol;

/// <summary>
/// A topic ID (KIP-516): 128 random bits. A topic that is deleted and re-created with the same name gets a new ID. The text form is
/// Kafka's: 22 characters of unpadded base64url.
/// </summary>
public readonly record struct TopicId(UInt128 Value)
{
    /// <summary>Represents a missing topic ID, encoded on the wire as sixteen zero bytes.</summary>
    public static readonly TopicId None;

    public bool IsNone => Value == UInt128.Zero;

    /// <summary>Reads the 16 big-endian bytes of the wire.</summary>
    internal static TopicId Read(ReadOnlySpan<byte> bytes) => new(BinaryPrimitives.ReadUInt128BigEndian(bytes));

    /// <summary>Writes the 16 big-endian bytes of the wire.</summary>
    internal void Write(Span<byte> bytes) => BinaryPrimitives.WriteUInt128BigEndian(bytes, Value);

    /// <summary>Reads Kafka's text form, as in <c>partition.metadata</c>.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out TopicId id)
    {
        id = default;
        Span<byte> bytes = stackalloc byte[16];
        if (text.Length != 22 || text.ContainsAny('+', '/')) return false;
        var padded = $"{text}==".Replace('-', '+').Replace('_', '/');
        if (!Convert.TryFromBase64String(padded, bytes, out var written) || written != 16) return false;
        id = Read(bytes);
        return true;
    }

    /// <summary>The bits are random, and the same in each process; see <see cref="StableHash"/>.</summary>
    public override int GetHashCode() => (int)(uint)(Value ^ (Value >> 64));

    public override string ToString()
    {
        Span<byte> bytes = stackalloc byte[16];
        Write(bytes);
        return Convert.ToBase64String(bytes).TrimEnd('=').Replace('+', '-').Replace('/', '_');
    }
}
