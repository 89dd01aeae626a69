using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal;

/// <summary>Removes records from the end of a <see cref="PartitionLog"/>.</summary>
/// <remarks>A truncation first writes a manifest that claims nothing beyond the new end, and then removes the bytes from the last one
/// backward. So after a crash the log ends between the old and the new end, and nothing looks lost.</remarks>
internal static class LogTruncating
{
    extension(PartitionLog log)
    {
        /// <summary>Truncates the log at an offset, where a follower diverges from its leader.</summary>
        /// <param name="quarantines">Keeps the discarded records in the <see cref="Integrity.Quarantine"/>, unless the disk is
        /// full.</param>
        /// <returns>The log's new end: the offset, or the start of the batch that contained it.</returns>
        /// <exception cref="LogStorageException">The truncation may be incomplete; the log is offline.</exception>
        public Offset TruncateTo(Offset offset, long nowMs, bool quarantines = false)
        {
            if (offset >= log.LogEndOffset) return log.LogEndOffset;
            if (offset < log.LogStartOffset) log.ResetTo(offset, nowMs, quarantines);
            else log.Cut(offset, nowMs, quarantines);
            // The log may start within a batch.
            if (log.LogEndOffset < log.LogStartOffset) log.ResetTo(log.LogStartOffset, nowMs);
            return log.LogEndOffset;
        }

        /// <summary>Deletes all records and starts the log at an offset: a follower does so when its leader's log starts after its own
        /// log's end.</summary>
        /// <inheritdoc cref="TruncateTo"/>
        public void ResetTo(Offset offset, long nowMs, bool quarantines = false) => Shorten(log, () =>
        {
            log.Deleted.FreeNames(offset);
            var old = log.Segments;
            var folder = quarantines ? BeginQuarantine(log, log.LogStartOffset, nowMs) : null;
            if (old.All.Any(segment => segment.HasFiles)) Commit(log, old.UpTo(1), log.LogStartOffset);
            Delete(log, old.All, nowMs, folder);
            log.Transactions.Snapshots.DeleteAbove(Offset.None);
            if (log.HasFolder) log.Files.FlushDirectory(log.Directory);
            log.Local.Publish(new([LogSegment.Empty(log.Place, new(offset), nowMs)]));
            log.LogStartOffset = offset;
            log.ExpiredBelow = Offset.Min(log.ExpiredBelow, offset);
            log.HighWatermark = offset;
            log.Damage.ClearStale();
            log.Epochs = log.Epochs.TruncatedTo(Offset.Zero);
            log.UnlessDiskIsFull(() => // The next append does both.
            {
                Commit(log, log.Segments, offset);
                log.Segments.Active.CreateFiles();
            });
        });

        /// <summary>Removes all bytes after the batches that end at or before an offset of the log.</summary>
        internal void Cut(Offset offset, long nowMs, bool quarantines) => Shorten(log, () =>
        {
            var old = log.Segments;
            var kept = old.UpTo(old.IndexOf(offset) + 1);
            var segment = kept.Active;
            log.Deleted.FreeNames(segment.BaseOffset);
            var end = segment.Truncate(Offset.Min(offset, segment.EndOffset), log.Epochs, Corrupt, (position, end) =>
            {
                var folder = quarantines
                    ? BeginQuarantine(log, end, nowMs, to => log.Quarantine.CopyTail(to, segment, position, end))
                    : null;
                Commit(log, kept, end);
                log.Local.Publish(kept);
                Delete(log, old.All[kept.Count..], nowMs, folder);
                log.Transactions.Snapshots.DeleteAbove(end);
                log.Files.FlushDirectory(log.Directory); // After a power cut, the deleted files must not be there beside the next records.
            });
            log.Local.Publish(kept);
            log.Epochs = log.Epochs.TruncatedTo(end);

            void Corrupt(Integrity.OffsetRange range)
            {
                log.Damage.Add(range);
                log.Damage.MarkStale(segment.BaseOffset); // The new frames don't count the abort markers among these offsets.
            }
        });
    }

    private static void Shorten(PartitionLog log, Action change) => log.Guarded("Truncating", isAtomic: true, change: () =>
    {
        log.Local.CutTornWrite();
        change();
        log.Staged.Clear(log.LogEndOffset);
        log.CountTruncation(); // A reader that began during the change must not report what it has found.
        log.Damage.KeepOnly(new(log.LogStartOffset, log.LogEndOffset));
        log.Transactions.Replay();
        Invariant.Holds(log.RecoveryPoint <= log.LogEndOffset && log.Epochs.TruncatedTo(log.LogEndOffset) == log.Epochs);
        Log.Truncated(log.Logger, log.Directory, log.LogEndOffset.Value);
    });

    /// <summary>Lowers all offsets to the new end, and voids their older records.</summary>
    private static void Commit(PartitionLog log, SegmentList segments, Offset end)
    {
        log.Flushes.Truncated(end);
        log.Compaction.Truncated(end);
        log.HighWatermark = Offset.Max(log.LogStartOffset, Offset.Min(log.HighWatermark, end));
        log.CountTruncation();
        log.Manifest.Commit(segments, end);
    }

    private static void Delete(PartitionLog log, IReadOnlyList<LogSegment> segments, long nowMs, string? quarantine)
    {
        foreach (var segment in segments) segment.CloseFiles(); // After a failed rename, closing the log would miss them.
        foreach (var segment in segments.Reverse())
            if (log.HasFolder) log.Deleted.Add(segment, nowMs, log.Config.FileDeleteDelayMs, quarantine);
    }

    /// <returns>The folder for the discarded segments, or null if the disk is full.</returns>
    private static string? BeginQuarantine(PartitionLog log, Offset from, long nowMs, Action<string>? copy = null)
    {
        try
        {
            var folder = log.Quarantine.Begin(nowMs);
            copy?.Invoke(folder);
            log.Files.FlushDirectory(folder);
            Log.Quarantined(log.Logger, log.Directory, from.Value, folder);
            return folder;
        }
        catch (IOException e) when (LogStorageException.IsFull(e))
        {
            Log.MaintenanceFailed(log.Logger, e, log.Directory, "Saving the discarded records");
            log.Quarantine.Clear();
            return null;
        }
    }
}
