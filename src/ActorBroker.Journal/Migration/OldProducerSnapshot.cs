using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Migration;

/// <summary>A <c>.snapshot</c> file of an earlier release: version 1, a CRC-32C of the rest, the number of entries, and the
/// entries.</summary>
internal static class OldProducerSnapshot
{
    private const short Version = 1;
    private const int BodyAt = sizeof(short) + sizeof(uint);
    private const int EntryBytes = 46;

    /// <returns>Null if the file is missing or corrupt.</returns>
    public static ProducerSnapshotEntry[]? Read(LogPlace place, Offset offset)
    {
        var bytes = SmallFiles.BytesOf(place.Files, PathOf(place, offset));
        var wire = new WireReader(bytes.AsSpan());
        if (bytes.Length < BodyAt + sizeof(int) || wire.Int16() != Version) return null;
        if ((uint)wire.Int32() != Crc32C.Compute(bytes.AsSpan(BodyAt)) || (long)wire.Int32() * EntryBytes != wire.Remaining) return null;
        return ProducerSnapshot.ReadEntries(bytes.AsSpan(BodyAt));
    }

    public static void Write(LogPlace place, Offset offset, ProducerSnapshotEntry[] entries)
    {
        var body = WireWriter.ToBytes(wire => ProducerSnapshot.WriteEntries(wire, entries));
        SmallFiles.WriteBytes(place.Files, PathOf(place, offset), WireWriter.ToBytes(wire =>
        {
            wire.Int16(Version);
            wire.Int32((int)Crc32C.Compute(body));
            wire.Raw(body);
        }));
    }

    private static string PathOf(LogPlace place, Offset offset) =>
        Path.Combine(place.Directory, SegmentName.Of(offset, OldPartitionFiles.Snapshot));
}
