using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>
/// Steps that maintain one value per key. They write the new value after each record, to a compacted topic that can be opened as a
/// <see cref="Table{T}"/>.
/// </summary>
public static class Aggregates
{
    /// <summary>Adds a step that counts records per key, including those without a value.</summary>
    /// <param name="output">The output topic, which is also the step's name. It is created if it does not exist.</param>
    /// <param name="serializer">The serializer for the results, or null for JSON.</param>
    public static StatefulStream<long, long> Count<T>(this TopicStream<T> stream, string output, IAsyncSerializer<long>? serializer = null)
    {
        var states = Serializers.BigEndianInt64;
        var counts = stream.Counted.Add<long, long, long>(
            output, "count",
            (key, _) =>
            {
                var count = key.Get() + 1;
                key.Set(count);
                key.Emit(count);
            },
            onTimer: null, serializer, states, slots => TopicStream<T>.FirstSlot(slots, states));
        counts.Step.IsTable = true;
        return counts;
    }

    /// <summary>Adds a step that aggregates values per key. A record without a value fails.</summary>
    /// <param name="output">The output topic, which is also the step's name. It is created if it does not exist.</param>
    /// <param name="initial">Creates the initial aggregate for a key.</param>
    /// <param name="add">Adds a value to the aggregate and returns the result. Returning null removes the key's aggregate and writes a
    /// tombstone.</param>
    /// <param name="serializer">The serializer for the aggregate, or null for <see cref="Serializers.Default"/>.</param>
    public static StatefulStream<TState, TState> Aggregate<T, TState>(
        this TopicStream<T> stream, string output, Func<TState> initial, Func<TState, T, TState?> add,
        IAsyncSerializer<TState>? serializer = null)
    {
        var states = stream.StateOf(output, serializer);
        var aggregates = stream.Add<TState, TState, TState>(
            output, "aggregate",
            (key, record) =>
            {
                var next = add(key.TryGet(out var last) ? last : initial(), TopicStream<T>.ValueOf(record));
                if (next is null) key.Remove();
                else key.Set(next);
                key.Emit(next);
            },
            onTimer: null, serializer, states, slots => slots is [var only] ? states.Deserialize(only.Value) : initial());
        aggregates.Step.State = states;
        aggregates.Step.IsTable = true;
        aggregates.Step.Republish = changes => changes.Republish(states.Deserialize(changes.Get(slot: 0)), aggregates.Serializer);
        return aggregates;
    }
}
