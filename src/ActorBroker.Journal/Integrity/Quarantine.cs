using System.Globalization;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Integrity;

/// <summary>The folder <c>quarantine</c> of a partition, which keeps committed records that a truncation has discarded. Each truncation has
/// a subfolder, named after its time in milliseconds, with ordinary segment files. Only the log's owner uses this class.</summary>
internal sealed class Quarantine(ILogFileSystem files, string partitionFolder, bool exists)
{
    public const string FolderName = "quarantine";

    private readonly string _path = Path.Combine(partitionFolder, FolderName);
    private bool _exists = exists;
    private bool _yields;

    /// <summary>Creates the subfolder of one truncation.</summary>
    public string Begin(long nowMs)
    {
        while (files.DirectoryExists(FolderOf(nowMs))) nowMs++;
        _exists = true;
        files.CreateDirectory(FolderOf(nowMs));
        files.FlushDirectory(_path);
        return FolderOf(nowMs);
    }

    /// <summary>Copies the end of a segment, of which the log keeps the start.</summary>
    public void CopyTail(string folder, LogSegment segment, long position, Offset firstOffset)
    {
        if (position >= segment.SizeBytes) return;
        using var copy = files.Open(Path.Combine(folder, SegmentName.Of(firstOffset, SegmentName.Log)), LogFileMode.CreateEmpty);
        var file = segment.Acquire();
        try
        {
            using var chunk = new ChunkReader(file, segment.SizeBytes);
            for (var at = position; chunk.At(at, 1) is { IsEmpty: false } bytes; at += bytes.Length) copy.Write(bytes, at - position);
        }
        finally
        {
            segment.Release();
        }
        copy.Flush();
    }

    /// <summary>Deletes the subfolders whose time has passed, or whose offsets the log has deleted. A copy must not outlive a deadline by
    /// which the topic promises to erase records, so <c>retention.ms</c> and <c>max.compaction.lag.ms</c> shorten the time.</summary>
    public void Expire(LogConfig config, Offset logStart, long nowMs)
    {
        if (_yields) Clear();
        if (!_exists) return;
        var keptMs = config.QuarantineMs;
        if (config is { CleanupDelete: true, RetentionMs: >= 0 }) keptMs = Math.Min(keptMs, config.RetentionMs);
        if (config.CleanupCompact) keptMs = Math.Min(keptMs, config.MaxCompactionLagMs);
        foreach (var entry in files.DirectoryExists(_path) ? files.List(_path) : [])
        {
            if (!entry.IsDirectory) continue;
            if (!long.TryParse(entry.Name, NumberStyles.None, CultureInfo.InvariantCulture, out var sinceMs)) continue;
            var folder = FolderOf(sinceMs);
            if (nowMs - sinceMs > keptMs || files.FileNames(folder).Any(name => StartsBelow(name, logStart))) files.DeleteDirectory(folder);
        }
    }

    /// <summary>Makes the next <see cref="Expire"/> delete everything, because the disk is full. It does not use the disk.</summary>
    public void Yield() => _yields = _exists;

    /// <summary>Deletes everything, because the disk is full.</summary>
    public void Clear()
    {
        if (_exists && files.DirectoryExists(_path)) files.DeleteDirectory(_path);
        _exists = false;
        _yields = false;
    }

    private static bool StartsBelow(string file, Offset logStart) => SegmentName.TryParse(file, out var offset, out _) && offset < logStart;

    private string FolderOf(long timeMs) => Path.Combine(_path, timeMs.ToString(CultureInfo.InvariantCulture));
}
