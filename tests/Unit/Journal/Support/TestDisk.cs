using ActorBroker.Journal;
using ActorBroker.Journal.Recovery;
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

    public LogPlace Place => new(Files, Folder, Orders, Id);

    public PartitionLog Open(
        LogConfig? config = null, LogCheckpoint checkpoint = default, ILogger? logger = null, long nowMs = TestBatch.Time)
    {
        var directory = Path.GetDirectoryName(Folder)!;
        if (!Files.DirectoryExists(directory))
        {
            Files.CreateDirectory(directory);
            Files.FlushDirectory(Path.GetDirectoryName(directory)!);
        }
        return PartitionLog.Open(Place, config ?? LogConfig.Default, checkpoint, nowMs, logger ?? NullLogger.Instance);
    }

    /// <summary>Returns the path of a file of the segment at an offset, whatever its serial number is.</summary>
    public string PathOf(long offset, string suffix = SegmentName.Log)
    {
        var ids = Names().Select(name => SegmentName.TryParseId(name, out var id, out _) ? id : default);
        var serial = suffix == SegmentName.Producers ? 0 : ids.LastOrDefault(id => id.BaseOffset.Value == offset).Serial;
        return Path.Combine(Folder, SegmentName.Of(new SegmentId(new(offset), serial), suffix));
    }

    public string ManifestPath(int copy) => Path.Combine(Folder, $"{ManifestFile.Name}.{copy}");

    public void DeleteManifest()
    {
        Files.DeleteFile(ManifestPath(1));
        Files.DeleteFile(ManifestPath(2));
    }

    public void DeleteAll(string suffix)
    {
        foreach (var name in Names(suffix)) Files.DeleteFile(Path.Combine(Folder, name));
    }

    /// <summary>Restarts the machine after the disk has received all writes.</summary>
    public void Reboot()
    {
        Files.Sync();
        Files.CutPower();
    }

    public string[] Names(string suffix = SegmentName.Log) =>
        [.. (Files.DirectoryExists(Folder) ? Files.List(Folder) : []).Select(file => file.Name)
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
