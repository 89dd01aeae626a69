using ActorBroker.Journal.Compaction;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal;

/// <summary>Decides when a <see cref="PartitionLog"/> is compacted, and installs what <see cref="LogCompaction"/> has written.</summary>
internal static class LogCompacting
{
    extension(PartitionLog log)
    {
        /// <summary>The <see cref="CompactionProgress.Finished"/> records, if the config lets compaction remove them.</summary>
        public FinishedRecords? Finished =>
            log.Config is { CompactsFinished: true, DeletesConsumed: true } ? log.Compaction.Finished : null;

        /// <summary>Returns whether <c>max.compaction.lag.ms</c> or the finished records demand that the maintenance closes the active
        /// segment. On a quiet topic no append does so. Any thread may call it.</summary>
        public bool MustRollForCompaction(long nowMs)
        {
            var active = log.Segments.Active;
            if (log.Finished is { } finished) return PinnedSegments.MustRoll(active, log.LogEndOffset, finished);
            // Records with old timestamps are overdue at once. They must not cause a new segment at each search. A segment from before the
            // last start only knows the time of its last write, and may be much older.
            var mayBeOld = active.CreatedMs < log.Compaction.OpenedMs || nowMs - active.CreatedMs > log.Config.MaxCompactionLagMs;
            return log.Config.CleanupCompact && active.SizeBytes > 0 && mayBeOld && CompactionPolicy.IsOverdue(active, log.Config, nowMs);
        }

        /// <summary>Returns whether the maintenance must now remove the files that a compaction has replaced. They contain deleted values,
        /// so with <c>max.compaction.lag.ms</c> they can't wait for the next retention check. Any thread may call it.</summary>
        public bool MustUnlinkForCompaction(long nowMs) =>
            log.Config is { CleanupCompact: true, MaxCompactionLagMs: < long.MaxValue } && nowMs >= log.Deleted.NextUnlinkMs;

        /// <summary>Finds the part of the log that must be compacted now. Any thread may call it.</summary>
        /// <returns>Null if no part must be compacted.</returns>
        public CompactionRange? FindDirty(long nowMs)
        {
            if (!log.IsCompactable) return null;
            var truncations = log.Truncations; // The count is read before the segments, so that a truncation in between is noticed.
            var segments = log.Segments;
            var progress = log.Compaction;
            // It is not decided yet whether the records of an open transaction replace others.
            var stable = Offset.Min(log.HighWatermark, log.RecoveryPoint);
            if (log.FirstOpenTransaction is { IsNone: false } open) stable = Offset.Min(stable, open);
            var removable = progress.RemovableBelow;
            var pending = progress.PendingRemovals ?? PendingRemovals.Unknown(progress.OpenedMs, log.Config.DeleteRetentionMs);
            var due = log.Finished is { } finished
                ? PinnedSegments.Due(segments, finished, stable, log.Config, nowMs)
                : CompactionPolicy.Due(
                    segments.All, Offset.Max(progress.CleanedUpTo, log.LogStartOffset), stable, pending.AreDue(removable, nowMs),
                    log.Config, nowMs);
            return due is { } range ? range with { Truncations = truncations, RemovableBelow = removable } : null;
        }

        /// <summary>Puts a compacted segment into the log. Readers of the old segments can go on.</summary>
        /// <returns>False if the log has changed meanwhile. The segment must not be used then.</returns>
        /// <exception cref="LogStorageException">The log is offline; opening it again finds the old or the new segments.</exception>
        public bool Replace(CompactedSegment compacted, long nowMs)
        {
            // The next maintenance may come much later. Until then a long compaction would double the log's size.
            log.Guarded("Removing replaced segments of", () => log.Deleted.UnlinkDue(nowMs));
            var sources = compacted.Sources;
            var first = log.Segments.All.IndexOf(sources[0]);
            if (compacted.Truncations != log.Truncations || first < 0 || !log.IsCompactable) return false;
            Invariant.Holds(compacted.Segment.EndOffset == sources[^1].EndOffset);
            compacted.IsOfLog = true;
            log.Swap(first, sources.Length, [compacted.Segment], compacted.CleanedUpTo, nowMs);
            if (compacted.CleanedUpTo is not null) log.Compaction.PendingRemovals = compacted.PendingRemovals;
            if (log.Config.CompactsFinished) log.Guarded("Removing replaced segments of", () => log.Deleted.UnlinkDue(nowMs));
            Log.Compacted(
                log.Logger, compacted.Segment.Path, sources.Length, sources.Sum(old => old.SizeBytes), compacted.Segment.SizeBytes);
            return true;
        }

        /// <summary>Compaction would turn corrupt offsets into an ordinary gap, and it must know all aborted records.</summary>
        private bool IsCompactable => log.Damage.Ranges.IsEmpty && !log.Damage.IsStale;

        /// <summary>Replaces closed segments with others whose files are durable, by one edit of the manifest.</summary>
        /// <param name="cleanedUpTo">The new end of the compacted part, or null. Other replicas remove tombstones below it, so it takes
        /// effect together with the segment.</param>
        internal void Swap(int first, int count, LogSegment[] by, Offset? cleanedUpTo, long nowMs)
        {
            try
            {
                log.Guarded("Replacing segments of", isAtomic: true, change: () =>
                {
                    var old = log.Segments;
                    Invariant.Holds(first + count < old.Count);
                    var segments = old.Replace(first, count, by);
                    log.Manifest.Commit(segments, log.NextOffset, cleanedUpTo);
                    log.Local.Publish(segments);
                    if (cleanedUpTo is { } end) log.Compaction.CleanedUpTo = end;
                    log.Deleted.AddAll(old.All.Slice(first, count), nowMs, log.Config.FileDeleteDelayMs);
                    log.Transactions.Snapshots.DeleteStrays(segments.All);
                });
            }
            catch // Their files stay, because the manifest may list them, but closing the log would miss them.
            {
                foreach (var segment in by.Except(log.Segments.All)) segment.Dispose();
                throw;
            }
        }
    }
}
