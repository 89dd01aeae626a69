namespace ActorBroker.Protocol.Kafka;

/// <summary>Lists the partitions whose replicas are being moved (KIP-455).</summary>
/// <param name="Topics">The partitions to list, or null for all partitions.</param>
[KafkaRequest<ListPartitionReassignmentsResponse>(46, "0", Flexible = "0+")]
internal sealed partial record ListPartitionReassignmentsRequest(ListPartitionReassignmentsRequest.Topic[]? Topics, [First] int TimeoutMs)
{
    public readonly record struct Topic(string Name, int[] Partitions);
}

internal sealed partial record ListPartitionReassignmentsResponse(
    ListPartitionReassignmentsResponse.Topic[] Topics,
    [Before(nameof(Topics))] ErrorCode ErrorCode = ErrorCode.None,
    [Before(nameof(Topics))] string? ErrorMessage = null,
    [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Topic(string Name, Partition[] Partitions);

    /// <param name="Replicas">All present replicas, old and new.</param>
    public readonly record struct Partition(int Index, BrokerId[] Replicas, BrokerId[] AddingReplicas, BrokerId[] RemovingReplicas);
}
