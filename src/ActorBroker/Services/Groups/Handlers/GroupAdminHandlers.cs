using ActorBroker.Apis;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;

namespace ActorBroker.Groups.Handlers;

internal sealed class DescribeGroupsHandler(GroupGateway groups) : ApiHandler<DescribeGroupsRequest, DescribeGroupsResponse>
{
    /// <summary>From this version on, an unknown group is an error (KIP-1043). Older versions describe it as dead.</summary>
    private const short FirstVersionWithUnknownGroup = 6;

    protected override Rule Permissions => new Rule(none: new([]))
        .Parts(
            Permission.DescribeGroup, request => request.Groups, (group, _) => group, (request, groups) => request with { Groups = groups },
            (response, refused, need) => response with
            {
                Groups = [.. response.Groups, .. refused.Select(group =>
                    new DescribeGroupsResponse.Group { GroupId = group, ErrorCode = need.Error, ErrorMessage = need.Message })],
            })
        .Completes((_, response, access) => response with
        {
            Groups = Array.ConvertAll(response.Groups, group =>
                group with { AuthorizedOperations = access.Among(group.AuthorizedOperations, AclResourceType.Group, group.GroupId) }),
        });

    protected override DescribeGroupsRequest WithoutRepeats(DescribeGroupsRequest request) =>
        request with { Groups = [.. request.Groups.Distinct()] };

    protected override async ValueTask<DescribeGroupsResponse> HandleAsync(DescribeGroupsRequest request, RequestContext context)
    {
        var version = context.Version;
        var operations = request.IncludeAuthorizedOperations
            ? AuthorizedOperations.AllOfGroup : AuthorizedOperations.NotRequested;
        return new(await request.Groups.InOrderAsync(async id =>
        {
            var (error, found) = await groups.ReadAsync(id, group => group?.Describe(), context.Closed).ConfigureAwait(false);
            return found is not null ? ResponseOf(found, operations)
                : error is ErrorCode.None ? Unknown(id, version, operations)
                : new() { GroupId = id, ErrorCode = error };
        }).ConfigureAwait(false));
    }

    private static DescribeGroupsResponse.Group Unknown(string id, short version, int operations) =>
        version >= FirstVersionWithUnknownGroup
            ? new()
            {
                GroupId = id,
                GroupState = nameof(GroupState.Dead),
                ErrorCode = ErrorCode.GroupIdNotFound,
                ErrorMessage = $"Group {id} not found.",
            }
            : new() { GroupId = id, GroupState = nameof(GroupState.Dead), AuthorizedOperations = operations };

    private static DescribeGroupsResponse.Group ResponseOf(GroupDescription group, int operations) => new()
    {
        GroupId = group.Group,
        GroupState = group.State.ToString(),
        ProtocolType = group.ProtocolType,
        ProtocolData = group.Protocol,
        AuthorizedOperations = operations,
        Members =
        [
            .. group.Members.Select(each => new DescribeGroupsResponse.Member
            {
                MemberId = each.MemberId,
                GroupInstanceId = each.InstanceId,
                ClientId = each.ClientId,
                ClientHost = each.ClientHost,
                MemberMetadata = each.Metadata.ToArray(),
                MemberAssignment = each.Assignment.ToArray(),
            }),
        ],
    };
}

/// <summary>DescribeGroupHistory, an API of ActorBroker: the last rebalances of a group with their reasons.</summary>
internal sealed class DescribeGroupHistoryHandler(GroupGateway groups)
    : ApiHandler<DescribeGroupHistoryRequest, DescribeGroupHistoryResponse>
{
    protected override Rule Permissions =>
        new Rule().Request(Permission.DescribeGroup, request => request.GroupId, (_, need) => new(need.Error, []));

    protected override async ValueTask<DescribeGroupHistoryResponse> HandleAsync(
        DescribeGroupHistoryRequest request, RequestContext context)
    {
        var (error, history) = await groups.ReadAsync(request.GroupId, group => group?.History, context.Closed).ConfigureAwait(false);
        return history is { } rebalances
            ? new(ErrorCode.None,
            [
                .. rebalances.Select(each =>
                    new DescribeGroupHistoryResponse.Rebalance(
                        each.At.ToUnixTimeMilliseconds(), each.Generation, each.Members, [.. each.Reasons])),
            ])
            : new(error is ErrorCode.None ? ErrorCode.GroupIdNotFound : error, []);
    }
}

/// <summary>Lists the groups that this broker coordinates; clients ask each broker.</summary>
internal sealed class ListGroupsHandler(GroupGateway groups) : ApiHandler<ListGroupsRequest, ListGroupsResponse>
{
    protected override Rule Permissions => new Rule().Hides(Permission.DescribeGroup, (_, response, access) =>
        access.MayOnCluster(AclOperation.Describe)
            ? response
            : response with { Groups = Array.FindAll(response.Groups, group => access.May(Permission.DescribeGroup, group.GroupId)) });

    protected override async ValueTask<ListGroupsResponse> HandleAsync(ListGroupsRequest request, RequestContext context)
    {
        var (error, found) = await groups.ListAsync(context.Closed).ConfigureAwait(false);
        var types = request.TypesFilter.ToHashSet(StringComparer.OrdinalIgnoreCase);
        var states = request.StatesFilter.ToHashSet(StringComparer.OrdinalIgnoreCase);
        return new(error,
        [
            .. found.Where(each => Matches(types, each.Type) && Matches(states, each.State.ToString()))
                .Select(each => new ListGroupsResponse.Group(each.Group, each.ProtocolType, each.State.ToString(), each.Type)),
        ]);
    }

    private static bool Matches(HashSet<string> filter, string value) => filter.Count == 0 || filter.Contains(value);
}

internal sealed class DeleteGroupsHandler(GroupGateway groups, IShareGroupState shareState)
    : ApiHandler<DeleteGroupsRequest, DeleteGroupsResponse>
{
    /// <summary>Limits concurrent deletions, because each starts an actor, even for a name that no group has.</summary>
    private const int MaxAtOnce = 100;

    protected override Rule Permissions => new Rule(none: new([])).Parts(
        Permission.DeleteGroup, request => request.GroupsNames, (group, _) => group, (_, groups) => new(groups),
        (response, refused, need) => response with
        {
            Results = [.. response.Results, .. refused.Select(group => new DeleteGroupsResponse.Result(group, need.Error))],
        });

    protected override DeleteGroupsRequest WithoutRepeats(DeleteGroupsRequest request) =>
        request with { GroupsNames = [.. request.GroupsNames.Distinct()] };

    protected override async ValueTask<DeleteGroupsResponse> HandleAsync(DeleteGroupsRequest request, RequestContext context)
    {
        List<GroupReply> replies = [];
        foreach (var some in request.GroupsNames.Chunk(MaxAtOnce))
            replies.AddRange(await Task.WhenAll(some.Select(group => DeleteAsync(group, context.Closed))).ConfigureAwait(false));
        foreach (var (group, reply) in request.GroupsNames.Zip(replies))
            AuditLog.Changed(context, $"deletion of group {group}", reply.Error);
        return new([.. request.GroupsNames.Zip(replies, (group, reply) => new DeleteGroupsResponse.Result(group, reply.Error))]);
    }

    private async Task<GroupReply> DeleteAsync(string group, CancellationToken closed)
    {
        var error = await shareState.DeleteAllAsync(group, closed).ConfigureAwait(false);
        return error is ErrorCode.None
            ? await groups.CallAsync(group, ticket => new GroupInput.Delete(ticket), closed).ConfigureAwait(false)
            : new GroupReply.Refused(error);
    }
}
