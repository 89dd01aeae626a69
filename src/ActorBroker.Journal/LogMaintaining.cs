using ActorBroker.Journal.Files;
using ActorBroker.Journal.Retention;
using ActorBroker.Protocol;

namespace ActorBroker.Journal;

/// <summary>Deletes records at the start of a <see cref="PartitionLog"/>, and does its periodic maintenance.</summary>
internal static class LogMaintaining
{
    extension(PartitionLog log)
    {
        /// <summary>Deletes the records below an offset: for DeleteRecords, or as the leader's log starts there.</summary>
        /// <returns>False if the offset is above the log's end. Nothing is deleted then.</returns>
        public bool AdvanceLogStart(Offset offset, long nowMs)
        {
            if (offset > log.LogEndOffset) return false;
            // An earlier call may have failed after it had moved the start in memory.
            if (offset <= log.LogStartOffset && (!log.Manifest.IsOutdated || !log.HasFolder)) return true;
            log.Guarded("Deleting records from", () =>
            {
                if (offset > log.RecoveryPoint) log.Flush(nowMs); // After a power cut, the log must not end before its start.
                MoveLogStart(log, offset);
                log.ApplyRetention(nowMs, expiryMs: 0); // Only the periodic maintenance deletes by age.
                log.Manifest.Save();
            });
            return true;
        }

        /// <summary>Deletes a first segment with a bad prefix if it has no other records, or else prepares its repair.</summary>
        /// <returns>True if <see cref="Integrity.SegmentRepair.WithoutPrefix"/> must follow.</returns>
        /// <exception cref="LogStorageException">The disk has failed or is full.</exception>
        public bool PrepareDroppingPrefix(long nowMs)
        {
            var first = log.Segments.All[0];
            // A snapshot must keep the producers that have only deleted batches, and stale states get none.
            if (!first.HasBadPrefix || log.Damage.IsStale) return false;
            log.PrepareRepair(new(first.BaseOffset, first.EndOffset), nowMs);
            log.Guarded("Saving the producers of", () => log.Transactions.Snapshots.Persist(log.Segments.All[1].BaseOffset));
            if (first.EndOffset > log.LogStartOffset) return true;
            log.Guarded("Deleting records from", () => DeleteOldest(log, 1, RetentionReason.BelowLogStart, nowMs));
            return false;
        }

        /// <summary>Returns the lowest log start that frees as much disk space as deleting all consumed records does. Any thread may call
        /// this method.</summary>
        /// <param name="consumed">The offset below which no record is needed.</param>
        public Offset ReclaimableEnd(Offset consumed)
        {
            var segments = log.Segments;
            var isDrained = consumed >= log.LogEndOffset && segments.Active.SizeBytes >= RetentionPolicy.MinDrainedBytes;
            return isDrained ? consumed : Offset.Min(consumed, segments.Of(consumed).BaseOffset);
        }

        /// <summary>Does the periodic maintenance: it deletes segments by retention, closes a segment that is overdue for compaction,
        /// removes the files of deleted segments after their delay, rebuilds damaged metadata, closes idle files, and expires idle
        /// producers.</summary>
        /// <param name="expiryMs">The time by which segments and producers expire, or null for <paramref name="nowMs"/>.</param>
        /// <param name="hold">By default, all expired records are held, unless the config waits for nothing.</param>
        public RetentionOutcome ApplyRetention(long nowMs, long? expiryMs = null, RetentionHold hold = default)
        {
            var outcome = default(RetentionOutcome);
            log.Guarded("Maintaining", () =>
            {
                if (!log.HasFolder) return;
                log.Deleted.UnlinkDue(nowMs); // The next steps may need the room.
                log.Quarantine.Expire(log.Config, log.LogStartOffset, expiryMs ?? nowMs);
                outcome = DeleteExpired(log, nowMs, expiryMs ?? nowMs, hold);
                if (log.MustRollForCompaction(nowMs)) log.Roll(nowMs);
                log.Rebuild();
                log.Deleted.UnlinkDue(nowMs);
                foreach (var segment in log.Segments.All) segment.CloseIdleFiles();
                log.Producers.Expire(expiryMs ?? nowMs, log.Config.ProducerIdExpirationMs);
            });
            return outcome;
        }
    }

    private static RetentionOutcome DeleteExpired(PartitionLog log, long nowMs, long expiryMs, RetentionHold hold)
    {
        var segments = log.Segments.All;
        var (count, reason) = RetentionPolicy.Expired(
            segments, log.LogStartOffset, log.LogEndOffset, log.HighWatermark, log.Config, expiryMs);
        // The age of a corrupt segment may say nothing about the records that it lacks, and the log start would delete them everywhere.
        while (reason == RetentionReason.Age && count > 0 && count < segments.Length
            && log.Damage.Overlaps(new(segments[count - 1].BaseOffset, segments[count].BaseOffset)))
            count--;
        (count, var outcome) = hold.Limit(
            segments, count, new(log.LogStartOffset, log.LogEndOffset), log.Config, expiryMs,
            () => RetentionHold.IsLow(DiskSpace.Of(log.Files, log.Directory)));
        if (count == segments.Length)
        {
            // The closed segments go first, because a full disk has no room for the new segment until then.
            if (count > 1) DeleteOldest(log, count - 1, reason, nowMs);
            log.Deleted.UnlinkDue(nowMs);
            log.Roll(nowMs);
            count = 1;
        }
        if (count > 0) DeleteOldest(log, count, reason, nowMs);
        return outcome;
    }

    private static void DeleteOldest(PartitionLog log, int count, RetentionReason reason, long nowMs)
    {
        var old = log.Segments;
        var kept = old.From(count);
        MoveLogStart(log, kept.All[0].BaseOffset);
        if (reason is RetentionReason.Age or RetentionReason.Size) log.ExpiredBelow = kept.All[0].BaseOffset;
        log.Manifest.Commit(kept, log.NextOffset);
        log.Local.Publish(kept);
        log.Deleted.AddAll(old.All[..count], nowMs, log.Config.FileDeleteDelayMs);
        log.Transactions.Snapshots.DeleteBelow(kept.All[0].BaseOffset);
        Log.Retained(log.Logger, log.Directory, count, reason.ToString(), log.LogStartOffset.Value);
    }

    private static void MoveLogStart(PartitionLog log, Offset offset)
    {
        if (offset <= log.LogStartOffset) return;
        Invariant.Holds(offset <= log.LogEndOffset);
        log.Manifest.Invalidate();
        log.LogStartOffset = offset;
        if (log.HighWatermark < offset) log.HighWatermark = offset;
        log.Epochs = log.Epochs.ForLog(offset, log.LogEndOffset);
        log.Damage.KeepOnly(new(offset, log.LogEndOffset));
    }
}
