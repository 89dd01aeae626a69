using ActorBroker.Journal.Checkpoints;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Recovery;

/// <summary>
/// Recovers a partition's log when it is opened. After a clean shutdown, it reads only the directory listing and the tail of the last
/// segment. Otherwise, it reads every batch after the recovery point.
/// </summary>
/// <remarks>Invalid bytes after the last flush are a torn write, and the log is truncated there. Invalid bytes before it are corruption:
/// the batches after them stay, and the offsets are reported in <see cref="LogCorruption"/>, as is a log that ends too early. By
/// default only closed segments are flushed, so there are two more signs of corruption: <see cref="KeepsAllBatches"/> and
/// <see cref="IsCommittedCorruption"/>.</remarks>
internal sealed class LogRecovery(LogPlace place, LogConfig config, CheckpointedOffsets checkpoint, long nowMs, ILogger logger)
{
    private readonly ILogFileSystem _files = place.Files;
    private readonly List<LogSegment> _segments = [];
    private readonly List<LogSegment> _dropped = [];
    private readonly LeaderEpochCache _savedEpochs = new(place.Files, place.Directory);
    private readonly LogCorruption _damage = new();
    private LeaderEpochs _epochs = LeaderEpochs.Empty;
    private Offset _logEnd;
    private Offset _logStart;
    private bool _hasScanned;
    private bool _needsFlush;
    private bool _hasTruncated;

    /// <summary>The records below this offset were flushed.</summary>
    private Offset _flushed;

    /// <summary>The first scanned segment, if the scanned segments end a transaction.</summary>
    private Offset? _unindexedFrom;

    /// <summary>The base offset of the last scanned batch, or null if no batch was scanned.</summary>
    private Offset? _lastBatchStart;

    public RecoveredLog Run()
    {
        try
        {
            return Recover();
        }
        catch // Nobody else would close these files, and on Windows they would keep the directory from being deleted.
        {
            foreach (var segment in _segments) segment.Dispose();
            throw;
        }
    }

    private RecoveredLog Recover()
    {
        _files.CreateDirectory(place.Directory);
        PartitionMetadata.Claim(_files, place.Directory, place.TopicId, logger);
        var folder = new LogFolder(_files, place.Directory, logger);
        foreach (var offset in folder.SegmentOffsets) Load(folder, offset);
        var mark = FlushedMark.Open(_files, Path.Combine(place.Directory, FlushedMark.FileName));
        _flushed = Offset.Max(checkpoint.RecoveryPoint, mark.End);
        var firstToScan = FirstToScan();
        LoadEpochs(folder, firstToScan);

        if (_segments.Count == 0) StartAt(Offset.Max(checkpoint.LogStartOffset, SavedStart ?? Offset.Zero));
        else if (firstToScan < _segments.Count) Scan(firstToScan);
        else if (_segments[^1].TryResume() is { } end && (end == _flushed || _flushed == Offset.Zero)) _logEnd = end;
        else Scan(_segments.Count - 1);

        FindLostTail();
        var highWatermark = FindHighWatermark();
        foreach (var offset in folder.ReindexingOffsets) _damage.MarkStale(offset);
        _logStart = FindLogStart();
        _damage.KeepOnly(new(_logStart, _logEnd));
        ReadEpochsOfStart();
        _savedEpochs.Epochs = _epochs.TruncatedTo(_logEnd).TruncatedBefore(_logStart);

        var snapshots = new ProducerSnapshots(_files, place.Directory, folder.SnapshotOffsets);
        snapshots.DeleteAbove(_logEnd);
        snapshots.DeleteStrays(_segments);
        // Otherwise a power cut could bring back dropped segments and snapshots, and they would follow the next records.
        if (_hasScanned) _files.FlushDirectory(place.Directory);
        var producers = new ProducerStates();
        ProducerReplay.Run(snapshots, new SegmentList([.. _segments]), new(_logStart, _logEnd), producers, _damage, _unindexedFrom);
        // The scan has emptied these indexes, and the next process would not scan them again.
        if (_damage.IsStale && _unindexedFrom is { } unindexed) ReindexingMark.Set(_files, place.Directory, unindexed);
        _damage.KeepOnly(new(_logStart, _logEnd));
        foreach (var range in _damage.Ranges) Log.Corrupt(logger, place.Directory, range);
        // An older copy of the folder is less compacted than the directory's checkpoints say.
        var mayBeOlder = _flushed > _logEnd || checkpoint.CleanedUpTo > _logEnd;
        return new RecoveredLog(
            _segments, _dropped, _logStart, _logEnd,
            RecoveryPoint: checkpoint.IsClean ? _logEnd : Offset.Min(checkpoint.RecoveryPoint, _logEnd),
            HighWatermark: Offset.Max(_logStart, highWatermark),
            _savedEpochs, producers, snapshots, nowMs)
        {
            CleanedUpTo = mayBeOlder ? Offset.Zero : checkpoint.CleanedUpTo,
            RemovedBelow = mayBeOlder ? Offset.Min(checkpoint.RemovedBelow, _logEnd) : checkpoint.RemovedBelow,
            Damage = _damage,
            Mark = mark,
            HasQuarantine = folder.HasQuarantine,
            IsAsClosed = checkpoint.IsClean && !_hasScanned && !_needsFlush && (snapshots.Latest == _logEnd || _logEnd == Offset.Zero),
        };
    }

    private void Load(LogFolder folder, Offset offset)
    {
        var isIndexed = folder.HasIndexes(offset);
        if (!isIndexed) folder.CreateIndexes(offset);
        var segment = new LogSegment(_files, place.Directory, offset, folder.SizesOf(offset));
        _segments.Add(segment);
        if (isIndexed) return;
        _needsFlush = true;
        Log.IndexesRebuilt(logger, segment.Path);
        try
        {
            segment.RebuildIndexes(config.IndexIntervalBytes, isClosed: true);
        }
        catch (LogStorageException e) when (e.Failure == LogStorageFailure.Corrupt)
        {
            Log.MaintenanceFailed(logger, e, place.Directory, "Rebuilding an index"); // The segment's repair writes new indexes.
        }
    }

    /// <summary>Returns the index of the segment with the last flushed record, whose indexes may not be flushed. After a clean stop it
    /// returns the number of segments, so that no segment is read.</summary>
    private int FirstToScan()
    {
        if (checkpoint.IsClean || _segments.Count == 0) return _segments.Count;
        return new SegmentList([.. _segments]).IndexOf(checkpoint.RecoveryPoint + -1);
    }

    private void LoadEpochs(LogFolder folder, int firstToScan)
    {
        var isMissing = !folder.Has(LeaderEpochCache.FileName) && _segments.Take(firstToScan).Any(segment => segment.SizeBytes > 0);
        if (_savedEpochs.TryLoad(checkpoint.IsClean, folder.EpochChecksums) && !isMissing)
        {
            _epochs = _savedEpochs.Epochs;
            // The scan reads the later epochs from the batches.
            if (firstToScan < _segments.Count) _epochs = _epochs.TruncatedTo(_segments[firstToScan].BaseOffset);
            return;
        }
        _needsFlush = true;
        Log.CheckpointDamaged(logger, _savedEpochs.Path, "rebuilding leader epochs from the batches");
        for (var i = 0; i < firstToScan; i++) ReadEpochs(_segments[i], _segments.ElementAtOrDefault(i + 1));
    }

    /// <summary>A walk checks a batch's epoch against its successor's, which for the last batch is in the next segment.</summary>
    private void ReadEpochs(LogSegment segment, LogSegment? next)
    {
        var beforeLast = _epochs;
        foreach (var batch in IntactBatchesOf(segment, _epochs.Latest))
        {
            beforeLast = _epochs;
            _epochs = _epochs.Assign(batch.LeaderEpoch, batch.BaseOffset);
        }
        if (next is null || _epochs == beforeLast) return;
        if (IntactBatchesOf(next, beforeLast.Latest).Take(1).Any(successor => successor.LeaderEpoch < _epochs.Latest))
            _epochs = beforeLast;
    }

    /// <summary>Without its checkpoint, the log starts again with its first segment, and the saved epochs may begin later.</summary>
    private void ReadEpochsOfStart()
    {
        if (_epochs.Entries is not [var first, ..] || first.StartOffset <= Offset.Max(_logStart, _segments[0].BaseOffset)) return;
        foreach (var batch in IntactBatchesOf(_segments[0], Epoch.None).TakeWhile(batch => batch.BaseOffset < first.StartOffset))
        {
            if (batch.LeaderEpoch > first.Epoch) continue;
            _epochs = _epochs.Including(new(batch.LeaderEpoch, batch.BaseOffset));
            _needsFlush = true;
        }
    }

    private static IEnumerable<RecordBatchHeader> IntactBatchesOf(LogSegment segment, Epoch firstEpoch)
    {
        var file = segment.Acquire();
        try
        {
            using var batches = new BatchWalk(file, new(segment.BaseOffset, segment.SizeBytes) { FirstEpoch = firstEpoch });
            while (batches.MoveNext()) yield return batches.Header;
        }
        finally
        {
            segment.Release();
        }
    }

    private void Scan(int first)
    {
        _hasScanned = true;
        _epochs = _epochs.TruncatedTo(_segments[first].BaseOffset);
        var last = first;
        while (ScanSegment(last, _segments[first].BaseOffset)) last++;
        DropFrom(last + 1, _logEnd);
        Log.Recovered(logger, place.Directory, checkpoint.LogStartOffset.Value, _logEnd.Value, last - first + 1);
    }

    /// <returns>False if the log ends in this segment.</returns>
    private bool ScanSegment(int index, Offset firstScanned)
    {
        var segment = _segments[index];
        Offset? nextBase = index + 1 < _segments.Count ? _segments[index + 1].BaseOffset : null;
        var file = segment.Acquire();
        try
        {
            // The markers of these entries may be corrupt now, and then no scanned batch shows that the index is incomplete.
            if (segment.Aborted is { Count: > 0 }) _unindexedFrom ??= firstScanned;
            segment.Reset();
            using var batches = new BatchWalk(file, BoundsOf(segment, file.LengthBytes, nextBase));
            _logEnd = segment.BaseOffset;
            bool isFound;
            while ((isFound = batches.MoveNext()) && TryKeep(segment, batches, KeepsAllBatches || IsCommittedCorruption(batches)))
            {
                var batch = batches.Header;
                segment.Added(StagedBatch.Of(batch), config.IndexIntervalBytes, segment.LastWriteMs);
                if (batch.BaseOffset > _logEnd) KeepCompactedEpochs(batch);
                _epochs = _epochs.Assign(batch.LeaderEpoch, batch.BaseOffset);
                _lastBatchStart = batch.BaseOffset;
                _logEnd = batch.NextOffset;
                if (batch.Attributes.IsControl) _unindexedFrom ??= firstScanned;
            }
            if (!isFound && nextBase is not null && TryKeep(segment, batches, KeepsAllBatches))
            {
                segment.Seal();
                return true;
            }
            RejectUnreadableTail(segment, batches);
            TruncateTail(segment, file);
            return false;
        }
        finally
        {
            segment.Release();
        }
    }

    /// <summary>Keeps the epochs that began in the gap before a batch. Followers diverge at their true starts.</summary>
    private void KeepCompactedEpochs(in RecordBatchHeader batch)
    {
        foreach (var (epoch, start) in _savedEpochs.Epochs.Entries)
            if (start >= _logEnd && start < batch.BaseOffset && epoch > _epochs.Latest && epoch <= batch.LeaderEpoch)
                _epochs = _epochs.Assign(epoch, start);
    }

    private WalkBounds BoundsOf(LogSegment segment, long sizeBytes, Offset? nextBase) => new(segment.BaseOffset, sizeBytes)
    {
        EndOffset = nextBase,
        IsClosed = nextBase is not null,
        Epochs = _savedEpochs.Epochs,
        FirstEpoch = _epochs.Latest,
        FlushedEnd = FlushedEnd,
        CommittedEnd = checkpoint.HighWatermark,
        AlwaysSkips = KeepsAllBatches,
        DistrustsGaps = !config.IsCompacted,
        HighestEpoch = config.HighestEpoch,
    };

    /// <summary>After a clean stop everything was flushed, even if the checkpoint has lost its entry.</summary>
    private Offset FlushedEnd => checkpoint.IsClean && _flushed == Offset.Zero ? new(long.MaxValue) : _flushed;

    /// <summary>If only the process has crashed, no write before the last one is torn, and the batches after invalid bytes may be the
    /// only intact copies. A log without other replicas can't be repaired, so it is truncated to stay usable.</summary>
    private bool KeepsAllBatches => checkpoint.IsSameBoot && config.IsReplicated;

    /// <summary>After a power cut the log ends at the first lost write, so that it needs no operator even if no replica has that
    /// write.</summary>
    private bool IsCommittedCorruption(BatchWalk batches) =>
        batches.SkippedBytes > 0 && batches.Gap.To <= checkpoint.HighWatermark && !batches.HasSkippedUnwritten();

    /// <summary>Keeps the corrupt bytes before the walk's position, unless they may be a torn write.</summary>
    /// <param name="isCorruption">The bytes are not a torn write, even if they were not flushed.</param>
    private bool TryKeep(LogSegment segment, BatchWalk batches, bool isCorruption)
    {
        var gap = batches.Gap;
        if (gap.IsEmpty && batches.SkippedBytes == 0) return true;
        if (gap.To > FlushedEnd && !isCorruption) return false;
        if (batches.SkippedBytes > 0) segment.Skip(batches.SkippedBytes);
        _damage.Add(gap);
        foreach (var hidden in _savedEpochs.Epochs.Entries.Where(entry => gap.Contains(entry.StartOffset)))
            _epochs = _epochs.Assign(hidden.Epoch, hidden.StartOffset);
        return true;
    }

    /// <summary>The next read may succeed, so a read error must not truncate the only copy of flushed or committed records.</summary>
    /// <remarks>Later records count as torn. After a failed flush, ext4 fails to read their blocks until it is mounted again.</remarks>
    private void RejectUnreadableTail(LogSegment segment, BatchWalk batches)
    {
        if (config.IsReplicated || batches.UnreadableEnd <= segment.SizeBytes) return;
        if (_logEnd >= Offset.Max(FlushedEnd, checkpoint.HighWatermark)) return;
        throw new LogStorageException(LogStorageFailure.Corrupt, segment.Path,
            $"Failed to read '{segment.Path}' after byte {segment.SizeBytes}, and there is no other copy of its records. Repair the "
            + $"disk, or discard the records from offset {_logEnd} on by truncating the file to that size.");
    }

    private void TruncateTail(LogSegment segment, ILogFile file)
    {
        if (segment.SizeBytes == file.LengthBytes) return;
        _hasTruncated = true;
        Log.TailTruncated(logger, segment.Path, segment.SizeBytes, file.LengthBytes);
        file.SetLength(segment.SizeBytes);
        file.Flush(); // Otherwise truncated batches may follow the next ones after a power cut.
    }

    private void FindLostTail()
    {
        var flushed = _hasTruncated && FlushedEnd != _flushed ? Offset.None : Offset.Max(_flushed, _logEnd);
        var committed = Offset.Max(checkpoint.HighWatermark, _logEnd);
        if (flushed == _logEnd && committed == _logEnd) return;
        _damage.LostTail = new(_logEnd, flushed, committed);
        if (_flushed > _logEnd) Log.FlushedIsLost(logger, place.Directory, _logEnd.Value, _flushed.Value);
    }

    /// <summary>If the last batch before a lost tail begins a leader epoch that the epoch file does not confirm, that epoch may be corrupt.
    /// The batch then does not count as committed, so that a follower may replace it. <see cref="LogCorruption.LostTail"/> still has the
    /// committed end.</summary>
    private Offset FindHighWatermark()
    {
        if (checkpoint.HighWatermark <= _logEnd) return checkpoint.HighWatermark;
        if (_epochs.Entries is not [.., var newest] || newest.StartOffset != _lastBatchStart) return _logEnd;
        return _savedEpochs.Epochs.At(newest.StartOffset) == newest.Epoch ? _logEnd : newest.StartOffset;
    }

    private void DropFrom(int index, Offset logEnd)
    {
        for (var i = _segments.Count - 1; i >= index; i--)
        {
            Log.SegmentDropped(logger, _segments[i].Path, logEnd.Value);
            _segments[i].RenameToDeleted();
            _dropped.Add(_segments[i]);
            _segments.RemoveAt(i);
        }
    }

    /// <summary>The start that was saved with the leader epochs, or null. The log saves them before it deletes anything, so this is a
    /// second record of the log start.</summary>
    private Offset? SavedStart =>
        _savedEpochs.UnconfirmedStart is { } start && start > _savedEpochs.SavedStart && IsConfirmedElsewhere(start)
            ? start
            : _savedEpochs.SavedStart;

    private bool IsConfirmedElsewhere(Offset start) =>
        start == checkpoint.LogStartOffset || start == _segments.FirstOrDefault()?.BaseOffset;

    /// <summary>A log start deletes records on all replicas, so no single file or its absence may raise it.</summary>
    private Offset FindLogStart()
    {
        var first = _segments[0].BaseOffset;
        var checkpointed = checkpoint.LogStartOffset;
        // A log start is checkpointed only after all records before it were flushed, and after the epochs were saved.
        if (checkpointed > _logEnd || (checkpointed > SavedStart && checkpointed > first))
        {
            checkpointed = SavedStart is { } saved && saved <= _logEnd ? saved : first;
            Log.EndsBeforeStart(logger, place.Directory, checkpoint.LogStartOffset.Value, Offset.Max(checkpointed, first).Value);
        }
        var start = Offset.Max(checkpointed, Offset.Min(SavedStart ?? first, first));
        _damage.Add(new(start, first));
        return start;
    }

    private void StartAt(Offset offset)
    {
        _segments.Add(LogSegment.Create(_files, place.Directory, offset, nowMs));
        _logEnd = offset;
        _needsFlush |= offset > Offset.Zero; // A new log has only empty files, so flushing their names is enough.
        _files.FlushDirectory(place.Directory);
    }
}

/// <summary>The state of a log after recovery.</summary>
/// <param name="Dropped">These segments followed an invalid batch. They are renamed, and the log removes them later.</param>
internal sealed record RecoveredLog(
    IReadOnlyList<LogSegment> Segments, IReadOnlyList<LogSegment> Dropped,
    Offset LogStart, Offset LogEnd, Offset RecoveryPoint, Offset HighWatermark,
    LeaderEpochCache Epochs, ProducerStates Producers, ProducerSnapshots Snapshots, long OpenedMs)
{
    public required LogCorruption Damage { get; init; }

    public required FlushedMark Mark { get; init; }

    public bool HasQuarantine { get; init; }

    /// <summary>The end of the last compaction.</summary>
    public Offset CleanedUpTo { get; init; }

    /// <summary>The log may lack tombstones and markers below this offset.</summary>
    public Offset RemovedBelow { get; init; }

    /// <summary>True if the log is new or was closed cleanly, needs no further producer snapshot, and recovery has found nothing to
    /// repair.</summary>
    public bool IsAsClosed { get; init; }
}
