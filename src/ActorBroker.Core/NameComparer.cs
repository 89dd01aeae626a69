using System.Text;
using ActorBroker.Protocol;

namespace ActorBroker.Core;

/// <summary>Compares strings ordinally, with the hash codes of <see cref="StableHash"/>. Dictionaries with it also find ASCII names by
/// the UTF-8 of a request.</summary>
internal sealed class NameComparer : IEqualityComparer<string>, IAlternateEqualityComparer<ReadOnlySpan<byte>, string>
{
    public static NameComparer Instance { get; } = new();

    public bool Equals(string? x, string? y) => string.Equals(x, y, StringComparison.Ordinal);

    public bool Equals(ReadOnlySpan<byte> alternate, string other) => Ascii.Equals(alternate, other);

    public int GetHashCode(string obj) => StableHash.Of(obj);

    public int GetHashCode(ReadOnlySpan<byte> alternate) => StableHash.Of(alternate);

    public string Create(ReadOnlySpan<byte> alternate) => Encoding.UTF8.GetString(alternate);
}
