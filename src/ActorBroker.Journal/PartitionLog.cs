using ActorBroker.Journal.Checkpoints;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal;

/// <summary>
/// One partition's log on disk: record batches in segments. Its owner, the replica's actor, appends, flushes, truncates,
/// maintains and closes it. Any thread may read it (<see cref="LogReading"/>).
/// </summary>
/// <remarks>
/// The log holds the offsets from <see cref="LogStartOffset"/> up to <see cref="LogEndOffset"/>. A failed append does not change
/// it: the next append first truncates the torn bytes. A failed flush takes the log offline, because it is unknown what the disk
/// has then; the log must be opened again, which recovers it.
/// </remarks>
internal sealed partial class PartitionLog : IDisposable
{
    /// <summary>The flush of closed segments waits for their write-back until the log has closed more than this many.</summary>
    private const int MaxRollsBeforeFlush = 2;

    private readonly ILogFileSystem _files;
    private readonly ILogger _logger;
    private readonly Action<PartitionLog>? _saveCheckpoints;
    private readonly LeaderEpochCache _epochs;
    private readonly ProducerSnapshots _snapshots;
    private readonly FlushedMark _mark;
    private readonly WriteBack _writeBack = new();
    private SegmentList _segments;
    private long _logStart;
    private long _logEnd;
    private long _recoveryPoint;
    private long _highWatermark;
    private long _firstOpenTransaction;
    private int _truncations;
    private int _ledEpoch = Epoch.None.Value;
    private bool _namesAreUnflushed = true;
    private int _rollsSinceFlush;
    private long _lastFlushMs;

    /// <summary>True while the files are as the last clean close has left them, so that the next close has nothing to flush.</summary>
    private bool _isAsClosed;

    internal PartitionLog(LogPlace place, LogConfig config, RecoveredLog recovered, ILogger logger, Action<PartitionLog>? saveCheckpoints)
    {
        _files = place.Files;
        Directory = place.Directory;
        Partition = place.Partition;
        TopicId = place.TopicId;
        _logger = logger;
        _saveCheckpoints = saveCheckpoints;
        Config = config;
        Damage = recovered.Damage;
        Quarantine = new(_files, Directory, recovered.HasQuarantine);
        _mark = recovered.Mark;
        _segments = new SegmentList([.. recovered.Segments]);
        _epochs = recovered.Epochs;
        _snapshots = recovered.Snapshots;
        Producers = recovered.Producers;
        _logStart = recovered.LogStart.Value;
        _logEnd = recovered.LogEnd.Value;
        _recoveryPoint = recovered.RecoveryPoint.Value;
        _highWatermark = recovered.HighWatermark.Value;
        _cleanedUpTo = recovered.CleanedUpTo.Value;
        _removedBelow = recovered.RemovedBelow.Value;
        _openedMs = recovered.OpenedMs;
        _staged = new StagedBatches(recovered.LogEnd);
        _lastFlushMs = recovered.OpenedMs;
        _isAsClosed = recovered.IsAsClosed;
        // Compaction waits for the flush of closed segments, and on a quiet log no later segment would cause that flush.
        _rollsSinceFlush = recovered.RecoveryPoint < Active.BaseOffset && SegmentCount > 1 ? 1 : 0;
        PublishTransactions();
        foreach (var dropped in recovered.Dropped) UnlinkLater(new(dropped, recovered.OpenedMs + config.FileDeleteDelayMs));
    }

    public TopicPartition Partition { get; }

    public TopicId TopicId { get; }

    public string Directory { get; }

    /// <summary>The owner replaces the config when the topic's configuration changes.</summary>
    public LogConfig Config { get; set; }

    /// <summary>The idempotent producers of this log. The owner checks a batch there before it stages the batch.</summary>
    public ProducerStates Producers { get; }

    public LogCorruption Damage { get; }

    public Quarantine Quarantine { get; }

    /// <summary>The first offset that may be read. Retention and DeleteRecords advance it.</summary>
    public Offset LogStartOffset => new(Volatile.Read(ref _logStart));

    /// <summary>
    /// The offset that the next record gets. Another thread may see the new end a moment before it can read up to it.
    /// </summary>
    public Offset LogEndOffset => new(Volatile.Read(ref _logEnd));

    /// <summary>All records below this offset are flushed.</summary>
    public Offset RecoveryPoint => new(Volatile.Read(ref _recoveryPoint));

    /// <summary>The replica sets the high watermark. It is checkpointed with the log, and retention deletes nothing at or above it. After
    /// opening it has the checkpointed value, between log start and log end.</summary>
    public Offset HighWatermark
    {
        get => new(Volatile.Read(ref _highWatermark));
        set => Volatile.Write(ref _highWatermark, value.Value);
    }

    /// <summary>The offset at which the oldest open transaction begins, or none if no transaction is open. Any thread may read
    /// it.</summary>
    public Offset FirstOpenTransaction => new(Volatile.Read(ref _firstOpenTransaction));

    /// <summary>Returns the last stable offset (LSO). A read_committed consumer stops there, because a transaction is open from there
    /// on.</summary>
    public Offset LastStableOffset(Offset highWatermark) =>
        FirstOpenTransaction is { IsNone: false } open && open < highWatermark ? Offset.Max(open, LogStartOffset) : highWatermark;

    public LeaderEpochs Epochs => _epochs.Epochs;

    /// <summary>The last epoch that this instance has begun as a leader, or none. Its start is exact. Other starts may have been read from
    /// the batches, and are then too high if the epoch's first batches are corrupt or compacted.</summary>
    internal Epoch LedEpoch => new(Volatile.Read(ref _ledEpoch));

    /// <summary>The size of all segments, without their indexes.</summary>
    public long SizeBytes
    {
        get
        {
            var total = 0L;
            foreach (var segment in Segments.All) total += segment.SizeBytes;
            return total;
        }
    }

    public int SegmentCount => Segments.Count;

    /// <summary>A flush or the whole directory failed: appends are refused until the log is opened again.</summary>
    public bool IsOffline { get; private set; }

    /// <summary>The log is offline only because a change was interrupted by a file in use. Recovery completes or undoes it.</summary>
    public bool IsInterrupted { get; private set; }

    /// <summary>The disk failed at other work: this log writes nothing any more.</summary>
    public void TakeOffline() => IsOffline = true;

    public bool IsClosed { get; private set; }

    /// <summary>The log is open, and its owner has stopped: see <see cref="Abandon"/>.</summary>
    public bool IsAbandoned { get; private set; }

    /// <summary>The next start need not read the log.</summary>
    public bool IsClosedCleanly { get; private set; }

    /// <summary>The base offset of the first segment. The files have no records below it.</summary>
    public Offset FirstSegmentOffset => Segments.All[0].BaseOffset;

    internal SegmentList Segments => Volatile.Read(ref _segments);

    private LogSegment Active => _segments.Active;

    /// <summary>
    /// Opens the log in a folder, or creates an empty one. After an unclean stop this reads all batches from the recovery point
    /// on, truncates a torn tail, and rebuilds the indexes. The owner must check <see cref="Damage"/>.
    /// </summary>
    /// <param name="saveCheckpoints">Writes the log's recovery point and start to the directory's checkpoints at once.</param>
    /// <exception cref="LogStorageException">
    /// The disk can't be read or written, or the folder belongs to another topic of that name.
    /// </exception>
    public static PartitionLog Open(
        LogPlace place, LogConfig config, CheckpointedOffsets checkpoint, long nowMs, ILogger logger,
        Action<PartitionLog>? saveCheckpoints = null)
    {
        try
        {
            var recovered = new LogRecovery(place, config, checkpoint, nowMs, logger).Run();
            return new PartitionLog(place, config, recovered, logger, saveCheckpoints);
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            throw LogStorageException.From(e, place.Directory, "Opening");
        }
    }

    /// <summary>Starts a leader epoch at the log's end. The epoch is saved with its first batch.</summary>
    public void BeginEpoch(Epoch epoch)
    {
        LimitRemovedBelow(); // An unclean election may have chosen a replica that has copied only a part of the log.
        Volatile.Write(ref _ledEpoch, epoch.Value);
        _epochs.Epochs = Epochs.Assign(epoch, LogEndOffset);
    }

    /// <summary>
    /// Removes epochs without records, which this replica began as a leader. The next leader's records may have a lower epoch.
    /// </summary>
    public void RemoveEmptyEpochs() => _epochs.Epochs = Epochs.TruncatedTo(LogEndOffset);

    /// <summary>The epoch of the last record, or none in an empty log.</summary>
    public Epoch LastEpoch => LogEndOffset > LogStartOffset ? Epochs.At(LogEndOffset + -1) : Epoch.None;

    /// <summary>Returns where an epoch's records end in this log.</summary>
    public EpochEnd EndOffsetForEpoch(Epoch epoch) => Epochs.EndOf(epoch, LogEndOffset);

    /// <summary>The number of records that a power cut may lose.</summary>
    public long UnflushedRecords => Math.Max(LogEndOffset - RecoveryPoint, 0);

    /// <summary><c>flush.messages</c> demands a flush before the written records are acknowledged.</summary>
    public bool MustFlushBeforeAcknowledging => UnflushedRecords >= Config.FlushMessages;

    /// <summary><c>flush.messages</c>, <c>flush.ms</c> or a closed segment requires a flush.</summary>
    public bool IsFlushDue(long nowMs) =>
        _rollsSinceFlush > 0
            || (UnflushedRecords > 0 && (MustFlushBeforeAcknowledging || nowMs - _lastFlushMs >= Config.FlushMs));

    /// <summary>True if a step of write-back should run, and before a flush that is due: that flush would send all bytes to the disk at
    /// once. A log with <c>flush.messages</c> or <c>flush.ms</c> has only its flushes, which a step must not delay.</summary>
    public bool IsWriteBackDue => _writeBack.IsDue && _rollsSinceFlush <= MaxRollsBeforeFlush && !Config.HasFlushRule;

    /// <summary>Works like <see cref="BeginFlush"/>, for the next step of <see cref="WriteBack"/>.</summary>
    public PendingFlush BeginWriteBack() => new(_files, Directory, Offset.Zero) { Step = _writeBack.TakeStep(_segments) };

    /// <summary>Flushes the whole log, and waits for it.</summary>
    /// <exception cref="LogStorageException">The flush failed, and the log is offline now.</exception>
    public void Flush(long? nowMs = null)
    {
        var flush = BeginFlush();
        try
        {
            flush.Run();
        }
        finally
        {
            CompleteFlush(flush, nowMs ?? _lastFlushMs);
        }
    }

    /// <summary>
    /// Collects the files to flush. The owner runs the flush on any thread (<see cref="PendingFlush.RunAll"/> for several logs at
    /// once) and passes it to <see cref="CompleteFlush"/>. Appends may go on meanwhile; only <see cref="Flush"/> may overlap it.
    /// </summary>
    public PendingFlush BeginFlush()
    {
        Guarded("Flushing", () => UnlessDiskIsFull(SaveEpochs));
        var epochs = _epochs.TakeUnflushed() ? _epochs : null;
        var flush = new PendingFlush(_files, Directory, LogEndOffset)
        {
            Truncations = _truncations,
            Epochs = epochs,
            // The recovery point is checkpointed only once a minute, and at a clean stop.
            Flushed = Config.HasFlushRule || _rollsSinceFlush > 0 ? (_mark, _mark.Generation) : null,
            ClosesSegment = _rollsSinceFlush > 0,
            FlushesNames = _namesAreUnflushed || epochs is not null,
        };
        var segments = _segments;
        // A segment may have been closed after its last record was flushed, and its indexes were not.
        for (var i = segments.IndexOf(RecoveryPoint + -1); i < segments.Count; i++)
        {
            var segment = segments.All[i];
            flush.Add(segment.LogFile);
            if (i == segments.Count - 1) break;
            foreach (var index in segment.IndexFiles) flush.Add(index.Shared);
        }
        _namesAreUnflushed = false;
        _rollsSinceFlush = 0;
        _writeBack.Clear();
        return flush;
    }

    /// <summary>Advances the recovery point to the flush's end, or takes the log offline if the flush failed.</summary>
    public void CompleteFlush(PendingFlush flush, long nowMs)
    {
        if (flush.Failure is { } failure)
        {
            Fail(failure);
            return;
        }
        if (flush.Step is not null) return;
        _lastFlushMs = nowMs;
        // After a truncation meanwhile, the offsets may belong to other records.
        var flushed = Offset.Min(flush.UpTo, LogEndOffset);
        if (flush.IsDone && flushed > RecoveryPoint && flush.Truncations == _truncations)
            Volatile.Write(ref _recoveryPoint, flushed.Value);
    }

    /// <summary>Closes all files. Ranges that were read before stay readable.</summary>
    /// <param name="clean">The method flushes the log and writes a producer snapshot, so that the next start need not read the log.
    /// A log that has not changed since its last clean close needs neither. With false, the files stay as after a crash.</param>
    public void Close(bool clean)
    {
        if (IsClosed) return;
        clean &= Damage.LostTail is null; // Otherwise the next process would not know that the log is incomplete.
        if (clean && !IsOffline && _isAsClosed && !Damage.IsStale) IsClosedCleanly = true;
        else if (clean && !IsOffline)
            Guarded("Closing", () =>
            {
                UnlessDiskIsFull(SavePendingRebuild);
                TruncateTornTail();
                // The producer snapshot must not have batches that were never written: their retries would count as duplicates.
                if (StagedCount > 0) DropStaged();
                Active.Seal();
                _namesAreUnflushed |= Active.Aborted is not null; // The file of that index may be new.
                if (_snapshots.Latest < LogEndOffset) WriteSnapshot(LogEndOffset, Producers.ToSnapshot());
                SaveEpochs();
                Flush();
                Active.FlushIndexes();
                UnlinkDeleted(long.MaxValue);
                IsClosedCleanly = true;
            });
        Dispose();
    }

    /// <summary>Closes the files as they are.</summary>
    public void Dispose()
    {
        if (IsClosed) return;
        IsClosed = true;
        _mark.Dispose();
        foreach (var segment in _segments.All) segment.Dispose();
    }

    /// <summary>The owner stops without closing the log. The <see cref="Directories.LogDirectory"/> closes it later.</summary>
    public void Abandon() => IsAbandoned = true;

    public override string ToString() => Directory;

    /// <summary>The log calls this method when it has all batches that <see cref="Producers"/> knows. Staged batches must not count: until
    /// the abort marker is written, readers do not find the transaction among the aborted ones.</summary>
    private void PublishTransactions() => Volatile.Write(ref _firstOpenTransaction, Producers.FirstOpenTransaction.Value);

    private void Publish(SegmentList segments)
    {
        _isAsClosed = false;
        Volatile.Write(ref _segments, segments);
    }

    /// <summary>Stale states get no snapshot, so that the next recovery reads the same batches again.</summary>
    private void WriteSnapshot(Offset offset, IReadOnlyList<ProducerSnapshotEntry> producers)
    {
        if (!Damage.IsStale) _snapshots.Write(offset, producers);
    }

    private void SaveEpochs() => _epochs.Save(LogStartOffset, _staged.EndOffset);

    /// <summary>A full disk delays a checkpoint: it is written before the next record, and without new records recovery does not
    /// need it.</summary>
    private void UnlessDiskIsFull(Action save)
    {
        try
        {
            save();
        }
        catch (Exception e) when (LogStorageException.IsFull(e))
        {
            Log.MaintenanceFailed(_logger, e, Directory, "Writing a checkpoint (will be retried)");
        }
    }

    private void Fail(Exception cause)
    {
        IsInterrupted = (IsInterrupted || !IsOffline) && LogStorageException.IsInUse(cause);
        IsOffline = true;
        if (!IsInterrupted) Log.Offline(_logger, cause, Directory);
    }

    private void Guarded(string doing, Action action)
    {
        ThrowIfUnusable();
        try
        {
            action();
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            throw Failed(e, doing);
        }
    }

    /// <summary>Wraps a storage error. A failed flush of any of the log's files takes the log offline, so that no retry can
    /// succeed.</summary>
    private LogStorageException Failed(Exception cause, string doing)
    {
        if (!IsOffline && LogStorageException.IsFailedFlush(cause)) Fail(cause);
        return LogStorageException.From(cause, Directory, doing);
    }

    private void ThrowIfUnusable()
    {
        ObjectDisposedException.ThrowIf(IsClosed, this);
        if (IsOffline)
            throw new LogStorageException(LogStorageFailure.Offline, Directory,
                $"{Directory} is offline after a failed flush or write. Repair the disk, then restart the broker.");
    }
}

/// <summary>The folder of a log, and the partition that it belongs to.</summary>
internal sealed record LogPlace(ILogFileSystem Files, string Directory, TopicPartition Partition, TopicId TopicId);

/// <summary>What a data directory's checkpoints say of a log when it is opened.</summary>
/// <param name="IsClean">The log was closed cleanly, so recovery need not read it.</param>
/// <param name="RecoveryPoint">All records below it were flushed.</param>
internal readonly record struct CheckpointedOffsets(bool IsClean, Offset RecoveryPoint, Offset LogStartOffset, Offset HighWatermark)
{
    /// <summary>Without a checkpoint, recovery reads the whole log.</summary>
    public static readonly CheckpointedOffsets None = new(false, Offset.Zero, Offset.Zero, Offset.Zero);

    /// <summary>The records below were compacted together.</summary>
    public Offset CleanedUpTo { get; init; }

    /// <summary>The log may lack tombstones and markers below this offset.</summary>
    public Offset RemovedBelow { get; init; }

    /// <summary>The machine has not restarted since the log was last written, so only its very last write can be torn.</summary>
    public bool IsSameBoot { get; init; }
}
