using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>The committed offset and the lag of a group in one partition, and the member that reads it.</summary>
/// <param name="Current">The committed offset, or null if the group has committed none.</param>
/// <param name="LogEnd">The end of the log, or null if the partition does not exist or has no leader.</param>
/// <param name="Time">The age of the first record that the group has not consumed and that the log still has. It is zero without lag, and
/// null if it is unknown.</param>
/// <param name="Member">The member, or null if the partition is not assigned.</param>
internal sealed record GroupLag(
    TopicPartition Partition, Offset? Current, Offset? LogEnd, TimeSpan? Time, DescribeGroupsResponse.Member? Member)
{
    /// <summary>The lag in records. It is 0 for an offset after the log end, which was committed before an unclean election or by
    /// hand.</summary>
    public long? Records => LogEnd - Current is { } lag ? Math.Max(0, lag) : null;

    /// <summary>All partitions that have a committed offset or are assigned to a member.</summary>
    public static async Task<List<GroupLag>> ReadAsync(
        KafkaClient client, GroupDescription described, CancellationToken cancellation)
    {
        var committed = await ShareGroupOffsets.FetchAsync(new(client, described.Group.GroupId), null, cancellation);
        var owners = new Dictionary<TopicPartition, DescribeGroupsResponse.Member>();
        foreach (var member in described.Group.Members)
            foreach (var partition in described.Assignments[member.MemberId]) owners[partition] = member;
        return await ReadAsync(client, committed, owners, cancellation);
    }

    /// <summary>All partitions that have an offset or an owner, in order.</summary>
    public static async Task<List<GroupLag>> ReadAsync(
        KafkaClient client, Dictionary<TopicPartition, Offset> committed, Dictionary<TopicPartition, DescribeGroupsResponse.Member> owners,
        CancellationToken cancellation)
    {
        var partitions = committed.Keys.Union(owners.Keys).OrderBy(p => p.Topic, StringComparer.Ordinal).ThenBy(p => p.Partition)
            .ToList();
        var ends = await EndsAsync(client, partitions, cancellation);
        var behind = committed.Where(c => ends.TryGetValue(c.Key, out var end) && c.Value < end).ToDictionary();
        var times = await RecordTimes.ReadAsync(client, behind, cancellation);
        var now = client.Options.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return partitions.ConvertAll(
            p => new GroupLag(p, Find(committed, p), Find(ends, p), TimeOf(p), owners.GetValueOrDefault(p)));

        TimeSpan? TimeOf(TopicPartition partition)
        {
            if (!committed.ContainsKey(partition) || !ends.ContainsKey(partition)) return null;
            if (!behind.ContainsKey(partition)) return TimeSpan.Zero;
            return times.TryGetValue(partition, out var timestampMs) && timestampMs >= 0 // A record without a timestamp has -1.
                ? TimeSpan.FromMilliseconds(Math.Max(0, now - timestampMs))
                : null;
        }
    }

    /// <summary>Returns the log ends, without the partitions of deleted topics and those that have no leader.</summary>
    private static async Task<Dictionary<TopicPartition, Offset>> EndsAsync(
        KafkaClient client, List<TopicPartition> partitions, CancellationToken cancellation)
    {
        if (partitions.Count == 0) return [];
        var metadata = await new TopicAdmin(client).ListAsync([.. partitions.Select(p => p.Topic).Distinct()], cancellation);
        return await OffsetQueries.ListAsync(
            client, partitions.Where(p => !metadata.LeaderOf(p).IsNone).ToDictionary(p => p, _ => OffsetQueries.Latest), cancellation);
    }

    private static Offset? Find(Dictionary<TopicPartition, Offset> offsets, TopicPartition partition) =>
        offsets.TryGetValue(partition, out var offset) ? offset : null;
}
