using ActorBroker.Protocol;

namespace ActorBroker.Journal.Retention;

/// <summary>The properties of a segment that retention and compaction depend on.</summary>
internal interface ISegmentFacts
{
    Offset BaseOffset { get; }

    long SizeBytes { get; }

    /// <summary>The highest timestamp, or the time of the last write if the records have no timestamps.</summary>
    long AgeTimestampMs { get; }

    /// <summary>The first batch's highest timestamp, or -1 if it has none.</summary>
    long FirstTimestampMs { get; }

    /// <summary>The time of the last write, by the broker's clock.</summary>
    long LastWriteMs { get; }
}

/// <summary>Why segments are deleted.</summary>
internal enum RetentionReason
{
    None,

    /// <summary>The segments are older than <c>retention.ms</c>.</summary>
    Age,

    /// <summary>The log is larger than <c>retention.bytes</c>.</summary>
    Size,

    /// <summary>All their records are below the log start offset.</summary>
    BelowLogStart,
}

/// <summary>Decides how many of a log's oldest segments are deleted.</summary>
internal static class RetentionPolicy
{
    /// <summary>A drained active segment stays if it is smaller, because replacing it costs several flushes.</summary>
    public const int MinDrainedBytes = 64 << 10;

    /// <param name="segments">All segments, with the oldest first and the active one last.</param>
    /// <param name="highWatermark">Records at or above it are kept.</param>
    /// <returns>The number of segments, from the first on. The active segment is included only if it has records.</returns>
    public static (int Count, RetentionReason Reason) Expired(
        IReadOnlyList<ISegmentFacts> segments, Offset logStart, Offset logEnd, Offset highWatermark, LogConfig config, long nowMs)
    {
        var deletable = 0;
        while (deletable < segments.Count && End(segments, deletable, logEnd) <= highWatermark) deletable++;
        if (deletable == segments.Count && segments[^1].SizeBytes == 0) deletable--;

        var belowStart = 0;
        while (belowStart < Math.Min(deletable, segments.Count - 1) && End(segments, belowStart, logEnd) <= logStart)
            belowStart++;
        if (config.DeletesConsumed && logEnd <= logStart && segments[^1].SizeBytes >= MinDrainedBytes) belowStart = deletable;
        var count = belowStart;
        var reason = belowStart > 0 ? RetentionReason.BelowLogStart : RetentionReason.None;
        if (!config.CleanupDelete || config.IsMirrored) return (count, reason);

        if (config.RetentionMs >= 0 && (config.RestoredAtMs == 0 || nowMs - config.RestoredAtMs > config.RetentionMs))
        {
            var old = 0;
            while (old < deletable && AgeMs(segments[old], config, nowMs) > config.RetentionMs) old++;
            if (old > count)
            {
                count = old;
                reason = RetentionReason.Age;
            }
        }
        if (config.RetentionBytes >= 0)
        {
            var excess = -config.RetentionBytes;
            for (var i = 0; i < segments.Count; i++) excess += segments[i].SizeBytes;
            var superfluous = 0;
            while (superfluous < deletable && excess >= segments[superfluous].SizeBytes)
                excess -= segments[superfluous++].SizeBytes;
            if (superfluous > count)
            {
                count = superfluous;
                reason = RetentionReason.Size;
            }
        }
        return (count, reason);
    }

    /// <summary>Counts from the later of the records' timestamps and their append, so that a backfill does not expire at once.</summary>
    public static long AgeMs(ISegmentFacts segment, LogConfig config, long nowMs) =>
        nowMs - (config.AgesByTimestampOnly ? segment.AgeTimestampMs : Math.Max(segment.AgeTimestampMs, segment.LastWriteMs));

    public static Offset End(IReadOnlyList<ISegmentFacts> segments, int index, Offset logEnd) =>
        index + 1 < segments.Count ? segments[index + 1].BaseOffset : logEnd;
}
