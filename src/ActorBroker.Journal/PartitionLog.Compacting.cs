using ActorBroker.Journal.Compaction;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal;

/// <summary>Compaction: a segment with the last record of each key replaces others. <see cref="LogCompaction"/> writes it.</summary>
internal sealed partial class PartitionLog
{
    private long _cleanedUpTo;
    private long _cleanedByOthers;
    private long _removedBelow;
    private readonly long _openedMs;

    /// <summary>What the last compaction has kept. It is null until the first compaction since the log was opened.</summary>
    private volatile PendingRemovals? _pendingRemovals;

    private volatile FinishedRecords? _finished;

    /// <summary>The records of a queue that compaction may remove, or null if none are known. Any thread may set them. They have no effect
    /// without <see cref="LogConfig.CompactsFinished"/> and <see cref="LogConfig.DeletesConsumed"/>.</summary>
    public FinishedRecords? Finished
    {
        get => Config is { CompactsFinished: true, DeletesConsumed: true } ? _finished : null;
        set => _finished = value;
    }

    /// <summary>The records below were compacted together, so each key has one.</summary>
    public Offset CleanedUpTo => new(Volatile.Read(ref _cleanedUpTo));

    /// <summary>All other replicas have compacted the records below this offset. The owner sets it; until then it is 0.</summary>
    public Offset CleanedByOthers
    {
        get => new(Volatile.Read(ref _cleanedByOthers));
        set => Volatile.Write(ref _cleanedByOthers, value.Value);
    }

    /// <summary>Compaction removes tombstones and markers only below this offset. Above it, a replica may still have the value that a
    /// tombstone deletes, or the records that a marker aborts.</summary>
    public Offset RemovableBelow => Offset.Min(CleanedByOthers, CleanedUpTo);

    /// <summary>The log may lack tombstones and markers below this offset. It is checkpointed before compaction removes any.</summary>
    public Offset RemovedBelow => new(Volatile.Read(ref _removedBelow));

    internal ILogFileSystem Files => _files;

    /// <summary>How often the log was truncated or repaired since it was opened.</summary>
    internal int Truncations => Volatile.Read(ref _truncations);

    /// <summary>Records that tombstones and markers below an offset are removed: by a compaction, or by the leader from which this log
    /// is copied. Any thread may call it.</summary>
    public void AdvanceRemovedBelow(Offset offset)
    {
        for (var known = RemovedBelow; known < offset; known = RemovedBelow)
            Interlocked.CompareExchange(ref _removedBelow, offset.Value, known.Value);
    }

    /// <summary>Returns whether <c>max.compaction.lag.ms</c> or the <see cref="Finished"/> records demand that <see cref="ApplyRetention"/>
    /// closes the active segment. On a quiet topic no append does so. Any thread may call it, and it may read files.</summary>
    public bool MustRollForCompaction(long nowMs)
    {
        var segments = Segments;
        if (Finished is { } finished) return PinnedSegments.MustRoll(segments.Active, LogEndOffset, finished);
        try
        {
            // Records with old timestamps are overdue at once. They must not cause a new segment at each search. A segment from before
            // the last start only knows the time of its last write, and may be much older.
            var createdMs = segments.Active.CreatedMs;
            var mayBeOld = createdMs < _openedMs || nowMs - createdMs > Config.MaxCompactionLagMs;
            return Config.CleanupCompact && segments.Active.SizeBytes > 0 && mayBeOld
                && CompactionPolicy.IsOverdue(segments.Active, Config, nowMs);
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e) && Segments != segments)
        {
            return false; // The owner has deleted the segment meanwhile.
        }
    }

    /// <summary>Returns whether the files that a compaction has replaced must be removed by <see cref="ApplyRetention"/> now. They contain
    /// deleted values, so with <c>max.compaction.lag.ms</c> they can't wait for the next retention check. Any thread may call it.</summary>
    public bool MustUnlinkForCompaction(long nowMs) =>
        Config is { CleanupCompact: true, MaxCompactionLagMs: < long.MaxValue } && nowMs >= Volatile.Read(ref _nextUnlinkMs);

    /// <summary>Finds the part of the log that must be compacted now. Any thread may call it, and it may read files.</summary>
    /// <returns>Null if no part must be compacted.</returns>
    /// <exception cref="IOException">The disk can't be read.</exception>
    public CompactionRange? FindDirty(long nowMs)
    {
        // Compaction would turn corrupt offsets into an ordinary gap, and stale transaction indexes would make it keep aborted records.
        if (!Damage.Ranges.IsEmpty || Damage.IsStale) return null;
        var truncations = Truncations; // The count is read before the segments, so that a truncation in between is noticed.
        var segments = Segments;
        try
        {
            // It is not decided yet whether the records of an open transaction replace others.
            var stable = Offset.Min(HighWatermark, RecoveryPoint);
            if (FirstOpenTransaction is { IsNone: false } open) stable = Offset.Min(stable, open);
            var removable = RemovableBelow;
            var pending = _pendingRemovals ?? PendingRemovals.Unknown(_openedMs, Config.DeleteRetentionMs);
            var due = Finished is { } finished
                ? PinnedSegments.Due(segments, finished, stable, Config, nowMs)
                : CompactionPolicy.Due(
                    segments.All, Offset.Max(CleanedUpTo, LogStartOffset), stable, pending.AreDue(removable, nowMs), Config, nowMs);
            return due is { } range ? range with { Truncations = truncations, RemovableBelow = removable } : null;
        }
        catch (Exception e) when (HasDeleted(segments, e))
        {
            return null; // The next search sees the segments that are left.
        }
    }

    /// <summary>Returns whether a read has failed because retention or DeleteRecords has removed the oldest of these segments meanwhile.
    /// Any thread may call it.</summary>
    internal bool HasDeleted(SegmentList segments, Exception failure) =>
        LogStorageException.KindOf(failure) == LogStorageFailure.Inaccessible && FirstSegmentOffset != segments.All[0].BaseOffset;

    /// <summary>After a crash, recovery reads the batches from the checkpointed recovery point on. It must not find compacted segments
    /// there, because their batches do not show where each leader epoch began. Any thread may call this method.</summary>
    internal void SaveRecoveryPoint() => _saveCheckpoints?.Invoke(this);

    /// <summary>Puts a compacted segment into the log. Readers of the old segments can go on.</summary>
    /// <returns>False if the log has changed meanwhile. The segment must not be used then.</returns>
    /// <exception cref="LogStorageException">Renaming files failed. The log is offline; opening it again finishes or undoes the
    /// replacement.</exception>
    /// <remarks>If the process ends in between, <see cref="Recovery.LogFolder"/> finishes the replacement as soon as all new files have the
    /// suffix <c>.swap</c>, and removes them otherwise. The folder is flushed after the last segment of a compaction: other replicas
    /// remove tombstones below <see cref="CleanedUpTo"/>, so a power cut must not bring back the deleted values.</remarks>
    public bool Replace(CompactedSegment compacted, long nowMs)
    {
        // The next maintenance may come much later. Until then a long compaction would double the log's size.
        Guarded("Removing replaced segments of", () => UnlinkDeleted(nowMs));
        var sources = compacted.Sources;
        var first = _segments.All.IndexOf(sources[0]);
        if (compacted.Truncations != _truncations || first < 0 || !Damage.Ranges.IsEmpty || Damage.IsStale) return false;
        compacted.IsOfLog = true;
        Swap(first, sources.Length, compacted.Segment, flushesFolder: compacted.IsLast, nowMs);
        if (compacted.CleanedUpTo is { } end)
        {
            Volatile.Write(ref _cleanedUpTo, end.Value);
            _pendingRemovals = compacted.PendingRemovals;
        }
        if (Config.CompactsFinished) Guarded("Removing replaced segments of", () => UnlinkDeleted(nowMs));
        Log.Compacted(
            _logger, compacted.Segment.Path, sources.Length, sources.Sum(source => source.SizeBytes), compacted.Segment.SizeBytes);
        return true;
    }

    private void Swap(int first, int count, LogSegment by, bool flushesFolder, long nowMs)
    {
        try
        {
            by.Rename(SegmentName.Swap);
            foreach (var source in _segments.All.Slice(first, count)) MarkDeleted(source, nowMs);
            by.Rename("");
            Publish(_segments.Replace(first, count, by));
            _snapshots.DeleteStrays(_segments.All);
            if (flushesFolder) _files.FlushDirectory(Directory);
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            by.Dispose();
            Fail(e);
            throw LogStorageException.From(e, Directory, "Replacing segments of");
        }
    }

    /// <summary>The offsets from the log's end on get other records, of which nothing is removed yet.</summary>
    private void LimitRemovedBelow()
    {
        if (RemovedBelow > LogEndOffset) Volatile.Write(ref _removedBelow, _logEnd);
    }
}
