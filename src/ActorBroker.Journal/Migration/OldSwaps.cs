using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Migration;

/// <summary>Finishes or undoes the deletions, compactions and repairs that an earlier release has left, as that release would.</summary>
internal static class OldSwaps
{
    /// <summary>A finished file that replaces the segments that it covers. The log file gets this suffix last.</summary>
    private const string Swap = ".swap";

    private static readonly string[] Unfinished = [SegmentName.Deleted, ".cleaned", ".repaired", WholeFile.Temporary, Swap];

    /// <summary>The log file comes last, so that an interrupted swap is repeated.</summary>
    private static readonly string[] OfSegment =
        [OldPartitionFiles.TransactionIndex, OldPartitionFiles.TimeIndex, OldPartitionFiles.OffsetIndex, SegmentName.Log];

    public static void Resolve(ILogFileSystem files, string folder)
    {
        foreach (var start in OldPartitionFiles.OffsetsOf(files, folder, SegmentName.Log + Swap))
        {
            var bases = OldPartitionFiles.OffsetsOf(files, folder, SegmentName.Log);
            var end = EndOf(files, PathOf(start, SegmentName.Log + Swap), start, limit: bases.LastOrDefault());
            foreach (var covered in bases.Where(offset => offset > start && offset < end))
                foreach (var suffix in OfSegment)
                    files.DeleteFile(PathOf(covered, suffix));
            // Without its log file, the indexes of the first segment are gone too, and those that exist now belong to the swap.
            foreach (var suffix in bases.Contains(start) ? OfSegment : [])
            {
                files.DeleteFile(PathOf(start, suffix));
                files.FlushDirectory(folder);
            }
            foreach (var suffix in OfSegment.Where(suffix => files.FileExists(PathOf(start, suffix + Swap))))
            {
                files.FlushDirectory(folder);
                files.Rename(PathOf(start, suffix + Swap), PathOf(start, suffix));
            }
            files.FlushDirectory(folder);
        }
        foreach (var name in files.FileNames(folder).ToList())
            if (SegmentName.TryParse(name, out _, out _) && Array.Exists(Unfinished, end => name.EndsWith(end, StringComparison.Ordinal)))
                files.DeleteFile(Path.Combine(folder, name));

        string PathOf(Offset offset, string suffix) => Path.Combine(folder, SegmentName.Of(offset, suffix));
    }

    /// <param name="limit">The base offset of the active segment, which no swap covers.</param>
    private static Offset EndOf(ILogFileSystem files, string path, Offset start, Offset limit)
    {
        using var file = files.Open(path, LogFileMode.ReadExisting);
        Span<byte> bytes = stackalloc byte[RecordBatchHeader.SizeBytes];
        var length = file.LengthBytes;
        var end = start;
        for (var position = 0L;
            RecordBatchHeader.TryRead(bytes[..file.Read(bytes, position)], out var batch) && batch.Fits(length - position);
            position += batch.TotalBytes)
            if (batch.NextOffset <= limit) end = batch.NextOffset;
        return end;
    }
}
