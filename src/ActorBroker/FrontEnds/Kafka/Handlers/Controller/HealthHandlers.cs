using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Kafka.Handlers.Controller;

/// <summary>DescribeHealth, an API of ActorBroker. It responds from this broker's metadata, so it works without a controller.</summary>
/// <param name="stalledDirectories">Returns this broker's stalled data directories, without waiting for a disk.</param>
internal sealed class DescribeHealthHandler(BrokerId self, MetadataCache metadata, Func<IEnumerable<string>> stalledDirectories)
    : ApiHandler<DescribeHealthRequest, DescribeHealthResponse>
{
    internal const int PageSize = 1000;

    protected override Rule Permissions => new Rule()
        .Narrows(Permission.DescribeTopic, (request, access) => request with
        {
            Topics = [.. (request.Topics ?? access.Image.Topics.Keys).Where(name => access.May(Permission.DescribeTopic, name))],
        })
        .Hides(
            new Permission(AclOperation.Describe, AclResourceType.Cluster),
            (_, response, access) => access.MayOnCluster(AclOperation.Describe) ? response : response with
            {
                Broker = new(response.Broker.Id, []),
            });

    /// <summary>Returns one page of unhealthy partitions, and the first one of the next page if there is one.</summary>
    private static DescribeHealthResponse.Partition[] Find(MetadataImage image, DescribeHealthRequest request) =>
    [
        .. (request.Topics?.Distinct(StringComparer.Ordinal).Select(image.Topic).OfType<TopicImage>() ?? image.Topics.Values)
            .Where(topic => string.CompareOrdinal(topic.Name, request.StartTopic) >= 0)
            .Where(topic => topic.Partitions.Any(IsUnhealthy))
            .OrderBy(topic => topic.Name, StringComparer.Ordinal)
            .SelectMany(topic => topic.Partitions.Skip(topic.Name == request.StartTopic ? request.StartPartition : 0)
                .Where(IsUnhealthy)
                .Select(partition => Describe(image, topic, partition)))
            .Take(PageSize + 1),
    ];

    protected override ValueTask<DescribeHealthResponse> HandleAsync(DescribeHealthRequest request, RequestContext context)
    {
        var found = Find(metadata.Shown, request);
        var skew = metadata.Clock is { IsSkewed: true, Skew: { } measured } ? measured : TimeSpan.Zero;
        var broker = new DescribeHealthResponse.BrokerState(self, [.. stalledDirectories()], (long)skew.TotalMilliseconds);
        return new(new DescribeHealthResponse(broker, [.. found.Take(PageSize)], HasMore: found.Length > PageSize));
    }

    private static bool IsUnhealthy(PartitionImage partition) =>
        !partition.Health.Faults.IsEmpty || !partition.Health.Losses.IsEmpty || !LogComparison.AwaitedBy(partition).IsEmpty;

    private static DescribeHealthResponse.Partition Describe(MetadataImage image, TopicImage topic, PartitionImage partition) => new(
        topic.Name, partition.Index, partition.Leader, [.. partition.Replicas],
        Down: [.. partition.Replicas.Where(replica => !image.IsServing(replica) || partition.Offline.Contains(replica))],
        Awaited: [.. LogComparison.AwaitedBy(partition)],
        [.. partition.Health.Faults.Select(f => new DescribeHealthResponse.Fault(f.Replica, (short)f.Kind, f.From, f.To, f.IsAccepted))],
        [.. partition.Health.Losses.Select(loss => new DescribeHealthResponse.Loss((sbyte)loss.Cause, loss.From, loss.To))]);
}

/// <summary>AcceptDataLoss, an API of ActorBroker. It needs the same permission as an unclean election.</summary>
internal sealed class AcceptDataLossHandler(IController controller) : ApiHandler<AcceptDataLossRequest, AcceptDataLossResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (_, need) => new(need.Error, need.Message, []));

    protected override AcceptDataLossRequest WithoutRepeats(AcceptDataLossRequest request) =>
        request with { Partitions = [.. request.Partitions.Distinct()] };

    protected override async ValueTask<AcceptDataLossResponse> HandleAsync(AcceptDataLossRequest request, RequestContext context)
    {
        if (request.Partitions.Length > AcceptDataLossRequest.MaxPartitions)
            return new(ErrorCode.InvalidRequest, $"A request can specify at most {AcceptDataLossRequest.MaxPartitions} partitions.", []);
        if (request.Partitions.Select(p => TopicNames.Problem(p.Topic)).FirstOrDefault(problem => problem is not null) is { } invalid)
            return new(ErrorCode.InvalidTopicException, invalid, []);
        var command = new ControllerCommand.AcceptDataLoss([.. request.Partitions.Select(p => new TopicPartition(p.Topic, p.Index))]);
        var answer = await controller.AskAsync(
            context, command, request.TimeoutMs,
            result => new ControllerCommand.AcceptDataLoss.Answer([.. command.Partitions.Select(p => new PartitionResult(p, result))]))
            .ConfigureAwait(false);
        var results = answer.Partitions.Select(
            r => new AcceptDataLossResponse.Partition(r.Partition.Topic, r.Partition.Partition, r.Result.Error, r.Result.Message));
        return new(ErrorCode.None, null, [.. results]);
    }
}
