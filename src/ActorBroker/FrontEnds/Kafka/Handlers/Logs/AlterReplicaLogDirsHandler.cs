using ActorBroker.Apis;
using ActorBroker.Logs;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;

namespace ActorBroker.Kafka.Handlers.Logs;

/// <summary>Requests moves of replicas between this broker's data directories, and does not wait for them: DescribeLogDirs shows their
/// progress.</summary>
/// <remarks>Known gap: a restart of the broker cancels the moves that are not finished.</remarks>
internal sealed class AlterReplicaLogDirsHandler(DataDirectories directories, MetadataCache metadata)
    : ApiHandler<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>
{
    protected override Rule Permissions => new Rule()
        .Cluster(AclOperation.Alter, (request, need) => AlterReplicaLogDirsResponse.To(request, (_, _) => need.Error));

    protected override ValueTask<AlterReplicaLogDirsResponse> HandleAsync(AlterReplicaLogDirsRequest request, RequestContext context)
    {
        var image = metadata.Current;
        var seen = new HashSet<TopicPartition>();
        return new(AlterReplicaLogDirsResponse.To(request, (partition, path) =>
        {
            // Kafka gives the same error, and its tool then retries. Only the cluster's partitions are remembered, which limits memory.
            if (image.Partition(partition) is null) return ErrorCode.ReplicaNotAvailable;
            if (!seen.Add(partition)) return ErrorCode.InvalidRequest;
            var error = directories.RequestMove(partition, path);
            AuditLog.Changed(context, $"move of {partition} to {path}", error);
            return error;
        }));
    }
}
