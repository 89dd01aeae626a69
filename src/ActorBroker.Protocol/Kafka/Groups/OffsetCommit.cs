namespace ActorBroker.Protocol.Kafka;

/// <summary>Stores the offsets of a group (KIP-320, KIP-345, KIP-848).</summary>
[KafkaRequest<OffsetCommitResponse>(8, "2-10", Flexible = "8+")]
internal sealed partial record OffsetCommitRequest
{
    public required string GroupId { get; init; }

    /// <summary>The value is -1 if the client only stores offsets and is not a member.</summary>
    public int GenerationIdOrMemberEpoch { get; init; } = -1;

    public string MemberId { get; init; } = "";

    [Versions("7+")] public string? GroupInstanceId { get; init; }

    /// <summary>The retention time of the offsets, or -1 for the broker's retention time.</summary>
    [Versions("0-4")] public long RetentionTimeMs { get; init; } = -1;

    public Topic[] Topics { get; init; } = [];

    public readonly record struct Topic(
        [Versions("0-9")] string Name,
        Partition[] Partitions,
        [Before(nameof(Partitions)), Versions("10+")] TopicId TopicId = default);

    public readonly record struct Partition(
        int Index, Offset CommittedOffset, [Versions("6+")] Epoch CommittedLeaderEpoch, string? CommittedMetadata);
}

internal sealed partial record OffsetCommitResponse(OffsetCommitResponse.Topic[] Topics, [First, Versions("3+")] int ThrottleTimeMs = 0)
{
    public readonly record struct Topic(
        [Versions("0-9")] string Name,
        Partition[] Partitions,
        [Before(nameof(Partitions)), Versions("10+")] TopicId TopicId = default);

    public readonly record struct Partition(int Index, ErrorCode ErrorCode);
}
