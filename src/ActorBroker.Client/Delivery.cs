using ActorBroker.Client.Producing;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>A record that the producer has added to a batch. Its result is known when the batch is acknowledged.</summary>
public readonly struct Delivery
{
    private readonly ProducerBatch? _batch;
    private readonly int _index;

    internal Delivery(ProducerBatch batch, int index)
    {
        _batch = batch;
        _index = index;
    }

    /// <summary>The partition of the record. Its number is -1 if an interceptor dropped the record.</summary>
    public TopicPartition Partition => _batch?.Partition ?? new("", -1);

    /// <summary>A task that completes when all records of the batch have a result.</summary>
    internal Task<ProducedBatch> Batch => _batch!.Answer;

    /// <summary>Completes when the broker has stored the record.</summary>
    /// <exception cref="KafkaException">The broker rejected the record, or <c>delivery.timeout.ms</c> has elapsed. After a timeout, the
    /// record may still have been stored.</exception>
    /// <exception cref="ObjectDisposedException">The client was closed before the record was delivered.</exception>
    public async Task<Stored> StoredAsync() =>
        new(Partition.Topic, Partition.Partition, _batch is null ? -1 : (await OffsetAsync().ConfigureAwait(false)).Value);

    /// <inheritdoc cref="StoredAsync"/>
    internal async Task<Offset> OffsetAsync()
    {
        var index = _index;
        var batch = _batch!;
        while (true)
        {
            var produced = await batch.Answer.ConfigureAwait(false);
            if (produced.Halves is not { } halves) return produced.First.IsNone ? Offset.None : produced.First + index;
            batch = index < halves.First.Records ? halves.First : halves.Second;
            if (batch == halves.Second) index -= halves.First.Records;
        }
    }
}
