using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Monitoring;

/// <summary>Reads the positions of groups, queues, exchanges and sinks, with a few requests for each broker even if there are
/// thousands.</summary>
internal static class ConsumerReader
{
    /// <summary>From version 10 on, OffsetFetch has topic ids instead of names.</summary>
    private const short MaxOffsetFetchVersion = 9;
    private const int GroupsPerRequest = 1_000;

    /// <param name="IsComplete">False if a broker did not respond, or a coordinator is loading. Consumers may be missing then.</param>
    public sealed record Result(List<ConsumerState> Consumers, bool IsComplete);

    /// <summary>Reads the consumers that these brokers coordinate.</summary>
    public static async Task<Result> ReadAsync(BrokerQueries queries, IEnumerable<BrokerId> brokers, CancellationToken cancellation)
    {
        var parts = await Task.WhenAll(
            brokers.Select(broker => queries.TryAsync(broker, token => OfBrokerAsync(queries, broker, token), cancellation)));
        var responded = parts.OfType<Part>().ToList();
        // While a coordinator moves, two brokers may report the same consumer.
        var groups = responded.SelectMany(part => part.Groups).OrderBy(group => group.Positions is null).DistinctBy(group => group.Name);
        return new(
            [.. groups, .. ConsumerState.OfOwners(responded.SelectMany(part => part.Positions))],
            responded.Count == parts.Length && responded.TrueForAll(part => part.IsComplete));
    }

    /// <summary>Reads the positions of one group. Unlike a reading of all groups, it waits for the coordinator and throws its
    /// errors.</summary>
    public static async Task<ConsumerState> OfGroupAsync(KafkaClient client, GroupDescription described, CancellationToken cancellation)
    {
        var coordinator = new GroupCoordinator(client, described.Group.GroupId);
        var isShare = described.Group.ProtocolType == ShareGroupOffsets.GroupType;
        var positions = isShare
            ? PositionsOf((await coordinator.SendAsync(
                new DescribeShareGroupOffsetsRequest([new(coordinator.GroupId, null)]), r => r.Groups[0].ErrorCode,
                cancellation)).Groups[0])
            : (await GroupOffsets.FetchAsync(coordinator, null, cancellation)).ToDictionary(o => o.Key, o => new Position(o.Value.Value));
        return new(isShare ? ConsumerKind.ShareGroup : ConsumerKind.Group, coordinator.GroupId, positions)
        {
            State = described.Group.GroupState,
            Members = described.Group.Members.Length,
            AssignedTopics = [.. described.Assignments.Values.SelectMany(assigned => assigned, (_, each) => each.Topic).Distinct()],
        };
    }

    private static async Task<Part> OfBrokerAsync(BrokerQueries queries, BrokerId broker, CancellationToken cancellation)
    {
        var connection = await queries.Client.BrokerAsync(broker, Purpose.Coordinator, cancellation);
        var listed = await connection.SendAsync(new ListGroupsRequest(), cancellation);
        List<ConsumerState> groups = [];
        foreach (var sameType in listed.Groups.GroupBy(group => group.GroupType))
            foreach (var some in sameType.Chunk(GroupsPerRequest))
                groups.AddRange(await GroupsAsync(connection, sameType.Key, some, cancellation));

        // Kafka has no positions.
        var owners = connection.Versions.Supports(ApiKey.DescribePositions)
            ? await connection.SendAsync(new DescribePositionsRequest(null), cancellation)
            : new(ErrorCode.None, []);
        var error = listed.ErrorCode != ErrorCode.None ? listed.ErrorCode : owners.ErrorCode;
        if (error != ErrorCode.None) queries.Warn($"broker {broker} could not list all consumers: {ErrorTexts.NameOf(error)}");
        return new(groups, owners.Positions, IsComplete: error == ErrorCode.None);
    }

    private static async Task<IEnumerable<ConsumerState>> GroupsAsync(
        BrokerConnection connection, string type, ListGroupsResponse.Group[] groups, CancellationToken cancellation)
    {
        var isShare = type == ShareGroupOffsets.GroupType;
        var names = Array.ConvertAll(groups, group => group.GroupId);
        var positions = await (isShare ? StartsAsync(connection, names, cancellation) : CommittedAsync(connection, names, cancellation));
        string[] active = [.. groups.Where(group => group.GroupState != "Empty").Select(group => group.GroupId)];
        var members = active.Length == 0 ? [] : (await AssignmentsAsync(connection, type, active, cancellation)).ToDictionary();
        return groups.Select(group => new ConsumerState(
            isShare ? ConsumerKind.ShareGroup : ConsumerKind.Group, group.GroupId, positions.GetValueOrDefault(group.GroupId))
        {
            State = group.GroupState,
            Members = group.GroupState == "Empty" ? 0 : members.GetValueOrDefault(group.GroupId)?.Length,
            AssignedTopics =
                [.. members.GetValueOrDefault(group.GroupId, []).SelectMany(assigned => assigned, (_, each) => each.Topic).Distinct()],
        });
    }

    private static async Task<Dictionary<string, Dictionary<TopicPartition, Position>>> CommittedAsync(
        BrokerConnection connection, string[] groups, CancellationToken cancellation)
    {
        var request = new OffsetFetchRequest([.. groups.Select(name => new OffsetFetchRequest.Group(name, null))]);
        var response = await connection.SendAsync(request, cancellation, MaxOffsetFetchVersion);
        return response.Groups.Where(group => group.ErrorCode == ErrorCode.None).ToDictionary(
            group => group.GroupId,
            each => (from topic in each.Topics
                     from partition in topic.Partitions
                     where !partition.CommittedOffset.IsNone
                     select (new TopicPartition(topic.Name, partition.Index), new Position(partition.CommittedOffset.Value)))
                .ToDictionary());
    }

    private static async Task<Dictionary<string, Dictionary<TopicPartition, Position>>> StartsAsync(
        BrokerConnection connection, string[] groups, CancellationToken cancellation)
    {
        var request = new DescribeShareGroupOffsetsRequest([.. groups.Select(id => new DescribeShareGroupOffsetsRequest.Group(id, null))]);
        var response = await connection.SendAsync(request, cancellation);
        return response.Groups.Where(group => group.ErrorCode == ErrorCode.None).ToDictionary(group => group.GroupId, PositionsOf);
    }

    private static Dictionary<TopicPartition, Position> PositionsOf(DescribeShareGroupOffsetsResponse.Group described) =>
        (from topic in described.Topics
         from partition in topic.Partitions
         where !partition.StartOffset.IsNone
         select (new TopicPartition(topic.TopicName, partition.PartitionIndex),
             new Position(partition.StartOffset.Value, partition.Lag >= 0 ? partition.Lag : null))).ToDictionary();

    /// <returns>For each group, the partitions of each member. Groups with an error are left out.</returns>
    private static async Task<IEnumerable<(string Group, List<TopicPartition>[] Members)>> AssignmentsAsync(
        BrokerConnection connection, string type, string[] groups, CancellationToken cancellation) => type switch
        {
            ShareGroupOffsets.GroupType =>
                from described in (await connection.SendAsync(new ShareGroupDescribeRequest(groups), cancellation)).Groups
                where described.ErrorCode == ErrorCode.None
                select (described.GroupId, Array.ConvertAll(described.Members, member => GroupAdmin.PartitionsOf(member.Assignment))),
            "consumer" =>
                from described in (await connection.SendAsync(new ConsumerGroupDescribeRequest(groups), cancellation)).Groups
                where described.ErrorCode == ErrorCode.None
                select (described.GroupId, Array.ConvertAll(described.Members, member => GroupAdmin.PartitionsOf(member.Assignment))),
            _ =>
                from described in (await connection.SendAsync(new DescribeGroupsRequest(groups), cancellation)).Groups
                where described.ErrorCode == ErrorCode.None
                select (described.GroupId, Array.ConvertAll(described.Members, GroupAdmin.AssignmentOf)),
        };

    private sealed record Part(List<ConsumerState> Groups, DescribedPosition[] Positions, bool IsComplete);
}
