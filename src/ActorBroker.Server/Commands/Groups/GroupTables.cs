using ActorBroker.Client.Admin;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>The results of <c>groups describe</c>: tables with the columns of Kafka's tool and the lag in seconds, or JSON.</summary>
/// <param name="verbose">Shows all columns of members and states.</param>
internal sealed class GroupTables(Output output, bool verbose)
{
    private static readonly string[] OffsetColumns =
    [
        "GROUP", "TOPIC", "PARTITION", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG", "CONSUMER-ID", "HOST", "CLIENT-ID", "LAG-SECONDS",
    ];

    private static readonly string[] MemberColumns = ["GROUP", "CONSUMER-ID", "HOST", "CLIENT-ID", "#PARTITIONS"];

    private static readonly string[] VerboseMemberColumns =
        [.. MemberColumns, "CURRENT-EPOCH", "CURRENT-ASSIGNMENT", "TARGET-EPOCH", "TARGET-ASSIGNMENT", "UPGRADED", "SUBSCRIPTION"];

    private static readonly string[] StateColumns =
        ["GROUP", "COORDINATOR", "ASSIGNMENT-STRATEGY", "STATE", "#MEMBERS", "LAG", "LAG-SECONDS", "TYPE"];

    private static readonly string[] VerboseStateColumns = [.. StateColumns, "GROUP-EPOCH", "TARGET-ASSIGNMENT-EPOCH", "CONFIGS"];

    public void Offsets(List<GroupLag> groups)
    {
        var rows = groups.SelectMany(g => g.Partitions, (g, each) => (g.Group.Group.GroupId, State: each.Lag, each.Member));
        if (output.IsJson)
            output.Json(rows.Select(r => new
            {
                group = r.GroupId,
                topic = r.State.Partition.Topic,
                partition = r.State.Partition.Partition,
                currentOffset = r.State.Position,
                logEndOffset = r.State.LogEnd,
                lag = r.State.Lag.Records,
                lagAtMost = r.State.Lag.AtMost,
                lagSeconds = r.State.Lag.Seconds,
                consumerId = r.Member?.MemberId,
                host = r.Member?.ClientHost,
                clientId = r.Member?.ClientId,
            }));
        else
            // Scripts for Kafka's tool expect a number or a dash in the column LAG, so this table shows no ranges.
            output.Table(OffsetColumns, rows.Select(r => new object?[]
            {
                r.GroupId, r.State.Partition.Topic, r.State.Partition.Partition, r.State.Position, r.State.LogEnd, r.State.Lag.Records,
                r.Member?.MemberId, r.Member?.ClientHost, r.Member?.ClientId, LagText.SecondsOf(r.State.Lag),
            }));
    }

    public void Members(List<GroupDescription> groups)
    {
        var rows = groups.SelectMany(g => g.Group.Members, (g, m) => (
            g.Group.GroupId, Member: m, Partitions: g.Assignments[m.MemberId], TargetEpoch: g.Consumers?.AssignmentEpoch,
            Consumer: g.Consumers?.Members.First(c => c.MemberId == m.MemberId)));
        if (output.IsJson)
            output.Json(rows.Select(r => new
            {
                group = r.GroupId,
                consumerId = r.Member.MemberId,
                instanceId = r.Member.GroupInstanceId,
                host = r.Member.ClientHost,
                clientId = r.Member.ClientId,
                assignment = Json(r.Partitions),
                epoch = r.Consumer?.MemberEpoch,
                targetEpoch = r.TargetEpoch,
                targetAssignment = r.Consumer is null ? null : Json(GroupAdmin.PartitionsOf(r.Consumer.TargetAssignment)),
                upgraded = IsUpgraded(r.Consumer),
                topics = TopicsOf(r.Member, r.Consumer),
                topicRegex = r.Consumer?.SubscribedTopicRegex,
            }));
        else
            Table(MemberColumns, VerboseMemberColumns, rows.Select(r => new object?[]
            {
                r.GroupId, r.Member.MemberId, r.Member.ClientHost, r.Member.ClientId, r.Partitions.Count,
                r.Consumer?.MemberEpoch, Text(r.Partitions), r.TargetEpoch,
                r.Consumer is null ? null : Text(GroupAdmin.PartitionsOf(r.Consumer.TargetAssignment)),
                IsUpgraded(r.Consumer),
                string.Join(',', r.Consumer?.SubscribedTopicRegex is { Length: > 0 } regex
                    ? [.. TopicsOf(r.Member, r.Consumer), $"/{regex}/"] : TopicsOf(r.Member, r.Consumer)),
            }));
    }

    /// <param name="configs">The configs that each group has of its own.</param>
    public void States(List<GroupLag> groups, Dictionary<string, List<DescribeConfigsResponse.Config>> configs)
    {
        var rows = groups.Select(g => (
            g.Group.Group, g.Group.Coordinator, g.Group.Consumers,
            Lag: g.Lag.Partitions.Count == 0 ? Lag.Unknown : g.Lag.Total,
            Configs: configs.GetValueOrDefault(g.Group.Group.GroupId) ?? []));
        if (output.IsJson)
            output.Json(rows.Select(r => new
            {
                group = r.Group.GroupId,
                coordinator = r.Coordinator.ToString(),
                assignmentStrategy = r.Group.ProtocolData,
                state = r.Group.GroupState,
                members = r.Group.Members.Length,
                lag = r.Lag.Records,
                lagAtLeast = r.Lag.AtLeast,
                lagAtMost = r.Lag.AtMost,
                lagSeconds = r.Lag.Seconds,
                type = TypeOf(r.Group, r.Consumers),
                groupEpoch = r.Consumers?.GroupEpoch,
                targetAssignmentEpoch = r.Consumers?.AssignmentEpoch,
                configs = r.Configs.ToDictionary(c => c.Name, c => c.Value),
            }));
        else
            Table(StateColumns, VerboseStateColumns, rows.Select(r => new object?[]
            {
                r.Group.GroupId, r.Coordinator, r.Group.ProtocolData, r.Group.GroupState, r.Group.Members.Length,
                LagText.RecordsOf(r.Lag), LagText.SecondsOf(r.Lag), TypeOf(r.Group, r.Consumers), r.Consumers?.GroupEpoch,
                r.Consumers?.AssignmentEpoch, string.Join(',', r.Configs.Select(c => $"{c.Name}={c.Value}")),
            }));
    }

    private void Table(string[] columns, string[] verboseColumns, IEnumerable<object?[]> rows) =>
        output.Table(verbose ? verboseColumns : columns, rows.Select(row => verbose ? row : row[..columns.Length]));

    private static string TypeOf(DescribeGroupsResponse.Group group, DescribedGroup<ConsumerGroupDescribeResponse.Member>? consumers) =>
        consumers is not null ? "consumer" : group.ProtocolType == "share" ? "share" : "classic";

    /// <summary>True if the member uses the consumer protocol, or null if the broker does not report that.</summary>
    private static bool? IsUpgraded(ConsumerGroupDescribeResponse.Member? consumer) =>
        consumer is null or { MemberType: ConsumerMemberType.Unknown } ? null : consumer.MemberType is ConsumerMemberType.Consumer;

    private static IEnumerable<string> TopicsOf(
        DescribeGroupsResponse.Member member, ConsumerGroupDescribeResponse.Member? consumer)
    {
        if (consumer is not null) return consumer.SubscribedTopicNames;
        var topics = new SortedSet<string>(StringComparer.Ordinal);
        return ConsumerProtocol.TryReadTopics(member.MemberMetadata, topics) ? topics : [];
    }

    private static IEnumerable<object> Json(List<TopicPartition> partitions) =>
        partitions.Select(p => new { topic = p.Topic, partition = p.Partition });

    /// <summary>Formats partitions as Kafka's tool does: <c>orders(0,1),other(2)</c>.</summary>
    private static string Text(List<TopicPartition> partitions) =>
        string.Join(',', partitions.GroupBy(p => p.Topic).OrderBy(t => t.Key, StringComparer.Ordinal)
            .Select(t => $"{t.Key}({string.Join(',', t.Select(p => p.Partition).Order())})"));
}
