using ActorBroker.Journal.Compaction;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal;

/// <summary>One partition's log on disk. This class holds its parts, its offsets, and whether it is usable. Each job has its own class:
/// <see cref="LogOpening"/>, <see cref="LogAppending"/>, <see cref="LogFlushing"/>, <see cref="LogTruncating"/>,
/// <see cref="LogMaintaining"/>, <see cref="LogCompacting"/> and <see cref="LogRepairing"/> for its owner, the replica's actor, and
/// <see cref="LogReading"/> for any thread.</summary>
/// <remarks>A failed append does not change the log: the next append first removes the torn bytes. A failed flush takes the log offline,
/// because it is unknown what the disk has then; the log must be opened again, which recovers it.</remarks>
internal sealed class PartitionLog : IDisposable
{
    private LeaderEpochs _epochs;
    private long _logStart;
    private long _highWatermark;
    private int _truncations;

    internal PartitionLog(LogPlace place, LogConfig config, RecoveredLog recovered, long nowMs, ILogger logger)
    {
        var (truncations, flushed, _, logStart, removedBelow) = recovered.Known;
        Place = place;
        Config = config;
        Logger = logger;
        Damage = recovered.Damage;
        Local = new(place, new([.. recovered.Segments]), recovered.Serial);
        Staged = new(Local.End);
        Deleted = new(logger);
        Manifest = new(this, recovered.ManifestFile, recovered.Saved, recovered.Folder.Exists) { LogStart = logStart };
        Flushes = new(this, Offset.Min(flushed, recovered.End), nowMs);
        Transactions = new(this, new(place, recovered.Folder.Snapshots));
        Compaction = new(recovered.CleanedUpTo, removedBelow, nowMs);
        Compaction.Truncated(recovered.End);
        Quarantine = new(place.Files, place.Directory, recovered.Folder.HasQuarantine);
        _epochs = recovered.Epochs.TruncatedTo(recovered.End).ForLog(logStart, recovered.End);
        _logStart = logStart.Value;
        _highWatermark = Offset.Max(logStart, Offset.Min(recovered.HighWatermark, recovered.End)).Value;
        _truncations = truncations;
        ExpiredBelow = recovered.ExpiredBelow;
    }

    public TopicPartition Partition => Place.Partition;

    public TopicId TopicId => Place.TopicId;

    public string Directory => Place.Directory;

    /// <summary>The owner replaces the config when the topic's configuration changes.</summary>
    public LogConfig Config { get; set; }

    /// <summary>The idempotent producers of this log. The owner checks a batch there before it stages the batch.</summary>
    public ProducerStates Producers => Transactions.States;

    public LogCorruption Damage { get; }

    public Quarantine Quarantine { get; }

    /// <summary>The first offset that may be read. Retention and DeleteRecords advance it.</summary>
    public Offset LogStartOffset
    {
        get => new(Volatile.Read(ref _logStart));
        internal set => Volatile.Write(ref _logStart, value.Value);
    }

    /// <summary>This log's own retention has deleted the records below this offset, so its start is never lowered beyond it.</summary>
    public Offset ExpiredBelow { get; internal set; }

    /// <inheritdoc cref="LogSegments.End"/>
    public Offset LogEndOffset => Local.End;

    /// <summary>The offset that the next staged record gets.</summary>
    public Offset NextOffset => Staged.EndOffset;

    /// <inheritdoc cref="LogFlushes.RecoveryPoint"/>
    public Offset RecoveryPoint => Flushes.RecoveryPoint;

    /// <summary>The replica sets the high watermark. It is checkpointed with the log, and retention deletes nothing at or above it. After
    /// opening it has the checkpointed value, between log start and log end.</summary>
    public Offset HighWatermark
    {
        get => new(Volatile.Read(ref _highWatermark));
        set => Volatile.Write(ref _highWatermark, value.Value);
    }

    /// <inheritdoc cref="ProducerLog.FirstOpenTransaction"/>
    public Offset FirstOpenTransaction => Transactions.FirstOpenTransaction;

    public LeaderEpochs Epochs
    {
        get => Volatile.Read(ref _epochs);
        internal set => Volatile.Write(ref _epochs, value);
    }

    /// <summary>The epoch of the last record, or none in an empty log.</summary>
    public Epoch LastEpoch => LogEndOffset > LogStartOffset ? Epochs.At(LogEndOffset + -1) : Epoch.None;

    /// <summary>What the superblock records of this log. Any thread may read it.</summary>
    /// <remarks>The count is read first, and a truncation raises it last, so the offsets are never older than the count. Until a lost tail
    /// is acknowledged, they stay as high as they were, so that the next process finds the loss again.</remarks>
    public LogCheckpoint Checkpoint
    {
        get
        {
            var truncations = Truncations;
            var lost = Damage.LostTail;
            return new(
                truncations, lost?.Flushed ?? RecoveryPoint, lost?.Committed ?? HighWatermark, LogStartOffset, Compaction.RemovedBelow);
        }
    }

    /// <summary>The size of all segments, without their frames.</summary>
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

    /// <summary>The base offset of the first segment. The files have no records below it.</summary>
    public Offset FirstSegmentOffset => Segments.All[0].BaseOffset;

    /// <summary>False as long as nothing has been written.</summary>
    public bool HasFolder => Manifest.HasFolder;

    /// <summary>A flush or the whole directory failed: appends are refused until the log is opened again.</summary>
    public bool IsOffline { get; private set; }

    /// <summary>The log is offline only because a change was interrupted by a file in use. Recovery completes or undoes it.</summary>
    public bool IsInterrupted { get; private set; }

    public bool IsClosed { get; private set; }

    /// <summary>The log is open, and its owner has stopped: see <see cref="Abandon"/>.</summary>
    public bool IsAbandoned { get; private set; }

    /// <summary>All records were flushed when the log was closed.</summary>
    public bool IsClosedCleanly { get; internal set; }

    internal LogPlace Place { get; }

    internal ILogFileSystem Files => Place.Files;

    internal ILogger Logger { get; }

    internal LogSegments Local { get; }

    internal SegmentList Segments => Local.List;

    internal StagedBatches Staged { get; }

    internal DeletedSegments Deleted { get; }

    internal LogManifest Manifest { get; }

    internal LogFlushes Flushes { get; }

    internal ProducerLog Transactions { get; }

    internal CompactionProgress Compaction { get; }

    /// <summary>Grows whenever offsets may have got other records or frames: by a truncation or a repair.</summary>
    internal int Truncations => Volatile.Read(ref _truncations);

    /// <inheritdoc cref="LogOpening.Open"/>
    public static PartitionLog Open(LogPlace place, LogConfig config, LogCheckpoint checkpoint, long nowMs, ILogger logger) =>
        LogOpening.Open(place, config, checkpoint, nowMs, logger);

    /// <summary>Returns the last stable offset (LSO). A read_committed consumer stops there, because a transaction is open from there
    /// on.</summary>
    public Offset LastStableOffset(Offset highWatermark) =>
        FirstOpenTransaction is { IsNone: false } open && open < highWatermark ? Offset.Max(open, LogStartOffset) : highWatermark;

    /// <summary>Starts a leader epoch at the log's end. The epoch is saved with its first batch.</summary>
    public void BeginEpoch(Epoch epoch)
    {
        Compaction.Truncated(LogEndOffset); // An unclean election may have chosen a replica that has copied only a part of the log.
        Epochs = Epochs.Assign(epoch, LogEndOffset);
    }

    /// <summary>Removes epochs without records, which this replica began as a leader. The next leader's records may have a lower
    /// epoch.</summary>
    public void RemoveEmptyEpochs() => Epochs = Epochs.TruncatedTo(LogEndOffset);

    /// <summary>Returns where an epoch's records end in this log.</summary>
    public EpochEnd EndOffsetForEpoch(Epoch epoch) => Epochs.EndOf(epoch, LogEndOffset);

    /// <summary>The disk failed at other work: this log writes nothing any more.</summary>
    public void TakeOffline() => IsOffline = true;

    /// <summary>The owner stops without closing the log. The <see cref="Directories.LogDirectory"/> closes it later.</summary>
    public void Abandon() => IsAbandoned = true;

    /// <summary>Closes the files as they are.</summary>
    public void Dispose()
    {
        if (IsClosed) return;
        IsClosed = true;
        foreach (var segment in Segments.All) segment.Dispose();
    }

    public override string ToString() => Directory;

    /// <summary>Ends all work that began on the log as it was.</summary>
    internal void CountTruncation() => Interlocked.Increment(ref _truncations);

    /// <summary>Takes the log offline, because its files may no longer match its state in memory.</summary>
    internal void Fail(Exception cause)
    {
        IsInterrupted = (IsInterrupted || !IsOffline) && LogStorageException.IsInUse(cause);
        IsOffline = true;
        if (!IsInterrupted) Log.Offline(Logger, cause, Directory);
    }

    /// <summary>Runs a change that may be retried if it fails.</summary>
    /// <param name="isAtomic">True if any failure takes the log offline.</param>
    internal void Guarded(string doing, Action change, bool isAtomic = false)
    {
        ThrowIfUnusable();
        try
        {
            change();
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            if (isAtomic) Fail(e);
            throw Failed(e, doing);
        }
    }

    /// <summary>Wraps a storage error. A failed flush of any of the log's files takes the log offline, so that no retry can
    /// succeed.</summary>
    internal LogStorageException Failed(Exception cause, string doing)
    {
        if (!IsOffline && LogStorageException.IsFailedFlush(cause)) Fail(cause);
        return LogStorageException.From(cause, Directory, doing);
    }

    internal void UnlessDiskIsFull(Action write) => UnlessDiskIsFull(write, static write => write());

    /// <summary>Runs a write that recovery can do without, and that the log retries by itself.</summary>
    internal void UnlessDiskIsFull<T>(T argument, Action<T> write)
    {
        try
        {
            write(argument);
        }
        catch (Exception e) when (LogStorageException.IsFull(e))
        {
            Log.MaintenanceFailed(Logger, e, Directory, "Writing the log's metadata (will be retried)");
        }
    }

    internal void ThrowIfUnusable()
    {
        ObjectDisposedException.ThrowIf(IsClosed, this);
        if (IsOffline)
            throw new LogStorageException(LogStorageFailure.Offline, Directory,
                $"{Directory} is offline after a failed flush or write. Repair the disk, then restart the broker.");
    }
}
