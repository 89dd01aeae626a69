using ActorBroker.Journal.Checkpoints;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Recovery;

/// <summary>
/// Recovers a partition's log when it is opened. After a clean stop this reads only the folder and the end of the last segment.
/// Otherwise it reads all batches from the recovery point on, and truncates the log at the first invalid one.
/// </summary>
internal sealed class LogRecovery(LogPlace place, LogConfig config, CheckpointedOffsets checkpoint, long nowMs, ILogger logger)
{
    private readonly ILogFileSystem _files = place.Files;
    private readonly List<LogSegment> _segments = [];
    private readonly List<LogSegment> _dropped = [];
    private readonly LeaderEpochCache _savedEpochs = new(place.Files, place.Directory);
    private LeaderEpochs _epochs = LeaderEpochs.Empty;
    private Offset _logEnd;
    private Offset _logStart;
    private bool _hasScanned;
    private bool _needsFlush;

    /// <summary>The first scanned segment, if a scanned batch ends a transaction.</summary>
    private Offset? _unindexedFrom;

    public RecoveredLog Run()
    {
        _files.CreateDirectory(place.Directory);
        PartitionMetadata.Claim(_files, place.Directory, place.TopicId);
        var folder = new LogFolder(_files, place.Directory, logger);
        foreach (var offset in folder.SegmentOffsets) _segments.Add(Load(folder, offset));
        var firstToScan = FirstToScan();
        LoadEpochs(firstToScan);

        if (_segments.Count == 0) StartAt(checkpoint.LogStartOffset);
        else if (firstToScan < _segments.Count) Scan(firstToScan);
        else if (_segments[^1].TryResume() is { } end) _logEnd = end;
        else Scan(_segments.Count - 1);

        if (checkpoint.RecoveryPoint > _logEnd)
            Log.FlushedIsLost(logger, place.Directory, _logEnd.Value, checkpoint.RecoveryPoint.Value);
        if (!config.CleanupCompact) ReportMissingSegments(folder.SnapshotOffsets); // Compaction also removes segments.
        _logStart = FindLogStart();
        _savedEpochs.Epochs = _epochs.TruncatedTo(_logEnd).TruncatedBefore(_logStart);

        var snapshots = new ProducerSnapshots(_files, place.Directory, folder.SnapshotOffsets);
        snapshots.DeleteAbove(_logEnd);
        snapshots.DeleteStrays(_segments);
        // Otherwise a power cut could bring back dropped segments and snapshots, and they would follow the next records.
        if (_hasScanned) _files.FlushDirectory(place.Directory);
        var producers = new ProducerStates();
        ProducerReplay.Run(snapshots, new SegmentList([.. _segments]), _logEnd, producers, nowMs, _unindexedFrom);
        producers.Expire(nowMs, config.ProducerIdExpirationMs);
        return new RecoveredLog(
            _segments, _dropped, _logStart, _logEnd,
            RecoveryPoint: checkpoint.IsClean ? _logEnd : Offset.Min(checkpoint.RecoveryPoint, _logEnd),
            HighWatermark: Offset.Max(_logStart, Offset.Min(checkpoint.HighWatermark, _logEnd)),
            _savedEpochs, producers, snapshots, nowMs)
        {
            CleanedUpTo = Offset.Min(checkpoint.CleanedUpTo, _logEnd),
            RemovedBelow = checkpoint.RemovedBelow,
            IsAsClosed = checkpoint.IsClean && !_hasScanned && !_needsFlush && snapshots.Latest == _logEnd,
        };
    }

    private LogSegment Load(LogFolder folder, Offset offset)
    {
        var isIndexed = folder.HasIndexes(offset);
        if (!isIndexed) folder.CreateIndexes(offset);
        var segment = new LogSegment(_files, place.Directory, offset, folder.SizesOf(offset));
        if (isIndexed) return segment;
        _needsFlush = true;
        Log.IndexesRebuilt(logger, segment.Path);
        segment.RebuildIndexes(config.IndexIntervalBytes, isClosed: true);
        return segment;
    }

    /// <summary>Returns the index of the segment with the last flushed record, whose indexes may not be flushed. After a clean stop it
    /// returns the number of segments, so that no segment is read.</summary>
    private int FirstToScan()
    {
        if (checkpoint.IsClean || _segments.Count == 0) return _segments.Count;
        return new SegmentList([.. _segments]).IndexOf(checkpoint.RecoveryPoint + -1);
    }

    private void LoadEpochs(int firstToScan)
    {
        if (_savedEpochs.TryLoad(checkpoint.IsClean))
        {
            _epochs = _savedEpochs.Epochs;
            // The scan reads the later epochs from the batches.
            if (firstToScan < _segments.Count) _epochs = _epochs.TruncatedTo(_segments[firstToScan].BaseOffset);
            return;
        }
        _needsFlush = true;
        Log.CheckpointDamaged(logger, _savedEpochs.Path, "leader epochs are read from the batches");
        Span<byte> buffer = stackalloc byte[BatchCursor.BufferBytes];
        for (var i = 0; i < _segments.Count; i++)
        {
            if (i >= firstToScan) break;
            var file = _segments[i].Acquire();
            try
            {
                var batches = new BatchCursor(file, 0, _segments[i].SizeBytes, buffer);
                while (batches.MoveNext()) _epochs = _epochs.Assign(batches.Header.LeaderEpoch, batches.Header.BaseOffset);
            }
            finally
            {
                _segments[i].Release();
            }
        }
    }

    private void Scan(int first)
    {
        var (next, firstScanned) = (_segments[first].BaseOffset, _segments[first].BaseOffset);
        var scanned = 0;
        for (var i = first; i < _segments.Count; i++)
        {
            var segment = _segments[i];
            // Above the recovery point a gap means that a write was lost, also in a compacted log: there too a segment ends where the next
            // one starts.
            var mayFollowGap = config.CleanupCompact && segment.BaseOffset <= checkpoint.RecoveryPoint;
            if (i > first && (segment.BaseOffset < next || (segment.BaseOffset > next && !mayFollowGap)))
            {
                DropFrom(i, next);
                break;
            }
            next = segment.BaseOffset;
            scanned++;
            if (ScanSegment(segment, isLast: i == _segments.Count - 1, firstScanned, ref next)) continue;
            DropFrom(i + 1, next);
            break;
        }
        (_logEnd, _hasScanned) = (next, true);
        Log.Recovered(logger, place.Directory, checkpoint.LogStartOffset.Value, _logEnd.Value, scanned);
    }

    /// <returns>False if the segment was truncated.</returns>
    private bool ScanSegment(LogSegment segment, bool isLast, Offset firstScanned, ref Offset next)
    {
        var file = segment.Acquire();
        try
        {
            segment.Reset();
            var end = next;
            var result = SegmentScan.Run(file, next, _epochs.Latest, (in RecordBatchHeader batch) =>
            {
                segment.Added(StagedBatch.Of(batch), config.IndexIntervalBytes, segment.LastWriteMs);
                _epochs = _epochs.Assign(batch.LeaderEpoch, batch.BaseOffset);
                end = batch.NextOffset;
                if (batch.Attributes.IsControl) _unindexedFrom ??= firstScanned;
            });
            next = end;
            if (!result.IsWhole)
            {
                Log.TailTruncated(logger, segment.Path, result.ValidBytes, result.FileBytes);
                file.SetLength(result.ValidBytes);
                file.Flush(); // Otherwise truncated batches may follow the next ones after a power cut.
            }
            if (!isLast && result.IsWhole) segment.Seal();
            return result.IsWhole;
        }
        finally
        {
            segment.Release();
        }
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

    /// <summary>Logs the offsets of missing segments. A producer snapshot is written at the start of each segment, so only a snapshot
    /// without a segment is a reason to read the end of the segment before it.</summary>
    private void ReportMissingSegments(IReadOnlyList<Offset> snapshots)
    {
        var segments = new SegmentList([.. _segments]);
        var reported = Offset.Zero;
        foreach (var offset in snapshots)
        {
            var before = segments.IndexOf(offset);
            if (before == segments.Count - 1) break;
            if (offset < reported || offset <= _segments[before].BaseOffset || !_segments[before].EndsBefore(offset)) continue;
            reported = _segments[before + 1].BaseOffset;
            Log.SegmentMissing(logger, place.Directory, offset.Value, reported.Value);
        }
    }

    /// <summary>
    /// A log start is checkpointed only after all records before it were flushed. So if it is above the log's end, the checkpoint
    /// is damaged, and using it would delete the whole log.
    /// </summary>
    private Offset FindLogStart()
    {
        var first = _segments[0].BaseOffset;
        if (checkpoint.LogStartOffset <= _logEnd) return Offset.Max(checkpoint.LogStartOffset, first);
        Log.EndsBeforeStart(logger, place.Directory, _logEnd.Value, checkpoint.LogStartOffset.Value, first.Value);
        return first;
    }

    private void StartAt(Offset offset)
    {
        _segments.Add(LogSegment.Create(_files, place.Directory, offset, nowMs));
        (_logEnd, _needsFlush) = (offset, true);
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
    /// <summary>The end of the last compaction.</summary>
    public Offset CleanedUpTo { get; init; }

    /// <summary>The log may lack tombstones and markers below this offset.</summary>
    public Offset RemovedBelow { get; init; }

    /// <summary>True if the log was closed cleanly, has a producer snapshot at its end, and recovery has found nothing to repair.</summary>
    public bool IsAsClosed { get; init; }
}
