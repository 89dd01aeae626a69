using System.Collections.Immutable;
using System.Text;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Inspection;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Support.Checker;

/// <summary>
/// Reads replicas from a broker's data directory. The broker must have been stopped, so that its checkpoints are exact.
/// </summary>
internal static class DataDirectory
{
    private const int MaxDecompressedBytes = 64 << 20;

    public static bool IsClosedCleanly(string directory) =>
        Superblock.FileIn(PhysicalFileSystem.Instance, directory).Read() is { } content
        && Superblock.Read(content).ClosedInEpoch is not null;

    /// <summary>Reads the replica of a partition from its files.</summary>
    /// <exception cref="InvalidDataException">A batch is damaged.</exception>
    public static ReplicaLog Read(ILogFileSystem files, string directory, BrokerId broker, TopicPartition partition)
    {
        var folder = FolderOf(files, directory, partition);
        var segments = (files.DirectoryExists(folder) ? files.List(folder) : [])
            .Where(file => SegmentName.TryParse(file.Name, out _, out var suffix) && suffix == SegmentName.Log)
            .Select(file => file.Name).Order(StringComparer.Ordinal).ToList();
        var records = ImmutableArray.CreateBuilder<LoggedRecord>();
        foreach (var segment in segments) Add(records, files, Path.Combine(folder, segment));
        var start = segments.Count > 0 && SegmentName.TryParse(segments[0], out var first, out _) ? first : Offset.Zero;
        var checkpoint = CheckpointOf(files, directory, partition);
        start = Offset.Max(start, checkpoint.LogStart);
        records.RemoveAll(record => record.Offset < start);
        return new(broker, partition, start, Offset.Max(start, checkpoint.HighWatermark), records.ToImmutable());
    }

    /// <summary>Returns the directory of a partition, or its usual path if there is none.</summary>
    public static string FolderOf(ILogFileSystem files, string directory, TopicPartition partition)
    {
        var prefixed = Path.Combine(directory, PartitionFolderName.WithPrefix(1, partition.ToString()));
        return files.DirectoryExists(prefixed) ? prefixed : Path.Combine(directory, partition.ToString());
    }

    /// <summary>Returns what the superblock records of a partition, or zeros. The broker may be running.</summary>
    public static LogCheckpoint CheckpointOf(ILogFileSystem files, string directory, TopicPartition partition) =>
        Superblock.FileIn(files, directory).Read() is { } content
            ? Superblock.Read(content).Partitions.GetValueOrDefault(partition)?.Checkpoint ?? default
            : throw new InvalidDataException($"The superblock of {directory} is damaged.");

    private static void Add(ImmutableArray<LoggedRecord>.Builder records, ILogFileSystem files, string path)
    {
        foreach (var batch in SegmentDump.Batches(files, path))
        {
            if (!batch.IsValid) throw new InvalidDataException($"{path}: no valid batch at position {batch.Position}.");
            using var reader = RecordBatchReader.Open(batch.Bytes, MaxDecompressedBytes);
            foreach (var record in reader)
                records.Add(new(
                    record.Offset, batch.Header.LeaderEpoch,
                    record.HasKey ? Encoding.UTF8.GetString(record.Key) : null,
                    record.HasValue && !batch.Header.Attributes.IsControl ? Encoding.UTF8.GetString(record.Value) : null,
                    batch.Header.Attributes.IsControl));
        }
    }
}
