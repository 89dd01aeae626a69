using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client;

/// <summary>What a new mirror copies.</summary>
/// <param name="Topics">The source's topics that it selects at the moment.</param>
/// <param name="Warnings">What it won't copy, one sentence each.</param>
public sealed record MirrorPlan(IReadOnlyList<string> Topics, IReadOnlyList<string> Warnings);

/// <summary>A mirror of another cluster, as the brokers that responded describe it.</summary>
/// <param name="Options">The options that are set. Confidential values are null.</param>
/// <param name="Topics">The topics, ordered by name.</param>
/// <param name="Sync">Null if the mirror is paused or promoted, has not completed a round, or its coordinator did not respond.</param>
/// <param name="UnavailableBrokers">The IDs of the brokers that did not respond.</param>
public sealed record MirrorInfo(
    string Name, MirrorState State, string SourceClusterId, IReadOnlyDictionary<string, string?> Options,
    IReadOnlyList<MirroredTopicInfo> Topics, MirrorSyncInfo? Sync, IReadOnlyList<int> UnavailableBrokers)
{
    /// <summary>The number of offsets that have yet to be copied, or null if that is unknown or no topic follows the source.</summary>
    /// <remarks>Until the first round has ended, <see cref="Topics"/> may be incomplete, so the lag is unknown.</remarks>
    public long? Lag =>
        Sync is null ? null : SumOf(Topics.Where(topic => topic.Phase < MirrorPhase.Sealing).Select(topic => topic.Lag));

    internal static long? SumOf(IEnumerable<long?> lags) => lags.DefaultIfEmpty().Aggregate((sum, lag) => sum + lag);
}

/// <summary>A topic that a mirror writes, or wrote until it was promoted.</summary>
/// <param name="Phase">The least advanced phase that any broker reports.</param>
/// <param name="Partitions">All partitions, ordered by index.</param>
public sealed record MirroredTopicInfo(string Name, MirrorPhase Phase, IReadOnlyList<MirroredPartitionInfo> Partitions)
{
    /// <summary>The number of offsets that have yet to be copied, or null if that is unknown for any partition.</summary>
    public long? Lag => MirrorInfo.SumOf(Partitions.Select(partition => partition.Lag));
}

/// <summary>The progress of a mirrored partition, as its leader reports it.</summary>
/// <param name="EndOffset">The high watermark of the copy, or null if no leader responded.</param>
/// <param name="SourceEndOffset">The source's high watermark, or null if the leader isn't reading the source.</param>
/// <param name="Problem">Why the partition isn't advancing or has a gap, or null.</param>
/// <param name="NeedsOperator">True if the problem remains until an operator acts.</param>
public sealed record MirroredPartitionInfo(int Partition, long? EndOffset, long? SourceEndOffset, string? Problem, bool NeedsOperator)
{
    /// <summary>The number of offsets that have yet to be copied, or null if that is unknown.</summary>
    public long? Lag => SourceEndOffset - EndOffset is { } lag ? Math.Max(lag, 0) : null;
}

/// <summary>The latest round in which a mirror copied topics, configs, group offsets and ACLs.</summary>
/// <param name="SucceededAt">When a round last completed without problems, or null if none has on the current coordinator.</param>
/// <param name="Problems">What couldn't be copied. Each round tries again.</param>
/// <param name="Warnings">What is never copied.</param>
/// <param name="PromotionBlocker">What a promotion is waiting for, or null.</param>
public sealed record MirrorSyncInfo(
    DateTimeOffset? SucceededAt, IReadOnlyList<string> Problems, IReadOnlyList<string> Warnings, string? PromotionBlocker);

/// <summary>Options for promoting a mirror.</summary>
public sealed record PromotionOptions
{
    /// <summary>The topics to promote. If the list is empty, the whole mirror is promoted.</summary>
    public IReadOnlyList<string> Topics { get; init; } = [];

    /// <summary>True to promote without contacting the source. Records and group offsets that have not been copied are lost.</summary>
    public bool Force { get; init; }

    /// <summary>How long to wait for the promotion to complete. The default is five minutes.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Receives a sentence about what the promotion is waiting for, whenever that changes.</summary>
    public Action<string>? OnWaiting { get; init; }
}

/// <summary>The result of comparing a mirror's topics with their source.</summary>
/// <param name="Partitions">All partitions, ordered by topic and index.</param>
public sealed record MirrorVerification(IReadOnlyList<PartitionVerification> Partitions)
{
    /// <summary>True if no partition has a difference. The source may still have records that have yet to be copied.</summary>
    public bool IsMatch => Partitions.All(partition => partition.Difference is null);
}

/// <summary>The result of comparing one partition with its source.</summary>
/// <param name="IdenticalBatches">The number of batches that are identical, apart from their leader epochs.</param>
/// <param name="CompactedBatches">The number of batches that compaction has changed or removed on one side. Their common records are
/// equal.</param>
/// <param name="SourceAhead">The number of offsets that the source has beyond the compared range, or null if there is a difference.</param>
/// <param name="Difference">A sentence about the first difference, at which the comparison stopped, or null.</param>
public sealed record PartitionVerification(
    string Topic, int Partition, long IdenticalBatches, long CompactedBatches, long? SourceAhead, string? Difference);
