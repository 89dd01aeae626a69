namespace ActorBroker.Protocol.Kafka;

/// <summary>Deletes the offsets of a share group without members in whole topics (KIP-932).</summary>
[KafkaRequest<DeleteShareGroupOffsetsResponse>(92, "0", Flexible = "0+")]
internal sealed partial record DeleteShareGroupOffsetsRequest(string GroupId, DeleteShareGroupOffsetsRequest.Topic[] Topics)
{
    public readonly record struct Topic(string TopicName);
}

internal sealed partial record DeleteShareGroupOffsetsResponse(
    ErrorCode ErrorCode, string? ErrorMessage, DeleteShareGroupOffsetsResponse.Topic[] Responses, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Topic(string TopicName, TopicId TopicId, ErrorCode ErrorCode, string? ErrorMessage);
}
