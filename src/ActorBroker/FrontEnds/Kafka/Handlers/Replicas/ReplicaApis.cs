using ActorBroker.Apis;
using ActorBroker.Replicas;

namespace ActorBroker.Kafka.Handlers.Replicas;

/// <summary>Creates the handlers of the APIs about the offsets of a replica.</summary>
internal static class ReplicaApis
{
    public static IApiHandler[] All(LocalReplicas replicas) =>
    [
        new ListOffsetsHandler(replicas),
        new OffsetForLeaderEpochHandler(replicas),
        new DeleteRecordsHandler(replicas),
    ];
}
