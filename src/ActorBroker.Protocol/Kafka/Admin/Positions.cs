namespace ActorBroker.Protocol.Kafka;

/// <summary>The kinds of consumers inside the broker that store a position. The numbers are stored and sent.</summary>
internal enum OwnerKind : sbyte
{
    ShareGroup = 0,
    Queue = 1,
    Exchange = 2,
    Sink = 3,
}

/// <summary>Lists the positions of queues, exchanges and sinks that this broker coordinates. As with ListGroups, a client asks all brokers.
/// Only ActorBroker has this API.</summary>
/// <param name="Topic">The topic whose positions are wanted, or null for all topics.</param>
[KafkaRequest<DescribePositionsResponse>(1040, "0", Flexible = "0+")]
internal sealed partial record DescribePositionsRequest(string? Topic);

/// <param name="ErrorCode">COORDINATOR_LOAD_IN_PROGRESS if some positions may be missing.</param>
internal sealed partial record DescribePositionsResponse(
    ErrorCode ErrorCode, DescribedPosition[] Positions, [First] int ThrottleTimeMs = 0);

/// <param name="Owner">The name of the queue, exchange or sink.</param>
/// <param name="Offset">The first record that the owner has not finished.</param>
/// <param name="Problem">Why the owner does not advance, or null if it does.</param>
internal sealed record DescribedPosition(OwnerKind Kind, string Owner, string Topic, int Partition, Offset Offset, string? Problem);

/// <summary>Moves the position of an exchange or a sink, also while it runs. The request goes to the partition's leader. Only ActorBroker
/// has this API.</summary>
/// <param name="Offset">The next record to deliver, from the log start offset to the high watermark.</param>
[KafkaRequest<ResetPositionResponse>(1041, "0", Flexible = "0+")]
internal sealed partial record ResetPositionRequest(OwnerKind Kind, string Owner, string Topic, int Partition, Offset Offset);

internal sealed partial record ResetPositionResponse(ErrorCode ErrorCode, string? ErrorMessage, [First] int ThrottleTimeMs = 0);
