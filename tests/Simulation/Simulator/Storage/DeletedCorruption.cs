using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Support.Checker;

namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>Hides corruption before the log start from the checks. Those records are deleted, so no broker repairs them, and their bytes
/// stay until their segment is deleted.</summary>
internal static class DeletedCorruption
{
    /// <summary>Returns the disk itself, or a copy in which the first segment has no indexes and begins with its first live
    /// batch.</summary>
    public static FaultyFileSystem Without(FaultyFileSystem disk, string directory, TopicPartition partition)
    {
        var start = new ReplicaFiles(disk, directory, partition).Start;
        var folder = DataDirectory.FolderOf(disk, directory, partition);
        var first = PathsIn(disk, folder).FirstOrDefault(DiskImage.IsSegment);
        if (first is null || !SegmentName.TryParse(Path.GetFileName(first), out var baseOffset, out _) || baseOffset >= start) return disk;
        var bytes = disk.ReadAll(first);
        if (disk.UnreadableRangeOf(first) is { } unreadable) bytes = DiskImage.Inverted(bytes, unreadable);
        if (LiveStart(bytes, start) is not { } live || IsIntact(bytes[..live], baseOffset, start)) return disk;

        var copy = new FaultyFileSystem(TimeProvider.System);
        copy.CreateDirectory(folder);
        string[] indexes = [Path.ChangeExtension(first, SegmentName.OffsetIndex), Path.ChangeExtension(first, SegmentName.TimeIndex)];
        foreach (var path in PathsIn(disk, directory).Concat(PathsIn(disk, folder)).Except(indexes))
        {
            copy.WriteAll(path, path == first ? bytes.AsSpan(live) : disk.ReadAll(path));
            if (path != first && disk.UnreadableRangeOf(path) is { } range) copy.MakeUnreadable(path, range);
        }
        return copy;
    }

    /// <summary>Returns the position after which the batches have exactly the offsets from the log start on, or null if there is
    /// none.</summary>
    private static int? LiveStart(byte[] segment, Offset start)
    {
        for (var position = 0; position < segment.Length; position++)
        {
            var rest = segment.AsSpan(position);
            if (!RecordBatchHeader.TryRead(rest, out var header) || !BatchCursor.IsPlausible(header, rest.Length)) continue;
            if (header.BaseOffset > start || !RecordBatchHeader.IsWholeBatch(rest[..(int)header.TotalBytes])) continue;
            // No CRC covers the offset, so this may be a deleted batch whose offset has been raised.
            if (RecordBatchHeader.TryRead(rest[(int)header.TotalBytes..], out var next) && next.BaseOffset < header.NextOffset) continue;
            if (header.NextOffset >= start) return header.NextOffset > start ? position : position + (int)header.TotalBytes;
        }
        return null;
    }

    private static bool IsIntact(byte[] deleted, Offset next, Offset start)
    {
        var end = 0L;
        var epoch = Epoch.None;
        foreach (var (position, header) in DiskImage.IntactBatchesOf(deleted))
        {
            if (position != end || header.BaseOffset != next || header.LeaderEpoch < epoch) return false;
            end += header.TotalBytes;
            next = header.NextOffset;
            epoch = header.LeaderEpoch;
        }
        return end == deleted.Length && next <= start;
    }

    private static IEnumerable<string> PathsIn(FaultyFileSystem disk, string folder) =>
        disk.List(folder).Where(file => !file.IsDirectory).Select(file => Path.Combine(folder, file.Name)).Order(StringComparer.Ordinal);
}
