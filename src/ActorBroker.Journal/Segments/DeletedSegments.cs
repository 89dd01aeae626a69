using ActorBroker.Journal.Files;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Segments;

/// <summary>The segments that have left a log, until their files are removed after <c>file.delete.delay.ms</c>. Only the log's owner may
/// call the methods.</summary>
internal sealed class DeletedSegments(ILogger logger)
{
    private readonly Dictionary<SegmentId, (LogSegment Segment, long UnlinkAtMs)> _waiting = [];
    private long _nextUnlinkMs = long.MaxValue;

    /// <summary>No files are due before this time. Any thread may read it.</summary>
    public long NextUnlinkMs => Volatile.Read(ref _nextUnlinkMs);

    /// <summary>Renames the files of a segment, so that another one can have their names.</summary>
    /// <param name="quarantine">The folder that keeps the log file, or null.</param>
    /// <exception cref="IOException">The files are removed later all the same.</exception>
    public void Add(LogSegment segment, long nowMs, long delayMs, string? quarantine = null)
    {
        if (_waiting.TryGetValue(segment.Id, out var earlier)) earlier.Segment.Unlink(); // The segment needs these names.
        var unlinkAtMs = nowMs + Math.Min(delayMs, long.MaxValue - nowMs);
        _waiting[segment.Id] = (segment, unlinkAtMs);
        Volatile.Write(ref _nextUnlinkMs, Math.Min(_nextUnlinkMs, unlinkAtMs));
        segment.RenameToDeleted(quarantine);
    }

    /// <summary>Works like <see cref="Add"/>, for segments whose names no other will get. Their files may keep them if they are in
    /// use.</summary>
    public void AddAll(IEnumerable<LogSegment> segments, long nowMs, long delayMs)
    {
        foreach (var segment in segments) UnlessInUse(segment, () => Add(segment, nowMs, delayMs));
    }

    /// <summary>Removes the files whose delay has passed, unless a reader or another process still uses them.</summary>
    public void UnlinkDue(long nowMs)
    {
        foreach (var (segment, _) in _waiting.Values.Where(deleted => deleted.UnlinkAtMs <= nowMs && !deleted.Segment.IsInUse).ToList())
            UnlessInUse(segment, () =>
            {
                segment.Unlink();
                _waiting.Remove(segment.Id);
            });
        Volatile.Write(ref _nextUnlinkMs, _waiting.Count > 0 ? _waiting.Values.Min(deleted => deleted.UnlinkAtMs) : long.MaxValue);
    }

    private void UnlessInUse(LogSegment segment, Action change)
    {
        try
        {
            change();
        }
        catch (IOException e) when (LogStorageException.IsInUse(e))
        {
            Log.MaintenanceFailed(logger, e, segment.Path, "Removing a deleted segment (will be retried)");
        }
    }
}
