using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.Serialization;
using System.Text.Unicode;

namespace ActorBroker.Client;

/// <summary>
/// A record key, stored as bytes. Strings convert implicitly using UTF-8; other types require a serializer. A null key is different from an
/// empty key.
/// </summary>
[DataContract] // Akka's default serializer needs these attributes for a record that is sent to an actor in another process.
public sealed class RecordKey : IEquatable<RecordKey>
{
    [DataMember(Name = "bytes")]
    private readonly byte[] _bytes;

    /// <param name="bytes">The bytes to copy into the key.</param>
    public RecordKey(byte[] bytes) : this((bytes ?? throw new ArgumentNullException(nameof(bytes))).AsSpan())
    {
    }

    internal RecordKey(ReadOnlySpan<byte> bytes) => _bytes = bytes.ToArray();

    private RecordKey(string text) => _bytes = Serializers.StrictUtf8.GetBytes(text);

    public ReadOnlyMemory<byte> Bytes => _bytes;

    /// <summary>The key as text.</summary>
    /// <exception cref="ArgumentException">The bytes are not valid UTF-8.</exception>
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

    /// <summary>Returns the bytes as text, or in hexadecimal (such as <c>0x00C8</c>) if they are not valid UTF-8.</summary>
    public override string ToString() => Utf8.IsValid(_bytes) ? Text : $"0x{Convert.ToHexString(_bytes)}";
}
