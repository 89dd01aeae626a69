using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Protocol.Kafka.AclOperation;
using static ActorBroker.Protocol.Kafka.AclResourceType;

namespace ActorBroker.Security.Acls;

/// <summary>The rights for requests about groups and their offsets.</summary>
internal static class GroupRules
{
    public static readonly IApiRule[] All =
    [
        new ApiRule<FindCoordinatorRequest, FindCoordinatorResponse>(none: new(0, []))
            .Parts(
                Describe, Group, static request => request.KeyType == CoordinatorType.Group ? request.CoordinatorKeys : null,
                static (key, _) => key, static (request, keys) => request with { CoordinatorKeys = keys }, AddRefused)
            .Parts(
                Describe, TransactionalId, static request => request.KeyType == CoordinatorType.Transaction ? request.CoordinatorKeys : null,
                static (key, _) => key, static (request, keys) => request with { CoordinatorKeys = keys }, AddRefused),
        new ApiRule<JoinGroupRequest, JoinGroupResponse>().Request(
            Read, Group, static request => request.GroupId,
            static (request, need) => new() { ErrorCode = need.Error, MemberId = request.MemberId }),
        new ApiRule<SyncGroupRequest, SyncGroupResponse>().Request(
            Read, Group, static request => request.GroupId, static (_, need) => new() { ErrorCode = need.Error }),
        new ApiRule<HeartbeatRequest, HeartbeatResponse>().Request(
            Read, Group, static request => request.GroupId, static (_, need) => new(need.Error)),
        new ApiRule<LeaveGroupRequest, LeaveGroupResponse>().Request(
            Read, Group, static request => request.GroupId, static (_, need) => new(need.Error, [])),
        new ApiRule<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>()
            .Request(
                Read, Group, static request => request.GroupId,
                static (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message })
            .Request(
                Describe, Topic, static (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message },
                static (request, access) => request.SubscribedTopicNames is not { } topics
                    || Array.TrueForAll(topics, topic => access.Rights.Check(new(Describe, Topic), topic))),
        new ApiRule<OffsetCommitRequest, OffsetCommitResponse>(none: new([]))
            .Request(Read, Group, static request => request.GroupId, static (request, need) => new(ErrorsOf(request.Topics, need)))
            .Parts(
                Read, Topic, static request => request.Topics, static (topic, access) => access.NameOf(topic.Name, topic.TopicId),
                static (request, topics) => request with { Topics = topics },
                static (response, refused, need) => response with { Topics = [.. response.Topics, .. ErrorsOf(refused, need)] }),
        new ApiRule<OffsetFetchRequest, OffsetFetchResponse>(none: new([]))
            .Parts(
                Describe, Group, static request => request.Groups, static (group, _) => group.GroupId,
                static (request, groups) => request with { Groups = groups },
                static (response, refused, need) => response with
                {
                    Groups = [.. response.Groups, .. refused.Select(group => new OffsetFetchResponse.Group(group.GroupId,
                        // Responses of some versions have only errors of partitions.
                        Array.ConvertAll(group.Topics ?? [], topic => ErrorsOf(topic, need.Error)), need.Error))],
                })
            .Hides(Describe, Topic, static (request, response, access) => response with
            {
                Groups = Array.ConvertAll(response.Groups, group =>
                {
                    var isAll = Array.Exists(request.Groups, asked => asked.GroupId == group.GroupId && asked.Topics is null);
                    return group with
                    {
                        Topics = [.. group.Topics
                            .Where(topic => !isAll || access.May(Describe, Topic, topic.Name))
                            .Select(topic => access.NameOf(topic.Name, topic.TopicId) is not { } name || access.Rights.Check(new(Describe, Topic), name)
                                ? topic
                                : topic with
                                {
                                    Partitions = Array.ConvertAll(topic.Partitions, p => OffsetFetchResponse.Partition.None(
                                        p.Index, ErrorCode.TopicAuthorizationFailed)),
                                })],
                    };
                }),
            }),
        new ApiRule<OffsetDeleteRequest, OffsetDeleteResponse>(none: new(ErrorCode.None, []))
            .Request(Delete, Group, static request => request.GroupId, static (_, need) => new(need.Error, []))
            .Parts(
                Read, Topic, static request => request.Topics, static (topic, _) => topic.Name,
                static (request, topics) => request with { Topics = topics },
                static (response, refused, need) => response with
                {
                    Topics = [.. response.Topics, .. refused.Select(topic => new OffsetDeleteResponse.Topic(
                        topic.Name, Array.ConvertAll(topic.Partitions, p => new OffsetDeleteResponse.Partition(p, need.Error))))],
                }),
        new ApiRule<DescribeGroupsRequest, DescribeGroupsResponse>(none: new([]))
            .Parts(
                Describe, Group, static request => request.Groups, static (group, _) => group,
                static (request, groups) => request with { Groups = groups },
                static (response, refused, need) => response with
                {
                    Groups = [.. response.Groups, .. refused.Select(group => new DescribeGroupsResponse.Group
                    {
                        GroupId = group,
                        ErrorCode = need.Error,
                        ErrorMessage = need.Message,
                    })],
                })
            .Completes(static (_, response, access) => response with
            {
                Groups = Array.ConvertAll(response.Groups, group => group with
                {
                    AuthorizedOperations = access.Among(group.AuthorizedOperations, Group, group.GroupId),
                }),
            }),
        new ApiRule<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>(none: new([]))
            .Parts(
                Describe, Group, static request => request.GroupIds, static (group, _) => group,
                static (request, groups) => request with { GroupIds = groups },
                static (response, refused, need) => response with
                {
                    Groups = [.. response.Groups, .. DescribedGroups.Refuse<ConsumerGroupDescribeResponse.Member>(refused, need)],
                })
            .Hides(Describe, Topic, static (_, response, access) => response with
            {
                Groups = DescribedGroups.Show(response.Groups, access, static member =>
                    member.SubscribedTopicNames.Concat(member.Assignment.Concat(member.TargetAssignment).Select(topic => topic.TopicName))),
            }),
        new ApiRule<DescribeGroupHistoryRequest, DescribeGroupHistoryResponse>().Request(
            Describe, Group, static request => request.GroupId, static (_, need) => new(need.Error, [])),
        new ApiRule<ListGroupsRequest, ListGroupsResponse>().Hides(Describe, Group, static (_, response, access) => response with
        {
            Groups = access.May(Describe, Cluster, AclMatching.ClusterName)
                ? response.Groups
                : Array.FindAll(response.Groups, group => access.May(Describe, Group, group.GroupId)),
        }),
        new ApiRule<DeleteGroupsRequest, DeleteGroupsResponse>(none: new([])).Parts(
            Delete, Group, static request => request.GroupsNames, static (group, _) => group,
            static (request, groups) => new(groups),
            static (response, refused, need) => response with
            {
                Results = [.. response.Results, .. refused.Select(group => new DeleteGroupsResponse.Result(group, need.Error))],
            }),
    ];

    private static FindCoordinatorResponse AddRefused(FindCoordinatorResponse response, string[] refused, Need need) => response with
    {
        Coordinators = [.. response.Coordinators, .. refused.Select(key =>
            FindCoordinatorResponse.Coordinator.None(key, need.Error, need.Message))],
    };

    private static OffsetCommitResponse.Topic[] ErrorsOf(OffsetCommitRequest.Topic[] topics, Need need) => Array.ConvertAll(
        topics, topic => new OffsetCommitResponse.Topic(
            topic.Name, Array.ConvertAll(topic.Partitions, p => new OffsetCommitResponse.Partition(p.Index, need.Error)), topic.TopicId));

    private static OffsetFetchResponse.Topic ErrorsOf(OffsetFetchRequest.Topic topic, ErrorCode error) => new(
        topic.Name, Array.ConvertAll(topic.PartitionIndexes, p => OffsetFetchResponse.Partition.None(p, error)), topic.TopicId);
}
