using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Streams.Stores;

namespace ActorBroker.Streams.Tasks;

/// <summary>What a task must know besides its step.</summary>
/// <param name="Partitions">The number of partitions of the step's inputs.</param>
/// <param name="Sources">For each input, the number of partitions from which it was repartitioned; 1 if a step lies between the
/// repartition and this step; or else 0.</param>
internal sealed record TaskSettings(StreamsOptions Options, int Partitions, int[] Sources, int MaxRequestBytes);

/// <summary>Runs a step for one partition number. It handles records and timers in the order of event time, and collects their results
/// and changes until the caller commits them. It has no clock and sends nothing.</summary>
/// <remarks>All timers up to the event time have fired before a record is handled. A commit is possible after each step.</remarks>
internal sealed class StreamTask
{
    private readonly Step _step;
    private readonly TaskSettings _settings;
    private readonly StateCache _cache;
    private readonly EventClock _clock;
    private readonly KeyChanges _changes;
    private readonly long _maxAheadMs;

    public StreamTask(Step step, int partition, TaskSettings settings, StateTable state, long nowMs)
    {
        (_step, Partition, _settings, State, _maxAheadMs) = (step, partition, settings, state, settings.Options.MaxTimestampAhead.Ms());
        (_cache, Results) = (new(state, Math.Max(1, settings.Options.CacheBytes / 4)), new(step, partition, settings.MaxRequestBytes));
        _changes = new(step, _cache, Results);
        // The streams that are not repartitioned share origin 0, because the task itself merges them by time.
        var origins = step.Inputs.Where((input, i) => !input.IsTable && settings.Sources[i] == 0).Any() ? 1 : 0;
        Inputs = new TaskInput[step.Inputs.Length];
        for (var i = 0; i < Inputs.Length; i++)
        {
            var own = step.Inputs[i].IsTable ? 0 : settings.Sources[i];
            Inputs[i] = new(step.Inputs[i], partition, firstOrigin: own == 0 ? 0 : origins, Math.Max(1, own));
            origins += own;
        }
        var stored = state.Progress;
        // Earlier steps may have been down too, so their silence before this start says nothing about their inputs.
        if (stored is { SilentSinceMs: not null } && step.Earlier().Any()) stored = stored with { SilentSinceMs = nowMs };
        _clock = new(origins, settings.Options, stored, nowMs) { LagMs = step.LagMs };
    }

    public int Partition { get; }

    public TaskInput[] Inputs { get; }

    public TaskResults Results { get; }

    public StateTable State { get; }

    public long TimeMs => _clock.TimeMs;

    /// <summary>The first input with a key that Kafka's default partitioner would send to another partition, or null.</summary>
    public TopicPartition? Misplaced { get; private set; }

    public bool HasChanges => _cache.HasChanges || Results.Records.Count > 0;

    public long CacheBytes => _cache.SizeBytes;

    /// <summary>An estimate of the bytes that the next commit writes or frees.</summary>
    public long UncommittedBytes => Results.SizeBytes + _cache.ChangedBytes + (64L * _cache.Timers.InMemory);

    /// <summary>Whether a timer would have fired if the partition had not become silent.</summary>
    public bool HoldsTimers(long nowMs) =>
        !_settings.Options.AdvancesWhenIdle && _clock.IsIdle(nowMs) && _cache.Timers.FirstMs < nowMs - _clock.LagMs;

    /// <summary>Returns the other input of a join.</summary>
    public TaskInput PartnerOf(TaskInput input) => Inputs[input == Inputs[0] ? 1 : 0];

    /// <summary>Notes where an input's partition ends now, or with null that its end is unknown.</summary>
    public void NoteEnd(TaskInput input, Offset? end, long nowMs)
    {
        if (!input.Input.IsTable) _clock.ReadUntil(input.Origins, input.ReadUntil(end, nowMs));
    }

    /// <summary>Handles one timer or one record.</summary>
    /// <returns>False if the task waits for records.</returns>
    /// <exception cref="TopologyException">A record has failed, and <see cref="StreamsOptions.StopsOnError"/> is set.</exception>
    /// <exception cref="IOException">The store can't be read.</exception>
    public bool TryStep(long nowMs)
    {
        TaskInput? next = null;
        foreach (var input in Inputs)
            if (input.IsEmpty)
            {
                if (!input.IsCaughtUp) return TryFire(); // The input's next record may be the earliest.
            }
            else if (input.Read is null && !TryRead(input, nowMs)) return true;
            else if (next is null || Precedes(input, next)) next = input;
        if (next is { IsAtBarrier: true } && PartnerOf(next) is var partner)
        {
            if (partner.IsEmpty) return TryFire();
            if (partner.IsMixedTable) next = partner; // Older rows may follow its first row.
        }
        if (next is null) _clock.Tick(nowMs);
        else if (!next.Input.IsTable)
            _clock.Observe(next.OriginOfFirst, next.Read!.Value.EventTimeMs, nowMs, TaskResults.TimeOfWriter(next.First));
        if (TryFire()) return true;
        if (next is null) return false;
        Handle(next);
        return true;
    }

    /// <summary>Returns the records for the changelog, of which the last has the progress. The caller commits them with
    /// <see cref="Results"/>, writes them to <see cref="State"/>, and clears the results, or else drops the task.</summary>
    /// <param name="offsets">The next offset of each input, by the id of its topic.</param>
    public StateChanges TakeChanges(Dictionary<string, long> offsets)
    {
        var changes = _cache.TakeChanges();
        changes.Records.Add(
            StateLayout.ChangeOf(new Progress(_clock.TimeMs, [.. _clock.NewestMs], offsets, _clock.LatestMs, _clock.SilentSinceMs)));
        return changes;
    }

    /// <inheritdoc cref="StateCache.Clear"/>
    public void ClearCache() => _cache.Clear();

    private static bool Precedes(TaskInput input, TaskInput other) =>
        input.Read!.Value.EventTimeMs - other.Read!.Value.EventTimeMs < (input.Input.IsTable ? 1 : 0);

    /// <returns>False if the first record has become a dead letter.</returns>
    private bool TryRead(TaskInput input, long nowMs)
    {
        try
        {
            if (input.First.Key is null && !_step.Repartitions) throw new InvalidDataException("The record has no key.");
            var record = input.Input.Read(input.First, out var atMs);
            if (atMs < 0) throw new InvalidDataException($"The record's event time, {atMs} ms, is before 1970.");
            if (atMs > nowMs + _maxAheadMs)
                throw new InvalidDataException($"The record's event time is {atMs - nowMs} ms ahead, more than MaxTimestampAhead.");
            input.Read = (record, atMs);
            return true;
        }
        catch (Exception e) // The user's serializer may throw anything.
        {
            Fail(input.First, e);
            input.RemoveFirst();
            return false;
        }
    }

    private void Handle(TaskInput input)
    {
        var (raw, (record, atMs)) = (input.First, input.Read!.Value);
        KeySlots? key = null;
        if (!_step.Repartitions)
        {
            key = _cache.Load(new RecordKey(raw.Key!), out var isNew);
            if (isNew && Misplaced is null && Murmur2.PartitionOf(raw.Key, _settings.Partitions) != Partition) Misplaced = input.Partition;
        }
        _changes.Begin(key, raw, atMs, _clock.TimeMs);
        try
        {
            input.Input.Handle(_changes, record);
            _changes.Keep();
            if (_changes.IsLate) Results.AddLate(raw, atMs, _clock.TimeMs);
        }
        catch (Exception e) // The user's handler may throw anything.
        {
            _changes.Undo();
            Fail(raw, e);
        }
        input.RemoveFirst();
    }

    private bool TryFire()
    {
        if (_cache.Timers.FirstMs > _clock.TimeMs) return false;
        var timer = _cache.Timers.Take();
        var key = _cache.Load(timer.Key, out _);
        if (!key.Cells.TryGetValue(timer.Slot, out var cell) || cell.TimerMs != timer.AtMs)
        {
            if (timer.IsStored) _cache.Outdated(timer);
            return true;
        }
        // The timer ends even if its handler fails.
        _cache.Changed(key, timer.Slot, cell, key.Cells[timer.Slot] = cell with { TimerMs = Cell.NoTimer });
        _changes.Begin(key, record: null, timer.AtMs, _clock.TimeMs);
        try
        {
            if (_step.OnTimer is null) throw new InvalidOperationException("The step has no handler for the timers in its state.");
            _step.OnTimer(_changes, timer.Slot);
            _changes.Keep();
        }
        catch (Exception e) // The user's handler may throw anything.
        {
            _changes.Undo();
            Fail(new(new(_step.Changelog, Partition), Offset.None, timer.AtMs, default, key.Key.Bytes.ToArray(), cell.Value, []), e);
        }
        return true;
    }

    private void Fail(ConsumedRecord record, Exception error)
    {
        if (_settings.Options.StopsOnError)
            throw new TopologyException(
                $"The step {_step.Name} has failed at "
                + $"{(record.Offset.IsNone ? "a timer" : $"offset {record.Offset}")} of {record.Partition}: {error.Message}", error);
        Results.AddDeadLetter(record, error);
    }
}
