namespace ActorBroker.Protocol.Kafka;

/// <summary>A member of a share group acquires records, and acknowledges earlier records by the same request (KIP-932).</summary>
[KafkaRequest<ShareFetchResponse>(78, "1-2", Flexible = "0+")]
internal sealed partial record ShareFetchRequest
{
    public string? GroupId { get; init; }

    public string? MemberId { get; init; }

    /// <summary>The epoch 0 opens a session, and -1 closes it. Otherwise the epoch is one more than in the last request.</summary>
    public int ShareSessionEpoch { get; init; }

    public int MaxWaitMs { get; init; }

    public int MinBytes { get; init; }

    public int MaxBytes { get; init; } = int.MaxValue;

    /// <summary>The response may have more records, up to the end of a batch, unless <see cref="ShareAcquireMode"/> forbids it.</summary>
    public int MaxRecords { get; init; }

    /// <summary>The best number of records for a range in <see cref="AcquiredRecords"/>.</summary>
    public int BatchSize { get; init; }

    [Versions("2+")] public ShareAcquireMode ShareAcquireMode { get; init; }

    /// <summary>The request renews locks, and fetches nothing (KIP-1222).</summary>
    [Versions("2+")] public bool IsRenewAck { get; init; }

    /// <summary>Partitions that are new in the session, and those with acknowledgements.</summary>
    public ShareAcknowledgeRequest.Topic[] Topics { get; init; } = [];

    /// <summary>Partitions that leave the session.</summary>
    public TopicIdPartitions[] ForgottenTopicsData { get; init; } = [];

    /// <summary>A new group without its own <c>share.auto.offset.reset</c> starts at the oldest record. Only ActorBroker has this
    /// field.</summary>
    [Tag(10_000)] public bool StartsAtOldest { get; init; }
}

/// <summary>Says whether a member may get more records than it has asked for (KIP-1206).</summary>
internal enum ShareAcquireMode : sbyte
{
    /// <summary>The member gets the records up to the end of a batch.</summary>
    BatchOptimized = 0,

    RecordLimit = 1,
}

internal sealed partial record ShareFetchResponse
{
    public int ThrottleTimeMs { get; init; }

    public ErrorCode ErrorCode { get; init; }

    public string? ErrorMessage { get; init; }

    /// <summary>The member has the records for this time.</summary>
    public int AcquisitionLockTimeoutMs { get; init; }

    public Topic[] Responses { get; init; } = [];

    public NodeEndpoint[] NodeEndpoints { get; init; } = [];

    public readonly record struct Topic(TopicId TopicId, Partition[] Partitions);

    public sealed record Partition
    {
        public int PartitionIndex { get; init; }

        public ErrorCode ErrorCode { get; init; }

        public string? ErrorMessage { get; init; }

        public ErrorCode AcknowledgeErrorCode { get; init; }

        public string? AcknowledgeErrorMessage { get; init; }

        /// <summary>The leader is set with the error <see cref="ErrorCode.NotLeaderOrFollower"/>.</summary>
        public LeaderIdAndEpoch CurrentLeader { get; init; } = new(BrokerId.None, Epoch.None);

        /// <summary>The bytes are whole batches, of which the member has only the <see cref="AcquiredRecords"/>. They are valid as long as
        /// the frame. The broker never writes null here, which librdkafka would refuse.</summary>
        public ReadOnlyMemory<byte> Records { get; init; }

        public AcquiredRecords[] AcquiredRecords { get; init; } = [];
    }
}

/// <summary>Consecutive records that a member has acquired.</summary>
/// <param name="LastOffset">The range includes this offset.</param>
/// <param name="DeliveryCount">The count includes this delivery.</param>
internal readonly record struct AcquiredRecords(Offset FirstOffset, Offset LastOffset, short DeliveryCount);
