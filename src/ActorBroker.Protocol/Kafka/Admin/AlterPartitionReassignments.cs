namespace ActorBroker.Protocol.Kafka;

/// <summary>Starts or cancels the moves of replicas between brokers (KIP-455, KIP-860).</summary>
[KafkaRequest<AlterPartitionReassignmentsResponse>(45, "0-1", Flexible = "0+")]
internal sealed partial record AlterPartitionReassignmentsRequest(
    AlterPartitionReassignmentsRequest.Topic[] Topics,
    [First] int TimeoutMs,
    [Before(nameof(Topics)), Versions("1+")] bool AllowReplicationFactorChange = true)
{
    public readonly record struct Topic(string Name, Partition[] Partitions);

    /// <param name="Replicas">The new replicas, with the preferred leader first. Null cancels the running reassignment.</param>
    public readonly record struct Partition(int Index, BrokerId[]? Replicas);
}

internal sealed partial record AlterPartitionReassignmentsResponse
{
    public int ThrottleTimeMs { get; init; }

    [Versions("1+")] public bool AllowReplicationFactorChange { get; init; } = true;

    /// <summary>The error of the whole request.</summary>
    public ErrorCode ErrorCode { get; init; }

    public string? ErrorMessage { get; init; }

    public Topic[] Topics { get; init; } = [];

    public readonly record struct Topic(string Name, Partition[] Partitions);

    public readonly record struct Partition(int Index, ErrorCode ErrorCode, string? ErrorMessage = null);
}
