using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Compaction;

/// <summary>A compaction has read a segment, and has found too few finished records to rewrite it.</summary>
/// <param name="Progress">The segment's <see cref="FinishedRecords.ProgressIn"/> at that time.</param>
/// <param name="DelayMs">The segment is not read again for this time.</param>
internal sealed record SkippedCompaction(long Progress, long AtMs, long DelayMs)
{
    private const long FirstDelayMs = 1000;
    private const long MaxDelayMs = 30 * 60_000;

    /// <summary>The delay grows, because a segment whose messages finish one by one would otherwise be read at each search.</summary>
    public static SkippedCompaction After(SkippedCompaction? previous, long progress, long nowMs) =>
        new(progress, nowMs, previous is null ? FirstDelayMs : Math.Min(4 * previous.DelayMs, MaxDelayMs));

    /// <summary>The clock may have jumped in either direction.</summary>
    public bool IsOutdated(long progress, long nowMs) => progress != Progress && Math.Abs(nowMs - AtMs) >= DelayMs;
}

/// <summary>Decides when the segments behind an unfinished message of a queue are compacted. A queue whose messages finish roughly in order
/// is left alone, because retention deletes its segments without reading them.</summary>
internal static class PinnedSegments
{
    /// <summary>A smaller active segment is not worth closing, and closed segments are merged up to this size.</summary>
    private const int SmallBytes = 1 << 20;

    /// <summary>Returns whether the active segment must be closed, because at least half of it is finished but pinned.</summary>
    public static bool MustRoll(LogSegment active, Offset logEnd, FinishedRecords finished)
    {
        var offsets = new OffsetRange(active.BaseOffset, logEnd);
        return active.SizeBytes >= SmallBytes && 2 * finished.CountIn(offsets) >= offsets.Count;
    }

    /// <summary>Finds the first closed segment that may be worth rewriting.</summary>
    /// <param name="stable">Only segments that end at or before this offset are compacted.</param>
    /// <returns>A range that ends with that segment, and begins with the small segments before it. Null if no segment is due.</returns>
    public static CompactionRange? Due(SegmentList segments, FinishedRecords finished, Offset stable, LogConfig config, long nowMs)
    {
        var all = segments.All;
        for (var i = segments.IndexOf(finished.Pinned.From); i < all.Length - 1 && all[i + 1].BaseOffset <= stable; i++)
        {
            var offsets = new OffsetRange(all[i].BaseOffset, all[i + 1].BaseOffset);
            if (!IsDue(all[i], offsets, finished, nowMs)) continue;
            var first = i;
            for (long room = Math.Min(SmallBytes, config.SegmentBytes); first > 0 && all[first - 1].SizeBytes <= room; first--)
                room -= all[first - 1].SizeBytes;
            return new(all[first].BaseOffset, offsets.To, DirtyRatio: 0) { Finished = finished };
        }

        return null;
    }

    private static bool IsDue(LogSegment segment, OffsetRange offsets, FinishedRecords finished, long nowMs)
    {
        var pinned = finished.Pinned.Intersect(offsets);
        // The consumers are still at work in such a segment.
        if (pinned.IsEmpty || (pinned.To < offsets.To && 2 * pinned.Count < offsets.Count)) return false;
        var progress = finished.ProgressIn(offsets);
        return progress > 0 && (segment.SkippedCompaction?.IsOutdated(progress, nowMs) ?? true);
    }
}
