using ActorBroker.Client.Streams;

namespace ActorBroker.Client;

/// <summary>
/// A record from <see cref="Topics.CommittableSource"/>, or a result that a stream has derived from it. The offset of the record is
/// committed when each of its results is stored or dropped.
/// </summary>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed class CommittableRecord<T>
{
    private readonly bool _isResult;

    internal CommittableRecord(Record<T> record, Claim claim, bool isResult)
    {
        Record = record;
        Claim = claim;
        _isResult = isResult;
    }

    public Record<T> Record { get; }

    internal Claim Claim { get; }

    private OpenRecords Source => Claim.Origin.Source;

    /// <summary>Marks this element as done without passing it to a sink, because the application has processed or dropped it.</summary>
    public void Commit()
    {
        if (_isResult) Drop();
        else Source.Commit(Claim);
    }

    /// <summary>
    /// Creates a result with the same headers but a new topic, key and value. The source offset is not committed until the result is done.
    /// </summary>
    /// <exception cref="InvalidOperationException">The record has already been committed.</exception>
    public CommittableRecord<TOut> To<TOut>(string topic, RecordKey? key, TOut? value) => Result(Record.To(topic, key, value));

    /// <summary>Creates zero or more results in a single call. Emit them with a downstream <c>SelectMany(results => results)</c>.</summary>
    /// <inheritdoc cref="To"/>
    public IReadOnlyList<CommittableRecord<TOut>> ToMany<TOut>(IEnumerable<Record<TOut>> records)
    {
        List<CommittableRecord<TOut>> results = [.. records.ToList().Select(Result)]; // The first result holds the offset for the others.
        if (results.Count == 0) Drop();
        return results;
    }

    internal void Drop() => Source.Change(Claim, uses: -1);

    /// <summary>Enumerates what a stage makes of this element. Each item stands for one use of the element, because the item is a result or
    /// carries the element to a later stage. After an exception the expansion never ends, so the offset is not committed.</summary>
    internal IEnumerable<TOut> Expand<TOut>(Func<CommittableRecord<T>, IEnumerable<TOut>> expand)
    {
        Source.Change(Claim, uses: -1, expansions: 1);
        foreach (var item in expand(this))
        {
            Source.Change(Claim, uses: 1);
            yield return item;
        }
        Source.Change(Claim, uses: 0, expansions: -1);
    }

    private CommittableRecord<TOut> Result<TOut>(Record<TOut> record) => new(record, Source.Derive(Claim), isResult: true);
}
