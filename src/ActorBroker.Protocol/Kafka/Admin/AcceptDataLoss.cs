namespace ActorBroker.Protocol.Kafka;

/// <summary>Acknowledges the recorded data loss of partitions, lets their consumers skip unrepairable offsets, and lets diverged replicas
/// move records to quarantine. Only ActorBroker has this API.</summary>
[KafkaRequest<AcceptDataLossResponse>(1011, "0", Flexible = "0+")]
internal sealed partial record AcceptDataLossRequest(AcceptDataLossRequest.Partition[] Partitions, int TimeoutMs)
{
    /// <summary>More partitions might not fit into a message to the controller.</summary>
    public const int MaxPartitions = 500;

    public readonly record struct Partition(string Topic, int Index);
}

internal sealed partial record AcceptDataLossResponse(
    ErrorCode ErrorCode, string? ErrorMessage, AcceptDataLossResponse.Partition[] Partitions, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Partition(string Topic, int Index, ErrorCode ErrorCode, string? ErrorMessage = null);
}
