using ActorBroker.Core.Backups;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using static ActorBroker.Backups.BackupMessages;

namespace ActorBroker.Backups;

/// <summary>Asks the leaders on all brokers for the extent of their logs. Thread-safe.</summary>
internal sealed class ClusterLogs(BackupEnvironment environment)
{
    /// <summary>Commits may be waiting meanwhile, so it is better to fail and try again later.</summary>
    public static readonly TimeSpan ReplicaTimeout = TimeSpan.FromSeconds(2);

    private const int LogsPerMessage = 5000;

    private static readonly TimeSpan BrokerTimeout = ReplicaTimeout + TimeSpan.FromMilliseconds(500);

    /// <param name="topics">The topics, with the leaders that must respond.</param>
    /// <returns>The bounds of all their partitions, in order.</returns>
    /// <exception cref="IOException">A leader is missing, or did not respond.</exception>
    public async Task<List<LogBounds>> DescribeAsync(IEnumerable<TopicImage> topics, CancellationToken cancellation)
    {
        var partitions = topics.SelectMany(topic => topic.Partitions, (topic, p) => (
            Name: new TopicPartition(topic.Name, p.Index), p.Leader, Led: new LedLog(new(topic.Id, p.Index), p.LeaderEpoch))).ToList();
        if (partitions.FindIndex(each => each.Leader.IsNone) is >= 0 and var offline)
            throw new IOException($"Partition '{partitions[offline].Name}' has no leader.");
        var requests =
            from partition in partitions
            group partition.Led by partition.Leader into ofLeader
            from some in ofLeader.Chunk(LogsPerMessage)
            select environment.AskAsync<LogsDescribed>(ofLeader.Key, new DescribeLogs([.. some]), BrokerTimeout, cancellation);
        var found = (await Task.WhenAll(requests).ConfigureAwait(false)).SelectMany(response => response.Logs).ToDictionary(b => b.Log);
        return partitions.ConvertAll(partition => found.GetValueOrDefault(partition.Led.Log)
            ?? throw new IOException($"The leader of partition '{partition.Name}' is changing or not responding."));
    }
}
