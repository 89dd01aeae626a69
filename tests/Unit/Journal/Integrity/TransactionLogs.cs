using ActorBroker.Journal;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>Logs with an aborted record at offset 0, its marker at 1, and a committed transaction of the same producer at 2 and
/// 3.</summary>
internal static class TransactionLogs
{
    public const int Producer = 7;

    public static readonly LogConfig Config = new() { SegmentBytes = 1000, FlushMessages = 1 };
    public static readonly int BitOfAbortMarker = 8 * (Record(0).Length + 65);

    public static PartitionLog Filled(TestDisk disk, int later)
    {
        var log = disk.Open(Config);
        log.Append(Record(0));
        log.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
        log.Append(Record(1));
        log.Append(new ControlRecord(ControlRecordType.Commit, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
        log.AppendMany(later);
        log.Flush();
        log.HighWatermark = log.LogEndOffset;
        return log;
    }

    public static byte[] Record(int sequence, long producer = Producer)
    {
        using var builder = new RecordBatchBuilder(
            new() { ProducerId = producer, ProducerEpoch = 0, BaseSequence = sequence, IsTransactional = true });
        builder.Append(TestBatch.Time, "key"u8.ToArray(), "value"u8.ToArray());
        return builder.Build();
    }

    public static PartitionLog WithoutIndex(TestDisk disk, LogConfig config)
    {
        Filled(disk, later: 20).Close(clean: true);
        var log = disk.Open(config);
        log.HighWatermark = log.LogEndOffset;
        disk.Truncate(disk.PathOf(0, SegmentName.Aborts), 0);
        return log;
    }

    /// <returns>The producers whose records a read_committed consumer skips, or null if it gets no records.</returns>
    public static long[]? AbortedAtStart(PartitionLog log)
    {
        Assert.True(log.TryReadCommitted(Offset.Zero, log.LogEndOffset, int.MaxValue, minOneBatch: true, out var range, out var aborted));
        using (range) return range.IsEmpty ? null : [.. aborted.Select(transaction => transaction.ProducerId)];
    }
}
