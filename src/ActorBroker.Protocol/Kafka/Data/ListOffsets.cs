namespace ActorBroker.Protocol.Kafka;

/// <summary>Finds offsets by timestamp (KIP-320, KIP-734, KIP-1075). The codec also fits v11, which only tiered storage needs.</summary>
/// <remarks>Kafka 4 has removed v0, but monitors such as Burrow 1.2 send no other version. Here v0 finds only the earliest and the latest
/// offset, and does not list the offsets of segments.</remarks>
[KafkaRequest<ListOffsetsResponse>(2, "0-10", Flexible = "6+")]
internal sealed partial record ListOffsetsRequest
{
    /// <summary>This timestamp asks for the high watermark, or with ReadCommitted for the last stable offset.</summary>
    public const long LatestTimestamp = -1;

    /// <summary>This timestamp asks for the log start.</summary>
    public const long EarliestTimestamp = -2;

    /// <summary>This timestamp asks for the record with the highest timestamp (v7).</summary>
    public const long MaxTimestamp = -3;

    /// <summary>This timestamp asks for the first offset on the broker's own disks (v8).</summary>
    public const long EarliestLocalTimestamp = -4;

    /// <summary>This timestamp asks for the last offset in the remote tier (v9).</summary>
    public const long LatestTieredTimestamp = -5;

    /// <summary>This timestamp asks for the first offset that is not yet in the remote tier (v11).</summary>
    public const long EarliestPendingUploadTimestamp = -6;

    /// <summary>The follower that sends the request; none for a consumer.</summary>
    public BrokerId ReplicaId { get; init; } = BrokerId.None;

    [Versions("2+")] public IsolationLevel IsolationLevel { get; init; }

    public Topic[] Topics { get; init; } = [];

    [Versions("10+")] public int TimeoutMs { get; init; }

    /// <summary>An extension of ActorBroker. A leader that the controller may have replaced returns NOT_LEADER_OR_FOLLOWER, so the latest
    /// offset includes every acknowledged record. Without it, such a leader answers until its lease ends.</summary>
    [Tag(10_000)] public bool NeedsConfirmedLeader { get; init; }

    public readonly record struct Topic(string Name, Partition[] Partitions);

    /// <param name="Timestamp">Milliseconds since 1970, or one of the negative constants of the request.</param>
    /// <param name="MaxNumOffsets">The maximum length of <see cref="ListOffsetsResponse.Partition.OldStyleOffsets"/>.</param>
    public readonly record struct Partition(
        int Index, [Versions("4+")] Epoch CurrentLeaderEpoch, long Timestamp, [Versions("0-0")] int MaxNumOffsets = 1);
}

internal sealed partial record ListOffsetsResponse(ListOffsetsResponse.Topic[] Topics, [First, Versions("2+")] int ThrottleTimeMs = 0)
{
    public readonly record struct Topic(string Name, Partition[] Partitions);

    /// <param name="Timestamp">The timestamp of the record at <paramref name="Offset"/>. It is -1 if there is no record, or if the request
    /// had no timestamp.</param>
    public readonly record struct Partition(
        int Index, ErrorCode ErrorCode, [Versions("1+")] long Timestamp, [Versions("1+")] Offset Offset, [Versions("4+")] Epoch LeaderEpoch)
    {
        /// <summary>In v0 this list replaces <see cref="Offset"/>. It is empty after an error.</summary>
        [Versions("0-0")] public Offset[] OldStyleOffsets { get; init; } = [];

        /// <summary>The response if there is no such offset, or an error.</summary>
        public static Partition None(int index, ErrorCode error = ErrorCode.None) =>
            new(index, error, -1, Offset.None, Epoch.None);
    }
}
