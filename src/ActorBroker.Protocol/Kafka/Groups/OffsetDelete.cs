namespace ActorBroker.Protocol.Kafka;

/// <summary>Deletes offsets of a group (KIP-496).</summary>
[KafkaRequest<OffsetDeleteResponse>(47, "0")]
internal sealed partial record OffsetDeleteRequest(string GroupId, OffsetDeleteRequest.Topic[] Topics)
{
    public readonly record struct Topic(string Name, int[] Partitions);
}

internal sealed partial record OffsetDeleteResponse(
    ErrorCode ErrorCode, OffsetDeleteResponse.Topic[] Topics, [Before(nameof(Topics))] int ThrottleTimeMs = 0)
{
    public readonly record struct Topic(string Name, Partition[] Partitions);

    public readonly record struct Partition(int Index, ErrorCode ErrorCode);
}
