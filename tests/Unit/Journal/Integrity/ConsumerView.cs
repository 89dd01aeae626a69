using System.Text;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Keys;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Support;
using static ActorBroker.Tests.Unit.Journal.Compaction.CompactionKit;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>What consumers can get from a log that may be damaged.</summary>
internal static class ConsumerView
{
    /// <summary>Reads up to the high watermark or the last stable offset, and steps over corrupt offsets.</summary>
    public static List<KeyedRecord> Served(this PartitionLog log, Offset from, bool isCommitted)
    {
        List<KeyedRecord> found = [];
        var end = isCommitted ? log.LastStableOffset(log.HighWatermark) : log.HighWatermark;
        for (var next = Offset.Max(log.LogStartOffset, from); next < end;)
        {
            if (log.Damage.FirstFrom(next) is { } corrupt && corrupt.Contains(next)) next = corrupt.To;
            else if (TryRead(log, next, end, isCommitted, found) is { } after) next = after;
            else if (!log.Damage.Contains(next)) break;
        }
        return found;
    }

    /// <returns>The committed records of the key, or null if the log can't answer.</returns>
    public static List<KeyedRecord>? ServedOf(this PartitionLog log, string key)
    {
        var request = new ReadKeyRequest("orders", 0, Encoding.UTF8.GetBytes(key))
        {
            IsolationLevel = IsolationLevel.ReadCommitted,
            MaxBytes = 1 << 20,
        };
        try
        {
            var response = log.ReadKey(request, log.LastStableOffset(log.HighWatermark));
            return response is null ? null : [.. TestBatch.Split(response.Records).SelectMany(batch => RecordsOf(batch.Bytes))];
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <returns>The offset after the batch, or null if the log serves none.</returns>
    private static Offset? TryRead(PartitionLog log, Offset from, Offset end, bool isCommitted, List<KeyedRecord> found)
    {
        IReadOnlyList<AbortedTransaction> aborted = [];
        byte[] bytes;
        try
        {
            LogRange range;
            if (isCommitted) Assert.True(log.TryReadCommitted(from, end, maxBytes: 1, minOneBatch: true, out range, out aborted));
            else range = log.Read(from.Value, end.Value, maxBytes: 1);
            using (range) bytes = range.ToArray();
        }
        catch (LogStorageException e) when (e.Failure == LogStorageFailure.Corrupt)
        {
            return null;
        }
        if (TestBatch.Split(bytes) is not [var (header, batch), ..]) return null;
        Assert.Equal(RecordBatchHeader.ComputeCrc(batch), header.Crc);
        var isAborted = aborted.Any(each =>
            each.ProducerId == header.ProducerId && each.FirstOffset <= header.BaseOffset && header.BaseOffset < each.LastOffset);
        if (!header.Attributes.IsControl && !isAborted) found.AddRange(RecordsOf(batch).Where(record => record.Offset >= from));
        return header.NextOffset;
    }
}
