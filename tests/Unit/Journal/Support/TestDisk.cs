using ActorBroker.Journal;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Journal.Support;

/// <summary>A disk in memory with the log of one partition.</summary>
/// <param name="clock">Gives the files their times. By default it is the system's clock.</param>
internal sealed class TestDisk(TimeProvider? clock = null)
{
    public static readonly string Folder = Paths.Native("/data/orders-0");
    public static readonly TopicPartition Orders = new("orders", 0);
    public static readonly TopicId Id = new(42);

    public FaultyFileSystem Files { get; } = new(clock ?? TimeProvider.System);

    public PartitionLog Open(
        LogConfig? config = null, CheckpointedOffsets? checkpoint = null, Action<PartitionLog>? saveCheckpoints = null,
        ILogger? logger = null, long nowMs = TestBatch.Time) =>
        PartitionLog.Open(
            new LogPlace(Files, Folder, Orders, Id), config ?? LogConfig.Default, checkpoint ?? CheckpointedOffsets.None, nowMs,
            logger ?? NullLogger.Instance, saveCheckpoints);

    public PartitionLog OpenClean(LogConfig? config = null, ILogger? logger = null) =>
        Open(config, CheckpointedOffsets.None with { IsClean = true }, logger: logger);

    public string PathOf(long offset, string suffix = SegmentName.Log) =>
        Path.Combine(Folder, SegmentName.Of(new(offset), suffix));

    public string[] Names(string suffix = SegmentName.Log) =>
        [.. Files.List(Folder).Select(file => file.Name)
            .Where(name => name.EndsWith(suffix, StringComparison.Ordinal))
            .Order(StringComparer.Ordinal)];
}

internal static class TestLogExtensions
{
    public static LogAppendInfo Append(this PartitionLog log, byte[] batch, int epoch = 0, long nowMs = TestBatch.Time) =>
        log.Append(batch, TestBatch.Header(batch), new Epoch(epoch), nowMs);

    public static void AppendMany(this PartitionLog log, int batches, int records = 1, int valueBytes = 10)
    {
        for (var i = 0; i < batches; i++) log.Append(TestBatch.Of(records, valueBytes));
    }

    public static LogRange Read(
        this PartitionLog log, long from, long? upTo = null, int maxBytes = int.MaxValue, bool minOneBatch = true,
        bool skipsEmpty = false) =>
        log.TryRead(new(from), upTo is { } end ? new Offset(end) : new Offset(long.MaxValue), maxBytes, minOneBatch,
            out var range, skipsEmpty)
            ? range
            : throw new InvalidOperationException($"offset {from} is out of range");

    /// <summary>Reads all batches, range by range as a follower does.</summary>
    public static List<byte[]> ReadAll(this PartitionLog log)
    {
        var all = new List<byte[]>();
        for (var next = log.LogStartOffset; next < log.LogEndOffset;)
        {
            using var range = log.Read(next.Value);
            var batches = TestBatch.Split(range.ToArray());
            Assert.NotEmpty(batches);
            all.AddRange(batches.Select(batch => batch.Bytes));
            next = batches[^1].Header.NextOffset;
        }
        return all;
    }
}
