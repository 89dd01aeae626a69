using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Core.Quotas;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>A durable queue reads its log at three places. Each has its own pull loop, so none delays another.</summary>
internal enum QueueLane
{
    /// <summary>Reads returned messages again, because the backlog forgets a record when it delivers it.</summary>
    Reload,

    /// <summary>Reads the next messages into the backlog.</summary>
    Load,

    /// <summary>Counts the messages after those.</summary>
    Count,
}

/// <summary>Asks for a read, which replaces the lane's previous read.</summary>
/// <param name="Waits">True if a read at the end of the log completes only when there are new records.</param>
internal readonly record struct QueuePull(QueueLane Lane, Offset From, int MaxBytes, bool Waits);

/// <summary>Decides what a durable queue reads from its log, and passes the records to its <see cref="QueueCursor"/>.</summary>
/// <remarks>
/// <code>
/// lane state  input                                         next state
/// Idle        Continue, if the lane has something to read   Reading
/// Reading     Pulled, or Skipped after a deletion           Idle
/// Reading     BeginCount (only the lane Count)              Idle, because that read may predate the request
///
/// count state  input                                                     next state
/// Counted      BeginCount                                                Counting
/// Counting     the lane Count reaches the end, or has used its reads     Counted
/// </code>
/// </remarks>
/// <param name="memory">Counts the backlog's memory. The queue loads less when its user's share is full, but never nothing.</param>
/// <param name="pull">Starts a read.</param>
internal sealed class QueueReads(QueueSettings settings, QueueCursor cursor, Backlog backlog, MemoryAccount memory, Action<QueuePull> pull)
{
    private const int ReadBytes = 1 << 20;

    /// <summary>A queue without consumers loads this much, because it needs only the expiry of its first message.</summary>
    private const int IdleBytes = 64 << 10;

    /// <summary>A queue loads this much if its user's share has no room. Each of 256 priority levels needs a part of it.</summary>
    private const int MinBytes = 4 << 10;

    /// <summary>A request waits for this many reads. The rest of a longer backlog is estimated by its offsets.</summary>
    private const int ReadsPerCount = 16;

    private readonly LaneState[] _lanes = new LaneState[3];

    private bool _hasConsumers = true;

    /// <summary>The memory of the last reloaded records, of which the backlog may have taken some.</summary>
    private long _reloadedBytes;

    /// <summary>The reads that the current count may still use.</summary>
    private int _readsLeft;

    /// <summary>The end of the committed records at the first read of the current count, or none before that read.</summary>
    private Offset _countEnd = Offset.None;

    private enum LaneState
    {
        Idle,
        Reading,
    }

    public enum CountStates
    {
        Counted,
        Counting,
    }

    public CountStates CountState { get; private set; }

    public QueueCursor Cursor => cursor;

    /// <summary>The end of the committed records at the last count.</summary>
    public Offset End { get; private set; }

    /// <inheritdoc cref="IQueueStorage.Undecided"/>
    public long Undecided { get; private set; }

    /// <summary>True if the lane Count reads each new record, and not only when a request needs the count.</summary>
    private bool FollowsLog => cursor is ScanningCursor || settings is { MaxLength: >= 0, RejectsPublish: false };

    /// <summary>True if an estimate would break the order of priorities or the byte limit.</summary>
    private bool CountsAll => settings.MaxPriority > 0 || settings.MaxBytes >= 0;

    /// <summary>About this many bytes of records should wait in memory. Many queues start their reads at the same time, so a read that is
    /// ready must use the current value. Queues without consumers leave a part of the share to the others.</summary>
    private int LoadBytes => _hasConsumers ? (memory.IsExhausted ? MinBytes : ReadBytes) : (memory.HasSpare ? IdleBytes : MinBytes);

    /// <summary>A compressed batch is decompressed again for each part, so its parts are larger, unless memory is short.</summary>
    public static int PartOf(CompressionCodec codec, int bytes) =>
        codec is CompressionCodec.None || bytes < IdleBytes ? bytes : 2 * ReadBytes;

    /// <returns>False if the settings need another kind of cursor.</returns>
    public bool TryConfigure(QueueSettings changed)
    {
        if (ScanningCursor.IsNeeded(changed) && cursor is not ScanningCursor) return false;
        settings = changed;
        return true;
    }

    public void BeginCount()
    {
        CountState = CountStates.Counting;
        _readsLeft = CountsAll ? int.MaxValue : ReadsPerCount;
        _countEnd = Offset.None;
        _lanes[(int)QueueLane.Count] = LaneState.Idle;
        backlog.IsSearching = backlog.Levels.Length > 1;
    }

    /// <summary>Starts a read in each idle lane that needs one.</summary>
    public void Continue(bool hasConsumers)
    {
        _hasConsumers = hasConsumers;
        CountMemory();
        var loadBytes = LoadBytes;
        if (!backlog.Missing.IsNone) Begin(new(QueueLane.Reload, backlog.Missing, IdleBytes, Waits: false));
        if (_lanes[(int)QueueLane.Load] is LaneState.Idle && cursor.BeginLoad(loadBytes) is { IsNone: false } from)
            Begin(new(QueueLane.Load, from, cursor is FifoCursor ? loadBytes : ReadBytes, Waits: true));
        if (CountState is CountStates.Counting || FollowsLog)
            Begin(new(QueueLane.Count, cursor.Counted, ReadBytes, Waits: CountState is CountStates.Counted));
    }

    public void Pulled(QueueLane lane, IPulledRecords read)
    {
        _lanes[(int)lane] = LaneState.Idle;
        if (lane is QueueLane.Reload) Reload(read);
        else if (lane is QueueLane.Load) cursor.Load(read, LoadBytes);
        else Count(read);
    }

    /// <summary>A lane has seen the start of the log.</summary>
    /// <returns>The number of messages that the queue has lost, because they were deleted.</returns>
    public long SkipDeleted(QueueLane lane, Offset logStart)
    {
        var lost = cursor.SkipDeleted(logStart);
        if (lane is not QueueLane.Reload || backlog.Missing >= logStart) return lost;
        backlog.Reloaded[backlog.Missing] = null;
        backlog.Missing = Offset.None;
        return lost + 1;
    }

    /// <summary>The lane's read was cancelled, because records were deleted.</summary>
    public void Skipped(QueueLane lane) => _lanes[(int)lane] = LaneState.Idle;

    /// <summary>The consumers have had their turn, so the remaining reloaded records only save a later read.</summary>
    private void CountMemory()
    {
        var isShort = LoadBytes == MinBytes;
        if (isShort || !_hasConsumers) backlog.Trim();
        if (isShort && _reloadedBytes > 4 * MinBytes) backlog.Reloaded.Clear();
        if (backlog.Reloaded.Count == 0) _reloadedBytes = 0;
        memory.Add(backlog.MemoryBytes + _reloadedBytes - memory.HeldBytes);
        cursor.IsOverdrawn = memory.IsOverdrawn;
    }

    private void Begin(QueuePull read)
    {
        if (_lanes[(int)read.Lane] is LaneState.Reading) return;
        _lanes[(int)read.Lane] = LaneState.Reading;
        pull(read);
    }

    private void Count(IPulledRecords read)
    {
        End = read.LastStable;
        Undecided = read.HighWatermark - End;
        if (_countEnd.IsNone) _countEnd = End;
        cursor.Count(read, LoadBytes);
        if (CountState is CountStates.Counted || (cursor.Counted < _countEnd && --_readsLeft > 0)) return;
        CountState = CountStates.Counted;
        backlog.IsSearching = false;
    }

    private void Reload(IPulledRecords read)
    {
        Invariant.Holds(read.From == backlog.Missing);
        backlog.Reloaded.Clear();
        var reloader = new Reloader(backlog, Math.Min(LoadBytes, IdleBytes));
        if (read.VisitRecords(reloader) > backlog.Missing) backlog.Reloaded.TryAdd(backlog.Missing, null);
        _reloadedBytes = reloader.Bytes + ((long)backlog.Reloaded.Count * Backlog.RecordObjectBytes);
        backlog.Missing = Offset.None;
    }

    /// <summary>Copies the missing record and its neighbours, which often return together with it.</summary>
    private sealed class Reloader(Backlog backlog, int maxBytes) : IRecordVisitor
    {
        /// <summary>The size of the copies.</summary>
        public long Bytes { get; private set; }

        public bool TryTake(in RecordView record, CompressionCodec codec)
        {
            var bytes = Bytes + record.Length + RecordCopy.OverheadBytes;
            if (bytes > PartOf(codec, maxBytes) && record.Offset > backlog.Missing) return false;
            Bytes = bytes;
            backlog.Reloaded[record.Offset] = record.Copy();
            return true;
        }
    }
}
