using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal;

/// <summary>The owner's part in a repair. <see cref="SegmentRepair"/> writes the new segment beside the log.</summary>
internal sealed partial class PartitionLog
{
    private volatile bool _isEpochCheckRequested;

    /// <summary>Makes the next maintenance verify the file of the leader epochs, which only the log's owner may read. Any thread may call
    /// it.</summary>
    internal void RequestEpochCheck() => _isEpochCheckRequested = true;

    /// <summary>Notes corrupt offsets. Any thread may call it.</summary>
    /// <inheritdoc cref="LogCorruption.Add"/>
    internal void MarkCorrupt(OffsetRange range, string file, Func<bool> isCurrent)
    {
        range = range.Intersect(new(LogStartOffset, LogEndOffset));
        if (Damage.Add(range, isCurrent)) Log.Corrupt(_logger, file, range);
    }

    /// <summary>Returns whether an epoch seems to end at this offset, but may have ended in the corrupt offsets directly before it. Any
    /// thread may call it.</summary>
    internal bool MayHaveEndedBefore(Epoch epoch, Offset corruptEnd) =>
        Epochs.At(corruptEnd) is var next && next != epoch && next != LedEpoch && Epochs.At(corruptEnd + -1) == epoch;

    /// <summary>Notes that a segment's transaction index is unreadable and must be rebuilt. Any thread may call it.</summary>
    internal void DistrustTransactionIndex(LogSegment segment)
    {
        if (!Damage.IsStale && segment.Aborted is { } index) Log.CheckpointDamaged(_logger, index.File.Path, "it will be rebuilt");
        Damage.MarkStale(segment.BaseOffset);
    }

    /// <summary>Takes over what is known about the log of which this one is an exact copy.</summary>
    public void InheritDamage(PartitionLog original)
    {
        foreach (var range in original.Damage.Ranges) MarkCorrupt(range, Directory, static () => true);
        if (original.Damage.IsStale) Damage.MarkStale(original.Damage.StaleFrom);
    }

    /// <summary>Forgets <see cref="LogCorruption.LostTail"/>, after the owner has dealt with it. Until then the checkpoints keep their
    /// offsets, so that the next process finds the loss again.</summary>
    /// <exception cref="LogStorageException">The disk has failed.</exception>
    public void AcknowledgeLostTail()
    {
        if (Damage.LostTail is null) return;
        Guarded("Lowering the flushed offset of", () => _mark.Lower(LogEndOffset));
        Damage.LostTail = null;
        _checkpointIsTooHigh = true;
    }

    /// <summary>Closes and flushes the segments with these offsets, so that they no longer change and recovery trusts their
    /// replacement.</summary>
    /// <exception cref="LogStorageException">The disk has failed or is full.</exception>
    public void PrepareRepair(OffsetRange range, long nowMs) => Guarded("Preparing to repair", () =>
    {
        if (range.To > Active.BaseOffset && LogEndOffset > Active.BaseOffset)
        {
            TruncateTornTail();
            Roll(LogEndOffset, Producers.ToSnapshot(), nowMs);
        }
        if (RecoveryPoint < Active.BaseOffset || _rollsSinceFlush > 0) Flush(nowMs);
        // The copied batches may be less compacted than this log, so compaction must pass over them before it removes their tombstones.
        var start = _segments.All[_segments.IndexOf(range.From)].BaseOffset;
        Volatile.Write(ref _cleanedUpTo, Offset.Min(CleanedUpTo, Offset.Min(start, range.From)).Value);
        _truncations++; // This ends a compaction that began before.
        _saveCheckpoints?.Invoke(this);
    });

    /// <summary>Puts a repaired segment into the log. Readers of the old segment can go on.</summary>
    /// <returns>False if the log has changed meanwhile.</returns>
    /// <exception cref="LogStorageException">The disk has failed or is full.</exception>
    public bool Install(SegmentRepair repair, long nowMs)
    {
        var segment = repair.Target;
        var index = _segments.All.Count(each => each.BaseOffset < segment.BaseOffset);
        var replaced = _segments.All.ElementAtOrDefault(index) is { } next && next.BaseOffset == segment.BaseOffset ? next : null;
        if (repair.Truncations != _truncations || replaced != repair.Source || replaced == Active) return false;
        if (repair.Offsets.To <= LogStartOffset) return false;
        Guarded("Repairing", () =>
        {
            IndexTransactions(repair, _segments.UpTo(index).With(segment));
            _epochs.Epochs = repair.Epochs.Aggregate(Epochs, (all, record) => all.Including(record)).TruncatedBefore(LogStartOffset);
            SaveEpochs();
        });

        repair.IsOfLog = true;
        // This log's compaction may have dropped the index entries of aborted records that it now has again.
        if (repair.HasFilledTransactions && Config.IsCompacted) Damage.MarkStale(segment.BaseOffset);
        Swap(index, replaced is null ? 0 : 1, segment, flushesFolder: true, nowMs);
        _truncations++;
        Damage.Replace(repair.Offsets, repair.Remaining);
        Damage.KeepOnly(new(LogStartOffset, LogEndOffset));
        Guarded("Rebuilding the producer state of", RebuildStaleProducers);
        return true;
    }

    private void VerifyEpochsIfRequested()
    {
        if (!_isEpochCheckRequested) return;
        _isEpochCheckRequested = false;
        if (_epochs.Verify()) return;
        _isAsClosed = false;
        Log.CheckpointDamaged(_logger, _epochs.Path, "it will be rewritten");
    }

    /// <summary>Tells the next process about a pending rebuild. It could not detect that an index has lost entries.</summary>
    private void SavePendingRebuild()
    {
        if (Damage.IsStale) ReindexingMark.Set(_files, Directory, Damage.StaleFrom);
    }

    /// <summary>Rebuilds the transaction indexes and producer states, once no batch is missing any more.</summary>
    private void RebuildStaleProducers()
    {
        if (!Damage.CanRebuild) return;
        var stale = _segments.All[_segments.IndexOf(Damage.StaleFrom)..];
        var offsets = new OffsetRange(LogStartOffset, LogEndOffset);
        _isAsClosed = false;
        _producersAtEnd = null;
        _truncations++; // This ends a compaction that has used the stale indexes.
        // The indexes are rebuilt in place, so after a crash the next process must begin again.
        ReindexingMark.Set(_files, Directory, stale[0].BaseOffset);
        foreach (var segment in stale) segment.Aborted?.File.Clear();
        // A replay of compacted segments finds the aborted records, but not the true states: it may lack markers.
        ProducerReplay.Run(_snapshots, _segments, offsets, new ProducerStates(), Damage, stale[0].BaseOffset);
        foreach (var segment in stale) segment.Aborted?.File.Flush();
        ProducerReplay.Run(_snapshots, _segments, offsets, Producers, Damage);
        PublishTransactions();
        if (!Damage.CanRebuild) return; // The replay has found more corruption.
        ReindexingMark.Clear(_files, Directory);
        Damage.ClearStale();
    }

    /// <summary>Builds the transaction index of a repaired segment. If the segment lacks batches, a replay can't know whether they were
    /// markers, so the entries of the corrupt segment take precedence.</summary>
    private void IndexTransactions(SegmentRepair repair, SegmentList upToRepaired)
    {
        var segment = repair.Target;
        var offsets = new OffsetRange(LogStartOffset, repair.Offsets.To);
        if (repair.HasMarkers) ProducerReplay.Run(_snapshots, upToRepaired, offsets, new ProducerStates(), new(), segment.BaseOffset);
        if (repair is { LacksBatches: true, Source: { } source }) UseTransactionIndex(source, Merge);
        segment.FlushIndexes();

        void Merge(TransactionIndex known)
        {
            var all = known.Entries().Concat(segment.Aborted?.Entries() ?? [])
                .DistinctBy(entry => entry.LastOffset).OrderBy(entry => entry.LastOffset.Value).ToList();
            segment.Aborted?.File.Clear();
            foreach (var entry in all) segment.AddAborted(entry);
        }
    }

    /// <summary>Runs an operation on a segment's transaction index, if it has one. A corrupt index is discarded and rebuilt later, so that
    /// it does not take the log offline. Until then, transactions are not served to <c>read_committed</c> consumers.</summary>
    private void UseTransactionIndex(LogSegment segment, Action<TransactionIndex> operation)
    {
        if (segment.Aborted is not { } index) return;
        try
        {
            operation(index);
        }
        catch (LogStorageException e) when (e.Failure == LogStorageFailure.Corrupt)
        {
            DistrustTransactionIndex(segment);
            ReindexingMark.Set(_files, Directory, segment.BaseOffset);
            index.File.Clear();
        }
    }

    /// <returns>The folder for the discarded segments, or null if the disk is full.</returns>
    private string? BeginQuarantine(Offset from, long nowMs, Action<string>? copy = null)
    {
        try
        {
            var folder = Quarantine.Begin(nowMs);
            copy?.Invoke(folder);
            _files.FlushDirectory(folder);
            Log.Quarantined(_logger, Directory, from.Value, folder);
            return folder;
        }
        catch (IOException e) when (LogStorageException.IsFull(e))
        {
            Log.MaintenanceFailed(_logger, e, Directory, "Saving the discarded records");
            Quarantine.Clear();
            return null;
        }
    }
}
