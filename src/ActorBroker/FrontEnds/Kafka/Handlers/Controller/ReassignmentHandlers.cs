using System.Collections.Immutable;
using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Kafka.Handlers.Controller;

/// <summary>Moves replicas to other brokers, or cancels such moves.</summary>
internal sealed class AlterPartitionReassignmentsHandler(IController controller)
    : ApiHandler<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>
{
    protected override Rule Permissions => new Rule()
        .Cluster(AclOperation.Alter, (_, need) => new() { ErrorCode = need.Error, ErrorMessage = need.Message });

    protected override async ValueTask<AlterPartitionReassignmentsResponse> HandleAsync(
        AlterPartitionReassignmentsRequest request, RequestContext context)
    {
        var moves = request.Topics.SelectMany(t => t.Partitions.Select(p => new Reassignment(
            new TopicPartition(t.Name, p.Index), p.Replicas is { } replicas ? [.. replicas] : default)));
        var command = new ControllerCommand.AlterReassignments([.. moves], request.AllowReplicationFactorChange);
        var response = new AlterPartitionReassignmentsResponse
        {
            AllowReplicationFactorChange = request.AllowReplicationFactorChange,
        };
        var answer = await controller.AskAsync(context, command, request.TimeoutMs, result =>
        {
            response = response with { ErrorCode = result.Error, ErrorMessage = result.Message };
            return new ControllerCommand.AlterReassignments.Answer([]);
        }).ConfigureAwait(false);
        return response with { Topics = ToTopics(answer.Partitions) };
    }

    private static AlterPartitionReassignmentsResponse.Topic[] ToTopics(ImmutableArray<PartitionResult> results) =>
    [
        .. results.GroupBy(r => r.Partition.Topic, StringComparer.Ordinal)
            .Select(topic => new AlterPartitionReassignmentsResponse.Topic(
                topic.Key,
                [.. topic.Select(r => new AlterPartitionReassignmentsResponse.Partition(
                    r.Partition.Partition, r.Result.Error, r.Result.Message))])),
    ];
}

/// <summary>Lists the moves that this broker's metadata shows.</summary>
internal sealed class ListPartitionReassignmentsHandler(MetadataCache metadata)
    : ApiHandler<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Describe, (_, need) => new([], need.Error, need.Message));

    protected override ValueTask<ListPartitionReassignmentsResponse> HandleAsync(
        ListPartitionReassignmentsRequest request, RequestContext context)
    {
        var image = metadata.Current;
        var requested = request.Topics is { } topics
            ? topics.Select(t => (t.Name, Partitions: t.Partitions.Distinct()
                .Select(p => image.Partition(new TopicPartition(t.Name, p))).OfType<PartitionImage>()))
            : image.Topics.Values.OrderBy(t => t.Name, StringComparer.Ordinal)
                .Select(t => (t.Name, Partitions: t.Partitions.AsEnumerable()));
        var moving = requested.Select(t => new ListPartitionReassignmentsResponse.Topic(
            t.Name, [.. t.Partitions.Where(p => p.IsMoving).Select(Describe)]));
        return new(new ListPartitionReassignmentsResponse([.. moving.Where(t => t.Partitions.Length > 0)]));
    }

    private static ListPartitionReassignmentsResponse.Partition Describe(PartitionImage partition) => new(
        partition.Index, [.. partition.Replicas], [.. partition.Adding], [.. partition.Removing]);
}

/// <summary>Runs preferred or unclean leader elections.</summary>
internal sealed class ElectLeadersHandler(IController controller) : ApiHandler<ElectLeadersRequest, ElectLeadersResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (request, need) => new(
        [.. (request.Topics ?? []).Select(topic => new ElectLeadersResponse.Topic(
            topic.Name, Array.ConvertAll(topic.Partitions, p => new ElectLeadersResponse.Partition(p, need.Error, need.Message))))],
        need.Error));

    protected override ElectLeadersRequest WithoutRepeats(ElectLeadersRequest request) =>
        request.Topics is not { } topics ? request : request with
        {
            Topics = RequestDuplicates.Once(topics, t => t.Name, t => t.Partitions, p => p, (t, p) => t with { Partitions = p }),
        };

    protected override async ValueTask<ElectLeadersResponse> HandleAsync(ElectLeadersRequest request, RequestContext context)
    {
        if (request.ElectionType is not (ElectLeadersRequest.Preferred or ElectLeadersRequest.Unclean))
            return new ElectLeadersResponse([], ErrorCode.InvalidRequest);
        var type = request.ElectionType == ElectLeadersRequest.Preferred ? ElectionType.Preferred : ElectionType.Unclean;
        ImmutableArray<TopicPartition> partitions = request.Topics is { } topics
            ? [.. topics.SelectMany(t => t.Partitions.Select(p => new TopicPartition(t.Name, p)))]
            : default;
        var error = ErrorCode.None;
        var answer = await controller.AskAsync(context, new ControllerCommand.ElectLeaders(type, partitions), request.TimeoutMs, result =>
        {
            error = result.Error;
            // Each partition has the error too, because the response of version 0 has no other place for it.
            var named = partitions.IsDefault ? [] : partitions;
            return new ControllerCommand.ElectLeaders.Answer([.. named.Select(p => new PartitionResult(p, result))]);
        }).ConfigureAwait(false);
        return new ElectLeadersResponse(
            [.. answer.Partitions.GroupBy(r => r.Partition.Topic, StringComparer.Ordinal)
                .Select(topic => new ElectLeadersResponse.Topic(
                    topic.Key,
                    [.. topic.Select(r => new ElectLeadersResponse.Partition(
                        r.Partition.Partition, r.Result.Error, r.Result.Message))]))],
            error);
    }
}

/// <summary>DecommissionBroker, an API of ActorBroker: moves all replicas away from a broker, or cancels the decommission.</summary>
internal sealed class DecommissionBrokerHandler(MetadataCache metadata, IController controller)
    : ApiHandler<DecommissionBrokerRequest, DecommissionBrokerResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (_, need) => new(need.Error, need.Message));

    protected override async ValueTask<DecommissionBrokerResponse> HandleAsync(
        DecommissionBrokerRequest request, RequestContext context)
    {
        if (request.Cancel)
        {
            var epoch = metadata.Current.Brokers.GetValueOrDefault(request.Broker)?.Epoch ?? -1;
            var cancelled = await controller.AskAsync(
                context, new ControllerCommand.ChangeBroker(request.Broker, epoch, BrokerChange.Undrain), request.TimeoutMs,
                static result => new ControllerCommand.ChangeBroker.Answer(result, 0)).ConfigureAwait(false);
            return new DecommissionBrokerResponse(cancelled.Result.Error, cancelled.Result.Message);
        }
        var answer = await controller.AskAsync(
            context, new ControllerCommand.DecommissionBroker(request.Broker), request.TimeoutMs,
            static result => new ControllerCommand.DecommissionBroker.Answer(result, 0)).ConfigureAwait(false);
        return new DecommissionBrokerResponse(answer.Result.Error, answer.Result.Message, answer.Moving);
    }
}

/// <summary>Unlike Kafka, the controller refuses a broker that runs, has replicas or is a voter.</summary>
internal sealed class UnregisterBrokerHandler(IController controller) : ApiHandler<UnregisterBrokerRequest, UnregisterBrokerResponse>
{
    protected override Rule Permissions => new Rule().Cluster(AclOperation.Alter, (_, need) => new(need.Error, need.Message));

    protected override async ValueTask<UnregisterBrokerResponse> HandleAsync(UnregisterBrokerRequest request, RequestContext context)
    {
        var answer = await controller.AskAsync(
            context, new ControllerCommand.UnregisterBroker(request.BrokerId), timeoutMs: 0,
            static result => new ControllerCommand.UnregisterBroker.Answer(result)).ConfigureAwait(false);
        return new UnregisterBrokerResponse(answer.Result.Error, answer.Result.Message);
    }
}
