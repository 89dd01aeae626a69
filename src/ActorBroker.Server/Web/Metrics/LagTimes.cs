using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Web.Metrics;

/// <summary>Finds when records were written. It keeps the results, because a group that does not advance has the same first unread record
/// each time.</summary>
internal sealed class LagTimes(KafkaClient client, ScrapeErrors errors)
{
    /// <summary>The most records that one search reads, because each record needs a request to its leader.</summary>
    private const int MaxReads = 500;

    private const int MaxParallel = 4;

    private Dictionary<(TopicPartition, Offset), long> _known = [];

    /// <param name="wanted">Partitions and offsets with a record, the most important ones first.</param>
    /// <param name="cancellation">Ends the search early.</param>
    /// <returns>Timestamps in milliseconds. Those of records that were not read are missing.</returns>
    public async Task<IReadOnlyDictionary<(TopicPartition, Offset), long>> FindAsync(
        IReadOnlyCollection<(TopicPartition Partition, Offset Offset)> wanted, CancellationToken cancellation)
    {
        var found = new ConcurrentDictionary<(TopicPartition, Offset), long>();
        var unknown = new List<(TopicPartition Partition, Offset Offset)>();
        foreach (var each in wanted)
        {
            if (_known.TryGetValue(each, out var timestampMs)) found[each] = timestampMs;
            else if (unknown.Count < MaxReads) unknown.Add(each);
        }
        try
        {
            var topics = unknown.Where(each => client.Metadata.LeaderOf(each.Partition).IsNone)
                .Select(each => each.Partition.Topic).ToHashSet();
            if (topics.Count > 0) await client.RefreshAsync(topics, cancellation);
            var options = new ParallelOptions { MaxDegreeOfParallelism = MaxParallel, CancellationToken = cancellation };
            await Parallel.ForEachAsync(unknown, options, async (each, token) =>
            {
                if (await ReadAsync(each.Partition, each.Offset, token) is { } timestampMs) found[each] = timestampMs;
            });
        }
        catch (OperationCanceledException)
        {
            // The time is over, and the next search reads the other records.
        }
        catch (Exception e) when (IsOfBroker(e))
        {
            errors.Add($"no broker returns metadata: {e.Message}");
        }
        return _known = new(found);
    }

    private async Task<long?> ReadAsync(TopicPartition partition, Offset offset, CancellationToken cancellation)
    {
        try
        {
            return await RecordTimes.ReadAsync(client, partition, offset, cancellation);
        }
        catch (Exception e) when (IsOfBroker(e))
        {
            errors.Add($"the first unread record of {partition} can't be read: {e.Message}");
            return null;
        }
    }

    private static bool IsOfBroker(Exception error) => error is IOException or TimeoutException or KafkaException;
}
