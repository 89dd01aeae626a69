using System.Buffers.Binary;

namespace ActorBroker.Schemas;

/// <summary>Identifies the schema of a key or value, in Confluent's wire format: byte 0 and a big-endian ID, or byte 1 and a GUID. These
/// bytes either precede the payload, or are the value of a header.</summary>
/// <param name="Number">The ID, or -1 if the schema is identified by <paramref name="Guid"/>.</param>
internal readonly record struct SchemaId(int Number, Guid Guid = default)
{
    // These are constants so that code can use them without loading this assembly.
    public const string KeyHeader = "__key_schema_id";
    public const string ValueHeader = "__value_schema_id";

    private const int NumberBytes = 1 + sizeof(int);
    private const int GuidBytes = 1 + 16;

    public bool IsGuid => Number < 0;

    /// <param name="field">The key or value.</param>
    /// <param name="header">The value of the last <see cref="KeyHeader"/> or <see cref="ValueHeader"/>, or empty if there is none.</param>
    /// <param name="payload">The bytes for <see cref="ParsedSchema"/>. They are a copy only if the header has message indexes.</param>
    /// <returns>False if the field has no schema ID.</returns>
    public static bool TryRead(ReadOnlySpan<byte> field, ReadOnlySpan<byte> header, out SchemaId id, out ReadOnlySpan<byte> payload)
    {
        if (!TryRead(header.IsEmpty ? field : header, out id, out payload)) return false;
        if (!header.IsEmpty) payload = payload.IsEmpty ? field : (byte[])[.. payload, .. field];
        return true;
    }

    /// <param name="rest">The bytes after the ID.</param>
    /// <returns>False if the bytes don't begin with a schema ID.</returns>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out SchemaId id, out ReadOnlySpan<byte> rest)
    {
        if (bytes is [0, < 0x80, _, _, _, ..])
        {
            id = new(BinaryPrimitives.ReadInt32BigEndian(bytes[1..]));
            rest = bytes[NumberBytes..];
            return true;
        }
        var hasGuid = bytes.Length >= GuidBytes && bytes[0] == 1;
        id = hasGuid ? new(-1, new(bytes[1..GuidBytes], bigEndian: true)) : default;
        rest = hasGuid ? bytes[GuidBytes..] : default;
        return hasGuid;
    }

    /// <summary>Returns a key or value that consists of an ID and a payload.</summary>
    public static byte[] Prefix(int number, ReadOnlySpan<byte> payload)
    {
        var bytes = new byte[NumberBytes + payload.Length];
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(1), number);
        payload.CopyTo(bytes.AsSpan(NumberBytes));
        return bytes;
    }

    public override string ToString() => IsGuid ? $"{Guid}" : $"{Number}";
}
