namespace ActorBroker.Protocol.Kafka;

/// <summary>Returns the partitions with faulty replicas, unacknowledged data loss or a pending log comparison, and the state of the
/// responding broker. Only ActorBroker has this API.</summary>
/// <param name="Topics">The topics to describe. Null means all topics, and an empty list asks only about the broker.</param>
/// <param name="StartTopic">With <paramref name="StartPartition"/>, the first partition of the page.</param>
[KafkaRequest<DescribeHealthResponse>(1012, "0", Flexible = "0+")]
internal sealed partial record DescribeHealthRequest(string[]? Topics, string StartTopic = "", int StartPartition = 0);

/// <param name="Partitions">One page, ordered by topic and index.</param>
/// <param name="HasMore">True if another page begins after the last partition of this one.</param>
internal sealed partial record DescribeHealthResponse(
    DescribeHealthResponse.BrokerState Broker, DescribeHealthResponse.Partition[] Partitions, bool HasMore = false,
    [First] int ThrottleTimeMs = 0)
{
    /// <summary>What only the responding broker knows.</summary>
    /// <param name="StalledDirectories">The data directories that have stalled, even if no controller could record that.</param>
    /// <param name="ClockSkewMs">How far the broker's clock is ahead of the cluster's, or 0 if it is within the tolerance.</param>
    public sealed record BrokerState(BrokerId Id, string[] StalledDirectories, long ClockSkewMs = 0);

    /// <param name="Down">The replicas whose broker is not running, or whose storage has failed.</param>
    /// <param name="Awaited">The replicas that must report their logs before a leader can be elected.</param>
    public sealed record Partition(
        string Topic, int Index, BrokerId Leader, BrokerId[] Replicas, BrokerId[] Down, BrokerId[] Awaited, Fault[] Faults, Loss[] Losses);

    /// <param name="Kind">The number of a <c>ReplicaFaultKind</c>.</param>
    /// <param name="From">The first affected offset, or -1.</param>
    /// <param name="To">The offset after the last affected record, or -1.</param>
    public readonly record struct Fault(BrokerId Replica, short Kind, Offset From, Offset To, bool IsAccepted = false);

    /// <param name="Cause">The number of a <c>DataLossCause</c>.</param>
    /// <param name="From">The first lost offset, or -1 if it is unknown.</param>
    /// <param name="To">The offset after the last lost record, or -1 if it is unknown.</param>
    public readonly record struct Loss(sbyte Cause, Offset From, Offset To);
}
