namespace ActorBroker.Protocol.Kafka;

/// <summary>Reads the complete positions of a share group, a queue or an exchange, for the mirror of another cluster. Any broker serves it.
/// Only ActorBroker has this API.</summary>
/// <remarks>The positions are ordered by topic ID and partition. The response begins at the given partition.</remarks>
/// <param name="Group">A share group, or null for the queue or exchange that owns <paramref name="Topic"/>.</param>
/// <param name="Topic">For a group, the first request uses none.</param>
/// <param name="FromOffset">The end of the previous response's last page, or none in the first request.</param>
[KafkaRequest<ExportPositionsResponse>(1069, "0", Flexible = "0+")]
internal sealed partial record ExportPositionsRequest(string? Group, TopicId Topic, int Partition, Offset FromOffset);

/// <param name="HasMore">True if the last page may be incomplete, or more positions may follow.</param>
internal sealed partial record ExportPositionsResponse(
    ErrorCode ErrorCode, ExportPositionsResponse.Page[] Pages, bool HasMore, [First] int ThrottleTimeMs = 0)
{
    /// <summary>A part of a position, in the format of a snapshot record in <c>__share_group_state</c>.</summary>
    public sealed record Page(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);
}
