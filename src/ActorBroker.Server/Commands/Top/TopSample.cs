using System.Collections.Concurrent;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary>Offsets and sizes of all topics and groups at one time. Two samples give rates.</summary>
/// <param name="Ends">The log ends, without internal topics and without partitions that have no leader.</param>
/// <param name="Sizes">Bytes of each topic, all replicas together.</param>
/// <param name="Groups">The state and the committed offsets of each group.</param>
internal sealed record TopSample(
    DateTimeOffset Time, IReadOnlyDictionary<TopicPartition, Offset> Ends, IReadOnlyDictionary<string, long> Sizes,
    IReadOnlyDictionary<string, (string State, Dictionary<TopicPartition, Offset> Committed)> Groups)
{
    /// <summary>With thousands of groups, more requests at the same time would only make the brokers busy.</summary>
    private const int MaxRequests = 8;

    public static async Task<TopSample> ReadAsync(KafkaClient client, CancellationToken cancellation)
    {
        var groups = new ConcurrentDictionary<string, (string, Dictionary<TopicPartition, Offset>)>();
        var admin = new GroupAdmin(client);
        // The offsets are read before the ends of the logs, so that no group seems to be ahead of a log.
        await Parallel.ForEachAsync(
            await admin.ListAsync(cancellation),
            new ParallelOptions { MaxDegreeOfParallelism = MaxRequests, CancellationToken = cancellation },
            async (group, token) => groups[group.GroupId] = (group.GroupState, await admin.OffsetsAsync(group.GroupId, token)));
        var topics = (await new TopicAdmin(client).AllAsync(cancellation)).Where(t => t is { IsInternal: false, Name: not null });
        var partitions = topics.SelectMany(t => t.Partitions.Where(p => !p.LeaderId.IsNone), (t, p) => new TopicPartition(t.Name!, p.Index))
            .ToDictionary(p => p, _ => OffsetQueries.Latest);
        var ends = partitions.Count == 0 ? [] : await OffsetQueries.ListAsync(client, partitions, cancellation);
        var sizes = (await new LogDirsAdmin(client).DescribeAsync(null, null, cancellation))
            .SelectMany(b => b.Directories).SelectMany(d => d.Topics)
            .GroupBy(t => t.Name, t => t.Partitions.Sum(p => p.PartitionSize)).ToDictionary(t => t.Key, t => t.Sum());
        return new(client.Options.Time.GetUtcNow(), ends, sizes, groups);
    }
}
