using ActorBroker.Apis;
using ActorBroker.Core.Kinds;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;
using ActorBroker.Security;

namespace ActorBroker.Kafka.Handlers.Replicas;

/// <summary>Advances the log start offset of partitions, at most to the high watermark.</summary>
internal sealed class DeleteRecordsHandler(LocalReplicas replicas) : ApiHandler<DeleteRecordsRequest, DeleteRecordsResponse>
{
    protected override Rule Permissions => new Rule(none: new([])).Parts(
        Permission.DeleteTopic, request => request.Topics, (topic, _) => topic.Name, (request, topics) => request with { Topics = topics },
        (response, refused, need) => response with
        {
            Topics = [.. response.Topics, .. refused.Select(topic => new DeleteRecordsResponse.Topic(topic.Name, Array.ConvertAll(
                topic.Partitions, p => new DeleteRecordsResponse.Partition(p.Index, Offset.None, need.Error))))],
        });

    protected override DeleteRecordsRequest WithoutRepeats(DeleteRecordsRequest request) => request with
    {
        Topics = RequestDuplicates.Once(request.Topics, t => t.Name, t => t.Partitions, p => p.Index, (t, p) => t with { Partitions = p }),
    };

    protected override async ValueTask<DeleteRecordsResponse> HandleAsync(DeleteRecordsRequest request, RequestContext context) =>
        new(await request.Topics.ByTopicAsync(
            topic => topic.Partitions.Select(partition => DeleteAsync(topic.Name, partition, request, context)),
            (topic, deleted) => new DeleteRecordsResponse.Topic(topic.Name, deleted)).ConfigureAwait(false));

    private async Task<DeleteRecordsResponse.Partition> DeleteAsync(
        string topic, DeleteRecordsRequest.Partition requested, DeleteRecordsRequest request, RequestContext context)
    {
        var refusal = !replicas.TryFind(topic, requested.Index, out var replica) ? ErrorCode.None
            : !TopicKinds.Of(replica.Rules.Kind).Allows(TopicOperation.DeleteRecords, request.AsOwner)
                ? replica.IsInternal ? ErrorCode.InvalidTopicException : ErrorCode.PolicyViolation
            // The oldest records of a topic that is only compacted may be the only values of their keys.
            : replica.Rules is { AllowsDeletion: true, IsMirrored: false } ? ErrorCode.None : ErrorCode.PolicyViolation;
        var deleted = refusal is not ErrorCode.None
            ? new Replica.RecordsDeleted(refusal, Offset.None)
            : await replicas.AskAsync(topic, requested.Index,
                new Replica.DeleteRecords(requested.Offset) { Timeout = ReplicaRequests.TimeoutOf(request.TimeoutMs) },
                static error => new Replica.RecordsDeleted(error, Offset.None), request.TimeoutMs).ConfigureAwait(false);
        AuditLog.Changed(
            context, $"deletion of records in {new TopicPartition(topic, requested.Index)} below {requested.Offset}", deleted.Error);
        return new(requested.Index, deleted.LogStart, deleted.Error);
    }
}
