using Akka.Streams.Dsl;

namespace ActorBroker.Client;

/// <summary>
/// Akka.Streams operators that filter or expand streams of <see cref="CommittableRecord{T}"/>. Overload resolution prefers them to Akka's
/// general-purpose operators. They tell the source how many results to wait for.
/// </summary>
public static class CommittableStages
{
    /// <summary>Emits the elements that match. The other elements count as processed.</summary>
    public static Flow<TIn, CommittableRecord<T>, TMat> Where<TIn, T, TMat>(
        this Flow<TIn, CommittableRecord<T>, TMat> flow, Predicate<CommittableRecord<T>> predicate) =>
        FlowOperations.Where(flow, element => Keeps(element, predicate(element)));

    /// <summary>Emits the elements that match. The other elements count as processed.</summary>
    public static Source<CommittableRecord<T>, TMat> Where<T, TMat>(
        this Source<CommittableRecord<T>, TMat> source, Predicate<CommittableRecord<T>> predicate) =>
        source.Via(Flow.Create<CommittableRecord<T>>().Where(predicate));

    /// <summary>Emits the elements that do not match. The other elements count as processed.</summary>
    public static Flow<TIn, CommittableRecord<T>, TMat> WhereNot<TIn, T, TMat>(
        this Flow<TIn, CommittableRecord<T>, TMat> flow, Predicate<CommittableRecord<T>> predicate) =>
        flow.Where(element => !predicate(element));

    /// <summary>Emits the elements that do not match. The other elements count as processed.</summary>
    public static Source<CommittableRecord<T>, TMat> WhereNot<T, TMat>(
        this Source<CommittableRecord<T>, TMat> source, Predicate<CommittableRecord<T>> predicate) =>
        source.Via(Flow.Create<CommittableRecord<T>>().WhereNot(predicate));

    /// <summary>Converts the elements that match. The other elements count as processed.</summary>
    public static Flow<TIn, TOut, TMat> Collect<TIn, T, TOut, TMat>(
        this Flow<TIn, CommittableRecord<T>, TMat> flow,
        Func<CommittableRecord<T>, bool> isDefined, Func<CommittableRecord<T>, TOut> collector) =>
        flow.Where(element => isDefined(element)).Select(collector);

    /// <summary>Converts the elements that match. The other elements count as processed.</summary>
    public static Source<TOut, TMat> Collect<T, TOut, TMat>(
        this Source<CommittableRecord<T>, TMat> source,
        Func<CommittableRecord<T>, bool> isDefined, Func<CommittableRecord<T>, TOut> collector) =>
        source.Via(Flow.Create<CommittableRecord<T>>().Collect(isDefined, collector));

    /// <summary>Converts the elements. An element for which the function returns null counts as processed.</summary>
    public static Flow<TIn, TOut, TMat> Collect<TIn, T, TOut, TMat>(
        this Flow<TIn, CommittableRecord<T>, TMat> flow, Func<CommittableRecord<T>, TOut> collector) =>
        flow.SelectMany(element => collector(element) is { } result ? [result] : Array.Empty<TOut>());

    /// <summary>Converts the elements. An element for which the function returns null counts as processed.</summary>
    public static Source<TOut, TMat> Collect<T, TOut, TMat>(
        this Source<CommittableRecord<T>, TMat> source, Func<CommittableRecord<T>, TOut> collector) =>
        source.Via(Flow.Create<CommittableRecord<T>>().Collect(collector));

    /// <summary>Expands each element into zero or more elements. The offset is committed once all of them are done.</summary>
    public static Flow<TIn, TOut, TMat> SelectMany<TIn, T, TOut, TMat>(
        this Flow<TIn, CommittableRecord<T>, TMat> flow, Func<CommittableRecord<T>, IEnumerable<TOut>> expand) =>
        FlowOperations.SelectMany(flow, element => element.Expand(expand));

    /// <summary>Expands each element into zero or more elements. The offset is committed once all of them are done.</summary>
    public static Source<TOut, TMat> SelectMany<T, TOut, TMat>(
        this Source<CommittableRecord<T>, TMat> source, Func<CommittableRecord<T>, IEnumerable<TOut>> expand) =>
        source.Via(Flow.Create<CommittableRecord<T>>().SelectMany(expand));

    private static bool Keeps<T>(CommittableRecord<T> element, bool isKept)
    {
        if (!isKept) element.Drop();
        return isKept;
    }
}
