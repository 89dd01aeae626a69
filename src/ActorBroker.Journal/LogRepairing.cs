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
            Invariant.Holds(repair.IsDone && segment.EndOffset == repair.Source.EndOffset);
            repair.IsOfLog = true;
            log.Epochs = repair.Epochs.Aggregate(log.Epochs, (all, record) => all.Including(record)).TruncatedBefore(log.LogStartOffset);
            if (repair.MayLackAborts) log.Damage.MarkStale(segment.BaseOffset);
            // The copied batches may be less compacted than this log, so compaction must pass over them before it removes their tombstones.
            log.Swap(index, 1, segment, Offset.Min(log.Compaction.CleanedUpTo, segment.BaseOffset), nowMs);
            log.CountTruncation();
            log.Damage.Replace(repair.Offsets, repair.Remaining);
            log.Damage.KeepOnly(new(log.LogStartOffset, log.LogEndOffset));
            log.Guarded("Rebuilding the producer state of", log.Rebuild);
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
