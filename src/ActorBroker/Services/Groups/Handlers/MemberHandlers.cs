using ActorBroker.Apis;
using ActorBroker.Core;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Groups.Handlers;

/// <summary>Joins a member to its group. The response may take as long as a rebalance.</summary>
/// <param name="newId">Creates ids for new members.</param>
internal sealed class JoinGroupHandler(GroupGateway groups, Func<Guid> newId) : ApiHandler<JoinGroupRequest, JoinGroupResponse>
{
    /// <summary>From this version on, a new member must join again with its id (KIP-394).</summary>
    private const short FirstVersionWithKnownMemberId = 4;

    /// <summary>From this version on, a client can be the leader without sending an assignment (KIP-814).</summary>
    private const short FirstVersionWithSkipAssignment = 9;

    /// <summary>Real clients have only a few protocols. The limit matters, because a group compares each protocol with those of all its
    /// members.</summary>
    private const int MaxProtocols = 100;

    protected override Rule Permissions => new Rule()
        .Request(Permission.ReadGroup, request => request.GroupId, (request, need) => Failed(request, need.Error));

    protected override async ValueTask<JoinGroupResponse> HandleAsync(JoinGroupRequest request, RequestContext context)
    {
        if (request.GroupId.Length == 0) return Failed(request, ErrorCode.InvalidGroupId);
        if (request.Protocols.Length > MaxProtocols) return Failed(request, ErrorCode.InconsistentGroupProtocol);
        var reply = await groups.CallAsync(request.GroupId, Input(request, context), context.Closed).ConfigureAwait(false);
        return reply is GroupReply.Joined joined ? ResponseOf(joined) : Failed(request, reply.Error);
    }

    /// <summary>The name of the client or instance is a part of a new member's id, unless the name is longer than this.</summary>
    private const int MaxNameLength = 1000;

    private Func<Ticket, GroupInput> Input(JoinGroupRequest request, RequestContext context)
    {
        var name = request.GroupInstanceId ?? context.ClientId;
        var newMemberId = name.Length <= MaxNameLength ? $"{name}-{newId()}" : newId().ToString();
        var session = TimeSpan.FromMilliseconds(request.SessionTimeoutMs);
        var rebalance = request.RebalanceTimeoutMs >= 0 ? TimeSpan.FromMilliseconds(request.RebalanceTimeoutMs) : session;
        // The connection reuses the context, so these values are copied.
        var clientId = context.ClientId;
        var version = context.Version;
        var principal = context.Principal;
        return ticket => new GroupInput.Join(ticket, request.MemberId, request.GroupInstanceId, clientId, context.Client.Host,
            session, rebalance, request.ProtocolType,
            [.. request.Protocols.Select(each => new MemberProtocol(each.Name, each.Metadata))],
            newMemberId, RequiresKnownMemberId: version >= FirstVersionWithKnownMemberId,
            SupportsSkippingAssignment: version >= FirstVersionWithSkipAssignment, request.Reason)
        {
            Principal = principal,
        };
    }

    private static JoinGroupResponse ResponseOf(GroupReply.Joined joined) => new()
    {
        ErrorCode = joined.Error,
        GenerationId = joined.Generation,
        ProtocolType = joined.ProtocolType,
        ProtocolName = joined.Protocol,
        Leader = joined.Leader,
        SkipAssignment = joined.SkipAssignment,
        MemberId = joined.MemberId,
        Members =
        [
            .. joined.Members.Select(each =>
                new JoinGroupResponse.Member(each.MemberId, each.InstanceId, each.Metadata.ToArray())),
        ],
    };

    private static JoinGroupResponse Failed(JoinGroupRequest request, ErrorCode error) =>
        new() { ErrorCode = error, MemberId = request.MemberId };
}

/// <summary>The response waits until the leader has sent the assignment.</summary>
internal sealed class SyncGroupHandler(GroupGateway groups) : ApiHandler<SyncGroupRequest, SyncGroupResponse>
{
    protected override Rule Permissions => new Rule()
        .Request(Permission.ReadGroup, request => request.GroupId, (_, need) => new() { ErrorCode = need.Error });

    protected override async ValueTask<SyncGroupResponse> HandleAsync(SyncGroupRequest request, RequestContext context)
    {
        if (request.GroupId.Length == 0) return new() { ErrorCode = ErrorCode.InvalidGroupId };
        var reply = await groups.CallAsync(
            request.GroupId,
            ticket => new GroupInput.Sync(ticket, request.MemberId, request.GroupInstanceId, request.GenerationId,
                request.ProtocolType, request.ProtocolName,
                [.. request.Assignments.Select(each => new MemberAssignment(each.MemberId, each.Assignment))]),
            context.Closed).ConfigureAwait(false);
        return reply is GroupReply.Synced synced
            ? new()
            {
                ErrorCode = synced.Error,
                ProtocolType = synced.ProtocolType,
                ProtocolName = synced.Protocol,
                Assignment = synced.Assignment.ToArray(),
            }
            : new() { ErrorCode = reply.Error };
    }
}

internal sealed class HeartbeatHandler(GroupGateway groups) : ApiHandler<HeartbeatRequest, HeartbeatResponse>
{
    protected override Rule Permissions =>
        new Rule().Request(Permission.ReadGroup, request => request.GroupId, (_, need) => new(need.Error));

    protected override async ValueTask<HeartbeatResponse> HandleAsync(HeartbeatRequest request, RequestContext context)
    {
        if (request.GroupId.Length == 0) return new(ErrorCode.InvalidGroupId);
        var reply = await groups.CallAsync(
            request.GroupId,
            ticket => new GroupInput.Heartbeat(ticket, request.MemberId, request.GroupInstanceId, request.GenerationId),
            context.Closed).ConfigureAwait(false);
        return new(reply.Error);
    }
}

/// <summary>Up to v2, a request names one member, and the response carries that member's error.</summary>
internal sealed class LeaveGroupHandler(GroupGateway groups) : ApiHandler<LeaveGroupRequest, LeaveGroupResponse>
{
    private const short FirstVersionWithMembers = 3;

    protected override Rule Permissions =>
        new Rule().Request(Permission.ReadGroup, request => request.GroupId, (_, need) => new(need.Error, []));

    protected override async ValueTask<LeaveGroupResponse> HandleAsync(LeaveGroupRequest request, RequestContext context)
    {
        if (request.GroupId.Length == 0) return new(ErrorCode.InvalidGroupId, []);
        var version = context.Version;
        var reply = await groups.CallAsync(
            request.GroupId,
            ticket => new GroupInput.Leave(ticket,
                [.. request.Members.Select(each => new GroupInput.LeavingMember(each.MemberId, each.GroupInstanceId, each.Reason))]),
            context.Closed).ConfigureAwait(false);
        if (reply is not GroupReply.Left { Error: ErrorCode.None } left) return new(reply.Error, []);
        if (version < FirstVersionWithMembers) return new(left.Results[0], []);
        var members = request.Members.Zip(left.Results,
            (each, error) => new LeaveGroupResponse.Member(each.MemberId, each.GroupInstanceId, error));
        return new(ErrorCode.None, [.. members]);
    }
}
