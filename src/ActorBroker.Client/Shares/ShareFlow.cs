using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Shares;

/// <summary>
/// A share group member whose records can be acknowledged in any order, so a slow record does not block the others. It fetches while the
/// number of outstanding records is below a limit, and renews their locks. Thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer or wait handle, and Close cancels it.")]
internal sealed class ShareFlow
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>The flow prefetches as many records as were accepted within this time.</summary>
    private static readonly TimeSpan AheadTime = TimeSpan.FromMilliseconds(100);

    private readonly KafkaClient _client;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly string _topic;
    private readonly ShareReader _reader;
    private readonly ShareWorkerOptions _workers;
    private readonly ConcurrentQueue<(AcquiredRange Range, AcknowledgeType Answer)> _answers = [];

    /// <summary>The failed records whose backoff is over.</summary>
    private readonly ConcurrentQueue<AcquiredRange> _retries = [];

    /// <summary>Ends all backoffs when the flow closes or fails.</summary>
    private readonly CancellationTokenSource _ending = new();

    /// <summary>The received records. The channel is bounded in effect, because each leader returns only as many as there was room
    /// for.</summary>
    private readonly Channel<AcquiredRange> _received = Channel.CreateUnbounded<AcquiredRange>();

    /// <summary>The records without an answer, each with the time at which its lock was acquired or renewed. Only <see cref="RunAsync"/>
    /// uses this dictionary.</summary>
    private readonly Dictionary<AcquiredRange, long> _open = [];

    /// <summary>The times at which the last records were accepted, for at most <see cref="ShareWorkerOptions.MaxPrefetch"/> records. So
    /// many more records may be open, or else each round of the workers would wait for the replication of an acknowledgement.</summary>
    private readonly Queue<long> _acceptedAt = [];

    /// <summary>The number of open records that wait for their next attempt.</summary>
    private int _backingOff;
    private volatile Task? _closing;

    /// <summary>Whether failing records fill all room, so that the member acquires no records until one of them succeeds.</summary>
    private volatile bool _isBlocked;

    /// <param name="client">The client, which the flow disposes.</param>
    public ShareFlow(KafkaClient client, ConsumerOptions options, string topic, ShareWorkerOptions workers)
    {
        _client = client;
        _time = client.Options.Time;
        _log = client.Options.Logging.CreateLogger<ShareFlow>();
        _topic = topic;
        _workers = workers;
        _reader = new(client, options, [topic]);
        Group = options.GroupId!; // The reader has rejected options without a group.
        Ended = Task.Run(RunAsync);
    }

    public string Group { get; }

    /// <summary>Completes when the member has left its group, with the error that ended the flow, or null after
    /// <see cref="Close"/>.</summary>
    public Task<Exception?> Ended { get; }

    /// <returns>The next record, or null if the flow has ended or is closing.</returns>
    public async ValueTask<AcquiredRange?> ReadAsync(CancellationToken cancellation)
    {
        while (await _received.Reader.WaitToReadAsync(cancellation).ConfigureAwait(false))
            if (_received.Reader.TryRead(out var range)) return range;
        return null;
    }

    /// <summary>Queues the answer for a record. Only the first answer counts.</summary>
    public void Answer(AcquiredRange range, AcknowledgeType answer)
    {
        if (Ended.IsCompleted) return;
        _answers.Enqueue((range, answer));
        _reader.Wake();
    }

    /// <summary>Returns a failed record from <see cref="ReadAsync"/> again after a delay. The member keeps its lock, because a release
    /// would count against the group's delivery limit.</summary>
    public void Retry(AcquiredRange range, TimeSpan delay)
    {
        Interlocked.Increment(ref _backingOff);
        _reader.Wake();
        _ = BackOffAsync(range, delay); // It does not throw.
    }

    /// <summary>Releases the records that were not read, and leaves the group when the others have answers, or after the limit.</summary>
    public void Close(TimeSpan limit)
    {
        _closing ??= Task.Delay(limit, _time);
        _ending.Cancel();
        _reader.Wake();
    }

    /// <summary>Returns each assigned partition, and whether failing records keep the member from reading it.</summary>
    public IEnumerable<(TopicPartition Partition, bool IsBlocked)> BlockedStates() =>
        _reader.Assigned.Select(assigned => (new TopicPartition(_topic, assigned.Partition), _isBlocked));

    private async Task BackOffAsync(AcquiredRange range, TimeSpan delay)
    {
        await Task.Delay(delay, _time, _ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _retries.Enqueue(range);
        _reader.Wake();
    }

    private async Task<Exception?> RunAsync()
    {
        await using var client = _client.ConfigureAwait(false);
        await using var reader = _reader.ConfigureAwait(false);
        using var checks = _time.CreateTimer(_ => _reader.Wake(), null, CheckInterval, CheckInterval);
        ConsumerMetrics.Add(this);
        try
        {
            for (var checkedAt = _time.GetTimestamp(); ;)
            {
                var closing = _closing;
                if (closing is not null) ReleaseUnread();
                while (_acceptedAt.TryPeek(out var accepted) && _time.GetElapsedTime(accepted) > AheadTime) _acceptedAt.Dequeue();
                TakeRetries();
                TakeAnswers();
                if (closing is not null && (_open.Count == 0 || closing.IsCompleted)) return null;
                if (_time.GetElapsedTime(checkedAt) >= CheckInterval / 2) Renew(checkedAt = _time.GetTimestamp());
                if (closing is null && (_isBlocked || Volatile.Read(ref _backingOff) > 0)) UpdateBlocked();
                var maxOpen = _workers.Workers + _acceptedAt.Count + Math.Min(Volatile.Read(ref _backingOff), _workers.MaxWaitingRecords);
                var room = closing is null ? Math.Max(0, maxOpen - _open.Count) : 0;
                foreach (var range in await _reader.PollAsync(room, CancellationToken.None).ConfigureAwait(false))
                {
                    _open[range] = _time.GetTimestamp();
                    if (!_received.Writer.TryWrite(range)) _answers.Enqueue((range, AcknowledgeType.Release));
                }
            }
        }
        catch (Exception e) // The owner reports the error.
        {
            await _ending.CancelAsync().ConfigureAwait(false);
            ReleaseUnread();
            TakeAnswers();
            return e;
        }
        finally
        {
            ConsumerMetrics.Remove(this);
        }
    }

    /// <summary>A failing record counts during its next attempt too, so that the state does not change with each retry.</summary>
    private void UpdateBlocked()
    {
        var failing = 0;
        foreach (var range in _open.Keys)
            if (range.Failure is not null) failing++;
        var isBlocked = failing - _workers.Workers >= _workers.MaxWaitingRecords;
        if (isBlocked == _isBlocked) return;
        if (isBlocked) Log.ShareBlocked(_log, _topic, Group, failing);
        else Log.ShareUnblocked(_log, _topic, Group);
        _isBlocked = isBlocked;
    }

    private void ReleaseUnread()
    {
        _received.Writer.TryComplete();
        while (_received.Reader.TryRead(out var range)) _answers.Enqueue((range, AcknowledgeType.Release));
    }

    /// <summary>A record whose lock is lost is not retried here, because the group delivers it again.</summary>
    private void TakeRetries()
    {
        while (_retries.TryDequeue(out var range))
        {
            Interlocked.Decrement(ref _backingOff);
            var isQueued = !_ending.IsCancellationRequested && _reader.HoldsLock(range) && _received.Writer.TryWrite(range);
            if (!isQueued) _answers.Enqueue((range, AcknowledgeType.Release));
        }
    }

    private void TakeAnswers()
    {
        while (_answers.TryDequeue(out var next))
        {
            if (!_open.Remove(next.Range)) continue;
            next.Range.Answer = next.Answer;
            if (next.Answer != AcknowledgeType.Accept) continue;
            _acceptedAt.Enqueue(_time.GetTimestamp());
            if (_acceptedAt.Count > _workers.MaxPrefetch) _acceptedAt.Dequeue();
        }
    }

    /// <summary>Renews a lock after a third of its time, so that a slow request does not let it expire.</summary>
    private void Renew(long now)
    {
        foreach (var (range, renewedAt) in _open)
        {
            if (_time.GetElapsedTime(renewedAt, now) < _reader.LockDuration / 3) continue;
            range.Answer = AcknowledgeType.Renew;
            _open[range] = now;
        }
    }
}
