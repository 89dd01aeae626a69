using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>
/// Steps that join two topics by key, reading both in event-time order. The topics must have the same partition count and partitioner,
/// which you can ensure with <c>Repartition</c>.
/// </summary>
public static class Joins
{
    /// <summary>
    /// Adds a step that combines each value with the latest value of its key in a table. A value whose key is not in the table produces no
    /// result and is counted in the metric <c>kafka.streams.unmatched-records</c>.
    /// </summary>
    /// <param name="output">The output topic, which is also the step's name. It is created if it does not exist.</param>
    /// <param name="table">The topic whose records replace the value of their key. A tombstone removes the key.</param>
    /// <param name="serializer">The serializer for the results, or null for <see cref="Serializers.Default"/>.</param>
    /// <param name="waitForTable">If true, the step loads all existing table rows before it joins a value, so even old values see the
    /// current rows. If false, a value sees only the rows whose event time is not after its own.</param>
    /// <returns>The results. A query returns the key's value in the table, or the default of its type.</returns>
    public static StatefulStream<TOut, TRow?> JoinTable<T, TRow, TOut>(
        this TopicStream<T> stream, string output, TopicStream<TRow> table, Func<T, TRow, TOut> join,
        IAsyncSerializer<TOut>? serializer = null, bool waitForTable = false) =>
        new TableJoin<TRow>(table, "table join", waitForTable).AddTo<T, TOut>(stream, output, serializer, (key, record) =>
        {
            var value = TopicStream<T>.ValueOf(record);
            if (key.TryGet(out var row)) key.Emit(join(value, row));
            else key.Changes.MarkUnmatched();
        });

    /// <summary>Works like <see cref="JoinTable"/>, but combines a value whose key is not in the table with null, or the default of a
    /// value type.</summary>
    /// <inheritdoc cref="JoinTable"/>
    public static StatefulStream<TOut, TRow?> LeftJoinTable<T, TRow, TOut>(
        this TopicStream<T> stream, string output, TopicStream<TRow> table, Func<T, TRow?, TOut> join,
        IAsyncSerializer<TOut>? serializer = null, bool waitForTable = false) =>
        new TableJoin<TRow>(table, "left table join", waitForTable).AddTo<T, TOut>(
            stream, output, serializer, (key, record) => key.Emit(join(TopicStream<T>.ValueOf(record), key.Get())));

    /// <summary>Adds a step that combines each pair of values whose event times differ by at most <paramref name="within"/>.</summary>
    /// <param name="output">The output topic, which is also the step's name. It is created if it does not exist.</param>
    /// <param name="grace">A record is late if event time has passed it by more than <paramref name="within"/> plus this grace period.
    /// Every other record is joined with all of its matches.</param>
    /// <param name="serializer">The serializer for the results, or null for <see cref="Serializers.Default"/>.</param>
    public static TopicStream<TOut> Join<TLeft, TRight, TOut>(
        this TopicStream<TLeft> left, string output, TopicStream<TRight> right, TimeSpan within, TimeSpan grace,
        Func<TLeft, TRight, TOut> join, IAsyncSerializer<TOut>? serializer = null) =>
        new StreamJoin<TLeft, TRight, TOut>(left, right, within, grace, join, alone: null).AddTo(output, serializer);

    /// <summary>
    /// Works like <see cref="Join"/>. A left value without a match is combined with null, or the default of a value type, once a match can
    /// no longer arrive, that is, after twice <paramref name="within"/> plus the grace period.
    /// </summary>
    /// <inheritdoc cref="Join"/>
    public static TopicStream<TOut> LeftJoin<TLeft, TRight, TOut>(
        this TopicStream<TLeft> left, string output, TopicStream<TRight> right, TimeSpan within, TimeSpan grace,
        Func<TLeft, TRight?, TOut> join, IAsyncSerializer<TOut>? serializer = null) =>
        new StreamJoin<TLeft, TRight, TOut>(left, right, within, grace, join, value => join(value, default)).AddTo(output, serializer);
}
