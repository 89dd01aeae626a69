using ActorBroker.Client;
using ActorBroker.Streams.Stores;

namespace ActorBroker.Streams.Tasks;

/// <summary>The timers of a task in the order of their times. Memory has only those that were set since the last commit, and the next few
/// of the store. A timer may be outdated, so the caller compares it with its slot.</summary>
internal sealed class Timers(StateTable state)
{
    private const int ReadAhead = 64;

    private readonly PriorityQueue<SlotTimer, (long AtMs, long Slot)> _queue = new();

    /// <summary>The store's timers before this key are in the queue, or have been taken.</summary>
    private byte[] _unread = StateLayout.FirstTimer;

    /// <summary>No unread timer of the store is earlier.</summary>
    private long _unreadFromMs;

    public int InMemory => _queue.Count;

    /// <summary>The time of the first timer, or <see cref="Cell.NoTimer"/>.</summary>
    public long FirstMs
    {
        get
        {
            if (_unreadFromMs < FirstInMemoryMs) ReadStore();
            return FirstInMemoryMs;
        }
    }

    private long FirstInMemoryMs => _queue.TryPeek(out var first, out _) ? first.AtMs : Cell.NoTimer;

    public void Add(SlotTimer timer) => _queue.Enqueue(timer, (timer.AtMs, timer.Slot));

    /// <summary>Removes the timer whose time <see cref="FirstMs"/> has returned.</summary>
    public SlotTimer Take() => _queue.Dequeue();

    /// <summary>Empties the memory, because the store now has all timers.</summary>
    public void Committed()
    {
        var firstMs = FirstInMemoryMs;
        foreach (var (timer, _) in _queue.UnorderedItems)
            if (timer.AtMs == firstMs && StateLayout.IndexKeyOf(timer) is var key && key.AsSpan().SequenceCompareTo(_unread) < 0)
                _unread = key;
        _unreadFromMs = Math.Min(_unreadFromMs, firstMs);
        _queue.Clear();
    }

    private void ReadStore()
    {
        var read = state.TimersFrom(_unread, ReadAhead);
        foreach (var timer in read) Add(timer);
        if (read.Count > 0) _unread = [.. StateLayout.IndexKeyOf(read[^1]), 0];
        _unreadFromMs = read.Count == ReadAhead ? read[^1].AtMs : Cell.NoTimer;
    }
}

/// <param name="IsStored">Whether the timer was read from the store's index.</param>
internal readonly record struct SlotTimer(long AtMs, RecordKey Key, long Slot, bool IsStored = false);
