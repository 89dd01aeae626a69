using ActorBroker.Journal.Files;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal;

/// <summary>Opens and closes a <see cref="PartitionLog"/>.</summary>
internal static class LogOpening
{
    /// <summary>Opens the log in a folder, and makes its files match what <see cref="LogRecovery"/> finds. Without a folder, the log is
    /// empty. The owner must check <see cref="PartitionLog.Damage"/>.</summary>
    /// <exception cref="LogStorageException">The disk can't be read or written, or the folder belongs to another topic.</exception>
    public static PartitionLog Open(LogPlace place, LogConfig config, LogCheckpoint checkpoint, long nowMs, ILogger logger)
    {
        PartitionLog? log = null;
        try
        {
            var recovered = new LogRecovery(place, config, checkpoint, nowMs, logger).Run();
            log = new PartitionLog(place, config, recovered, nowMs, logger);
            if (recovered.Folder.Exists) Apply(log, recovered, nowMs);
            Invariant.Holds(log.LogStartOffset <= log.HighWatermark && log.HighWatermark <= log.LogEndOffset);
            return log;
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            log?.Dispose();
            throw LogStorageException.From(e, place.Directory, "Opening");
        }
    }

    /// <summary>Closes all files. Ranges that were read before stay readable.</summary>
    /// <param name="clean">Flushes the log, and writes a producer snapshot so that the next start need not read the active segment. With
    /// false, the files stay as after a crash.</param>
    public static void Close(this PartitionLog log, bool clean)
    {
        if (log.IsClosed) return;
        // With a lost tail, the broker must not vouch for its logs at the next start.
        if (clean && !log.IsOffline && log.Damage.LostTail is null) log.Guarded("Closing", () =>
        {
            // The producer snapshot must not have batches that were never written: their retries would count as duplicates.
            if (log.StagedCount > 0) log.DropStaged();
            if (log.HasFolder) Save(log);
            log.IsClosedCleanly = true;
        });
        log.Dispose();
    }

    private static void Save(PartitionLog log)
    {
        log.Local.CutTornWrite();
        if (log.UnflushedRecords > 0 || log.Flushes.HasUnflushedSegments) log.Flush();
        log.Deleted.UnlinkDue(long.MaxValue);
        log.UnlessDiskIsFull(() =>
        {
            if (log.Segments.Active.HasFiles) log.Segments.Active.WriteOut();
            if (log.Transactions.Snapshots.Latest < log.LogEndOffset)
                log.Transactions.WriteSnapshot(log.LogEndOffset, log.Producers.ToSnapshot());
            log.Manifest.Save();
        });
    }

    private static void Apply(PartitionLog log, RecoveredLog recovered, long nowMs)
    {
        foreach (var segment in log.Segments.All)
        {
            segment.DropSurplusAborts(recovered.Folder.BytesOf(segment.Id, SegmentName.Aborts));
            if (segment.HasFiles) log.UnlessDiskIsFull(segment.WriteOut);
        }
        // A process that was killed may have left these files in the page cache.
        foreach (var segment in log.Segments.All.Skip(log.Segments.IndexOf(recovered.Known.Flushed + -1)))
        {
            if (recovered.Folder.BytesOf(segment.Id, SegmentName.Frames) > 0) segment.Frames.AssumeUnflushed();
            if (recovered.Folder.BytesOf(segment.Id, SegmentName.Aborts) > 0) segment.Aborts?.Entries.IsUnflushed = true;
        }
        // A manifest that only the page cache has must not justify removing files.
        if (log.Manifest.IsOutdated && !recovered.IsTorn) log.UnlessDiskIsFull(log.Manifest.Save);
        recovered.Folder.RemoveAllBut(log.Segments.All.Select(segment => segment.Id).ToHashSet(), log.Logger);
        if (recovered.End < log.LogStartOffset)
        {
            if (log.Damage.LostTail is { } lost) log.Damage.LostTail = lost.After(log.LogStartOffset);
            log.ResetTo(log.LogStartOffset, nowMs);
        }
        else if (recovered.IsTorn)
        {
            Log.TailTruncated(log.Logger, log.Segments.Of(recovered.End).Path, recovered.End.Value);
            log.Manifest.OmitsBoot = !recovered.IsSameBoot;
            log.Cut(recovered.End, nowMs, quarantines: false);
            log.Manifest.OmitsBoot = false;
        }
        else
        {
            if (log.Transactions.Snapshots.Latest > log.LogEndOffset)
            {
                log.Transactions.Snapshots.DeleteAbove(log.LogEndOffset);
                log.Files.FlushDirectory(log.Directory); // Otherwise a power cut could bring them back for other records.
            }
            log.Transactions.Replay();
        }
        log.Transactions.Snapshots.DeleteStrays(log.Segments.All);
        log.Damage.KeepOnly(new(log.LogStartOffset, log.LogEndOffset));
        log.Damage.HasBadFrames |= log.Segments.All.Any(segment => segment.Frames.IsDamaged);
        log.Rebuild();
        foreach (var range in log.Damage.Ranges) Log.Corrupt(log.Logger, log.Directory, range);
    }
}
