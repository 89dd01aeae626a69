using ActorBroker.Journal.Files;
using ActorBroker.Journal.Inspection;
using ActorBroker.Protocol;
using ActorBroker.Tests.Support.Checker;

namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>Corrupts the segments of a broker that does not run.</summary>
internal static class DamagedLog
{
    private const int AfterHeader = 70;

    /// <summary>Flips a bit of a random batch at or above the recovery point, as a crash of the machine may do.</summary>
    /// <returns>The position of the batch; null: there is no such batch.</returns>
    public static string? FlipBit(string data, string topic, Random random)
    {
        var files = PhysicalFileSystem.Instance;
        var folders = Directory.GetDirectories(data, $"{topic}-*");
        var flushed = folders.Select(folder => Path.GetFileName(folder))
            .ToDictionary(name => name, name => DataDirectory.CheckpointOf(files, data, PartitionOf(name)).Flushed);
        var batches = folders
            .SelectMany(folder => Directory.GetFiles(folder, "*.log").Select(file => (Folder: Path.GetFileName(folder), File: file)))
            .SelectMany(log => SegmentDump.Batches(files, log.File).Where(batch => batch.IsValid)
                .Where(batch => batch.Header.BaseOffset >= flushed[log.Folder])
                .Select(batch => (log.Folder, log.File, Batch: batch))).ToList();
        if (batches.Count == 0) return null;
        var (name, path, hit) = batches[random.Next(batches.Count)];
        FlipBit(path, hit.Position + random.Next(AfterHeader, hit.Bytes.Length), random);
        return $"{name} at offset {hit.Header.BaseOffset}";
    }

    /// <summary>Flips a random bit of the byte at a position.</summary>
    public static void FlipBit(string path, long position, Random random)
    {
        using var stream = File.Open(path, FileMode.Open);
        stream.Position = position;
        var value = stream.ReadByte();
        stream.Position--;
        stream.WriteByte((byte)(value ^ (1 << random.Next(8))));
    }

    /// <summary>The path of a random segment of the topic that is not empty.</summary>
    public static string AnySegment(string data, string topic, Random random)
    {
        var segments = Directory.GetDirectories(data, $"{topic}-*").SelectMany(folder => Directory.GetFiles(folder, "*.log"))
            .Where(path => new FileInfo(path).Length > 0).Order(StringComparer.Ordinal).ToList();
        return segments[random.Next(segments.Count)];
    }

    /// <summary>The offsets and epochs of the valid batches in a partition's folder. The broker may run.</summary>
    public static HashSet<(Offset First, Epoch Epoch)> ValidBatches(string folder)
    {
        try
        {
            return
            [
                .. Directory.GetFiles(folder, "*.log").SelectMany(path => SegmentDump.Batches(PhysicalFileSystem.Instance, path))
                    .Where(batch => batch.IsValid).Select(batch => (batch.Header.BaseOffset, batch.Header.LeaderEpoch)),
            ];
        }
        catch (FileNotFoundException) // The broker is replacing a segment.
        {
            return [];
        }
    }

    private static TopicPartition PartitionOf(string folder)
    {
        var dash = folder.LastIndexOf('-');
        return new(folder[..dash], int.Parse(folder[(dash + 1)..]));
    }
}
