using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Journal.Producers;

/// <summary>One batch of a producer in a snapshot, with the producer's state.</summary>
/// <param name="LastSequence">The sequence and <paramref name="LastOffset"/> are -1 if the producer has no batch of this epoch.</param>
/// <param name="OpenTransaction">The first offset of the producer's open transaction.</param>
internal readonly record struct ProducerSnapshotEntry(
    long ProducerId, short ProducerEpoch, int LastSequence, Offset LastOffset, int OffsetDelta, long TimestampMs, int CoordinatorEpoch,
    Offset OpenTransaction);

/// <summary>A <c>.producers</c> file: the state of a log's producers before an offset. It needs no flush, because the batches can replace
/// it.</summary>
internal static class ProducerSnapshot
{
    public static string PathOf(LogPlace place, Offset offset) =>
        Path.Combine(place.Directory, SegmentName.Of(offset, SegmentName.Producers));

    public static void Write(LogPlace place, Offset offset, IReadOnlyList<ProducerSnapshotEntry> entries, bool durable = false)
    {
        var bytes = Envelope.Wrap(EnvelopeKind.Producers, Envelope.Salt(place.Salt, offset.Value), wire => WriteEntries(wire, entries));
        WholeFile.Write(place.Files, PathOf(place, offset), bytes, durable);
    }

    /// <returns>Null if the file is missing or corrupt.</returns>
    public static ProducerSnapshotEntry[]? Read(LogPlace place, Offset offset)
    {
        var salt = Envelope.Salt(place.Salt, offset.Value);
        return Envelope.Read(place.Files, PathOf(place, offset), EnvelopeKind.Producers, salt) is { } bytes ? ReadEntries(bytes) : null;
    }

    /// <summary>Writes the count and the entries, which have the same layout in the snapshots of earlier releases.</summary>
    public static void WriteEntries(WireWriter wire, IReadOnlyList<ProducerSnapshotEntry> entries)
    {
        wire.Int32(entries.Count);
        foreach (var entry in entries)
        {
            wire.Int64(entry.ProducerId);
            wire.Int16(entry.ProducerEpoch);
            wire.Int32(entry.LastSequence);
            wire.Offset(entry.LastOffset);
            wire.Int32(entry.OffsetDelta);
            wire.Int64(entry.TimestampMs);
            wire.Int32(entry.CoordinatorEpoch);
            wire.Offset(entry.OpenTransaction);
        }
    }

    public static ProducerSnapshotEntry[] ReadEntries(ReadOnlySpan<byte> bytes)
    {
        var wire = new WireReader(bytes);
        var entries = new ProducerSnapshotEntry[wire.Int32()];
        foreach (ref var entry in entries.AsSpan())
            entry = new(wire.Int64(), wire.Int16(), wire.Int32(), wire.Offset(), wire.Int32(), wire.Int64(), wire.Int32(), wire.Offset());
        return entries;
    }
}
