using ActorBroker.Journal.Directories;
using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Brokers;

namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>Reads a disk without the broker's code. It knows only that a partition has a folder, that its <c>.log</c> files hold Kafka
/// batches, and that their names sort by offset.</summary>
internal static class DiskFiles
{
    public const int PageBytes = 4096;
    public const string JournalFolder = DirectoryOwnership.MetadataFolder;

    public static bool IsSegment(string path) => path.EndsWith(".log", StringComparison.Ordinal);

    public static bool IsInJournal(string path) => path.Split(Path.DirectorySeparatorChar) is [_, JournalFolder, ..];

    public static bool IsUnder(string folder, string path) =>
        path.StartsWith(folder + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    /// <summary>Returns the partition whose folder directly contains a file, or null if there is none.</summary>
    public static TopicPartition? PartitionOf(string path) =>
        path.Split(Path.DirectorySeparatorChar) is [_, var folder, _] && PartitionFolderName.TryParse(folder, out var partition)
            ? partition
            : null;

    /// <summary>Returns the folders of a broker's partitions. After a rollback, a partition may be in two data directories.</summary>
    public static ILookup<TopicPartition, string> PartitionFolders(this SimulatedBroker broker)
    {
        List<(TopicPartition Partition, string Path)> folders = [];
        foreach (var directory in broker.Folders.Where(broker.Disk.DirectoryExists))
            foreach (var entry in broker.Disk.List(directory))
                if (entry.IsDirectory && PartitionFolderName.TryParse(entry.Name, out var partition))
                    folders.Add((partition, Path.Combine(directory, entry.Name)));
        return folders.OrderBy(folder => folder.Path, StringComparer.Ordinal).ToLookup(folder => folder.Partition, folder => folder.Path);
    }

    /// <summary>Returns the paths of a replica's segments, in the order of their offsets. An empty replica may have none.</summary>
    public static List<string> SegmentsOf(this SimulatedBroker broker, TopicPartition partition) =>
        [.. broker.PartitionFolders()[partition].SelectMany(broker.Disk.FilesIn).Where(IsSegment)];

    /// <summary>Returns the paths of the files in a folder, without those of its subfolders, in ordinal order.</summary>
    public static IEnumerable<string> FilesIn(this FaultyFileSystem disk, string folder) => disk.DirectoryExists(folder)
        ? disk.List(folder).Where(entry => !entry.IsDirectory).Select(entry => Path.Combine(folder, entry.Name))
            .Order(StringComparer.Ordinal)
        : [];

    /// <summary>Returns the paths of all files below a folder, in ordinal order.</summary>
    public static IEnumerable<string> FilesUnder(this FaultyFileSystem disk, string folder) => disk.DirectoryExists(folder)
        ? disk.List(folder).Where(entry => entry.IsDirectory).SelectMany(entry => disk.FilesUnder(Path.Combine(folder, entry.Name)))
            .Concat(disk.FilesIn(folder)).Order(StringComparer.Ordinal)
        : [];

    /// <summary>Reads a file. Each page with a bad sector is inverted, because an operating system reads only whole pages.</summary>
    public static byte[] ReadableBytes(this FaultyFileSystem disk, string path)
    {
        var bytes = disk.ReadAll(path);
        if (disk.UnreadableRangeOf(path) is not { } range) return bytes;
        var end = Math.Min(bytes.Length, (range.End.Value + PageBytes - 1) / PageBytes * PageBytes);
        for (var i = range.Start.Value / PageBytes * PageBytes; i < end; i++) bytes[i] ^= 0xFF;
        return bytes;
    }
}
