namespace ActorBroker.Protocol.Kafka;

/// <summary>Asks a group's coordinator for the last rebalances of the group. Only ActorBroker has this API.</summary>
[KafkaRequest<DescribeGroupHistoryResponse>(1001, "0", Flexible = "0+")]
internal sealed partial record DescribeGroupHistoryRequest(string GroupId);

/// <param name="Rebalances">The rebalances, with the oldest first.</param>
internal sealed partial record DescribeGroupHistoryResponse(
    ErrorCode ErrorCode, DescribeGroupHistoryResponse.Rebalance[] Rebalances, [First] int ThrottleTimeMs = 0)
{
    /// <param name="Generation">The generation or epoch that the rebalance started.</param>
    /// <param name="Members">How many members the group had then.</param>
    public readonly record struct Rebalance(long TimestampMs, int Generation, int Members, string[] Reasons);
}
