using System.Collections.Immutable;
using ActorBroker.Apis;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Consumers;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Groups.Handlers;

/// <param name="newId">Creates ids for new members that have none (v0).</param>
internal sealed class ConsumerGroupHeartbeatHandler(GroupGateway groups, Func<Guid> newId)
    : ApiHandler<ConsumerGroupHeartbeatRequest, GroupHeartbeatResponse>
{
    /// <summary>From this version on, a client chooses its member id (KIP-1082).</summary>
    private const short FirstVersionWithOwnMemberId = 1;

    protected override Rule Permissions => new Rule()
        .Request(
            Permission.ReadGroup, request => request.GroupId, (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message })
        .Request(Permission.DescribeTopic, (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message },
            (request, access) => access.MaySubscribe(request.SubscribedTopicNames));

    protected override async ValueTask<GroupHeartbeatResponse> HandleAsync(
        ConsumerGroupHeartbeatRequest request, RequestContext context)
    {
        if (ProblemWith(request, context.Version) is { } problem)
            return new() { ErrorCode = ErrorCode.InvalidRequest, ErrorMessage = problem };
        var memberId = request.MemberId.Length > 0 ? request.MemberId : newId().ToString();
        var clientId = context.ClientId;
        var principal = context.Principal; // The connection reuses the context, so these values are copied.
        var reply = await groups.CallAsync(
            request.GroupId,
            ticket => new GroupInput.ConsumerHeartbeat(ticket, memberId, request.MemberEpoch, request.InstanceId, request.RackId,
                request.RebalanceTimeoutMs < 0 ? null : TimeSpan.FromMilliseconds(request.RebalanceTimeoutMs), clientId,
                context.Client.Host, request.SubscribedTopicNames?.ToImmutableArray(), request.SubscribedTopicRegex, request.ServerAssignor,
                request.TopicPartitions?.Select(topic => new TopicPartitions(topic.TopicId, [.. topic.Partitions])).ToImmutableArray())
            {
                Principal = principal,
            },
            context.Closed).ConfigureAwait(false);
        return reply is GroupReply.Heartbeat heartbeat ? ResponseOf(heartbeat) : new() { ErrorCode = reply.Error };
    }

    private static GroupHeartbeatResponse ResponseOf(GroupReply.Heartbeat heartbeat) => new()
    {
        ErrorCode = heartbeat.Error,
        ErrorMessage = heartbeat.Message,
        MemberId = heartbeat.MemberId,
        MemberEpoch = heartbeat.MemberEpoch,
        HeartbeatIntervalMs = (int)heartbeat.HeartbeatInterval.TotalMilliseconds,
        Assignment = heartbeat.Assignment?.Select(topic => new TopicIdPartitions(topic.Topic, [.. topic.Partitions])).ToArray(),
    };

    private static string? ProblemWith(ConsumerGroupHeartbeatRequest request, short version)
    {
        if (request.GroupId.Length == 0) return "GroupId must not be empty.";
        if (request.InstanceId is "") return "InstanceId must not be empty.";
        if (request.RackId is "") return "RackId must not be empty.";
        if (request.MemberId.Length == 0 && (request.MemberEpoch != 0 || version >= FirstVersionWithOwnMemberId))
            return "MemberId must not be empty.";
        return request.MemberEpoch switch
        {
            < -2 => $"Invalid member epoch {request.MemberEpoch}.",
            -2 when request.InstanceId is null => "Only a member with an InstanceId can leave temporarily.",
            0 when request.RebalanceTimeoutMs < 0 => "RebalanceTimeoutMs is required when joining a group.",
            0 when request.TopicPartitions is not { Length: 0 } => "TopicPartitions must be empty when joining a group.",
            0 when request is { SubscribedTopicNames: null, SubscribedTopicRegex: null } =>
                "A topic subscription is required when joining a group.",
            _ => null,
        };
    }
}

internal sealed class ConsumerGroupDescribeHandler(GroupGateway groups)
    : ApiHandler<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>
{
    protected override Rule Permissions => new Rule(none: new([]))
        .Parts(
            Permission.DescribeGroup, request => request.GroupIds, (group, _) => group,
            (request, groups) => request with { GroupIds = groups },
            (response, refused, need) => response with { Groups = GroupDescriptions.AddRefused(response.Groups, refused, need) })
        .Hides(Permission.DescribeTopic, (_, response, access) => response with
        {
            Groups = GroupDescriptions.Shown(response.Groups, access, member =>
                member.SubscribedTopicNames.Concat(member.Assignment.Concat(member.TargetAssignment).Select(topic => topic.TopicName))),
        });

    protected override ConsumerGroupDescribeRequest WithoutRepeats(ConsumerGroupDescribeRequest request) =>
        request with { GroupIds = [.. request.GroupIds.Distinct()] };

    protected override async ValueTask<ConsumerGroupDescribeResponse> HandleAsync(
        ConsumerGroupDescribeRequest request, RequestContext context) =>
        new(await groups.DescribeAsync(
            request.GroupIds, request.IncludeAuthorizedOperations, "consumer-protocol group",
            static group => group.DescribeConsumers(), MemberOf, context.Closed).ConfigureAwait(false));

    private ConsumerGroupDescribeResponse.Member MemberOf(ConsumerDescription member) => new()
    {
        MemberId = member.MemberId,
        InstanceId = member.InstanceId,
        RackId = member.RackId,
        MemberEpoch = member.Epoch,
        ClientId = member.ClientId,
        ClientHost = member.ClientHost,
        SubscribedTopicNames = [.. member.Topics],
        SubscribedTopicRegex = member.TopicRegex,
        Assignment = groups.TopicsOf(member.Assigned),
        TargetAssignment = groups.TopicsOf(member.Target),
        MemberType = member.IsClassic ? ConsumerMemberType.Classic : ConsumerMemberType.Consumer,
    };
}
