namespace ActorBroker.Protocol.Kafka;

/// <summary>Sets the offsets at which a share group without members continues (KIP-932).</summary>
[KafkaRequest<AlterShareGroupOffsetsResponse>(91, "0", Flexible = "0+")]
internal sealed partial record AlterShareGroupOffsetsRequest(string GroupId, AlterShareGroupOffsetsRequest.Topic[] Topics)
{
    public readonly record struct Topic(string TopicName, Partition[] Partitions);

    public readonly record struct Partition(int PartitionIndex, Offset StartOffset);
}

internal sealed partial record AlterShareGroupOffsetsResponse(
    ErrorCode ErrorCode, string? ErrorMessage, AlterShareGroupOffsetsResponse.Topic[] Responses, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Topic(string TopicName, TopicId TopicId, Partition[] Partitions);

    public readonly record struct Partition(int PartitionIndex, ErrorCode ErrorCode, string? ErrorMessage);
}
