using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Shares;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Shares;
using ActorBroker.Threads;
using Akka.Actor;
using static ActorBroker.Shares.ShareMessages;

namespace ActorBroker.Queues;

/// <summary>The storage of a durable queue: its topic has the messages, and its share group's state says which are finished. It opens in
/// two steps: it reads that state, and then finds where the records end that the state can describe.</summary>
internal sealed class LogStorage : IQueueStorage
{
    /// <summary>No consumer waits for its acknowledgement, so those of this time share one write.</summary>
    private static readonly TimeSpan StoreDelay = TimeSpan.FromMilliseconds(10);

    private readonly Backlog _backlog;
    private readonly Leadership _leadership;
    private readonly IActorRef _owner;
    private readonly ShareLeader _leader;
    private readonly ShareStore _store;
    private readonly Alarm _retry, _write;
    private readonly Func<QueueCursor, QueueReads> _readsOf;
    private QueueReads? _reads;

    /// <summary>The leader epoch in which the queue ran last, and the end of the records up to that epoch.</summary>
    private (Epoch Epoch, Offset End) _previous;
    private long _writtenVersion;
    private bool _isWriteDue;

    public LogStorage(
        QueueImage queue, Backlog backlog, Leadership leadership, LocalQueues queues, SharesEnvironment shares, IActorRef owner)
    {
        var time = queues.Parts.Environment.ClientTime;
        (_backlog, _leadership, _owner, _leader) = (backlog, leadership, owner, new(leadership.Epoch));
        (_retry, _write) = (new(time, owner), new(time, owner));
        _store = new(new(queue.Group, queue.Id, 0), leadership, shares, queues.Shares.Coordinators, owner, RetryAfter);
        _readsOf = cursor => new(queue, cursor, backlog, leadership, queues, owner);
        _leader.Requested(startsAtOldest: true);
        _leader.Retry();
    }

    public bool IsOpen => _reads is not null;

    public bool IsRestored { get; private set; } = true;

    public bool IsCounted => _reads!.IsCounted;

    /// <remarks>A new leader may not know yet that the previous leader's records are committed, but the queue is not empty.</remarks>
    public long Uncounted => _leader.Partition.CountUnfinished(_reads!.Cursor.Counted, Offset.Max(_reads.End, _previous.End));

    public long Undecided => _reads!.Undecided;

    public bool HasMore => _reads!.Cursor.Next < _reads.End && _reads.Cursor.HasRoom;

    /// <summary>Any thread may call this method.</summary>
    public long OffsetsAfterCount() => _reads is { } reads ? Math.Max(_leadership.Log.HighWatermark - reads.Cursor.Counted, 0) : 0;

    public void BeginCount() => _reads!.BeginCount();

    /// <summary>Publishers append to the topic themselves.</summary>
    public bool TryAdd(RecordCopy record) => false;

    public void Purge() => _reads!.Purge();

    public void WhenStored(Action stored)
    {
        _reads!.Cursor.Finish();
        _leader.Acknowledge(QueueCursor.Member, [], stored, TimeSpan.Zero);
        _isWriteDue = true;
    }

    public void Receive(object message)
    {
        switch (message)
        {
            case StateRead read when _leader.Phase is ShareLeader.Phases.Starting:
                _previous.Epoch = read.State?.LeaderEpoch is { IsNone: false } epoch ? epoch : _leadership.Epoch;
                _leader.StateRead(read.Error, read.State, QueueCursor.Settings, TimeSpan.Zero);
                break;
            case StateWritten written: _leader.StateWritten(written.Error, written.Id); break;
            case Replica.EpochEndFound { End.EndOffset.IsNone: false } found: Open(found.End.EndOffset); break;
            case Replica.EpochEndFound: Restart(); break;
            case Alarm when _retry.Rings(message):
                _leader.Retry();
                _isWriteDue = true;
                break;
            case Alarm when _write.Rings(message): _isWriteDue = true; break;
            default: _reads?.Receive(message); break;
        }
    }

    public void Continue(bool hasConsumers)
    {
        if (_reads is not null)
        {
            _reads.Cursor.Finish();
            _reads.Continue(hasConsumers);
            if (_isWriteDue && _leader.Phase is ShareLeader.Phases.Stored)
            {
                (_isWriteDue, _writtenVersion) = (false, _leader.Partition.Version);
                _leader.Continue(TimeSpan.Zero);
            }

            if (!_isWriteDue && _writtenVersion != _leader.Partition.Version) _write.RingWithin(StoreDelay);
        }

        while (_leader.Effects.TryDequeue(out var effect)) Run(effect);
    }

    public void Dispose()
    {
        _reads?.Dispose();
        _retry.Dispose();
        _write.Dispose();
    }

    private void Run(ShareEffect effect)
    {
        switch (effect)
        {
            case ShareEffect.FindStart:
                IsRestored = false;
                _leader.StartFound(ErrorCode.None, Offset.Zero);
                break;
            case ShareEffect.Started:
                _leadership.Log.Actor.Tell(new Replica.FindEpochEnd(_previous.Epoch, _leadership.Epoch), _owner);
                break;
            case ShareEffect.Answer(Action stored, _): stored(); break;
            case ShareEffect.Resign: Restart(); break;
            default: _store.Run(effect); break;
        }
    }

    private void Open(Offset previousEnd)
    {
        // An unclean election or a power cut can lose finished records. New records then have their offsets, and are not finished.
        _leader.Partition.LogEndsAt(previousEnd);
        (_previous.End, _isWriteDue) = (IsRestored ? previousEnd : Offset.Zero, true);
        _reads = _readsOf(new(_leader.Partition, _backlog, _previous.End));
    }

    /// <summary>The runner starts the next actor after a pause, if this broker still leads.</summary>
    private void Restart() => _owner.Tell(PoisonPill.Instance, ActorRefs.NoSender);

    private void RetryAfter(TimeSpan? delay)
    {
        _retry.Dispose();
        if (delay is { } after) _retry.RingWithin(after);
    }
}
