using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using ActorBroker.Journal.Checkpoints;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Brokers;

namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>Identifies a batch on all replicas. Compaction changes none of these fields.</summary>
/// <param name="Partition">The name of the partition's folder.</param>
internal readonly record struct BatchId(string Partition, Offset First, Offset Last, Epoch Epoch);

/// <summary>An immutable copy of a broker's files. Unreadable ranges appear as inverted bytes, so they count as corrupt.</summary>
internal sealed record DiskImage(ImmutableSortedDictionary<string, byte[]> Files)
{
    private const int PageBytes = 4096;

    /// <summary>The folders of the partitions, in all data directories.</summary>
    public IEnumerable<string> PartitionFolders =>
        Files.Keys.Where(path => IsSegment(path) || Path.GetFileName(path) == PartitionMetadata.FileName)
            .Select(path => Path.GetDirectoryName(path)!).Distinct();

    public static DiskImage Of(SimulatedBroker broker)
    {
        var files = ImmutableSortedDictionary.CreateBuilder<string, byte[]>(StringComparer.Ordinal);
        foreach (var folder in broker.Folders.Where(broker.Disk.DirectoryExists)) Add(folder);
        return new(files.ToImmutable());

        void Add(string folder)
        {
            foreach (var entry in broker.Disk.List(folder))
            {
                var path = Path.Combine(folder, entry.Name);
                if (entry.IsDirectory) Add(path);
                else if (broker.Disk.UnreadableRangeOf(path) is { } range) files[path] = Inverted(broker.Disk.ReadAll(path), range);
                else files[path] = broker.Disk.ReadAll(path);
            }
        }
    }

    public static bool IsSegment(string path) => path.EndsWith(SegmentName.Log, StringComparison.Ordinal);

    public static bool IsUnder(string folder, string path) =>
        path.StartsWith(folder + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    /// <summary>Inverts all pages that overlap the unreadable range, because an operating system reads only whole pages.</summary>
    public static byte[] Inverted(byte[] bytes, Range range)
    {
        byte[] inverted = [.. bytes];
        var end = (range.End.Value + PageBytes - 1) / PageBytes * PageBytes;
        for (var i = range.Start.Value / PageBytes * PageBytes; i < Math.Min(end, bytes.Length); i++) inverted[i] ^= 0xFF;
        return inverted;
    }

    /// <summary>The batches of a segment that have a correct CRC, up to the first bytes that are not a batch.</summary>
    public static List<(int Position, RecordBatchHeader Header)> IntactBatchesOf(byte[] segment)
    {
        List<(int, RecordBatchHeader)> batches = [];
        foreach (var batch in new RecordBatches(segment))
            if (RecordBatchHeader.IsWholeBatch(batch.Bytes)) batches.Add((batch.Position, batch.Header));
        return batches;
    }

    /// <summary>The paths of all files below a folder, in ordinal order.</summary>
    public IEnumerable<string> Under(string folder) => Files.Keys.Where(path => IsUnder(folder, path));

    /// <summary>The paths of the files in a folder, without those of its subfolders.</summary>
    public IEnumerable<string> In(string folder) => Files.Keys.Where(path => Path.GetDirectoryName(path) == folder);

    /// <summary>Returns whether a range of a file touches the page that its log appends to next.</summary>
    public bool IsAtEndOfLog(string path, Range range) =>
        path == In(Path.GetDirectoryName(path)!).LastOrDefault(IsSegment) && range.End.Value > Files[path].Length / PageBytes * PageBytes;

    /// <summary>Returns whether an intact batch follows invalid bytes in a log's last segment.</summary>
    public bool HasHoleInLastSegment(string folder)
    {
        if (In(folder).LastOrDefault(IsSegment) is not { } path) return false;
        var segment = Files[path];
        var end = 0;
        while (IntactLengthAt(end) is { } length) end += length;
        return Enumerable.Range(end, segment.Length - end).Any(position => IntactLengthAt(position) is not null);

        int? IntactLengthAt(int position)
        {
            var rest = segment.AsSpan(position);
            if (!RecordBatchHeader.TryRead(rest, out var header) || header.TotalBytes <= 0 || header.TotalBytes > rest.Length) return null;
            var length = (int)header.TotalBytes;
            return RecordBatchHeader.IsWholeBatch(rest[..length]) ? length : null;
        }
    }

    /// <summary>The intact batches of all segments that survive a crash, including those of the controller's journal.</summary>
    public HashSet<BatchId> IntactBatches() =>
        [.. Files.Keys.Where(IsSegment).GroupBy(path => Path.GetDirectoryName(path)!).SelectMany(log => IntactBatchesIn(log.Key, log))];

    /// <summary>Above the checkpointed high watermark, recovery may take invalid bytes for a torn write, and drop the rest.</summary>
    private IEnumerable<BatchId> IntactBatchesIn(string folder, IEnumerable<string> segments)
    {
        var committed = HighWatermarkOf(folder);
        foreach (var path in segments)
        {
            var end = 0L;
            foreach (var (position, header) in IntactBatchesOf(Files[path]))
            {
                if (position > end && header.BaseOffset > committed) yield break;
                end = position + header.TotalBytes;
                yield return new(Path.GetFileName(folder), header.BaseOffset, header.LastOffset, header.LeaderEpoch);
            }
        }
    }

    public Offset HighWatermarkOf(string folder)
    {
        var checkpoint = Files.GetValueOrDefault(Path.Combine(Path.GetDirectoryName(folder)!, OffsetCheckpoint.Replication), []);
        foreach (var line in Encoding.UTF8.GetString(checkpoint).Split('\n'))
            if (line.Split(' ') is [var topic, var index, var text] && $"{topic}-{index}" == Path.GetFileName(folder)
                && long.TryParse(text, CultureInfo.InvariantCulture, out var offset))
                return new(offset);
        return Offset.Zero;
    }
}
