using ActorBroker.Core.Shares;
using ActorBroker.Leading;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Shares;

/// <summary>Reads the log for the members of one share partition, for one member at a time, and watches the log's end for the members that
/// wait. Its owner is the <see cref="SharePartitionActor"/>.</summary>
internal sealed class ShareReads(
    ShareKey key, SharePartition partition, Leadership leadership, SharesEnvironment environment, SkippedOffsets.Reporter skipped,
    IActorRef owner)
{
    /// <summary>A member that wants more bytes sends the next request.</summary>
    private const int LongestReadBytes = 1 << 20;

    private readonly LocalReplica _replica = leadership.Log;
    private readonly PullLoop _reader = new(leadership, owner, environment.Positions.Time, skipped, partition.SkipDeleted);
    private readonly PullLoop _watcher = new(leadership, owner, environment.Positions.Time, skipped, partition.SkipDeleted);
    private readonly TimeToLive _timeToLive = new(partition);
    private readonly Queue<AcquireRecords> _acquires = new();
    private readonly WaitingMembers _waiting = new(key);

    /// <summary>The request for which <see cref="_reader"/> reads, and the offset at which the read began.</summary>
    private (AcquireRecords Acquire, Offset From)? _read;

    /// <summary>The offset at which <see cref="_watcher"/> waits for new records, or none if it does not wait.</summary>
    private Offset _watched = Offset.None;

    /// <summary>True if no member reads or waits.</summary>
    public bool IsIdle => _read is null && _waiting.IsEmpty;

    /// <summary>The owner must call <see cref="Continue"/> at this time, because the turn of a member ends.</summary>
    public TimeSpan? WakeAt => _waiting.IsEmpty ? null : _waiting.TurnEndsAt;

    private TimeSpan Now => environment.Time.MonotonicNow();

    public void Add(AcquireRecords acquire)
    {
        if (acquire.CanWait && _waiting.AreAheadOf(acquire.Member)) acquire.Complete(Acquisition.None);
        else _acquires.Enqueue(acquire);
    }

    public void Add(AwaitRecords wait) => _waiting.Add(wait);

    public void Remove(string member)
    {
        _waiting.Remove(member);
        foreach (var acquire in _acquires) acquire.IsCancelled |= acquire.Member == member;
        if (_read?.Acquire is { } current) current.IsCancelled |= current.Member == member;
    }

    /// <summary>Starts the read for the next member, and ends the waits of members if there are records.</summary>
    /// <param name="onlyCommitted">True if the group's isolation level is read_committed.</param>
    public void Continue(bool onlyCommitted)
    {
        while (_read is null && _acquires.TryDequeue(out var acquire)) Begin(acquire, onlyCommitted);
        _waiting.Expire(Now);
        if (!_waiting.IsEmpty && _waiting.TurnEndsAt is null) Watch(onlyCommitted);
    }

    /// <summary>A member retries by itself, so a read that fails is answered instead of retried.</summary>
    public void Receive(object message, bool onlyCommitted)
    {
        var read = _reader.Receive(message);
        if (read is PullResult.Skipped) ReadNextAvailable(onlyCommitted);
        else if (read is not PullResult.None) Found(read, onlyCommitted);
        else if (_watcher.Receive(message) is not PullResult.None and var watched) Grown(watched);
    }

    /// <summary>Answers all requests with the error, and releases the files.</summary>
    public void Stop(ErrorCode error)
    {
        foreach (var acquire in _acquires) acquire.Refuse(error);
        _waiting.CallAll();
        _read?.Acquire.Refuse(error);
        _reader.Dispose();
        _watcher.Dispose();
    }

    private void Begin(AcquireRecords acquire, bool onlyCommitted)
    {
        var from = acquire.IsCancelled ? Offset.None : partition.NextAvailable(Now);
        if (!from.IsNone && from < _replica.HighWatermark) Read(acquire, from, onlyCommitted);
        else
        {
            _waiting.EndTurn(acquire.Member);
            acquire.Complete(Acquisition.None);
        }
    }

    private void Read(AcquireRecords acquire, Offset from, bool onlyCommitted)
    {
        _read = (acquire, from);
        _reader.OnlyCommitted = onlyCommitted;
        _reader.Pull(from, Math.Clamp(acquire.MaxBytes, 0, LongestReadBytes), waits: false);
    }

    private void ReadNextAvailable(bool onlyCommitted)
    {
        var acquire = _read!.Value.Acquire;
        _read = null;
        Begin(acquire, onlyCommitted);
    }

    private void Found(PullResult result, bool onlyCommitted)
    {
        var (acquire, from) = _read!.Value;
        var answer = _reader.Answer; // Only Read starts the reader.
        var found = result is PullResult.Failed ? new(ClientErrorOf(answer.Error), default, [])
            : acquire.IsCancelled ? Acquisition.None
            : ShareBatches.Acquire(acquire, _reader, from, partition, _timeToLive, environment.Time, environment.Metadata.Clock);
        _read = null; // If the file can't be read, Stop answers the request.
        _reader.Dispose();

        // The batches may all be markers.
        var next = partition.NextAvailable(Now);
        if (found is { Error: ErrorCode.None, Records.Length: 0 } && !acquire.IsCancelled && next > from && next < _replica.HighWatermark)
        {
            Read(acquire, next, onlyCommitted);
            return;
        }

        _replica.Traffic.Consumed(
            found.Records.Sum(static records => records.LastOffset - records.FirstOffset + 1), found.Batches?.Length ?? 0);
        acquire.Complete(found);
        // If the member has left records, turns would only slow the other members down.
        var hasMore = !next.IsNone && next < (_reader.OnlyCommitted ? answer.LastStable : answer.HighWatermark);
        if (_waiting.EndTurn(acquire.Member) && hasMore) _waiting.CallAll();
    }

    private static ErrorCode ClientErrorOf(ErrorCode error) => error switch
    {
        // The member has named no leader epoch, so it does not expect the errors about an epoch.
        ErrorCode.FencedLeaderEpoch or ErrorCode.UnknownLeaderEpoch => ErrorCode.NotLeaderOrFollower,
        // The replica has withheld the records. Without an error, the fetch would wait for them, wake up at once, and spin.
        ErrorCode.None => ErrorCode.KafkaStorageError,
        _ => error,
    };

    private void Watch(bool onlyCommitted)
    {
        var next = partition.NextAvailable(Now);
        if (next.IsNone) return; // Too many records are in flight, until a member acknowledges some.

        // A new leader may not know yet that old records are committed. Then the members wait until its high watermark moves. With
        // read_committed, an open transaction may have old records too.
        if (next < partition.End && next < _replica.HighWatermark && !onlyCommitted) _waiting.CallAll();
        else if (_watched != next)
        {
            _watched = next;
            _watcher.OnlyCommitted = onlyCommitted;
            _watcher.Pull(next, maxBytes: 0, waits: true);
        }
    }

    private void Grown(PullResult result)
    {
        if (result is PullResult.Failed && _watcher.Answer.Error is ErrorCode.OffsetOutOfRange && _watched > _replica.HighWatermark)
            partition.LogEndsAt(_replica.HighWatermark);
        _watcher.Dispose();
        _watched = Offset.None;
        _waiting.CallFirst(Now);
    }
}
