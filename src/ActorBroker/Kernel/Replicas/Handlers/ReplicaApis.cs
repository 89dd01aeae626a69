using ActorBroker.Kafka;

namespace ActorBroker.Replicas.Handlers;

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
