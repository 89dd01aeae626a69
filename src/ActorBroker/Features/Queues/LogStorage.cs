using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Quotas;
using ActorBroker.Leading;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Threads;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Queues;

/// <summary>
/// The storage of a durable queue: its topic holds the messages, and the position store holds its <see cref="QueuePosition"/>. It runs the
/// <see cref="QueueReads"/> once that position is loaded.
/// </summary>
internal sealed class LogStorage : IQueueStorage, IPositionOwner
{
    /// <summary>No consumer waits for its acknowledgement, so those of this time share one write.</summary>
    private static readonly TimeSpan StoreDelay = TimeSpan.FromMilliseconds(10);

    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    /// <summary>Nothing tells a queue when the other queues of its user have freed memory.</summary>
    private static readonly TimeSpan MemoryCheckInterval = TimeSpan.FromSeconds(1);

    private readonly Backlog _backlog;
    private readonly Leadership _leadership;
    private readonly IActorRef _owner;
    private readonly PositionStore _store;
    private readonly PositionClient _position;
    private readonly MemoryAccount _memory;
    private readonly ActorTimer _storeDelay;
    private readonly ActorTimer _memoryCheck;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly string _displayName;

    /// <summary>The pull loop of each <see cref="QueueLane"/>.</summary>
    private readonly PullLoop[] _lanes;

    /// <summary>Each action is called when its version of the position is stored.</summary>
    private readonly Queue<(long Version, Action Stored)> _awaiting = new();

    private QueueSettings _settings;

    /// <summary>Null until the position is loaded, as is <see cref="_reads"/>.</summary>
    private QueuePosition? _progress;
    private QueueReads? _reads;

    /// <summary>True if the changes are written as soon as no write is in flight.</summary>
    private bool _isWriteDue;

    /// <summary>The version of the metadata from which the limit of unfinished messages was computed.</summary>
    private long _limitVersion = -1;

    /// <summary>The time before which the limit of unfinished messages is not logged again.</summary>
    private TimeSpan _logsLimitAt = TimeSpan.MinValue;

    /// <param name="readAhead">The pool that pays for the backlog.</param>
    public LogStorage(
        QueueImage queue, Backlog backlog, Leadership leadership, PositionStore positions, MemoryPool readAhead, IActorRef owner,
        ILogger log)
    {
        _settings = queue.Settings;
        _backlog = backlog;
        _leadership = leadership;
        _owner = owner;
        _store = positions;
        _time = positions.Time;
        _log = log;
        _displayName = queue.DisplayName();
        _position = new(new(OwnerKind.Queue, "", queue.Id, 0), leadership, positions, owner, this);
        _memory = readAhead.Open(queue.User);
        _storeDelay = new(positions.Time, owner);
        _memoryCheck = new(positions.Time, owner);
        var skipped = positions.Skipped.ReporterFor(ConsumerKind.Queue, _displayName, leadership.Log.Partition);
        _lanes = Array.ConvertAll(
            Enum.GetValues<QueueLane>(),
            lane => new PullLoop(leadership, owner, positions.Time, skipped, logStart => _reads!.SkipDeleted(lane, logStart))
            {
                // A returned message was committed when it was loaded.
                OnlyCommitted = lane is not QueueLane.Reload,
            });
        _position.Load();
    }

    public bool IsOpen => _reads is not null;

    public bool IsRestored { get; private set; }

    public bool IsCounted => _reads!.CountState is QueueReads.CountStates.Counted;

    public long Uncounted => _reads!.Cursor.UncountedBefore(_reads.End);

    public long Undecided => _reads!.Undecided;

    public bool HasMore => _reads!.Cursor.HasUnloaded(_reads.End) && _reads.Cursor.HasRoom;

    /// <summary>Any thread may call this method.</summary>
    public long OffsetsAfterCount() => _reads is { } reads ? Math.Max(_leadership.Log.HighWatermark - reads.Cursor.Counted, 0) : 0;

    /// <summary>Applies the settings of another policy.</summary>
    /// <returns>False if the queue must measure its backlog for them. It then stores its position and starts again.</returns>
    public bool TryConfigure(QueueSettings changed)
    {
        _settings = changed;
        if (_reads is null || _reads.TryConfigure(changed)) return true;
        WhenStored(((IPositionOwner)this).Resign);
        return false;
    }

    public void BeginCount() => _reads!.BeginCount();

    /// <summary>Publishers append to the topic themselves.</summary>
    public AddResult Add(RecordCopy record, bool isDeadLetter) => AddResult.TooLarge;

    public void Purge() => _reads!.Cursor.SkipTo(_reads.End);

    public void WhenStored(Action stored)
    {
        _reads!.Cursor.UpdatePosition();
        _awaiting.Enqueue((_progress!.Version, stored));
    }

    public void Receive(object message)
    {
        if (_position.Receive(message) || _memoryCheck.Fires(message)) return;
        _isWriteDue |= _storeDelay.Fires(message);
        for (var lane = QueueLane.Reload; lane <= QueueLane.Count; lane++)
        {
            var result = _lanes[(int)lane].Receive(message);
            if (result is PullResult.Ready) Pulled(lane);
            else if (result is PullResult.Skipped) _reads!.Skipped(lane);
        }
    }

    public void Continue(bool hasConsumers)
    {
        if (_reads is null) return;
        UpdateLimit(_reads.Cursor);
        _reads.Cursor.UpdatePosition();
        _reads.Continue(hasConsumers);
        if (_reads.Cursor.WaitsForMemory) _memoryCheck.FireWithin(MemoryCheckInterval);
        if (!_reads.Cursor.HasRoom) ReportLimit(_reads.Cursor);
        while (_awaiting.TryPeek(out var next) && next.Version <= _position.StoredVersion) _awaiting.Dequeue().Stored();
        if (!_position.CanStore || _progress!.Version == _position.StoredVersion) return;
        if (_isWriteDue || _awaiting.Count > 0) _position.Store(TimeSpan.Zero);
        else _storeDelay.FireWithin(StoreDelay);
        _isWriteDue = false;
    }

    public void Dispose()
    {
        foreach (var lane in _lanes) lane.Dispose();
        _position.Dispose();
        _storeDelay.Dispose();
        _memoryCheck.Dispose();
        _memory.Dispose();
    }

    IPositionSource IPositionOwner.Open(LoadedPosition position)
    {
        IsRestored = !position.IsNew;
        _progress = new(position, _backlog.Levels.Length);
        var cursor = QueueCursor.For(_settings, _progress, _backlog, position.DeliveredEnd);
        _reads = new(_settings, cursor, _backlog, _memory, read => _lanes[(int)read.Lane].Pull(read.From, read.MaxBytes, read.Waits));
        if (_backlog.Levels.Length > 1) _reads.BeginCount(); // The first message may be anywhere in the log.
        return _progress;
    }

    /// <summary>The runner starts the next actor after a pause, if this broker still leads.</summary>
    void IPositionOwner.Resign() => _owner.Tell(PoisonPill.Instance, ActorRefs.NoSender);

    private void UpdateLimit(QueueCursor cursor)
    {
        var image = _store.Image;
        if (image.Version == _limitVersion) return;
        _limitVersion = image.Version;
        cursor.MaxInFlight = InFlightLimit.For(_store.MaxBatchBytes);
    }

    private void ReportLimit(QueueCursor cursor)
    {
        var now = _time.MonotonicNow();
        if (now < _logsLimitAt) return;
        _logsLimitAt = now + LogInterval;
        if (cursor.WaitsForMemory) _memory.ReportLimit();
        else Log.TooManyUnfinished(_log, _displayName, cursor.MaxInFlight, _backlog.DeadLetters);
    }

    private void Pulled(QueueLane lane)
    {
        var cursor = _reads!.Cursor;
        var messages = cursor.LoadedMessages;
        var bytes = cursor.LoadedBytes;
        _reads.Pulled(lane, _lanes[(int)lane]);
        _lanes[(int)lane].Dispose();
        if (cursor.LoadedBytes > bytes)
            _leadership.Log.Traffic.Consumed(cursor.LoadedMessages - messages, (int)(cursor.LoadedBytes - bytes));
    }
}
