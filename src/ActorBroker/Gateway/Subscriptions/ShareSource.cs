using ActorBroker.Client.Connections;
using ActorBroker.Client.Shares;
using ActorBroker.Messages;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Gateway.Subscriptions;

/// <summary>A member of a share group. It acquires as many records as the subscriber has credit, and the next ones when all are
/// confirmed.</summary>
/// <remarks>The reader allows one caller at a time. So acknowledgements follow each other, and the reader receives only after the last one
/// of a batch.</remarks>
/// <param name="client">The source disposes it.</param>
internal sealed class ShareSource(KafkaClient client, SubscribeRequest request) : IRecordSource
{
    private readonly ShareReader _reader = new(client, PeerClients.Consuming with { GroupId = request.Group }, [request.Topic]);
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
            (_receiving, _received, _unsettled, _allSettled) = (null, new(batch), batch.Count, new());
        taken = _received.TryDequeue(out var range) ? new(range.Record!, range) : default;
        return range is not null;
    }

    public Task WaitAsync(CancellationToken cancellation) =>
        _unsettled > 0 ? _allSettled.Task.WaitAsync(cancellation) : _receiving = ReceiveAsync(Acknowledge(), cancellation);

    public void Settle(TakenRecord taken, Outcome outcome)
    {
        taken.Acquired!.Answer = outcome switch
        {
            Outcome.Release => AcknowledgeType.Release,
            Outcome.Reject => AcknowledgeType.Reject,
            _ => AcknowledgeType.Accept,
        };
        _hasAnswers = true;
        if (--_unsettled == 0) _allSettled.SetResult();
    }

    /// <summary>Otherwise one slow record would let the locks of the confirmed ones expire.</summary>
    public void Tick() => Acknowledge();

    public async Task CommitAsync(CancellationToken cancellation)
    {
        await Acknowledge().WaitAsync(cancellation).ConfigureAwait(false);
        if (Interlocked.Exchange(ref _refusal, null) is not { } refusal) return;
        // A repetition of the commit would succeed without storing these answers.
        throw Failures.From(refusal) is { } known
            ? Failures.Of(known.Error, $"{known.Message} The group delivers records again.")
            : refusal;
    }

    public async ValueTask DisposeAsync()
    {
        await _acknowledged.ConfigureAwait(false);
        await _reader.DisposeAsync().ConfigureAwait(false);
        await client.DisposeAsync().ConfigureAwait(false);
    }

    private Task Acknowledge()
    {
        if (_hasAnswers) (_hasAnswers, _acknowledged) = (false, AcknowledgeAsync(_acknowledged));
        return _acknowledged;
    }

    private async Task AcknowledgeAsync(Task earlier)
    {
        await earlier.ConfigureAwait(false);
        try
        {
            await _reader.AcknowledgeAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e) // The next commit reports it.
        {
            _refusal = e;
        }
    }

    private async Task<List<AcquiredRange>> ReceiveAsync(Task acknowledged, CancellationToken cancellation)
    {
        await acknowledged.ConfigureAwait(false);
        return await _reader.ReceiveAsync(request.Credit, cancellation).ConfigureAwait(false);
    }
}
