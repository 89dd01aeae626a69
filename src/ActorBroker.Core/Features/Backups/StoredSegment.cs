using System.Globalization;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Backups;

/// <summary>An object with consecutive batches of one partition, in the format of a log segment. Its name says everything about it, so a
/// listing serves as an index, and two objects with the same name have the same content.</summary>
/// <param name="Generation">See <see cref="SegmentChain.Generation"/>.</param>
/// <param name="From">The partition had no other records from this offset to <paramref name="To"/>.</param>
/// <param name="To">The exclusive end.</param>
/// <param name="Previous">The checksum of the segment that ends at <paramref name="From"/>, or 0 for the first of a chain.</param>
/// <param name="Checksum">The CRC-32C of the content, continued from <paramref name="Previous"/>. Unlike the CRCs of the batches, it also
/// covers their offsets and their number.</param>
internal sealed record StoredSegment(long Generation, Offset From, Offset To, uint Previous, uint Checksum)
{
    public string Name => string.Create(
        CultureInfo.InvariantCulture, $"{Generation:D13}-{From.Value:D20}-{To.Value:D20}-{Previous:x8}-{Checksum:x8}.log");

    /// <returns>Null if the name is not that of a segment.</returns>
    public static StoredSegment? Parse(string name)
    {
        var invariant = CultureInfo.InvariantCulture;
        if (name.Split('-', '.') is not [var a, var b, var c, var d, var e, "log"]
            || !long.TryParse(a, NumberStyles.None, invariant, out var generation)
            || !long.TryParse(b, NumberStyles.None, invariant, out var from) || !long.TryParse(c, NumberStyles.None, invariant, out var to)
            || !uint.TryParse(d, NumberStyles.AllowHexSpecifier, invariant, out var previous)
            || !uint.TryParse(e, NumberStyles.AllowHexSpecifier, invariant, out var checksum))
            return null;
        var segment = new StoredSegment(generation, new(from), new(to), previous, checksum);
        return from < to && segment.Name == name ? segment : null;
    }

    public bool Matches(ReadOnlySpan<byte> content) => Crc32C.Append(Previous, content) == Checksum;
}
