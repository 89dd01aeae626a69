using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal;

/// <summary>
/// The configuration of a topic that its logs use.
/// </summary>
/// <remarks>The defaults are for tests; the broker sets all values from its own configuration.</remarks>
internal sealed record LogConfig
{
    public static readonly LogConfig Default = new();

    /// <summary>A segment has at most this size (<c>segment.bytes</c>).</summary>
    public int SegmentBytes { get; init; } = 1 << 30;

    /// <summary>The active segment has at most this age, by the records' timestamps (<c>segment.ms</c>).</summary>
    public long SegmentMs { get; init; } = 7 * 24 * 3600 * 1000L;

    /// <summary><c>segment.jitter.ms</c>: each segment is closed up to this much earlier, so that logs do not roll
    /// together.</summary>
    public long SegmentJitterMs { get; init; }

    /// <summary>The value of <c>retention.ms</c>, or -1 for no limit.</summary>
    public long RetentionMs { get; init; } = 7 * 24 * 3600 * 1000L;

    /// <summary>The value of <c>retention.bytes</c>, or -1 for no limit.</summary>
    public long RetentionBytes { get; init; } = -1;

    /// <summary><c>retention.timestamp.only</c>: the age of a segment ignores when it was written.</summary>
    public bool AgesByTimestampOnly { get; init; }

    /// <summary>An expired segment that something still needs is deleted at this age (<c>retention.deadline.ms</c>). With 0, retention
    /// waits for nothing.</summary>
    public long RetentionDeadlineMs { get; init; }

    /// <summary><c>cleanup.policy</c> contains <c>delete</c>: segments are deleted by age and size.</summary>
    public bool CleanupDelete { get; init; } = true;

    /// <summary><c>retention.consumed</c>: the log start follows the consumers, so the active segment is deleted too when they have
    /// drained it.</summary>
    public bool DeletesConsumed { get; init; }

    /// <summary><c>cleanup.policy</c> contains <c>compact</c>: of the records with the same key, only the last one stays.</summary>
    public bool CleanupCompact { get; init; }

    /// <summary>The log belongs to a queue, so compaction may remove its finished records.</summary>
    public bool CompactsFinished { get; init; }

    /// <summary>True if offsets may lack their records, and the files of the replicas may differ.</summary>
    public bool IsCompacted => CleanupCompact || CompactsFinished;

    /// <summary><c>compaction.strategy</c> is <c>sequence</c>: compaction removes only the records that a marker deletes.</summary>
    public bool CompactsBySequence { get; init; }

    /// <summary><c>key.index.enable</c>: the segments get key indexes.</summary>
    public bool HasKeyIndex { get; init; }

    /// <summary><c>min.cleanable.dirty.ratio</c>: the log is compacted when a larger share of it is uncompacted.</summary>
    public double MinCleanableDirtyRatio { get; init; } = 0.5;

    /// <summary>Compaction leaves records alone until they have this age (<c>min.compaction.lag.ms</c>).</summary>
    public long MinCompactionLagMs { get; init; }

    /// <summary>Records of this age are compacted whatever the ratio is (<c>max.compaction.lag.ms</c>).</summary>
    public long MaxCompactionLagMs { get; init; } = long.MaxValue;

    /// <summary>A tombstone stays for this time after its first compaction (<c>delete.retention.ms</c>).</summary>
    public long DeleteRetentionMs { get; init; } = 24 * 3600 * 1000L;

    /// <summary>The files of a deleted segment are removed this long after they were renamed (<c>file.delete.delay.ms</c>).</summary>
    public long FileDeleteDelayMs { get; init; } = 60_000;

    /// <summary>A flush is due at this many unflushed records (<c>flush.messages</c>). It is 1 without <c>write.caching</c>,
    /// so that the broker flushes before each acknowledgement.</summary>
    public long FlushMessages { get; init; } = long.MaxValue;

    /// <summary>A flush is due this long after the last one (<c>flush.ms</c>).</summary>
    public long FlushMs { get; init; } = long.MaxValue;

    /// <summary>True if the topic asks for flushes. Otherwise the log is flushed only after a segment was closed.</summary>
    public bool HasFlushRule => FlushMessages != long.MaxValue || FlushMs != long.MaxValue;

    /// <summary>Each flush also makes the record of its end durable, which takes a second flush. Damage after a power cut is then never
    /// mistaken for a torn write.</summary>
    public bool FlushesMark { get; init; }

    /// <summary>The value of <c>message.timestamp.type</c>.</summary>
    public TimestampType TimestampType { get; init; } = TimestampType.CreateTime;

    /// <summary>Discarded records stay in the quarantine for this time (the broker's <c>log.quarantine.retention.ms</c>).</summary>
    public long QuarantineMs { get; init; } = 7 * 24 * 3600 * 1000L;

    /// <summary>The log is a copy of a log in another cluster. Its batches keep their timestamps, and only that log's start decides which
    /// segments are deleted.</summary>
    public bool IsMirrored { get; init; }

    /// <summary>When the topic was restored from a backup, in milliseconds since 1970, or 0. Time-based retention treats older records as
    /// if they had been written then.</summary>
    public long RestoredAtMs { get; init; }

    /// <summary>A mirror is taking over the log, so its open transactions still belong to this cluster.</summary>
    public bool IsBeingAdopted { get; init; }

    /// <summary>The partition has other replicas, from which corrupt offsets can be repaired.</summary>
    public bool IsReplicated { get; init; }

    /// <summary>A producer id expires after this idle time (the broker's <c>producer.id.expiration.ms</c>).</summary>
    public long ProducerIdExpirationMs { get; init; } = 24 * 3600 * 1000L;
}
