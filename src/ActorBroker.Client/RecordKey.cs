using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.Serialization;
using System.Text.Unicode;

namespace ActorBroker.Client;

/// <summary>The key of a record, which is a sequence of bytes. A string converts to a key by UTF-8, and a serializer converts any other
/// type. A record without a key has null, which differs from an empty key.</summary>
[DataContract] // Akka's default serializer needs these attributes for a record that is sent to an actor in another process.
public sealed class RecordKey : IEquatable<RecordKey>
{
    [DataMember(Name = "bytes")]
    private readonly byte[] _bytes;

    /// <param name="bytes">The bytes, which the key copies.</param>
    public RecordKey(byte[] bytes) : this((bytes ?? throw new ArgumentNullException(nameof(bytes))).AsSpan())
    {
    }

    internal RecordKey(ReadOnlySpan<byte> bytes) => _bytes = bytes.ToArray();

    private RecordKey(string text) => _bytes = Serializers.StrictUtf8.GetBytes(text);

    public ReadOnlyMemory<byte> Bytes => _bytes;

    /// <summary>The key as text.</summary>
    /// <exception cref="ArgumentException">The bytes are not UTF-8.</exception>
    public string Text => Serializers.StrictUtf8.GetString(_bytes);

    [return: NotNullIfNotNull(nameof(text))]
    public static implicit operator RecordKey?(string? text) => text is null ? null : new(text);

    [return: NotNullIfNotNull(nameof(bytes))]
    public static implicit operator RecordKey?(byte[]? bytes) => bytes is null ? null : new(bytes);

    public static bool operator ==(RecordKey? left, RecordKey? right) => Equals(left, right);

    public static bool operator !=(RecordKey? left, RecordKey? right) => !Equals(left, right);

    /// <summary>Creates a key with a serializer, such as <see cref="Serializers.BigEndianInt32"/>.</summary>
    public static RecordKey Of<TKey>(TKey key, ISerializer<TKey> serializer)
    {
        var bytes = new ArrayBufferWriter<byte>();
        serializer.Serialize(key, bytes);
        return new(bytes.WrittenSpan);
    }

    /// <summary>Deserializes the key.</summary>
    public TKey As<TKey>(ISerializer<TKey> serializer) => serializer.Deserialize(_bytes);

    public bool Equals(RecordKey? other) => other is not null && _bytes.AsSpan().SequenceEqual(other._bytes);

    public override bool Equals(object? obj) => Equals(obj as RecordKey);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.AddBytes(_bytes);
        return hash.ToHashCode();
    }

    /// <summary>Returns the text of the key, or its bytes as in <c>0x000000C8</c> if they are not UTF-8.</summary>
    public override string ToString() => Utf8.IsValid(_bytes) ? Text : $"0x{Convert.ToHexString(_bytes)}";
}
