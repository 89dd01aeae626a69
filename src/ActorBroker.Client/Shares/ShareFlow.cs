using System.Collections.Concurrent;
using System.Threading.Channels;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Shares;

/// <summary>A member of a share group whose records are answered in any order, so that a slow record holds up no others. It fetches while
/// fewer than a limit are open, and renews their locks. Any thread may read and answer.</summary>
internal sealed class ShareFlow
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>The flow prefetches as many records as were accepted within this time.</summary>
    private static readonly TimeSpan AheadTime = TimeSpan.FromMilliseconds(100);

    private readonly KafkaClient _client;
    private readonly TimeProvider _time;
    private readonly ShareReader _reader;
    private readonly int _maxOpen;
    private readonly TimeSpan _maxOpenTime;

    /// <summary>The pending answers. An entry without an answer means that the record was read.</summary>
    private readonly ConcurrentQueue<(AcquiredRange Range, AcknowledgeType? Answer)> _answers = [];

    /// <summary>The received records. The channel is bounded in effect, because each leader returns only as many as there was room
    /// for.</summary>
    private readonly Channel<AcquiredRange> _received = Channel.CreateUnbounded<AcquiredRange>();

    /// <summary>The records without an answer. Only <see cref="RunAsync"/> uses this dictionary and changes its records.</summary>
    private readonly Dictionary<AcquiredRange, (long? ReadAt, long RenewedAt)> _open = [];

    /// <summary>The times at which the last records were accepted, for at most <see cref="_maxAhead"/> records.</summary>
    private readonly Queue<long> _acceptedAt = [];
    private readonly int _maxAhead;
    private volatile Task? _closing;

    /// <param name="client">The client, which the flow disposes.</param>
    /// <param name="maxOpenTime">The flow fails if a record has no answer this long after it was read.</param>
    /// <param name="maxAhead">While records are accepted quickly, up to this many more may be open. Otherwise each
    /// <paramref name="maxOpen"/> records would wait for the replication of an acknowledgement.</param>
    public ShareFlow(KafkaClient client, ConsumerOptions options, string topic, int maxOpen, TimeSpan maxOpenTime, int maxAhead)
    {
        (_client, _time, _maxOpen, _maxOpenTime, _maxAhead) = (client, client.Options.Time, maxOpen, maxOpenTime, maxAhead);
        _reader = new(client, options, [topic]);
        Group = options.GroupId!;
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
            if (_received.Reader.TryRead(out var range))
            {
                _answers.Enqueue((range, null));
                return range;
            }
        return null;
    }

    /// <summary>Queues the answer for a record. Only the first answer counts.</summary>
    public void Answer(AcquiredRange range, AcknowledgeType answer)
    {
        if (answer == AcknowledgeType.Renew || Ended.IsCompleted) return;
        _answers.Enqueue((range, answer));
        _reader.Wake();
    }

    /// <summary>Releases the records that were not read, and leaves the group when the others have answers, or after the limit.</summary>
    public void Close(TimeSpan limit)
    {
        _closing ??= Task.Delay(limit, _time);
        _reader.Wake();
    }

    private async Task<Exception?> RunAsync()
    {
        await using var client = _client.ConfigureAwait(false);
        await using var reader = _reader.ConfigureAwait(false);
        using var checks = _time.CreateTimer(_ => _reader.Wake(), null, CheckInterval, CheckInterval);
        try
        {
            for (var checkedAt = _time.GetTimestamp(); ;)
            {
                var closing = _closing;
                if (closing is not null) ReleaseUnread();
                while (_acceptedAt.TryPeek(out var accepted) && _time.GetElapsedTime(accepted) > AheadTime) _acceptedAt.Dequeue();
                TakeAnswers();
                if (closing is not null && (_open.Count == 0 || closing.IsCompleted)) return null;
                if (_time.GetElapsedTime(checkedAt) >= CheckInterval / 2) Renew(checkedAt = _time.GetTimestamp());
                var room = closing is null ? Math.Max(0, _maxOpen + _acceptedAt.Count - _open.Count) : 0;
                foreach (var range in await _reader.PollAsync(room, CancellationToken.None).ConfigureAwait(false))
                {
                    _open[range] = (null, _time.GetTimestamp());
                    if (!_received.Writer.TryWrite(range)) _answers.Enqueue((range, AcknowledgeType.Release));
                }
            }
        }
        catch (Exception e) // The owner reports the error.
        {
            ReleaseUnread();
            TakeAnswers();
            return e;
        }
    }

    private void ReleaseUnread()
    {
        _received.Writer.TryComplete();
        while (_received.Reader.TryRead(out var range)) _answers.Enqueue((range, AcknowledgeType.Release));
    }

    private void TakeAnswers()
    {
        while (_answers.TryDequeue(out var next))
        {
            if (!_open.Remove(next.Range, out var times)) continue;
            if (next.Answer is null) _open[next.Range] = times with { ReadAt = _time.GetTimestamp() };
            else next.Range.Answer = next.Answer;
            if (next.Answer != AcknowledgeType.Accept) continue;
            _acceptedAt.Enqueue(_time.GetTimestamp());
            if (_acceptedAt.Count > _maxAhead) _acceptedAt.Dequeue();
        }
    }

    /// <summary>Renews a lock after a third of its time, so that a slow request does not let it expire.</summary>
    private void Renew(long now)
    {
        foreach (var (range, (readAt, renewedAt)) in _open)
        {
            if (readAt is not null && _time.GetElapsedTime(readAt.Value, now) > _maxOpenTime)
                throw new TimeoutException(
                    $"The record of {range.Record!.Partition} at offset {range.First} has no answer after {_maxOpenTime}. "
                    + "Accept, release or reject each record, also one that a stream drops");
            if (_time.GetElapsedTime(renewedAt, now) < _reader.LockDuration / 3) continue;
            range.Answer = AcknowledgeType.Renew;
            _open[range] = (readAt, now);
        }
    }
}
