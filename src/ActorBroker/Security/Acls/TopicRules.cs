using ActorBroker.Core.Metadata;
using ActorBroker.Core.Scheduling;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Protocol.Kafka.AclOperation;
using static ActorBroker.Protocol.Kafka.AclResourceType;

namespace ActorBroker.Security.Acls;

/// <summary>The rights for requests about topics and their records.</summary>
internal static class TopicRules
{
    /// <summary>The second right is for transactional batches.</summary>
    public static readonly HandlerRule Produce = new(
        ApiKey.Produce, new Need(Write, Topic, Refused.Part), new Need(Write, TransactionalId, Refused.Part));

    /// <summary>The second right is for followers, which read all topics.</summary>
    public static readonly HandlerRule Fetch = new(
        ApiKey.Fetch, new Need(Read, Topic, Refused.Part), new Need(ClusterAction, Cluster, Refused.Request));

    public static readonly IApiRule[] All =
    [
        Produce,
        Fetch,
        new ApiRule<ReadKeyRequest, ReadKeyResponse>().Request(
            Read, Topic, static request => request.Topic, static (_, need) => new(need.Error)),
        new ApiRule<ListOffsetsRequest, ListOffsetsResponse>(none: new([])).Parts(
            Describe, Topic, static request => request.Topics, static (topic, _) => topic.Name,
            static (request, topics) => request with { Topics = topics },
            static (response, refused, need) => response with
            {
                Topics = [.. response.Topics, .. refused.Select(topic => new ListOffsetsResponse.Topic(topic.Name,
                    Array.ConvertAll(topic.Partitions, p => ListOffsetsResponse.Partition.None(p.Index, need.Error))))],
            }),
        new ApiRule<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(none: new([])).Parts(
            Describe, Topic, static request => request.Topics, static (topic, _) => topic.Name,
            static (request, topics) => request with { Topics = topics },
            static (response, refused, need) => response with
            {
                Topics = [.. response.Topics, .. refused.Select(topic => new OffsetForLeaderEpochResponse.Topic(topic.Name,
                    Array.ConvertAll(topic.Partitions, p => new OffsetForLeaderEpochResponse.Partition(
                        need.Error, p.Index, Epoch.None, Offset.None))))],
            }),
        new ApiRule<DeleteRecordsRequest, DeleteRecordsResponse>(none: new([])).Parts(
            Delete, Topic, static request => request.Topics, static (topic, _) => topic.Name,
            static (request, topics) => request with { Topics = topics },
            static (response, refused, need) => response with
            {
                Topics = [.. response.Topics, .. refused.Select(topic => new DeleteRecordsResponse.Topic(topic.Name,
                    Array.ConvertAll(topic.Partitions, p => new DeleteRecordsResponse.Partition(p.Index, Offset.None, need.Error))))],
            }),
        new ApiRule<CreateTopicsRequest, CreateTopicsResponse>(none: new([]))
            .Parts(
                Create, Topic, static request => request.Topics, static (topic, _) => topic.Name,
                static (request, topics) => request with { Topics = topics },
                AddRefused, orCluster: true)
            .Parts(
                Read, Topic, static request => request.Topics,
                static (topic, _) => Access.ExchangeOf(topic.Name, topic.Configs.Select(config => (config.Name, config.Value))),
                static (request, topics) => request with { Topics = topics }, AddRefused)
            .Parts(
                Write, Topic, static request => request.Topics,
                static (topic, access) => access.MayBind(topic.Configs.Select(config => (config.Name, config.Value))),
                static (request, topics) => request with { Topics = topics }, AddRefused)
            .Hides(DescribeConfigs, Topic, static (_, response, access) => response with
            {
                Topics = Array.ConvertAll(response.Topics, topic => topic.ErrorCode != ErrorCode.None || access.May(DescribeConfigs, Topic, topic.Name)
                    ? topic
                    : topic with
                    {
                        NumPartitions = -1,
                        ReplicationFactor = -1,
                        Configs = null,
                        TopicConfigErrorCode = ErrorCode.TopicAuthorizationFailed,
                    }),
            }),
        new ApiRule<DeleteTopicsRequest, DeleteTopicsResponse>(none: new([])).Parts(
            Delete, Topic, static request => request.Topics, static (topic, access) => access.NameOf(topic.Name, topic.TopicId),
            static (request, topics) => request with { Topics = topics },
            static (response, refused, need) => response with
            {
                Responses = [.. response.Responses, .. refused.Select(topic => new DeleteTopicsResponse.Topic(
                    topic.Name, topic.TopicId, need.Error, need.Message))],
            }),
        new ApiRule<CreatePartitionsRequest, CreatePartitionsResponse>(none: new([])).Parts(
            Alter, Topic, static request => request.Topics, static (topic, _) => topic.Name,
            static (request, topics) => request with { Topics = topics },
            static (response, refused, need) => response with
            {
                Results = [.. response.Results, .. refused.Select(topic => new CreatePartitionsResponse.Result(
                    topic.Name, need.Error, need.Message))],
            }),
        new ApiRule<MetadataRequest, MetadataResponse>()
            .Parts(
                Describe, Topic, static request => request.Topics, static (topic, access) => access.NameOf(topic.Name, topic.TopicId),
                static (request, topics) => request with { Topics = topics }, AddRefused)
            // Only the topics that the request would create.
            .Parts(
                Create, Topic, static request => request.AllowAutoTopicCreation ? request.Topics : null,
                static (topic, access) => topic.Name is null || !access.CreatesTopics || access.Image.Topic(topic.Name) is not null ? null : topic.Name,
                static (request, topics) => request with { Topics = topics }, AddRefused, orCluster: true)
            .Hides(Describe, Topic, static (_, response, access) => response with
            {
                Topics = [.. response.Topics.Where(topic => topic.Name is null || access.May(Describe, Topic, topic.Name)).Select(
                    topic => topic.Name is null ? topic : topic with
                    {
                        TopicAuthorizedOperations = access.Among(topic.TopicAuthorizedOperations, Topic, topic.Name),
                    })],
                ClusterAuthorizedOperations = access.Among(response.ClusterAuthorizedOperations, Cluster, AclMatching.ClusterName),
            }),
        new ApiRule<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>(none: new([]))
            .Parts(
                Describe, Topic, static request => request.Topics, static (topic, _) => topic,
                static (request, topics) => request with { Topics = topics },
                static (response, refused, need) => response with
                {
                    Topics = [.. response.Topics, .. refused.Select(topic =>
                        new DescribeTopicPartitionsResponse.Topic { Name = topic, ErrorCode = need.Error })],
                })
            // Not by its response, whose cursor would name a topic of the next page.
            .Narrows(Describe, Topic, static (request, access) => request.Topics.Length > 0
                ? request
                : access.Image.Topics.Keys.Where(name => access.May(Describe, Topic, name)).ToArray() is { Length: > 0 } names
                    ? request with { Topics = names }
                    : null)
            .Completes(static (_, response, access) => response with
            {
                Topics = Array.ConvertAll(response.Topics, topic => topic with
                {
                    TopicAuthorizedOperations = access.Among(topic.TopicAuthorizedOperations, Topic, topic.Name!),
                }),
            }),
    ];

    /// <summary>May the client read the records of a topic? In a scheduled topic it must also have the right for the topic whose records wait there.</summary>
    public static bool MayRead(ClientRights rights, MetadataImage image, string topic) => rights.Check(new(Read, Topic), topic)
        && (!ScheduledTopic.TryParse(topic, out var id) || (image.Topic(id) is { } target && rights.Check(new(Read, Topic), target.Name)));

    private static CreateTopicsResponse AddRefused(CreateTopicsResponse response, CreateTopicsRequest.Topic[] refused, Need need) => response with
    {
        Topics = [.. response.Topics, .. refused.Select(topic => new CreateTopicsResponse.Topic
        {
            Name = topic.Name,
            ErrorCode = need.Error,
            ErrorMessage = need.Message,
        })],
    };

    private static MetadataResponse AddRefused(MetadataResponse response, MetadataRequest.Topic[] refused, Need need) => response with
    {
        Topics = [.. response.Topics, .. refused.Select(topic => new MetadataResponse.Topic
        {
            Name = topic.Name,
            TopicId = topic.TopicId,
            ErrorCode = need.Error,
        })],
    };
}
