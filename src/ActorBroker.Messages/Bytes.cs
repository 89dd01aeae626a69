using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Unicode;

namespace ActorBroker.Messages;

/// <summary>
/// The immutable bytes of a key or value. Strings convert using UTF-8, and arrays are copied. Null is different from empty.
/// </summary>
public sealed class Bytes : IEquatable<Bytes>
{
    internal static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private Bytes(ReadOnlyMemory<byte> memory) => Memory = memory;

    public ReadOnlyMemory<byte> Memory { get; }

    /// <exception cref="ArgumentException">The bytes are not valid UTF-8.</exception>
    public string Text => StrictUtf8.GetString(Memory.Span);

    [return: NotNullIfNotNull(nameof(text))]
    public static implicit operator Bytes?(string? text) => text is null ? null : new(StrictUtf8.GetBytes(text));

    [return: NotNullIfNotNull(nameof(bytes))]
    public static implicit operator Bytes?(byte[]? bytes) => bytes is null ? null : new(bytes.ToArray());

    public static bool operator ==(Bytes? left, Bytes? right) => Equals(left, right);

    public static bool operator !=(Bytes? left, Bytes? right) => !Equals(left, right);

    public bool Equals(Bytes? other) => other is not null && Memory.Span.SequenceEqual(other.Memory.Span);

    public override bool Equals(object? obj) => Equals(obj as Bytes);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.AddBytes(Memory.Span);
        return hash.ToHashCode();
    }

    /// <summary>Returns the bytes as text, or in hexadecimal (such as <c>0x00C8</c>) if they are not valid UTF-8.</summary>
    public override string ToString() => Utf8.IsValid(Memory.Span) ? Text : $"0x{Convert.ToHexString(Memory.Span)}";

    /// <summary>Uses bytes that never change, without a copy.</summary>
    internal static Bytes Wrap(ReadOnlyMemory<byte> bytes) => new(bytes);
}
