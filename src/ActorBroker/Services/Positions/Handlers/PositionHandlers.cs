using ActorBroker.Apis;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;
using ActorBroker.Security;

namespace ActorBroker.Positions.Handlers;

/// <summary>A sink's problem may name its server, so it needs the same permission as the sink's options.</summary>
internal sealed class DescribePositionsHandler(PositionStore store) : ApiHandler<DescribePositionsRequest, DescribePositionsResponse>
{
    protected override Rule Permissions => new Rule()
        .Hides(Permission.DescribeTopic, (_, response, access) => response with
        {
            Positions = Array.FindAll(response.Positions, position => access.May(Permission.DescribeTopic, position.Topic)),
        })
        .Hides(Permission.DescribeTopicConfigs, (_, response, access) => response with
        {
            Positions = Array.ConvertAll(response.Positions, position =>
                position.Problem is null || access.May(Permission.DescribeTopicConfigs, position.Topic)
                    ? position
                    : position with { Problem = "viewing the cause requires the DescribeConfigs permission" }),
        });

    protected override async ValueTask<DescribePositionsResponse> HandleAsync(DescribePositionsRequest request, RequestContext context)
    {
        var (error, positions) = await store.DescribeAsync(context.Closed).ConfigureAwait(false);
        return new(error, request.Topic is null ? positions : Array.FindAll(positions, position => position.Topic == request.Topic));
    }
}

/// <summary>The partition's leader handles the request, because it knows the bounds of the log and runs the position's owner.</summary>
internal sealed class ResetPositionHandler(BrokerId self, PositionStore store, LocalReplicas replicas)
    : ApiHandler<ResetPositionRequest, ResetPositionResponse>
{
    protected override Rule Permissions => new Rule()
        .Request(
            new(AclOperation.AlterConfigs, AclResourceType.Topic), request => request.Topic, (_, need) => new(need.Error, need.Message))
        .Request(Permission.ReadTopic, request => request.Topic, (_, need) => new(need.Error, need.Message));

    protected override async ValueTask<ResetPositionResponse> HandleAsync(ResetPositionRequest request, RequestContext context)
    {
        var image = store.Image;
        var name = new TopicPartition(request.Topic, request.Partition);
        if (request.Kind is not (OwnerKind.Exchange or OwnerKind.Sink))
            return new(
                ErrorCode.InvalidRequest,
                "Only an exchange or a sink can be reset. For a queue, purge it; for a share group, alter its offsets.");
        if (image.Topic(request.Topic) is not { } topic || image.Partition(name) is not { } partition)
            return new(ErrorCode.UnknownTopicOrPartition, $"Partition '{name}' does not exist.");
        var wanted = request.Kind is OwnerKind.Exchange ? image.Exchange(request.Owner)?.DisplayName() : request.Owner;
        var owner = PositionOwners.Of(image, topic).FirstOrDefault(each => each.Key.Kind == request.Kind && each.Name == wanted);
        if (owner is null)
            return new(ErrorCode.ResourceNotFound, $"Topic '{topic.Name}' has no {PositionOwners.Describe(request.Kind, request.Owner)}.");
        if (partition.Leader != self || !replicas.Lease.IsHeld || !replicas.TryFind(topic.Id, request.Partition, out var log))
            return new(ErrorCode.NotLeaderOrFollower, null);
        if (request.Offset < log.LogStart || request.Offset > log.HighWatermark || request.Offset.IsNone)
            return new(ErrorCode.OffsetOutOfRange, $"The offset must be between {log.LogStart} and {log.HighWatermark} for {name}.");
        var key = owner.Key with { Partition = request.Partition };
        var error = await store.ResetAsync(key, request.Offset, partition.LeaderEpoch).ConfigureAwait(false);
        AuditLog.Changed(context, $"offset reset of {PositionOwners.Describe(image, key)} in {name} to {request.Offset}", error);
        return new(error, null);
    }
}
