using System.Collections.Concurrent;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Shares;
using ActorBroker.Messages;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Gateway.Subscriptions;

/// <summary>A member of a share group. It acquires as many records as the subscriber has credit for, and more when all are confirmed.
/// Meanwhile it renews their locks.</summary>
/// <remarks>The reader allows one caller at a time. So acknowledgements run in sequence, and the reader receives only after the last
/// acknowledgement of a batch.</remarks>
/// <param name="client">The source disposes it.</param>
internal sealed class ShareSource(KafkaClient client, SubscribeRequest request) : IRecordSource
{
    private readonly ShareReader _reader = new(client, PeerClients.Consuming with { GroupId = request.Group }, [request.Topic]);

    /// <summary>The answers that wait for the next acknowledgement, because the running one may still change its records.</summary>
    private readonly ConcurrentQueue<(AcquiredRange Range, AcknowledgeType Answer)> _answers = [];

    /// <summary>The records that other leaders have returned while the subscriber had a batch.</summary>
    private readonly Queue<List<AcquiredRange>> _ahead = [];
    private long _renewedAt = client.Options.Time.GetTimestamp();
    private Queue<AcquiredRange> _received = [];
    private Task<List<AcquiredRange>>? _receiving;
    private TaskCompletionSource _allSettled = new();
    private Task _acknowledged = Task.CompletedTask;
    private int _unsettled;
    private bool _hasAnswers;

    /// <summary>Why an acknowledgement has failed since the last commit. The group delivers its records again.</summary>
    private Exception? _refusal;

    public Task JoinedAsync(CancellationToken cancellation) => _reader.Joined.WaitAsync(cancellation);

    public bool TryTake(out TakenRecord taken)
    {
        if (_receiving is { IsCompletedSuccessfully: true, Result: var batch })
        {
            _receiving = null;
            _received = new(batch);
            _unsettled = batch.Count;
            _allSettled = new();
        }

        taken = _received.TryDequeue(out var range) ? new(range.Record!, range) : default;
        return range is not null;
    }

    public Task WaitAsync(CancellationToken cancellation) =>
        _unsettled > 0 ? _allSettled.Task.WaitAsync(cancellation) : _receiving = ReceiveAsync(Acknowledge(), cancellation);

    public void Settle(TakenRecord taken, Outcome outcome)
    {
        _answers.Enqueue((taken.Acquired!, outcome switch
        {
            Outcome.Release => AcknowledgeType.Release,
            Outcome.Reject => AcknowledgeType.Reject,
            _ => AcknowledgeType.Accept,
        }));
        _hasAnswers = true;
        if (--_unsettled == 0) _allSettled.SetResult();
    }

    /// <summary>Sends the answers so far. It renews the other locks after a third of their time, so that only the subscription's
    /// ConfirmTimeout limits a subscriber.</summary>
    public void Tick()
    {
        var time = client.Options.Time;
        var renews = _unsettled > 0 && _acknowledged.IsCompleted && time.GetElapsedTime(_renewedAt) >= _reader.LockDuration / 3;
        if (renews) _renewedAt = time.GetTimestamp();
        Acknowledge(renews);
    }

    public async Task CommitAsync(CancellationToken cancellation)
    {
        await Acknowledge().WaitAsync(cancellation).ConfigureAwait(false);
        if (Interlocked.Exchange(ref _refusal, null) is not { } refusal) return;
        // The failure is not retriable, because a retry of the commit would succeed without storing these answers.
        throw Failures.From(refusal) is { } known
            ? Failures.Of(known.Error, $"{known.Message} The group will redeliver the records.")
            : refusal;
    }

    public async ValueTask DisposeAsync()
    {
        await Acknowledge().ConfigureAwait(false);
        await _reader.DisposeAsync().ConfigureAwait(false);
        await client.DisposeAsync().ConfigureAwait(false);
    }

    private Task Acknowledge(bool renews = false)
    {
        if (_hasAnswers || renews)
        {
            _hasAnswers = false;
            _acknowledged = AcknowledgeAsync(_acknowledged, renews);
        }

        return _acknowledged;
    }

    private async Task AcknowledgeAsync(Task earlier, bool renews)
    {
        await earlier.ConfigureAwait(false);
        while (_answers.TryDequeue(out var next)) next.Range.Answer = next.Answer;
        try
        {
            if (renews) await RenewAsync().ConfigureAwait(false);
            await _reader.AcknowledgeAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e) // The next commit reports the failure.
        {
            _refusal = e;
        }
    }

    private async Task RenewAsync()
    {
        while (await _reader.TakeArrivedAsync().ConfigureAwait(false) is { } batch)
            if (batch.Count > 0) _ahead.Enqueue(batch);
        foreach (var range in _reader.Held) range.Answer ??= AcknowledgeType.Renew;
    }

    private async Task<List<AcquiredRange>> ReceiveAsync(Task acknowledged, CancellationToken cancellation)
    {
        await acknowledged.ConfigureAwait(false);
        return _ahead.TryDequeue(out var batch) ? batch : await _reader.ReceiveAsync(request.Credit, cancellation).ConfigureAwait(false);
    }
}
