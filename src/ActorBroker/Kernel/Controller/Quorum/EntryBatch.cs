using System.Buffers.Binary;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Controller.Quorum;

/// <summary>The stored form of a journal entry: a batch with one record, whose value is the entry. Its key, if it has one, is the voter's
/// committed offset at the time of the write.</summary>
internal static class EntryBatch
{
    public static byte[] Of(QuorumEntry entry, Offset committed, long timestampMs)
    {
        Span<byte> key = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(key, committed.Value);
        using var batch = new RecordBatchBuilder();
        batch.Append(timestampMs, (ReadOnlySpan<byte>)key, WireWriter.ToBytes(entry.Write));
        return batch.Build();
    }

    /// <summary>Returns consecutive batches that replace the corrupt ones from this offset on.</summary>
    public static byte[] Placed(IEnumerable<QuorumEntry> entries, Offset start, long timestampMs) =>
    [
        .. entries.SelectMany((entry, index) =>
        {
            var batch = Of(entry, Offset.Zero, timestampMs);
            RecordBatchHeader.TryRead(batch, out var header);
            (header with { BaseOffset = start + index, LeaderEpoch = entry.Epoch }).Write(batch);
            return batch;
        }),
    ];

    /// <param name="batch">An intact batch.</param>
    /// <exception cref="WireException">This release can't decode the entry.</exception>
    public static QuorumEntry Read(ReadOnlySpan<byte> batch, out Offset committed)
    {
        using var records = RecordBatchReader.Open(batch, int.MaxValue);
        foreach (var record in records)
        {
            var key = record.Key.ToArray();
            committed = key is { Length: sizeof(long) } ? new(BinaryPrimitives.ReadInt64BigEndian(key)) : Offset.Zero;
            var wire = new WireReader(record.Value.ToArray().AsSpan());
            return QuorumEntry.Read(ref wire);
        }
        throw new WireException("A batch of the controller journal has no record.");
    }

    /// <summary>True if the batch's own CRC matches. It covers neither the offset nor the epoch.</summary>
    public static bool HasValidCrc(ReadOnlySpan<byte> batch) =>
        RecordBatchHeader.IsWholeBatch(batch) && RecordBatchHeader.TryRead(batch, out var header)
        && header.Magic == RecordBatchHeader.CurrentMagic;

    /// <summary>Returns the paths of a log's segments in any format, without opening the log.</summary>
    public static IEnumerable<string> SegmentsIn(ILogFileSystem files, string log) => !files.DirectoryExists(log) ? [] :
        files.FileNames(log).Where(name => name.EndsWith(SegmentName.Log, StringComparison.Ordinal)).Order(StringComparer.Ordinal)
            .Select(name => Path.Combine(log, name));
}
