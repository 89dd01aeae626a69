using ActorBroker.Protocol;

namespace ActorBroker.Journal.Compaction;

/// <summary>How far a log and its other replicas have been compacted. Any thread may read it.</summary>
internal sealed class CompactionProgress(Offset cleanedUpTo, Offset removedBelow, long openedMs)
{
    private long _cleanedUpTo = cleanedUpTo.Value;
    private long _cleanedByOthers;
    private long _removedBelow = removedBelow.Value;
    private volatile PendingRemovals? _pendingRemovals;
    private volatile FinishedRecords? _finished;

    public long OpenedMs => openedMs;

    /// <summary>The records below were compacted together, so each key has one.</summary>
    public Offset CleanedUpTo
    {
        get => new(Volatile.Read(ref _cleanedUpTo));
        set => Volatile.Write(ref _cleanedUpTo, value.Value);
    }

    /// <summary>All other replicas have compacted the records below this offset. The log's owner sets it; until then it is 0.</summary>
    public Offset CleanedByOthers
    {
        get => new(Volatile.Read(ref _cleanedByOthers));
        set => Volatile.Write(ref _cleanedByOthers, value.Value);
    }

    /// <summary>Compaction removes tombstones and markers only below this offset. Above it, a replica may still have the value that a
    /// tombstone deletes, or the records that a marker aborts.</summary>
    public Offset RemovableBelow => Offset.Min(CleanedByOthers, CleanedUpTo);

    /// <summary>The log may lack tombstones and markers below this offset. The manifest that removes them records it.</summary>
    public Offset RemovedBelow => new(Volatile.Read(ref _removedBelow));

    /// <summary>What the last compaction has kept. It is null until the first compaction since the log was opened.</summary>
    public PendingRemovals? PendingRemovals
    {
        get => _pendingRemovals;
        set => _pendingRemovals = value;
    }

    /// <summary>The records of a queue that compaction may remove, or null if none are known. Any thread may set them.</summary>
    public FinishedRecords? Finished
    {
        get => _finished;
        set => _finished = value;
    }

    /// <summary>Records that tombstones and markers below an offset are removed: by a compaction, or by the leader from which this log is
    /// copied. Any thread may call it.</summary>
    public void AdvanceRemovedBelow(Offset offset)
    {
        for (var known = RemovedBelow; known < offset; known = RemovedBelow)
            Interlocked.CompareExchange(ref _removedBelow, offset.Value, known.Value);
    }

    /// <summary>The offsets from the new end on get other records, of which nothing is compacted yet.</summary>
    public void Truncated(Offset end)
    {
        if (CleanedUpTo > end) CleanedUpTo = end;
        if (RemovedBelow > end) Volatile.Write(ref _removedBelow, end.Value);
    }
}
