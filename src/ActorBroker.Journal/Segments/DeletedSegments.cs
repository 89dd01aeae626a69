using ActorBroker.Journal.Files;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Segments;

/// <summary>The segments that have left a log, until their files are removed after <c>file.delete.delay.ms</c>. Only the log's owner may
/// call the methods.</summary>
internal sealed class DeletedSegments(ILogger logger)
{
    private readonly List<(LogSegment Segment, long UnlinkAtMs)> _waiting = [];
    private long _nextUnlinkMs = long.MaxValue;

    /// <summary>The earliest time at which files are due. Any thread may read it.</summary>
    public long NextUnlinkMs => Volatile.Read(ref _nextUnlinkMs);

    /// <summary>Renames the files of a segment, so that another one can have their names.</summary>
    /// <param name="quarantine">The folder that keeps the log file, or null.</param>
    /// <exception cref="IOException">The files are removed later all the same.</exception>
    public void Add(LogSegment segment, long nowMs, long delayMs, string? quarantine = null)
    {
        Unlink(deleted => deleted.Segment.Id == segment.Id); // The segment needs these names.
        _waiting.Add((segment, nowMs + Math.Min(delayMs, long.MaxValue - nowMs)));
        Volatile.Write(ref _nextUnlinkMs, Math.Min(_nextUnlinkMs, _waiting[^1].UnlinkAtMs));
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
        foreach (var due in _waiting.FindAll(deleted => deleted.UnlinkAtMs <= nowMs && !deleted.Segment.IsInUse))
            UnlessInUse(due.Segment, () => Unlink(deleted => deleted == due));
    }

    private void Unlink(Predicate<(LogSegment Segment, long UnlinkAtMs)> condition)
    {
        if (_waiting.FindIndex(condition) is not (>= 0 and var index)) return;
        _waiting[index].Segment.Unlink();
        _waiting.RemoveAt(index);
        Volatile.Write(ref _nextUnlinkMs, _waiting.Count > 0 ? _waiting.Min(deleted => deleted.UnlinkAtMs) : long.MaxValue);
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
