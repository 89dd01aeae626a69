using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Lists, describes and deletes consumer groups.</summary>
internal sealed class GroupAdmin(KafkaClient client)
{
    /// <summary>The groups of all brokers.</summary>
    public Task<List<ListGroupsResponse.Group>> ListAsync(CancellationToken cancellation) =>
        Retry.RunAsync(client.Options, async token =>
        {
            var metadata = await client.RefreshAsync([], token);
            var groups = new List<ListGroupsResponse.Group>();
            foreach (var broker in metadata.Response.Brokers)
            {
                var connection = await client.BrokerAsync(broker.NodeId, Purpose.General, token);
                var response = await connection.SendAsync(new ListGroupsRequest(), token);
                KafkaException.ThrowIfError(response.ErrorCode);
                groups.AddRange(response.Groups);
            }
            groups.Sort((a, b) => string.CompareOrdinal(a.GroupId, b.GroupId));
            return groups;
        }, cancellation);

    /// <exception cref="KafkaException">The group does not exist. Older Kafka brokers report its state as Dead instead.</exception>
    public async Task<GroupDescription> DescribeAsync(string group, CancellationToken cancellation)
    {
        var coordinator = new GroupCoordinator(client, group);
        if (await DescribeConsumersAsync(coordinator, cancellation) is { } consumers) return consumers;
        if (await ShareGroupOffsets.DescribeAsync(coordinator, cancellation) is { } shares)
            return DescriptionOf(shares, (await coordinator.ConnectAsync(cancellation)).Address);
        var response = await coordinator.SendAsync(
            new DescribeGroupsRequest([group]),
            r => r.Groups[0].ErrorCode is ErrorCode.GroupIdNotFound ? ErrorCode.None : r.Groups[0].ErrorCode,
            cancellation);
        var connection = await coordinator.ConnectAsync(cancellation);
        var described = response.Groups[0];
        if (described.ErrorCode == ErrorCode.GroupIdNotFound)
            throw new KafkaException(described.ErrorCode, $"Group '{group}' does not exist");
        return new(described, connection.Address, described.Members.ToDictionary(m => m.MemberId, AssignmentOf));
    }

    public async Task<bool> ExistsAsync(string group, CancellationToken cancellation)
    {
        try
        {
            return !(await DescribeAsync(group, cancellation)).IsUnknown;
        }
        catch (KafkaException e) when (e.Code == ErrorCode.GroupIdNotFound)
        {
            return false;
        }
    }

    /// <summary>Returns the last rebalances of the group, oldest first. Kafka's brokers do not have this API.</summary>
    public async Task<DescribeGroupHistoryResponse.Rebalance[]> HistoryAsync(string group, CancellationToken cancellation) =>
        (await new GroupCoordinator(client, group)
            .SendAsync(new DescribeGroupHistoryRequest(group), r => r.ErrorCode, cancellation)).Rebalances;

    public Task<Dictionary<TopicPartition, Offset>> OffsetsAsync(string group, CancellationToken cancellation) =>
        GroupOffsets.FetchAsync(new(client, group), null, cancellation);

    public async Task DeleteAsync(string group, CancellationToken cancellation) =>
        await new GroupCoordinator(client, group)
            .SendAsync(new DeleteGroupsRequest([group]), r => r.Results[0].ErrorCode, cancellation);

    /// <returns>Null if the group does not exist or has the classic protocol.</returns>
    private static async Task<GroupDescription?> DescribeConsumersAsync(GroupCoordinator coordinator, CancellationToken cancellation)
    {
        var connection = await Retry.RunAsync(coordinator.Client.Options, coordinator.ConnectAsync, cancellation);
        if (!connection.Versions.Supports(ApiKey.ConsumerGroupDescribe)) return null;
        var response = await coordinator.SendAsync(
            new ConsumerGroupDescribeRequest([coordinator.GroupId]),
            r => r.Groups[0].ErrorCode is ErrorCode.GroupIdNotFound ? ErrorCode.None : r.Groups[0].ErrorCode,
            cancellation);
        var group = response.Groups[0];
        if (group.ErrorCode is ErrorCode.GroupIdNotFound) return null;
        var common = new DescribeGroupsResponse.Group
        {
            GroupId = group.GroupId,
            GroupState = group.GroupState,
            ProtocolType = ConsumerProtocol.Type,
            ProtocolData = group.AssignorName,
            Members =
            [
                .. group.Members.Select(m => new DescribeGroupsResponse.Member
                {
                    MemberId = m.MemberId,
                    GroupInstanceId = m.InstanceId,
                    ClientId = m.ClientId,
                    ClientHost = m.ClientHost,
                }),
            ],
        };
        return new(common, connection.Address, group.Members.ToDictionary(m => m.MemberId, m => PartitionsOf(m.Assignment)))
        {
            Consumers = group,
        };
    }

    private static GroupDescription DescriptionOf(DescribedGroup<ShareGroupDescribeResponse.Member> group, HostAndPort coordinator) => new(
        new DescribeGroupsResponse.Group
        {
            GroupId = group.GroupId,
            GroupState = group.GroupState,
            ProtocolType = "share",
            ProtocolData = group.AssignorName,
            Members =
            [
                .. group.Members.Select(
                    m => new DescribeGroupsResponse.Member { MemberId = m.MemberId, ClientId = m.ClientId, ClientHost = m.ClientHost }),
            ],
        },
        coordinator, group.Members.ToDictionary(m => m.MemberId, m => PartitionsOf(m.Assignment)));

    internal static List<TopicPartition> PartitionsOf(ConsumerGroupDescribeResponse.Topic[] topics) =>
        [.. topics.SelectMany(t => t.Partitions, (t, partition) => new TopicPartition(t.TopicName, partition))];

    internal static List<TopicPartition> AssignmentOf(DescribeGroupsResponse.Member member)
    {
        try
        {
            return ConsumerProtocol.ReadAssignment(member.MemberAssignment);
        }
        catch (WireException)
        {
            return []; // The members are not consumers: Kafka Connect uses groups too.
        }
    }
}

internal sealed record GroupDescription(
    DescribeGroupsResponse.Group Group, HostAndPort Coordinator, IReadOnlyDictionary<string, List<TopicPartition>> Assignments)
{
    /// <summary>The details of a group with the consumer protocol (KIP-848), or null for other groups.</summary>
    public DescribedGroup<ConsumerGroupDescribeResponse.Member>? Consumers { get; init; }

    /// <summary>Older Kafka brokers return this state, and no error, for a group that does not exist.</summary>
    public bool IsUnknown => Group.GroupState == "Dead";
}
