namespace ActorBroker.Protocol.Kafka;

/// <summary>Asks where a leader epoch ends in the leader's log (KIP-320, KIP-392).</summary>
[KafkaRequest<OffsetForLeaderEpochResponse>(23, "2-4", Flexible = "4+")]
internal sealed partial record OffsetForLeaderEpochRequest
{
    /// <summary>The replica id up to v2, which does not distinguish consumers from followers.</summary>
    public static readonly BrokerId Unsaid = new(-2);

    [Versions("3+")] public BrokerId ReplicaId { get; init; } = Unsaid;

    public Topic[] Topics { get; init; } = [];

    public readonly record struct Topic(string Name, Partition[] Partitions);

    /// <param name="CurrentLeaderEpoch">The present epoch as the client knows it. With none the broker does not check the epoch.</param>
    /// <param name="LeaderEpoch">The epoch whose end offset the client requests.</param>
    public readonly record struct Partition(int Index, Epoch CurrentLeaderEpoch, Epoch LeaderEpoch);
}

internal sealed partial record OffsetForLeaderEpochResponse(OffsetForLeaderEpochResponse.Topic[] Topics, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Topic(string Name, Partition[] Partitions);

    /// <param name="LeaderEpoch">
    /// The highest known epoch at or below the requested one.
    /// </param>
    /// <param name="EndOffset">The end offset of that epoch.</param>
    public readonly record struct Partition(ErrorCode ErrorCode, int Index, Epoch LeaderEpoch, Offset EndOffset);
}
