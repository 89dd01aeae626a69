namespace ActorBroker.Protocol.Kafka;

/// <summary>Describes mirrors. A broker knows the progress of only the partitions that it leads, so a client asks all brokers. Only
/// ActorBroker has this API.</summary>
/// <param name="Name">The name of one mirror, or null for all.</param>
[KafkaRequest<DescribeMirrorsResponse>(1061, "0", Flexible = "0+")]
internal sealed partial record DescribeMirrorsRequest(string? Name);

/// <summary>Mirrors and their topics are ordered by name.</summary>
internal sealed partial record DescribeMirrorsResponse(
    ErrorCode ErrorCode, DescribeMirrorsResponse.Mirror[] Mirrors, [First] int ThrottleTimeMs = 0)
{
    /// <param name="Sync">Null unless this broker coordinates the mirror and has completed a round.</param>
    public sealed record Mirror(string Name, MirrorState State, string SourceClusterId, MirrorOption[] Options, Topic[] Topics, Sync? Sync);

    /// <param name="Partitions">All partitions, ordered by index.</param>
    public sealed record Topic(string Name, MirrorPhase Phase, Partition[] Partitions);

    /// <param name="EndOffset">The high watermark of the copy, or none unless this broker leads the partition.</param>
    /// <param name="SourceEndOffset">The source's high watermark, or none if this broker doesn't know its current value.</param>
    /// <param name="Problem">Why the partition isn't advancing or has a gap, or null.</param>
    /// <param name="NeedsOperator">True if the problem remains until an operator acts.</param>
    public sealed record Partition(Offset EndOffset, Offset SourceEndOffset, string? Problem, bool NeedsOperator);

    /// <summary>The latest round in which the coordinator copied topics, configs, group offsets and ACLs.</summary>
    /// <param name="SucceededAtMs">When a round last completed without problems, in milliseconds since 1970, or -1.</param>
    /// <param name="Problems">What couldn't be copied. Each round tries again.</param>
    /// <param name="Warnings">What is never copied.</param>
    /// <param name="PromotionBlocker">What a promotion is waiting for, or null.</param>
    public sealed record Sync(long SucceededAtMs, string[] Problems, string[] Warnings, string? PromotionBlocker);
}

/// <summary>The state of a mirror.</summary>
public enum MirrorState : sbyte
{
    /// <summary>The mirror copies records, and follows the source's topics, configs and group offsets.</summary>
    Running = 0,

    /// <summary>The mirror copies nothing. Its topics remain read-only.</summary>
    Paused = 1,

    /// <summary>The mirror keeps running until the source is idle and everything has been copied.</summary>
    Promoting = 2,

    /// <summary>The mirror no longer contacts the source, except to verify.</summary>
    Promoted = 3,
}

/// <summary>The phases of a mirrored topic, in order. The topic is read-only in all but the last.</summary>
public enum MirrorPhase : sbyte
{
    /// <summary>The topic existed before the mirror. Its leaders are checking that the source continues its records.</summary>
    Adopting = 0,

    /// <summary>The topic follows its source.</summary>
    Mirroring = 1,

    /// <summary>The topic will be promoted once the source is idle and everything has been copied.</summary>
    Draining = 2,

    /// <summary>Copying has ended for good. The leaders are aborting open transactions and discarding the source's producer IDs.</summary>
    Sealing = 3,

    /// <summary>The topic is writable, and independent of its source.</summary>
    Promoted = 4,
}
