namespace ActorBroker.Streams.Tasks;

/// <summary>The event time of a task. Records come from origins, which are the source partitions of a repartition, or else the task's own
/// inputs as one origin. Event time is the newest timestamp of the slowest origin that is not idle.</summary>
/// <remarks>Origins are read at different speeds, so the newest timestamp of all would make the records of slower origins late.</remarks>
internal sealed class EventClock
{
    private readonly long[] _newestMs;
    private readonly long[] _seenAtMs;

    /// <summary>For each origin, the task has handled all records that were stored at this time of the clock. Only the silence until then
    /// counts, because newer records may wait behind those of other origins.</summary>
    private readonly long[] _readUntilMs;
    private readonly long _idleMs;
    private readonly bool _advancesWhenIdle;
    private long _lastRecordAtMs;

    /// <param name="stored">The progress of the last commit, or null for a new task.</param>
    public EventClock(int origins, StreamsOptions options, Stores.Progress? stored, long nowMs)
    {
        _newestMs = new long[origins];
        _seenAtMs = new long[origins];
        _readUntilMs = new long[origins];
        Array.Fill(_readUntilMs, long.MaxValue);
        _idleMs = options.IdleTimeout.Ms();
        _advancesWhenIdle = options.AdvancesWhenIdle;
        _lastRecordAtMs = nowMs;
        Array.Fill(_seenAtMs, nowMs);
        if (stored is null) return;
        TimeMs = stored.TimeMs;
        LatestMs = stored.LatestMs;
        SilentSinceMs = stored.SilentSinceMs;
        Array.Copy(stored.NewestMs, _newestMs, Math.Min(origins, stored.NewestMs.Length));
    }

    /// <summary>Event time never goes back. It never passes the clock, so a record from the future can't close present windows.</summary>
    public long TimeMs { get; private set; }

    public IReadOnlyList<long> NewestMs => _newestMs;

    /// <summary>The newest timestamp of all records, which event time reaches when all origins are idle.</summary>
    public long LatestMs { get; private set; }

    /// <summary>The clock's time at the last record, also if an earlier owner of the partition has handled that record.</summary>
    public long? SilentSinceMs { get; private set; }

    /// <inheritdoc cref="Step.LagMs"/>
    public long LagMs { get; init; }

    public bool IsIdle(long nowMs) => nowMs - _lastRecordAtMs >= _idleMs;

    /// <param name="writerTimeMs">The event time of the task that has written the record, which may still write records from that time
    /// on.</param>
    public void Observe(int origin, long timestampMs, long nowMs, long writerTimeMs = long.MaxValue)
    {
        // A silence of all origins may be an outage of this task, so it says nothing about any one of them.
        if (IsIdle(nowMs)) Array.Fill(_seenAtMs, nowMs);
        SilentSinceMs = _seenAtMs[origin] = _lastRecordAtMs = nowMs;
        LatestMs = Math.Max(LatestMs, timestampMs);
        timestampMs = Math.Min(timestampMs, writerTimeMs);
        if (timestampMs <= _newestMs[origin]) return;
        _newestMs[origin] = timestampMs;
        Tick(nowMs);
    }

    /// <summary>Notes that the task has handled all records of these origins that were stored at a time of the clock.</summary>
    public void ReadUntil(Range origins, long atMs) => _readUntilMs.AsSpan(origins).Fill(atMs);

    /// <summary>Lets the clock take effect. The task must have a record or have read all its inputs to their ends.</summary>
    public void Tick(long nowMs)
    {
        var slowest = long.MaxValue;
        var newest = LatestMs;
        for (var origin = 0; origin < _newestMs.Length; origin++)
        {
            if (Math.Min(nowMs, _readUntilMs[origin]) - _seenAtMs[origin] < _idleMs) slowest = Math.Min(slowest, _newestMs[origin]);
            newest = Math.Max(newest, _newestMs[origin]);
        }
        if (slowest == long.MaxValue) slowest = _advancesWhenIdle && SilentSinceMs is { } since ? newest + (nowMs - since) : newest;
        TimeMs = Math.Max(TimeMs, Math.Min(slowest, nowMs) - LagMs);
    }
}
