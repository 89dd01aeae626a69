using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Protocol.Kafka.AclOperation;
using static ActorBroker.Protocol.Kafka.AclResourceType;

namespace ActorBroker.Security.Acls;

/// <summary>The rights for requests of share groups (KIP-932).</summary>
internal static class ShareRules
{
    public static readonly IApiRule[] All =
    [
        new ApiRule<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>()
            .Request(
                Read, Group, static request => request.GroupId,
                static (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message })
            .Request(
                Describe, Topic, static (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message },
                static (request, access) => request.SubscribedTopicNames is not { } topics
                    || Array.TrueForAll(topics, topic => access.Rights.Check(new(Describe, Topic), topic))),
        new ApiRule<ShareGroupDescribeRequest, ShareGroupDescribeResponse>(none: new([]))
            .Parts(
                Describe, Group, static request => request.GroupIds, static (group, _) => group,
                static (request, groups) => request with { GroupIds = groups },
                static (response, refused, need) => response with
                {
                    Groups = [.. response.Groups, .. DescribedGroups.Refuse<ShareGroupDescribeResponse.Member>(refused, need)],
                })
            .Hides(Describe, Topic, static (_, response, access) => response with
            {
                Groups = DescribedGroups.Show(response.Groups, access, static member =>
                    member.SubscribedTopicNames.Concat(member.Assignment.Select(topic => topic.TopicName))),
            }),
        new ApiRule<ShareFetchRequest, ShareFetchResponse>()
            .Request(
                Read, Group, static request => request.GroupId,
                static (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message })
            .Parts(
                Read, Topic, static request => request.Topics, static (topic, access) => access.MayRead(access.NameOf("", topic.TopicId)),
                static (request, topics) => request with { Topics = topics },
                static (response, refused, need) => response with
                {
                    Responses = [.. response.Responses, .. refused.Select(topic => new ShareFetchResponse.Topic(
                        topic.TopicId, Array.ConvertAll(topic.Partitions, p => new ShareFetchResponse.Partition
                        {
                            PartitionIndex = p.PartitionIndex,
                            ErrorCode = need.Error,
                            AcknowledgeErrorCode = p.AcknowledgementBatches.Length > 0 ? need.Error : ErrorCode.None,
                        })))],
                }),
        new ApiRule<ShareAcknowledgeRequest, ShareAcknowledgeResponse>()
            .Request(
                Read, Group, static request => request.GroupId,
                static (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message })
            .Parts(
                Read, Topic, static request => request.Topics, static (topic, access) => access.NameOf("", topic.TopicId),
                static (request, topics) => request with { Topics = topics },
                static (response, refused, need) => response with
                {
                    Responses = [.. response.Responses, .. refused.Select(topic => new ShareAcknowledgeResponse.Topic(
                        topic.TopicId, Array.ConvertAll(topic.Partitions, p => new ShareAcknowledgeResponse.Partition(
                            p.PartitionIndex, need.Error, null, new(BrokerId.None, Epoch.None)))))],
                }),
        new ApiRule<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>(none: new([]))
            .Parts(
                Describe, Group, static request => request.Groups, static (group, _) => group.GroupId,
                static (_, groups) => new(groups),
                static (response, refused, need) => response with
                {
                    Groups = [.. response.Groups, .. refused.Select(group => new DescribeShareGroupOffsetsResponse.Group(
                        group.GroupId, [], need.Error, need.Message))],
                })
            .Hides(Describe, Topic, static (_, response, access) => response with
            {
                Groups = Array.ConvertAll(response.Groups, group => group with
                {
                    Topics = Array.FindAll(group.Topics, topic => access.May(Describe, Topic, topic.TopicName)),
                }),
            }),
        new ApiRule<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>(none: new(ErrorCode.None, null, []))
            .Request(Read, Group, static request => request.GroupId, static (_, need) => new(need.Error, need.Message, []))
            .Parts(
                Read, Topic, static request => request.Topics, static (topic, _) => topic.TopicName,
                static (request, topics) => request with { Topics = topics },
                static (response, refused, need) => response with
                {
                    Responses = [.. response.Responses, .. refused.Select(topic => new AlterShareGroupOffsetsResponse.Topic(
                        topic.TopicName, TopicId.None, Array.ConvertAll(
                            topic.Partitions, p => new AlterShareGroupOffsetsResponse.Partition(p.PartitionIndex, need.Error, need.Message))))],
                }),
        new ApiRule<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>(none: new(ErrorCode.None, null, []))
            .Request(Delete, Group, static request => request.GroupId, static (_, need) => new(need.Error, need.Message, []))
            .Parts(
                Read, Topic, static request => request.Topics, static (topic, _) => topic.TopicName,
                static (request, topics) => request with { Topics = topics },
                static (response, refused, need) => response with
                {
                    Responses = [.. response.Responses, .. refused.Select(topic => new DeleteShareGroupOffsetsResponse.Topic(
                        topic.TopicName, TopicId.None, need.Error, need.Message))],
                }),
    ];
}
