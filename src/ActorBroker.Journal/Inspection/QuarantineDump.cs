using System.Globalization;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Inspection;

/// <summary>Reads the records that one truncation moved to a <see cref="Quarantine"/>. It takes no lock and changes nothing.</summary>
/// <param name="TimeMs">The time of the truncation, in milliseconds since 1970 UTC.</param>
internal sealed record QuarantineDump(ILogFileSystem Files, TopicPartition Partition, long TimeMs, string Folder)
{
    public long SizeBytes => Segments().Sum(segment => segment.LengthBytes);

    /// <summary>Finds the quarantines of a data directory, ordered by partition and time.</summary>
    public static IEnumerable<QuarantineDump> FindAll(ILogFileSystem files, string dataDirectory) => files.List(dataDirectory)
        .Where(entry => entry.IsDirectory)
        .SelectMany(entry => OfPartition(files, dataDirectory, entry.Name))
        .OrderBy(found => found.Partition.Topic, StringComparer.Ordinal)
        .ThenBy(found => found.Partition.Partition)
        .ThenBy(found => found.TimeMs);

    /// <summary>Returns the batches in offset order. Each run of corrupt bytes is returned as one invalid batch.</summary>
    public IEnumerable<(string File, DumpedBatch Batch)> Batches()
    {
        foreach (var segment in Segments())
        {
            if (!SegmentName.TryParse(segment.Name, out var baseOffset, out _)) continue;
            var path = Path.Combine(Folder, segment.Name);
            using var file = Files.Open(path, LogFileMode.ReadExisting);
            using var walk = BatchWalk.Unframed(file, Frame.Empty(baseOffset, 0), end: null, LeaderEpochs.Empty, knownEnds: []);
            while (true)
            {
                var isFound = walk.MoveNext();
                if (walk.SkippedBytes > 0) yield return (path, new(walk.Position - walk.SkippedBytes, default, [], IsValid: false));
                if (!isFound) break;
                yield return (path, new(walk.Position, walk.Header, walk.Bytes.ToArray(), IsValid: true));
            }
        }
    }

    private static IEnumerable<QuarantineDump> OfPartition(ILogFileSystem files, string dataDirectory, string name)
    {
        var path = Path.Combine(dataDirectory, name, Quarantine.FolderName);
        if (!PartitionFolderName.TryParse(name, out var partition) || !files.DirectoryExists(path)) yield break;
        foreach (var entry in files.List(path))
            if (entry.IsDirectory && long.TryParse(entry.Name, NumberStyles.None, CultureInfo.InvariantCulture, out var timeMs))
                yield return new(files, partition, timeMs, Path.Combine(path, entry.Name));
    }

    private IEnumerable<LogFileInfo> Segments() => Files.List(Folder)
        .Where(entry => !entry.IsDirectory && entry.Name.EndsWith(SegmentName.Log, StringComparison.Ordinal))
        .OrderBy(entry => entry.Name, StringComparer.Ordinal);
}
