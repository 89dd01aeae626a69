using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Security;
using ActorBroker.Security.Acls;

namespace ActorBroker.Groups.Handlers;

/// <summary>The coordinator is the leader of the group's partition of <c>__consumer_offsets</c>, or of the transactional id's partition of
/// <c>__transaction_state</c>. The first request creates the topic. Known gap: it does not find the coordinators of share partitions, which
/// only brokers use.</summary>
internal sealed class FindCoordinatorHandler(MetadataCache metadata, InternalTopicCreation internalTopics)
    : ApiHandler<FindCoordinatorRequest, FindCoordinatorResponse>
{
    protected override Rule Permissions => new Rule(none: new(0, []))
        .Parts(
            Permission.DescribeGroup, request => request.KeyType == CoordinatorType.Group ? request.CoordinatorKeys : null,
            (key, _) => key, (request, keys) => request with { CoordinatorKeys = keys }, AddRefused)
        .Parts(
            Permission.DescribeTransactionalId, request => request.KeyType == CoordinatorType.Transaction ? request.CoordinatorKeys : null,
            (key, _) => key, (request, keys) => request with { CoordinatorKeys = keys }, AddRefused);

    protected override FindCoordinatorRequest WithoutRepeats(FindCoordinatorRequest request) =>
        request with { CoordinatorKeys = [.. request.CoordinatorKeys.Distinct()] };

    protected override async ValueTask<FindCoordinatorResponse> HandleAsync(
        FindCoordinatorRequest request, RequestContext context)
    {
        string? topic = request.KeyType switch
        {
            CoordinatorType.Group => TopicImage.ConsumerOffsets,
            CoordinatorType.Transaction => TopicImage.TransactionState,
            _ => null,
        };
        if (topic is null)
            return All(request, key => FindCoordinatorResponse.Coordinator.None(
                key, ErrorCode.InvalidRequest,
                "Share partition coordinators are internal to the brokers. Use the group coordinator for a share group."));
        await internalTopics.EnsureAsync(topic).ConfigureAwait(false);
        var image = metadata.Shown;
        return All(request, key => Find(topic, key, image, metadata.Lease, context.Client));
    }

    private static FindCoordinatorResponse All(
        FindCoordinatorRequest request, Func<string, FindCoordinatorResponse.Coordinator> find) =>
        new(0, Array.ConvertAll(request.CoordinatorKeys, key => find(key)));

    private static FindCoordinatorResponse.Coordinator Find(
        string topic, string key, MetadataImage image, ServingLease lease, ClientConnection client)
    {
        if (image.Topic(topic)?.Partitions is not { } partitions
            || !image.Brokers.TryGetValue(
                lease.LeaderOf(partitions[JavaStringHash.PartitionOf(key, partitions.Length)], image), out var broker))
        {
            return FindCoordinatorResponse.Coordinator.None(key, ErrorCode.CoordinatorNotAvailable,
                $"The {topic} partition for '{key}' has no leader yet; try again.");
        }
        var (host, port) = BrokerAddresses.Of(broker, client);
        return new(key, broker.Id, host, port, ErrorCode.None, null);
    }

    private static FindCoordinatorResponse AddRefused(FindCoordinatorResponse response, string[] refused, Need need) => response with
    {
        Coordinators =
            [.. response.Coordinators, .. refused.Select(key => FindCoordinatorResponse.Coordinator.None(key, need.Error, need.Message))],
    };
}
