using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Monitoring;

namespace ActorBroker.Server.Commands;

/// <summary>A group with its members and its lag.</summary>
internal sealed record GroupLag(GroupDescription Group, ConsumerLag Lag)
{
    /// <summary>The partitions that Kafka's tool lists: those that have a committed offset or are assigned to a member. The member is null
    /// for the others.</summary>
    public IEnumerable<(PartitionLag Lag, DescribeGroupsResponse.Member? Member)> Partitions
    {
        get
        {
            var owners = OwnersOf(Group);
            // The offsets of a topic that was deleted stay for a moment.
            var orphans = (Lag.Consumer.Positions ?? new Dictionary<TopicPartition, Position>())
                .Select(each => new PartitionLag(each.Key, each.Value.Offset, LogEnd: null, Client.Admin.Lag.Unknown));
            return Lag.Partitions.UnionBy(orphans, each => each.Partition)
                .Where(each => each.Position is not null || owners.ContainsKey(each.Partition))
                .Select(each => (each, owners.GetValueOrDefault(each.Partition)));
        }
    }

    public static Dictionary<TopicPartition, DescribeGroupsResponse.Member> OwnersOf(GroupDescription group)
    {
        var owners = new Dictionary<TopicPartition, DescribeGroupsResponse.Member>();
        foreach (var member in group.Group.Members)
            foreach (var partition in group.Assignments[member.MemberId]) owners[partition] = member;
        return owners;
    }

    /// <param name="warn">Gets the reasons why figures are unknown.</param>
    public static async Task<List<GroupLag>> ReadAsync(
        KafkaClient client, IReadOnlyList<GroupDescription> groups, Action<string> warn, CancellationToken cancellation)
    {
        List<ConsumerState> states = [];
        foreach (var some in groups.Chunk(GroupsDescribe.GroupsAtOnce))
            states.AddRange(await Task.WhenAll(some.Select(group => ConsumerReader.OfGroupAsync(client, group, cancellation))));
        var lags = await LagReader.MeasureOnceAsync(client, states, warn, cancellation);
        return [.. groups.Zip(lags, (group, lag) => new GroupLag(group, lag))];
    }
}
