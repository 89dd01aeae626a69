using System.Text;
using ActorBroker.Journal;
using ActorBroker.Journal.Compaction;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Compaction;

/// <param name="Value"><c>null</c>: a tombstone.</param>
internal readonly record struct KeyedRecord(Offset Offset, string Key, string? Value);

internal static class CompactionKit
{
    public static byte[] Batch(params (string Key, string? Value)[] records) => Batch(RecordBatchOptions.Default, records);

    public static byte[] Batch(RecordBatchOptions options, params (string Key, string? Value)[] records)
    {
        using var builder = new RecordBatchBuilder(options);
        foreach (var (key, value) in records)
            builder.Append(
                TestBatch.Time, Encoding.UTF8.GetBytes(key), value is null ? default : (OptionalBytes)Encoding.UTF8.GetBytes(value),
                [new RecordHeader("h", [1])]);
        return builder.Build();
    }

    /// <summary>All records are flushed and committed, and the log has no other replicas.</summary>
    public static void Commit(this PartitionLog log)
    {
        log.Flush();
        log.HighWatermark = log.LogEndOffset;
        log.Compaction.CleanedByOthers = new(long.MaxValue);
    }

    /// <summary>Compacts the log if that is due, as the broker does, but at once.</summary>
    /// <returns>Whether it was due.</returns>
    public static bool Compact(this PartitionLog log, long nowMs = TestBatch.Time, long maxKeyBytes = 1 << 20)
    {
        if (log.FindDirty(nowMs) is not { } range) return false;
        using var compaction = new LogCompaction(log, range, maxKeyBytes, nowMs);
        while (compaction.Continue() is { } step)
            if (step.Compacted is { } compacted) Assert.True(log.Replace(compacted, nowMs));
        return true;
    }

    public static List<KeyedRecord> Records(this PartitionLog log) => [.. log.ReadAll().SelectMany(RecordsOf)];

    public static List<KeyedRecord> RecordsOf(byte[] batch)
    {
        var found = new List<KeyedRecord>();
        using var records = RecordBatchReader.Open(batch, int.MaxValue);
        foreach (var record in records)
        {
            Assert.Equal(TestBatch.Time, record.TimestampMs);
            foreach (var header in record.Headers) Assert.Equal("h", Encoding.UTF8.GetString(header.Key));
            found.Add(new(
                record.Offset, Encoding.UTF8.GetString(record.Key), record.HasValue ? Encoding.UTF8.GetString(record.Value) : null));
        }
        return found;
    }

    /// <summary>What a consumer knows after it has read the whole log.</summary>
    public static SortedDictionary<string, string> Table(this PartitionLog log)
    {
        var table = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var record in log.Records())
            if (record.Value is { } value) table[record.Key] = value;
            else table.Remove(record.Key);
        return table;
    }
}
