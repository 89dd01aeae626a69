using ActorBroker.Client;
using ActorBroker.Streams.Stores;

namespace ActorBroker.Streams.Tasks;

/// <summary>The slots of recent keys, with the changes since the last commit. The store has only committed state.</summary>
/// <param name="maxKeyBytes">A key counts with at most this many bytes. Otherwise a key that is larger than the cache would be read from
/// the store again for each of its records.</param>
internal sealed class StateCache(StateTable state, long maxKeyBytes)
{
    /// <summary>The estimated memory of a key or a slot, without its bytes.</summary>
    private const int KeyBytes = 256, SlotBytes = 64;

    private readonly Dictionary<RecordKey, KeySlots> _keys = [];

    /// <summary>The changed slots, each with the timer that the store has for it.</summary>
    private readonly Dictionary<(KeySlots Key, long Slot), long> _changed = [];
    private readonly List<SlotTimer> _outdated = [];

    public Timers Timers { get; } = new(state);

    /// <summary>An estimate of the memory, which only <see cref="Clear"/> lowers.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>An estimate of the changelog records that the next commit writes.</summary>
    public long ChangedBytes { get; private set; }

    public bool HasChanges => _changed.Count + _outdated.Count > 0;

    /// <param name="isNew">Whether the key was not in the cache.</param>
    public KeySlots Load(RecordKey key, out bool isNew)
    {
        isNew = !_keys.TryGetValue(key, out var found);
        if (found is not null) return found;
        found = _keys[key] = new(key, state.Load(key));
        Count(found, KeyBytes + key.Bytes.Length);
        for (var i = 0; i < found.Cells.Count; i++) Count(found, SizeOf(found.Cells.GetValueAtIndex(i)));
        return found;
    }

    /// <summary>Records the change of a slot by a handler that has succeeded.</summary>
    /// <param name="before">The earlier content, or null if the slot was empty.</param>
    public void Changed(KeySlots key, long slot, Cell? before, Cell? after)
    {
        var growth = Math.Max(0, SizeOf(after) - SizeOf(before));
        Count(key, growth);
        ChangedBytes += _changed.TryAdd((key, slot), before?.TimerMs ?? Cell.NoTimer) ? key.Key.Bytes.Length + SizeOf(after) : growth;
        if (after is { TimerMs: not Cell.NoTimer and var atMs } && atMs != before?.TimerMs) Timers.Add(new(atMs, key.Key, slot));
    }

    /// <summary>Records a timer of the store's index that its slot no longer has. A restore leaves such timers.</summary>
    public void Outdated(SlotTimer timer) => _outdated.Add(timer);

    /// <summary>Returns the last content of each changed slot. The caller must write them to the store before the next use.</summary>
    public StateChanges TakeChanges()
    {
        // A slot may have got an outdated timer again, whose entry the store deletes. Then the store writes all entries.
        var changes = new StateChanges(new(_changed.Count + 1), [.. _outdated], _outdated.Count == 0 ? [] : null);
        foreach (var ((key, slot), storedTimerMs) in _changed)
        {
            Cell? cell = key.Cells.TryGetValue(slot, out var found) ? found : null;
            changes.Records.Add(StateLayout.ChangeOf(key.Key, slot, cell));
            var timerMs = cell?.TimerMs ?? Cell.NoTimer;
            if (timerMs == storedTimerMs) continue;
            if (storedTimerMs != Cell.NoTimer) changes.EndedTimers.Add(new(storedTimerMs, key.Key, slot));
            if (timerMs != Cell.NoTimer) changes.NewTimers?.Add(new(timerMs, key.Key, slot));
        }
        _changed.Clear();
        ChangedBytes = 0;
        _outdated.Clear();
        Timers.Committed();
        return changes;
    }

    /// <summary>Forgets all keys. There must be no changes.</summary>
    public void Clear()
    {
        _keys.Clear();
        SizeBytes = 0;
    }

    private void Count(KeySlots key, long bytes)
    {
        var counted = Math.Min(bytes, maxKeyBytes - key.CountedBytes);
        key.CountedBytes = key.CountedBytes + counted;
        SizeBytes = SizeBytes + counted;
    }

    private static long SizeOf(Cell? cell) => cell is { } some ? SlotBytes + some.Value.Length : 0;
}

/// <summary>All slots of a key. The cache has one object for each key.</summary>
internal sealed class KeySlots(RecordKey key, SortedList<long, Cell> cells)
{
    public RecordKey Key => key;

    public SortedList<long, Cell> Cells => cells;

    /// <summary>The part of <see cref="StateCache.SizeBytes"/> that belongs to this key.</summary>
    public long CountedBytes { get; set; }
}
