using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>Steps with one value for each key. They write the new value after each record.</summary>
public static class Aggregates
{
    /// <summary>Adds a step that counts the records of each key, including those without a value.</summary>
    /// <param name="output">The topic for the results, which also names the step. The topology creates it if it is missing.</param>
    /// <param name="serializer">The serializer of the results, or null for JSON.</param>
    public static StatefulStream<long, long> Count<T>(this TopicStream<T> stream, string output, ISerializer<long>? serializer = null) =>
        stream.Counted.Process<long, long>(
            output,
            (key, _) =>
            {
                var count = key.Get() + 1;
                key.Set(count);
                key.Emit(count);
            },
            onTimer: null, serializer, Serializers.BigEndianInt64);

    /// <summary>Adds a step that folds the values of each key. A record without a value is a dead letter.</summary>
    /// <param name="output">The topic for the results, which also names the step. The topology creates it if it is missing.</param>
    /// <param name="initial">Creates the aggregate of a key without records.</param>
    /// <param name="add">Returns the aggregate with one more value. Null removes the key's aggregate, and writes a tombstone.</param>
    /// <param name="serializer">The serializer of the aggregate, or null for <see cref="Serializers.Default"/>.</param>
    public static StatefulStream<TState, TState> Aggregate<T, TState>(
        this TopicStream<T> stream, string output, Func<TState> initial, Func<TState, T, TState?> add,
        ISerializer<TState>? serializer = null)
    {
        var states = serializer ?? Serializers.Default<TState>();
        return stream.Add<TState, TState, TState>(
            output,
            (key, record) =>
            {
                var next = add(key.TryGet(out var last) ? last : initial(), TopicStream<T>.ValueOf(record));
                if (next is null) key.Remove();
                else key.Set(next);
                key.Emit(next);
            },
            onTimer: null, states, states, slots => slots is [var only] ? states.Deserialize(only.Value) : initial());
    }
}
