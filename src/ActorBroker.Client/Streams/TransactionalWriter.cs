using System.Threading.Channels;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using Akka;
using Akka.Streams;

namespace ActorBroker.Client.Streams;

/// <summary>Commits the results of one run of a stream in transactions. Each transaction has all results of some records, and their
/// offsets.</summary>
internal sealed class TransactionalWriter<T>(TransactionalProducer producer, IAsyncSerializer<T>? serializer)
{
    /// <summary>A transaction gets no further record when it has this number of results.</summary>
    private const int FullTransaction = 1000;

    /// <summary>The complete records. The channel is bounded in effect, because the sources wait while too many records are
    /// unwritten.</summary>
    private readonly Channel<RecordOrigin> _complete = Channel.CreateUnbounded<RecordOrigin>(new() { SingleReader = true });
    private readonly SinkSources _sources = new();

    /// <summary>Fails the stream after a failed transaction, also while no records arrive.</summary>
    public SharedKillSwitch Failure { get; } = KillSwitches.Shared("transactions");

    public Done Add(CommittableRecord<T> result)
    {
        _sources.Of(result.Claim).Keep(result.Claim, result.Record, _complete.Writer);
        return Done.Instance;
    }

    /// <summary>Writes until the stream has ended and its complete records are committed.</summary>
    public async Task<Done> RunAsync(Task<Done> stream)
    {
        await using var closing = producer.ConfigureAwait(false);
        var writing = Task.Run(WriteAllAsync);
        try
        {
            return await _sources.EndAsync(stream).ConfigureAwait(false);
        }
        finally
        {
            _complete.Writer.TryComplete();
            await writing.ConfigureAwait(false);
        }
    }

    private async Task WriteAllAsync()
    {
        List<RecordOrigin> batch = [];
        try
        {
            while (await _complete.Reader.WaitToReadAsync().ConfigureAwait(false))
            {
                for (var results = 0; results < FullTransaction && _complete.Reader.TryRead(out var next); results += next.Results!.Count)
                    batch.Add(next);
                await WriteAsync(batch).ConfigureAwait(false);
                foreach (var origin in batch) origin.Source.Written(origin, isCommitted: true);
                batch.Clear();
            }
        }
        catch (Exception e) // Any failure ends this writer, so it releases the waiting records and fails the stream before it rethrows.
        {
            _complete.Writer.TryComplete();
            while (_complete.Reader.TryRead(out var next)) batch.Add(next);
            foreach (var origin in batch) origin.Source.Written(origin, isCommitted: false);
            Failure.Abort(e);
            throw;
        }
    }

    private async Task WriteAsync(List<RecordOrigin> batch)
    {
        var transaction = await producer.BeginAsync().ConfigureAwait(false);
        await using var ending = transaction.ConfigureAwait(false);
        foreach (var origin in batch)
            foreach (var result in origin.Results!) await transaction.SendAsync((Record<T>)result, serializer).ConfigureAwait(false);
        foreach (var origins in batch.GroupBy(origin => origin.Source.Consumer))
            await origins.Key.CommitAsync(transaction, EndsOf(origins), CancellationToken.None).ConfigureAwait(false);
        await transaction.CommitAsync().ConfigureAwait(false);
    }

    private static Dictionary<AssignedPartition, Offset> EndsOf(IEnumerable<RecordOrigin> origins) =>
        origins.GroupBy(origin => origin.Partition).ToDictionary(p => p.Key, p => new Offset(p.Max(origin => origin.Offset.Value) + 1));
}
