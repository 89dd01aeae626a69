using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Messages;

namespace ActorBroker.Gateway.Subscriptions;

/// <summary>A member of a consumer group. It gives up a partition when the subscriber has confirmed its records.</summary>
internal sealed class ConsumerSource : IRecordSource
{
    private readonly KafkaClient _client;
    private readonly RecordConsumer _consumer;
    private FetchedRecords? _reading;

    /// <param name="client">The source disposes it.</param>
    public ConsumerSource(KafkaClient client, Subscribe request)
    {
        var defaults = PeerClients.Consuming;
        _client = client;
        _consumer = new(client, defaults with
        {
            GroupId = request.Group,
            RemoteAssignor = request.Assignor == Assignor.Default ? null : request.Assignor.ToString().ToLowerInvariant(),
            OffsetReset = request.StartAt switch
            {
                StartAt.Earliest => OffsetReset.Earliest,
                StartAt.Latest => OffsetReset.Latest,
                _ => defaults.OffsetReset,
            },
            // The subscription's own limit must expire first, because the subscriber is notified of that limit.
            MaxPollInterval = defaults.MaxPollInterval + request.ConfirmTimeout,
        });
        _consumer.Subscribe([request.Topic]);
    }

    public Task JoinedAsync(CancellationToken cancellation) => _consumer.JoinedAsync(cancellation);

    public bool TryTake(out TakenRecord taken)
    {
        taken = default;
        while (_reading?.MoveNext() != true)
        {
            _reading = null; // The consumer disposes these records, also if it throws.
            if (!_consumer.TryNext(out _reading)) return false;
        }
        taken = new(ConsumedRecord.Copy(_reading));
        _reading.Accept(taken.Record.Offset);
        _consumer.Partitions.Track(_reading, taken.Record.Offset);
        return true;
    }

    public Task WaitAsync(CancellationToken cancellation) => _consumer.Partitions.IsReadable.WaitAsync(cancellation).AsTask();

    public void Settle(TakenRecord taken, Outcome outcome) => _consumer.Partitions.Finish(taken.Record.Partition, taken.Record.Offset);

    public void Tick()
    {
        // The consumer commits by its own timer.
    }

    public Task CommitAsync(CancellationToken cancellation) =>
        _consumer.CommitAsync(partition => RecordConsumer.Newer(partition, partition.Committable), cancellation);

    public async ValueTask DisposeAsync()
    {
        _consumer.Partitions.EndTracking(); // A revocation must not wait for records that are never confirmed.
        await _consumer.DisposeAsync().ConfigureAwait(false);
        await _client.DisposeAsync().ConfigureAwait(false);
    }
}
