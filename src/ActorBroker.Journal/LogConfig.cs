using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal;

/// <summary>
/// The configuration of a topic that its logs use.
/// </summary>
/// <remarks>The defaults are for tests; the broker sets all values from its own configuration.</remarks>
public sealed record LogConfig
{
    public static readonly LogConfig Default = new();

    /// <summary><c>segment.bytes</c>: maximum size of a segment.</summary>
    public int SegmentBytes { get; init; } = 1 << 30;

    /// <summary><c>segment.ms</c>: maximum age of the active segment, by the records' timestamps.</summary>
    public long SegmentMs { get; init; } = 7 * 24 * 3600 * 1000L;

    /// <summary><c>segment.jitter.ms</c>: each segment is closed up to this much earlier, so that logs do not roll
    /// together.</summary>
    public long SegmentJitterMs { get; init; }

    /// <summary><c>segment.index.bytes</c>: maximum size of a segment's index.</summary>
    public int SegmentIndexBytes { get; init; } = 10 << 20;

    /// <summary><c>index.interval.bytes</c>: log bytes between two index entries.</summary>
    public int IndexIntervalBytes { get; init; } = 4096;

    /// <summary><c>retention.ms</c>; -1: no limit.</summary>
    public long RetentionMs { get; init; } = 7 * 24 * 3600 * 1000L;

    /// <summary><c>retention.bytes</c>; -1: no limit.</summary>
    public long RetentionBytes { get; init; } = -1;

    /// <summary><c>cleanup.policy</c> contains <c>delete</c>: segments are deleted by age and size.</summary>
    public bool CleanupDelete { get; init; } = true;

    /// <summary><c>cleanup.policy</c> contains <c>compact</c>: of the records with the same key, only the last one stays.</summary>
    public bool CleanupCompact { get; init; }

    /// <summary><c>compaction.strategy</c> is <c>sequence</c>: compaction removes only the records that a marker deletes.</summary>
    public bool CompactsBySequence { get; init; }

    /// <summary><c>key.index.enable</c>: the segments get key indexes.</summary>
    public bool HasKeyIndex { get; init; }

    /// <summary><c>min.cleanable.dirty.ratio</c>: the log is compacted when a larger share of it is uncompacted.</summary>
    public double MinCleanableDirtyRatio { get; init; } = 0.5;

    /// <summary><c>min.compaction.lag.ms</c>: minimum age of records that are compacted.</summary>
    public long MinCompactionLagMs { get; init; }

    /// <summary><c>max.compaction.lag.ms</c>: age at which records are compacted whatever the ratio is.</summary>
    public long MaxCompactionLagMs { get; init; } = long.MaxValue;

    /// <summary><c>delete.retention.ms</c>: time from the compaction of a tombstone to its removal.</summary>
    public long DeleteRetentionMs { get; init; } = 24 * 3600 * 1000L;

    /// <summary><c>file.delete.delay.ms</c>: time between the renaming and the removal of a deleted segment's files.</summary>
    public long FileDeleteDelayMs { get; init; } = 60_000;

    /// <summary><c>flush.messages</c>: number of unflushed records at which a flush is due. 1: flush before each
    /// acknowledgement.</summary>
    public long FlushMessages { get; init; } = long.MaxValue;

    /// <summary><c>flush.ms</c>: time since the last flush after which one is due.</summary>
    public long FlushMs { get; init; } = long.MaxValue;

    /// <summary><c>message.timestamp.type</c>.</summary>
    public TimestampType TimestampType { get; init; } = TimestampType.CreateTime;

    /// <summary><c>producer.id.expiration.ms</c>, a key of the broker: idle time after which a producer id expires.</summary>
    public long ProducerIdExpirationMs { get; init; } = 24 * 3600 * 1000L;
}
