using System.Buffers.Binary;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using static ActorBroker.Journal.Migration.SmallFiles;

namespace ActorBroker.Journal.Migration;

/// <summary>Kafka's three indexes of a segment, which earlier releases wrote. They have no checksums, so an upgrade uses them only as a
/// second witness.</summary>
internal sealed class OldIndexes(ILogFileSystem files, string folder, Offset baseOffset)
{
    private const int IntervalBytes = 4096;

    /// <summary>A batch's last offset relative to the segment's base, and its position.</summary>
    private const int OffsetEntryBytes = 2 * sizeof(int);

    /// <summary>A timestamp, and a batch's last offset relative to the segment's base.</summary>
    private const int TimeEntryBytes = sizeof(long) + sizeof(int);

    /// <summary>Version 0, and the fields of <see cref="AbortedTransaction"/>.</summary>
    private const int AbortEntryBytes = sizeof(short) + (4 * sizeof(long));

    /// <summary>Returns the last offsets of some batches, by position.</summary>
    public Dictionary<long, Offset> ReadOffsets()
    {
        Dictionary<long, Offset> offsets = [];
        for (var rest = BytesOf(files, PathOf(OldPartitionFiles.OffsetIndex)).AsSpan(); rest.Length >= OffsetEntryBytes;)
        {
            // The first batch has no entry, so position 0 is a zeroed one.
            if (BinaryPrimitives.ReadInt32BigEndian(rest[sizeof(int)..]) is > 0 and var position)
                offsets[position] = baseOffset + BinaryPrimitives.ReadInt32BigEndian(rest);
            rest = rest[OffsetEntryBytes..];
        }
        return offsets;
    }

    /// <summary>Returns the offset after the batch with the highest timestamp, which usually ends the segment, or none.</summary>
    public Offset ReadNewestEnd() => BytesOf(files, PathOf(OldPartitionFiles.TimeIndex)) is { Length: >= TimeEntryBytes } bytes
        ? baseOffset + BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(^sizeof(int))) + 1
        : Offset.None;

    public List<AbortedTransaction> ReadAborts()
    {
        List<AbortedTransaction> aborts = [];
        for (var wire = new WireReader(BytesOf(files, PathOf(OldPartitionFiles.TransactionIndex)).AsSpan());
            wire.Remaining >= AbortEntryBytes;)
        {
            wire.Int16();
            aborts.Add(new(wire.Int64(), wire.Offset(), wire.Offset(), wire.Offset()));
        }
        return aborts;
    }

    /// <summary>Returns whether the transaction index can't be read, or ends within an entry. A segment without aborts has none.</summary>
    public bool HasBrokenAborts() =>
        files.FileExists(PathOf(OldPartitionFiles.TransactionIndex))
        && BytesOf(files, PathOf(OldPartitionFiles.TransactionIndex)).Length is var bytes && (bytes == 0 || bytes % AbortEntryBytes != 0);

    public void WriteAborts(IReadOnlyList<AbortedTransaction> aborts)
    {
        if (aborts.Count == 0) return;
        WriteBytes(files, PathOf(OldPartitionFiles.TransactionIndex), WireWriter.ToBytes(wire =>
        {
            foreach (var (producer, first, last, stable) in aborts)
            {
                wire.Int16(0);
                wire.Int64(producer);
                foreach (var offset in (ReadOnlySpan<Offset>)[first, last, stable]) wire.Offset(offset);
            }
        }));
    }

    /// <summary>Writes the offset index and the time index, whose entries have the highest timestamp so far and its batch's last
    /// offset.</summary>
    /// <param name="batches">All batches of the segment.</param>
    public void WriteOffsetsAndTimes(IEnumerable<(long Position, RecordBatchHeader Header)> batches)
    {
        using var offsets = new WireWriter();
        using var times = new WireWriter();
        var indexedPosition = 0L;
        var indexedMs = -1L;
        var highest = (TimestampMs: -1L, Offset: 0);
        foreach (var (position, batch) in batches)
        {
            var relative = checked((int)(batch.LastOffset - baseOffset));
            if (batch.MaxTimestampMs > highest.TimestampMs) highest = (batch.MaxTimestampMs, relative);
            if (position - indexedPosition <= IntervalBytes) continue;
            offsets.Int32(relative);
            offsets.Int32(checked((int)position));
            indexedPosition = position;
            AddTime();
        }
        AddTime();
        WriteBytes(files, PathOf(OldPartitionFiles.OffsetIndex), offsets.WrittenSpan);
        WriteBytes(files, PathOf(OldPartitionFiles.TimeIndex), times.WrittenSpan);

        void AddTime()
        {
            if (highest.TimestampMs == indexedMs) return;
            times.Int64(highest.TimestampMs);
            times.Int32(highest.Offset);
            indexedMs = highest.TimestampMs;
        }
    }

    private string PathOf(string suffix) => Path.Combine(folder, SegmentName.Of(baseOffset, suffix));
}
