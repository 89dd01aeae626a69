using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>Says how partitions without a leader get one: when a certain broker returns, or by an unclean election.</summary>
internal static class LeaderAdvice
{
    /// <returns>One text for all partitions that wait for the same brokers.</returns>
    public static IEnumerable<string> For(
        IEnumerable<KeyValuePair<TopicPartition, DescribeTopicPartitionsResponse.Partition>> partitions) =>
        partitions.Where(p => p.Value.LeaderId.IsNone)
            .OrderBy(p => p.Key.Topic, StringComparer.Ordinal).ThenBy(p => p.Key.Partition)
            .GroupBy(p => string.Join(" or ", WithAllRecords(p.Value).Order()))
            .Select(group => Advice(group.Key, [.. group]));

    /// <summary>The replicas that are known to have all committed records (KIP-966).</summary>
    private static IEnumerable<int> WithAllRecords(DescribeTopicPartitionsResponse.Partition partition) =>
        partition.IsrNodes.Union(partition.EligibleLeaderReplicas ?? []).Select(b => b.Value);

    private static string Advice(
        string brokers, KeyValuePair<TopicPartition, DescribeTopicPartitionsResponse.Partition>[] partitions)
    {
        var first = partitions[0].Key;
        var which = partitions.Length == 1 ? $"{first} has no leader" : $"{first} and {partitions.Length - 1} more have no leader";
        if (brokers.Length == 0)
        {
            var down = partitions.SelectMany(p => p.Value.OfflineReplicas).Select(b => b.Value).Distinct().Order().ToList();
            return $"{which}, and no replica is known to have all committed records, so the controller must compare their logs. "
                + (down.Count > 0 ? $"Start the offline brokers ({string.Join(", ", down)}). " : "")
                + "For details and other options, run: actorbroker cluster status";
        }
        if (partitions.Any(p => WithAllRecords(p.Value).Except(p.Value.OfflineReplicas.Select(b => b.Value)).Any()))
            return $"{which}, although broker {brokers} is eligible: either an election is in progress or there is no controller (see "
                + "actorbroker cluster status)";
        var advice = $"{which}: restart broker {brokers}, which has all committed records.";
        // An unclean election needs a replica whose broker runs.
        if (partitions.All(p => p.Value.ReplicaNodes.Length == p.Value.OfflineReplicas.Length)) return advice;
        var command = "actorbroker topics elect-leaders --election-type unclean";
        if (partitions.All(p => p.Key.Topic == first.Topic)) command += $" --topic {first.Topic}";
        if (partitions.Length == 1) command += $" --partition {first.Partition}";
        return $"{advice} If its data is permanently lost, you can elect another replica, at the cost of any records that replica is "
            + $"missing: {command}";
    }
}
