namespace ActorBroker.Protocol.Kafka;

/// <summary>A member of a share group acknowledges records without a fetch (KIP-932).</summary>
/// <param name="ShareSessionEpoch">The epoch -1 closes the session. Otherwise the epoch is one more than in the last request.</param>
[KafkaRequest<ShareAcknowledgeResponse>(79, "1-2", Flexible = "0+")]
internal sealed partial record ShareAcknowledgeRequest(
    string? GroupId, string? MemberId, int ShareSessionEpoch, ShareAcknowledgeRequest.Topic[] Topics)
{
    /// <summary>The request renews locks (KIP-1222).</summary>
    [Before(nameof(Topics)), Versions("2+")] public bool IsRenewAck { get; init; }

    public readonly record struct Topic(TopicId TopicId, Partition[] Partitions);

    public readonly record struct Partition(int PartitionIndex, AcknowledgementBatch[] AcknowledgementBatches);
}

/// <summary>What a member did with consecutive records.</summary>
/// <param name="LastOffset">The range includes this offset.</param>
/// <param name="AcknowledgeTypes">The list has one type for all records, or one type for each record.</param>
internal readonly record struct AcknowledgementBatch(
    Offset FirstOffset, Offset LastOffset, [Codec(typeof(AcknowledgeTypeBytes))] AcknowledgeType[] AcknowledgeTypes);

/// <summary>Reads the types as bytes. They must not count as items of the request, because there may be one for each record.</summary>
internal static class AcknowledgeTypeBytes
{
    public static AcknowledgeType[] Read(ref WireReader wire) =>
        Array.ConvertAll(wire.Bytes(flexible: true), static type => (AcknowledgeType)(sbyte)type);

    public static void Write(WireWriter wire, AcknowledgeType[] types) =>
        wire.Bytes(System.Runtime.InteropServices.MemoryMarshal.AsBytes(types.AsSpan()), flexible: true);
}

/// <summary>What a member did with a record.</summary>
internal enum AcknowledgeType : sbyte
{
    /// <summary>The member found no record at this offset.</summary>
    Gap = 0,
    Accept = 1,

    /// <summary>The broker delivers the record again.</summary>
    Release = 2,

    /// <summary>The broker never delivers the record again.</summary>
    Reject = 3,

    /// <summary>The member needs more time (KIP-1222).</summary>
    Renew = 4,
}

internal sealed partial record ShareAcknowledgeResponse
{
    public int ThrottleTimeMs { get; init; }

    public ErrorCode ErrorCode { get; init; }

    public string? ErrorMessage { get; init; }

    /// <summary>The member has the records whose locks it has renewed for this time.</summary>
    [Versions("2+")] public int AcquisitionLockTimeoutMs { get; init; }

    public Topic[] Responses { get; init; } = [];

    public NodeEndpoint[] NodeEndpoints { get; init; } = [];

    public readonly record struct Topic(TopicId TopicId, Partition[] Partitions);

    /// <param name="CurrentLeader">The leader is set with the error <see cref="ErrorCode.NotLeaderOrFollower"/>.</param>
    public readonly record struct Partition(int PartitionIndex, ErrorCode ErrorCode, string? ErrorMessage, LeaderIdAndEpoch CurrentLeader);
}
