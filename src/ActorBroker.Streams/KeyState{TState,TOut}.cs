using System.Diagnostics.CodeAnalysis;
using ActorBroker.Client;
using ActorBroker.Streams.Serialization;
using ActorBroker.Streams.Stores;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams;

/// <summary>Handles a record with the state of its key.</summary>
public delegate void RecordHandler<T, TState, TOut>(KeyState<TState, TOut> key, Record<T> record);

/// <summary>Handles a slot's timer. The slot still holds its value.</summary>
public delegate void TimerHandler<TState, TOut>(KeyState<TState, TOut> key, long slot);

/// <summary>The state of one key while a handler runs. A key has values in numbered slots, each with an optional timer. Most handlers need
/// only slot 0, and windows have a slot each.</summary>
/// <remarks>
/// Values are stored as bytes, so changes to an object take effect only when you call <see cref="Set"/>. A step keeps all slots in memory
/// for up to four large keys.
/// </remarks>
/// <typeparam name="TState">The type of the state.</typeparam>
/// <typeparam name="TOut">The type of the results.</typeparam>
public readonly ref struct KeyState<TState, TOut>
{
    private readonly ISerializer<TState> _states;
    private readonly ValueCodec<TOut> _results;

    internal KeyState(KeyChanges changes, ISerializer<TState> states, ValueCodec<TOut> results)
    {
        Changes = changes;
        _states = states;
        _results = results;
    }

    public RecordKey Key => Changes.Key;

    /// <summary>The event time that the partition has reached. It never moves backward or ahead of the wall clock.</summary>
    public DateTimeOffset Time => DateTimeOffset.FromUnixTimeMilliseconds(Changes.TimeMs);

    internal KeyChanges Changes { get; }

    /// <summary>Returns the value of a slot, or the default of its type if the slot is empty.</summary>
    public TState? Get(long slot = 0) => TryGet(out var value, slot) ? value : default;

    /// <returns>False if the slot is empty.</returns>
    public bool TryGet([MaybeNullWhen(false)] out TState value, long slot = 0)
    {
        var bytes = Changes.Get(slot);
        value = bytes is null ? default : _states.Deserialize(bytes);
        return bytes is not null;
    }

    /// <summary>Replaces the value and the timer of a slot.</summary>
    /// <param name="timer">The event time at which the step calls its timer handler once, or null for no timer.</param>
    /// <exception cref="InvalidOperationException">The step has no timer handler, or a timer handler set a timer that is not later than the
    /// current one.</exception>
    /// <exception cref="InvalidDataException">The key and the value exceed <c>max.request.size</c>.</exception>
    public void Set(TState value, DateTimeOffset? timer = null, long slot = 0) =>
        SetUntil(value, timer is { } at ? Math.Max(0, at.ToUnixTimeMilliseconds()) : Cell.NoTimer, slot);

    /// <summary>Removes the value and the timer of a slot.</summary>
    public void Remove(long slot = 0) => Changes.Remove(slot);

    /// <summary>Returns the non-empty slots in an inclusive range, in ascending order.</summary>
    public long[] Slots(long from = long.MinValue, long to = long.MaxValue) => Changes.Slots(from, to);

    /// <summary>Writes a result with this key, and with the event time of the record or timer. Null is a tombstone.</summary>
    /// <exception cref="InvalidDataException">The key and the value exceed <c>max.request.size</c>.</exception>
    public void Emit(TOut? value) => EmitAt(value, Changes.TimestampMs);

    /// <summary>Copies the record to <see cref="Topology.LateTopic"/>. The handler's changes and results are kept.</summary>
    /// <exception cref="InvalidOperationException">Called from a timer handler, where there is no current record.</exception>
    public void MarkLate() => Changes.MarkLate();

    internal void SetUntil(TState value, long timerMs, long slot) =>
        Changes.Set(slot, value ?? throw new ArgumentNullException(nameof(value), "Call Remove to clear a slot."), _states, timerMs);

    internal void EmitAt(TOut? value, long timestampMs) => Changes.Emit(Key, value, _results, timestampMs);
}
