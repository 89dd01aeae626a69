using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal;

/// <summary>Finds corruption in a <see cref="PartitionLog"/>, installs what <see cref="SegmentRepair"/> has written, and rebuilds what the
/// batches can replace.</summary>
internal static class LogRepairing
{
    extension(PartitionLog log)
    {
        /// <inheritdoc cref="LogSegment.HasBadPrefix"/>
        public bool HasBadPrefix => log.Segments.All[0].HasBadPrefix;

        /// <summary>False while the log is empty, or its first batch waits for a repair.</summary>
        public bool CanLowerLogStart =>
            log.LogStartOffset < log.LogEndOffset && !log.HasBadPrefix && !log.Damage.Contains(log.LogStartOffset);

        public bool NeedsRepair => !log.Damage.Ranges.IsEmpty || log.HasBadPrefix;

        /// <summary>Verifies the batch at an offset, and adds any corruption there to the log's <see cref="LogCorruption"/>. Any thread may
        /// call it.</summary>
        /// <exception cref="IOException">The disk has failed.</exception>
        public void Verify(Offset offset)
        {
            using var walk = new SegmentWalk(log, offset, neededBytes: 0);
            while (walk.MoveNext())
                if (walk.Batches.NextOffset > offset) return;
        }

        /// <summary>Notes corrupt offsets. Any thread may call it.</summary>
        /// <inheritdoc cref="LogCorruption.Add"/>
        internal void MarkCorrupt(OffsetRange range, string file, Func<bool> isCurrent)
        {
            range = range.Intersect(new(log.LogStartOffset, log.LogEndOffset));
            if (log.Damage.Add(range, isCurrent)) Log.Corrupt(log.Logger, file, range);
        }

        /// <summary>Notes that a segment's aborted transactions must be rebuilt. Any thread may call it.</summary>
        internal void DistrustAborts(LogSegment segment)
        {
            if (!log.Damage.IsStale && segment.Aborts is { } aborts) Log.Rebuilds(log.Logger, aborts.Entries.Shared.Path);
            log.Damage.MarkStale(segment.BaseOffset);
        }

        /// <summary>Takes over what is known about the log of which this one is an exact copy.</summary>
        public void InheritDamage(PartitionLog original)
        {
            foreach (var range in original.Damage.Ranges) log.MarkCorrupt(range, log.Directory, static () => true);
            if (original.Damage.IsStale) log.Damage.MarkStale(original.Damage.StaleFrom);
        }

        /// <summary>Forgets <see cref="LogCorruption.LostTail"/>, after the owner has dealt with it.</summary>
        /// <exception cref="LogStorageException">The disk has failed.</exception>
        public void AcknowledgeLostTail()
        {
            if (log.Damage.LostTail is null) return;
            log.Damage.LostTail = null;
            log.CountTruncation();
            log.Manifest.Invalidate();
            if (log.HasFolder) log.Guarded("Lowering the flushed offset of", () => log.UnlessDiskIsFull(log.Manifest.Save));
        }

        /// <summary>Takes the next step toward a lower log start, for a follower whose leader has records before its start. These offsets
        /// become a missing segment for the repair.</summary>
        /// <remarks>The deleted records that the first segment still has are dropped first, because they may belong to another history, or
        /// have been replaced with empty batches. The log must not be empty: its first epoch bounds those of the copied batches.</remarks>
        /// <exception cref="LogStorageException">The log is offline.</exception>
        public void LowerLogStart(Offset start) => log.Guarded("Lowering the log start of", isAtomic: true, change: () =>
        {
            Invariant.Holds(start < log.LogStartOffset && log.LogStartOffset < log.LogEndOffset);
            log.Deleted.FreeNames(start);
            var segments = log.Segments;
            var first = segments.All[0];
            if (first.BaseOffset < log.LogStartOffset)
            {
                using var walk = first.Walk(FrameKey.Start, log.Epochs, neededBytes: 0);
                first.HasBadPrefix = !walk.MoveNext() || walk.Header.BaseOffset > first.BaseOffset || walk.NextOffset <= log.LogStartOffset;
                if (first.HasBadPrefix) return;
                log.Epochs = log.Epochs.Including(new(walk.Header.LeaderEpoch, first.BaseOffset)).TruncatedBefore(start);
            }
            start = Offset.Max(start, first.BaseOffset + -LogSegment.MaxMissingOffsets);
            log.Damage.KeepOnly(new(start, log.LogEndOffset));
            if (log.Damage.Add(new(start, first.BaseOffset)))
            {
                // The records are older than the first segment, so they must not delay its expiry.
                segments = segments.Replace(0, 0, log.Local.CreateMissing(start, first.BaseOffset, first.LastWriteMs));
                log.Damage.MarkStale(start);
                log.Transactions.StartEarlier(start);
            }
            log.LogStartOffset = start;
            log.CountTruncation(); // This voids the superblock's log start.
            log.Manifest.Commit(segments, log.NextOffset);
            log.Local.Publish(segments);
            Log.StartLowered(log.Logger, log.Directory, start.Value);
        });

        /// <summary>Closes and flushes the segments with these offsets, so that they no longer change.</summary>
        /// <exception cref="LogStorageException">The disk has failed or is full.</exception>
        public void PrepareRepair(OffsetRange range, long nowMs) => log.Guarded("Preparing to repair", () =>
        {
            var activeBase = log.Segments.Active.BaseOffset;
            if (range.To > activeBase && log.LogEndOffset > activeBase) log.Roll(nowMs);
            if (log.Flushes.HasUnflushedSegments) log.Flush(nowMs);
            log.CountTruncation(); // This ends a compaction that began before.
        });

        /// <summary>Puts a repaired segment into the log. Readers of the old segment can go on.</summary>
        /// <returns>False if the log has changed meanwhile.</returns>
        /// <exception cref="LogStorageException">The disk has failed or is full.</exception>
        public bool Install(SegmentRepair repair, long nowMs)
        {
            var index = log.Segments.All.IndexOf(repair.Source);
            if (repair.Truncations != log.Truncations || index < 0 || index == log.SegmentCount - 1) return false;
            if (repair.Offsets.To <= log.LogStartOffset) return false;
            log.ThrowIfUnusable();
            var segment = repair.Target;
            Invariant.Holds(repair.IsDone && segment.EndOffset == repair.Offsets.To);
            var end = repair.Source.EndOffset;
            var writtenMs = repair.Source.LastWriteMs;
            LogSegment[] by = segment.EndOffset < end ? [segment, log.Local.CreateMissing(segment.EndOffset, end, writtenMs)] : [segment];
            repair.IsOfLog = true;
            log.Epochs = repair.Epochs.Aggregate(log.Epochs, (all, record) => all.Including(record)).TruncatedBefore(log.LogStartOffset);
            if (repair.MayLackAborts) log.Damage.MarkStale(segment.BaseOffset);
            // The copied batches may be less compacted than this log, so compaction must pass over them before it removes their tombstones.
            log.Swap(index, 1, by, Offset.Min(log.Compaction.CleanedUpTo, segment.BaseOffset), nowMs);
            log.CountTruncation();
            log.Damage.Replace(repair.Offsets, repair.Remaining);
            log.Damage.KeepOnly(new(log.LogStartOffset, log.LogEndOffset));
            log.Guarded("Rebuilding the producer state of", log.Rebuild);
            // The remaining losses are judged by the open transactions, which the repaired batches may have begun.
            if (log.Transactions.LacksBatches && repair.HasTransactions)
                log.Guarded("Rebuilding the producer state of", log.Transactions.Replay);
            return true;
        }

        /// <summary>Rebuilds damaged frames, aborted transactions and producer states as far as the batches are intact, and then the
        /// manifest.</summary>
        internal void Rebuild()
        {
            if (!log.Manifest.Verify()) Log.ManifestDamaged(log.Logger, log.Directory, "memory");
            if (log.Damage.HasBadFrames && log.Damage.Ranges.IsEmpty) log.UnlessDiskIsFull(() => RebuildFrames(log));
            if (log.Damage.CanReplay)
            {
                log.CountTruncation(); // This ends a compaction that has used the stale entries.
                if (log.Transactions.TryRebuild()) log.Damage.ClearStale();
                log.Manifest.Invalidate();
            }
            log.UnlessDiskIsFull(log.Manifest.Save);
        }
    }

    private static void RebuildFrames(PartitionLog log)
    {
        log.Damage.HasBadFrames = false;
        foreach (var segment in log.Segments.All.Where(segment => segment.Frames.IsDamaged))
        {
            Log.Rebuilds(log.Logger, segment.Frames.Shared.Path);
            using var walk = segment.Walk(FrameKey.Start, log.Epochs);
            if (!segment.TryRebuildFrames(walk, log.LogStartOffset, gap => log.MarkCorrupt(gap, segment.Path, static () => true))) continue;
            log.CountTruncation();
            log.Manifest.Invalidate();
            if (segment.Frames.View.Last.Aborts != (segment.Aborts?.Count ?? 0)) log.Damage.MarkStale(segment.BaseOffset);
        }
    }
}
