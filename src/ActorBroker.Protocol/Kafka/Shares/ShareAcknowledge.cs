namespace ActorBroker.Protocol.Kafka;

/// <summary>ShareAcknowledge: key 79, versions 1-2, flexible (KIP-932). Acknowledges records without a fetch.</summary>
/// <param name="ShareSessionEpoch">-1: close the session; otherwise one more than in the last request.</param>
public sealed record ShareAcknowledgeRequest(
    string? GroupId, string? MemberId, int ShareSessionEpoch, ShareAcknowledgeRequest.Topic[] Topics)
    : IRequest<ShareAcknowledgeRequest, ShareAcknowledgeResponse>
{
    public static ApiKey Key => ApiKey.ShareAcknowledge;

    /// <summary>From version 2 on (KIP-1222): the request renews locks.</summary>
    public bool IsRenewAck { get; init; }

    public static ShareAcknowledgeRequest Read(ref WireReader wire, short version)
    {
        var (group, member, epoch) = (wire.NullableString(flexible: true), wire.NullableString(flexible: true), wire.Int32());
        var renews = version >= 2 && wire.Boolean();
        var request = new ShareAcknowledgeRequest(group, member, epoch, wire.Array<Topic>(flexible: true, version)) { IsRenewAck = renews };
        wire.SkipTags();
        return request;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.NullableString(GroupId, flexible: true);
        wire.NullableString(MemberId, flexible: true);
        wire.Int32(ShareSessionEpoch);
        if (version >= 2) wire.Boolean(IsRenewAck);
        wire.Array(Topics, flexible: true, version);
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

    public readonly record struct Partition(int PartitionIndex, AcknowledgementBatch[] AcknowledgementBatches) : IWireValue<Partition>
    {
        public static Partition Read(ref WireReader wire, short version)
        {
            var partition = new Partition(wire.Int32(), wire.Array<AcknowledgementBatch>(flexible: true, version));
            wire.SkipTags();
            return partition;
        }

        public void Write(WireWriter wire, short version)
        {
            wire.Int32(PartitionIndex);
            wire.Array(AcknowledgementBatches, flexible: true, version);
            wire.NoTags();
        }
    }
}

/// <summary>What a member did with consecutive records.</summary>
/// <param name="LastOffset">Inclusive.</param>
/// <param name="AcknowledgeTypes">One for all records, or one for each.</param>
public readonly record struct AcknowledgementBatch(Offset FirstOffset, Offset LastOffset, AcknowledgeType[] AcknowledgeTypes)
    : IWireValue<AcknowledgementBatch>
{
    public static AcknowledgementBatch Read(ref WireReader wire, short version)
    {
        var (first, last) = (wire.Offset(), wire.Offset());
        // The types are read as bytes, because they must not count as items of the request: there may be one for each record.
        var types = Array.ConvertAll(wire.Bytes(flexible: true), static type => (AcknowledgeType)(sbyte)type);
        wire.SkipTags();
        return new(first, last, types);
    }

    public void Write(WireWriter wire, short version)
    {
        wire.Offset(FirstOffset);
        wire.Offset(LastOffset);
        wire.ArrayLength(AcknowledgeTypes.Length, flexible: true);
        foreach (var type in AcknowledgeTypes) wire.Int8((sbyte)type);
        wire.NoTags();
    }
}

/// <summary>What a member did with a record.</summary>
public enum AcknowledgeType : sbyte
{
    /// <summary>The member found no record at this offset.</summary>
    Gap = 0,
    Accept = 1,

    /// <summary>Deliver it again.</summary>
    Release = 2,

    /// <summary>Never deliver it again.</summary>
    Reject = 3,

    /// <summary>The member needs more time (KIP-1222).</summary>
    Renew = 4,
}

/// <summary>ShareAcknowledge: key 79, versions 1-2, flexible.</summary>
public sealed record ShareAcknowledgeResponse : IWireValue<ShareAcknowledgeResponse>
{
    public int ThrottleTimeMs { get; init; }

    public ErrorCode ErrorCode { get; init; }

    public string? ErrorMessage { get; init; }

    /// <summary>From version 2 on: for how long the member has the records whose locks it has renewed.</summary>
    public int AcquisitionLockTimeoutMs { get; init; }

    public Topic[] Responses { get; init; } = [];

    public NodeEndpoint[] NodeEndpoints { get; init; } = [];

    public static ShareAcknowledgeResponse Read(ref WireReader wire, short version)
    {
        var response = new ShareAcknowledgeResponse
        {
            ThrottleTimeMs = wire.Int32(),
            ErrorCode = wire.ErrorCode(),
            ErrorMessage = wire.NullableString(flexible: true),
            AcquisitionLockTimeoutMs = version >= 2 ? wire.Int32() : 0,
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
        if (version >= 2) wire.Int32(AcquisitionLockTimeoutMs);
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

    /// <param name="CurrentLeader">With <see cref="ErrorCode.NotLeaderOrFollower"/>.</param>
    public readonly record struct Partition(int PartitionIndex, ErrorCode ErrorCode, string? ErrorMessage, LeaderIdAndEpoch CurrentLeader)
        : IWireValue<Partition>
    {
        public static Partition Read(ref WireReader wire, short version)
        {
            var partition = new Partition(
                wire.Int32(), wire.ErrorCode(), wire.NullableString(flexible: true), LeaderIdAndEpoch.Read(ref wire, version));
            wire.SkipTags();
            return partition;
        }

        public void Write(WireWriter wire, short version)
        {
            wire.Int32(PartitionIndex);
            wire.ErrorCode(ErrorCode);
            wire.NullableString(ErrorMessage, flexible: true);
            CurrentLeader.Write(wire, version);
            wire.NoTags();
        }
    }
}
