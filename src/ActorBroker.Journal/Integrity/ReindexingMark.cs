using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Integrity;

/// <summary>An empty file that tells the next process that the transaction indexes are incomplete from one segment on.</summary>
internal static class ReindexingMark
{
    /// <param name="from">An offset in the first segment whose index is incomplete.</param>
    public static void Set(ILogFileSystem files, string directory, Offset from)
    {
        files.Open(Path.Combine(directory, SegmentName.Of(from, SegmentName.Reindexing)), LogFileMode.CreateEmpty).Dispose();
        files.FlushDirectory(directory);
    }

    /// <summary>Removes all marks, after the names of the rebuilt indexes are durable.</summary>
    public static void Clear(ILogFileSystem files, string directory)
    {
        files.FlushDirectory(directory);
        foreach (var name in files.FileNames(directory).ToList())
            if (name.EndsWith(SegmentName.Reindexing, StringComparison.Ordinal))
                files.DeleteFile(Path.Combine(directory, name));
    }
}
