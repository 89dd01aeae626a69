using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Segments;

/// <summary>The segments that have left a log, until their files are removed after <c>file.delete.delay.ms</c>. Only the log's owner may
/// call the methods.</summary>
internal sealed class DeletedSegments(ILogger logger)
{
    private readonly Dictionary<SegmentId, (LogSegment Segment, long UnlinkAtMs)> _waiting = [];

    /// <summary>The waiting segments that a failure has left with their own names.</summary>
    private readonly List<LogSegment> _unrenamed = [];
    private long _nextUnlinkMs = long.MaxValue;

    /// <summary>No files are due before this time. Any thread may read it.</summary>
    public long NextUnlinkMs => Volatile.Read(ref _nextUnlinkMs);

    /// <summary>Renames the files of a segment, so that another one can have their names.</summary>
    /// <param name="quarantine">The folder that keeps the log file, or null.</param>
    /// <exception cref="IOException">The files are removed later all the same.</exception>
    public void Add(LogSegment segment, long nowMs, long delayMs, string? quarantine = null)
    {
        Schedule(segment, nowMs, delayMs);
        segment.RenameToDeleted(quarantine);
    }

    /// <summary>Works like <see cref="Add"/>, for segments whose names no other will get before <see cref="FreeNames"/>. Their files may
    /// keep them if they are in use.</summary>
    public void AddAll(IReadOnlyList<LogSegment> segments, long nowMs, long delayMs)
    {
        foreach (var segment in segments) UnlessInUse(segment, () => Schedule(segment, nowMs, delayMs));
        _unrenamed.AddRange(segments);
        foreach (var segment in segments) UnlessInUse(segment, () => Rename(segment));
    }

    /// <summary>Completes <see cref="AddAll"/>, before the log may create segments from this offset on.</summary>
    /// <exception cref="IOException">A segment still has its name, so its removal would hit a new one.</exception>
    public void FreeNames(Offset from)
    {
        foreach (var segment in _unrenamed.FindAll(segment => segment.BaseOffset >= from)) Rename(segment);
    }

    /// <summary>Removes the files whose delay has passed, unless a reader or another process still uses them.</summary>
    public void UnlinkDue(long nowMs)
    {
        foreach (var (segment, _) in _waiting.Values.Where(deleted => deleted.UnlinkAtMs <= nowMs && !deleted.Segment.IsInUse).ToList())
            UnlessInUse(segment, () =>
            {
                segment.Unlink();
                _waiting.Remove(segment.Id);
                _unrenamed.Remove(segment);
            });
        Volatile.Write(ref _nextUnlinkMs, _waiting.Count > 0 ? _waiting.Values.Min(deleted => deleted.UnlinkAtMs) : long.MaxValue);
    }

    private void Rename(LogSegment segment)
    {
        segment.RenameToDeleted();
        _unrenamed.Remove(segment);
    }

    private void Schedule(LogSegment segment, long nowMs, long delayMs)
    {
        if (_waiting.TryGetValue(segment.Id, out var earlier)) earlier.Segment.Unlink(); // The segment needs these names.
        var unlinkAtMs = nowMs + Math.Min(delayMs, long.MaxValue - nowMs);
        _waiting[segment.Id] = (segment, unlinkAtMs);
        Volatile.Write(ref _nextUnlinkMs, Math.Min(_nextUnlinkMs, unlinkAtMs));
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
