namespace ActorBroker.Protocol.Kafka;

/// <summary>ShareFetch: key 78, versions 1-2, flexible (KIP-932). A member of a share group acquires records, and acknowledges earlier ones by the
/// same request.</summary>
public sealed record ShareFetchRequest : IRequest<ShareFetchRequest, ShareFetchResponse>
{
    /// <summary>Kafka counts its tags from 0, and skips unknown tags.</summary>
    private const uint OldestTag = 10_000;

    public static ApiKey Key => ApiKey.ShareFetch;

    public string? GroupId { get; init; }

    public string? MemberId { get; init; }

    /// <summary>0: open a session; -1: close it; otherwise one more than in the last request.</summary>
    public int ShareSessionEpoch { get; init; }

    public int MaxWaitMs { get; init; }

    public int MinBytes { get; init; }

    public int MaxBytes { get; init; } = int.MaxValue;

    /// <summary>The response may have more, to the end of a batch, unless <see cref="ShareAcquireMode"/> forbids it.</summary>
    public int MaxRecords { get; init; }

    /// <summary>The best number of records for a range in <see cref="AcquiredRecords"/>.</summary>
    public int BatchSize { get; init; }

    /// <summary>From version 2 on (KIP-1206).</summary>
    public ShareAcquireMode ShareAcquireMode { get; init; }

    /// <summary>From version 2 on (KIP-1222): the request renews locks, and fetches nothing.</summary>
    public bool IsRenewAck { get; init; }

    /// <summary>Partitions that are new in the session, and those with acknowledgements.</summary>
    public ShareAcknowledgeRequest.Topic[] Topics { get; init; } = [];

    /// <summary>Partitions that leave the session.</summary>
    public TopicIdPartitions[] ForgottenTopicsData { get; init; } = [];

    /// <summary>A tagged field that only ActorBroker knows: a new group without a <c>share.auto.offset.reset</c> of its own starts at the
    /// oldest record instead of the end.</summary>
    public bool StartsAtOldest { get; init; }

    public static ShareFetchRequest Read(ref WireReader wire, short version)
    {
        var request = new ShareFetchRequest
        {
            GroupId = wire.NullableString(flexible: true),
            MemberId = wire.NullableString(flexible: true),
            ShareSessionEpoch = wire.Int32(),
            MaxWaitMs = wire.Int32(),
            MinBytes = wire.Int32(),
            MaxBytes = wire.Int32(),
            MaxRecords = wire.Int32(),
            BatchSize = wire.Int32(),
            ShareAcquireMode = version >= 2 ? (ShareAcquireMode)wire.Int8() : default,
            IsRenewAck = version >= 2 && wire.Boolean(),
            Topics = wire.Array<ShareAcknowledgeRequest.Topic>(flexible: true, version),
            ForgottenTopicsData = wire.Array<TopicIdPartitions>(flexible: true, version),
        };
        var tags = wire.Tags();
        while (wire.Next(ref tags))
            if (tags.Number == OldestTag) request = request with { StartsAtOldest = wire.Boolean() };
        return request;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.NullableString(GroupId, flexible: true);
        wire.NullableString(MemberId, flexible: true);
        wire.Int32(ShareSessionEpoch);
        wire.Int32(MaxWaitMs);
        wire.Int32(MinBytes);
        wire.Int32(MaxBytes);
        wire.Int32(MaxRecords);
        wire.Int32(BatchSize);
        if (version >= 2)
        {
            wire.Int8((sbyte)ShareAcquireMode);
            wire.Boolean(IsRenewAck);
        }
        wire.Array(Topics, flexible: true, version);
        wire.Array(ForgottenTopicsData, flexible: true, version);
        wire.TagCount(StartsAtOldest ? 1 : 0);
        if (!StartsAtOldest) return;
        var tag = wire.BeginTag(OldestTag);
        wire.Boolean(true);
        wire.EndTag(tag);
    }
}

/// <summary>Whether a member may get more records than it has asked for.</summary>
public enum ShareAcquireMode : sbyte
{
    /// <summary>Up to the end of a batch.</summary>
    BatchOptimized = 0,

    RecordLimit = 1,
}

/// <summary>ShareFetch: key 78, versions 1-2, flexible.</summary>
public sealed record ShareFetchResponse : IWireValue<ShareFetchResponse>
{
    public int ThrottleTimeMs { get; init; }

    public ErrorCode ErrorCode { get; init; }

    public string? ErrorMessage { get; init; }

    /// <summary>For how long the member has the records.</summary>
    public int AcquisitionLockTimeoutMs { get; init; }

    public Topic[] Responses { get; init; } = [];

    public NodeEndpoint[] NodeEndpoints { get; init; } = [];

    public static ShareFetchResponse Read(ref WireReader wire, short version)
    {
        var response = new ShareFetchResponse
        {
            ThrottleTimeMs = wire.Int32(),
            ErrorCode = wire.ErrorCode(),
            ErrorMessage = wire.NullableString(flexible: true),
            AcquisitionLockTimeoutMs = wire.Int32(),
            Responses = wire.Array<Topic>(flexible: true, version),
            NodeEndpoints = wire.Array<NodeEndpoint>(flexible: true, version),
        };
        wire.SkipTags();
        return response;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.ThrottleTime(ThrottleTimeMs);
        wire.ErrorCode(ErrorCode);
        wire.NullableString(ErrorMessage, flexible: true);
        wire.Int32(AcquisitionLockTimeoutMs);
        wire.Array(Responses, flexible: true, version);
        wire.Array(NodeEndpoints, flexible: true, version);
        wire.NoTags();
    }

    public readonly record struct Topic(TopicId TopicId, Partition[] Partitions) : IWireValue<Topic>
    {
        public static Topic Read(ref WireReader wire, short version)
        {
            var topic = new Topic(wire.TopicId(), wire.Array<Partition>(flexible: true, version));
            wire.SkipTags();
            return topic;
        }

        public void Write(WireWriter wire, short version)
        {
            wire.TopicId(TopicId);
            wire.Array(Partitions, flexible: true, version);
            wire.NoTags();
        }
    }

    public sealed record Partition : IWireValue<Partition>
    {
        public int PartitionIndex { get; init; }

        public ErrorCode ErrorCode { get; init; }

        public string? ErrorMessage { get; init; }

        public ErrorCode AcknowledgeErrorCode { get; init; }

        public string? AcknowledgeErrorMessage { get; init; }

        /// <summary>With <see cref="ErrorCode.NotLeaderOrFollower"/>.</summary>
        public LeaderIdAndEpoch CurrentLeader { get; init; } = new(BrokerId.None, Epoch.None);

        /// <summary>Whole batches. The member has only the records in <see cref="AcquiredRecords"/>. Valid as long as the frame.</summary>
        public ReadOnlyMemory<byte> Records { get; init; }

        public AcquiredRecords[] AcquiredRecords { get; init; } = [];

        public static Partition Read(ref WireReader wire, short version)
        {
            var partition = new Partition
            {
                PartitionIndex = wire.Int32(),
                ErrorCode = wire.ErrorCode(),
                ErrorMessage = wire.NullableString(flexible: true),
                AcknowledgeErrorCode = wire.ErrorCode(),
                AcknowledgeErrorMessage = wire.NullableString(flexible: true),
                CurrentLeader = LeaderIdAndEpoch.Read(ref wire, version),
                Records = wire.Memory(flexible: true) ?? default,
                AcquiredRecords = wire.Array<AcquiredRecords>(flexible: true, version),
            };
            wire.SkipTags();
            return partition;
        }

        public void Write(WireWriter wire, short version)
        {
            wire.Int32(PartitionIndex);
            wire.ErrorCode(ErrorCode);
            wire.NullableString(ErrorMessage, flexible: true);
            wire.ErrorCode(AcknowledgeErrorCode);
            wire.NullableString(AcknowledgeErrorMessage, flexible: true);
            CurrentLeader.Write(wire, version);
            wire.Bytes(Records.Span, flexible: true); // Never null, which librdkafka would refuse.
            wire.Array(AcquiredRecords, flexible: true, version);
            wire.NoTags();
        }
    }
}

/// <summary>Consecutive records that a member has acquired.</summary>
/// <param name="LastOffset">Inclusive.</param>
/// <param name="DeliveryCount">With this delivery.</param>
public readonly record struct AcquiredRecords(Offset FirstOffset, Offset LastOffset, short DeliveryCount) : IWireValue<AcquiredRecords>
{
    public static AcquiredRecords Read(ref WireReader wire, short version)
    {
        var acquired = new AcquiredRecords(wire.Offset(), wire.Offset(), wire.Int16());
        wire.SkipTags();
        return acquired;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.Offset(FirstOffset);
        wire.Offset(LastOffset);
        wire.Int16(DeliveryCount);
        wire.NoTags();
    }
}
