using System.Diagnostics;
using System.Threading.Channels;

namespace ActorBroker.Client.Consuming;

/// <summary>Distributes records to lanes, each of which processes its records one after the other.</summary>
internal sealed class ParallelProcessor<T>(
    Consumer<T> consumer, Func<Record<T>, CancellationToken, Task> handler, int concurrency, ProcessingOrder order, string? group)
{
    /// <summary>The number of records that may wait in a lane, so that a slow key does not stop the other lanes at once.</summary>
    private const int MaxWaiting = 100;

    private readonly Channel<Record<T>>[] _lanes =
        [.. Enumerable.Range(0, concurrency)
            .Select(_ => Channel.CreateBounded<Record<T>>(new BoundedChannelOptions(MaxWaiting) { SingleReader = true }))];
    private uint _next;

    public async Task RunAsync(CancellationToken cancellation)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var lanes = Array.ConvertAll(_lanes, lane => Task.Run(() => ProcessAsync(lane.Reader, ending), CancellationToken.None));
        var records = consumer.TrackAsync(ending.Token).GetAsyncEnumerator(CancellationToken.None);
        try
        {
            while (await records.MoveNextAsync()) await LaneOf(records.Current).Writer.WriteAsync(records.Current, ending.Token);
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // A handler has failed, or the caller ends the processing.
        }
        finally
        {
            await ending.CancelAsync();
            await records.DisposeAsync();
            await ((Task)Task.WhenAll(lanes)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await Task.WhenAll(lanes);
        cancellation.ThrowIfCancellationRequested();
    }

    private Channel<Record<T>> LaneOf(Record<T> record) => _lanes[
        (order == ProcessingOrder.Partition ? (uint)record.Partition!.Value : record.Key is { } key ? (uint)key.GetHashCode() : _next++)
        % (uint)_lanes.Length];

    private async Task ProcessAsync(ChannelReader<Record<T>> records, CancellationTokenSource ending)
    {
        try
        {
            await foreach (var record in records.ReadAllAsync(ending.Token))
            {
                if (!consumer.Begin(record)) continue;
                var startedAt = Stopwatch.GetTimestamp();
                using var trace = ConsumerTraces.Start(record, group);
                await handler(record, ending.Token);
                ConsumerMetrics.Processed(Consumer<T>.PartitionOf(record), group, startedAt);
                consumer.Finish(record);
            }
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The processing ends, and the current record stays unfinished.
        }
        finally
        {
            await ending.CancelAsync();
        }
    }
}
