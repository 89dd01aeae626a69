using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client;

/// <summary>
/// A set of records that become visible to <c>read_committed</c> consumers atomically. Disposing the transaction without calling
/// <see cref="CommitAsync"/> aborts it.
/// </summary>
/// <remarks>Multiple threads can send concurrently, but all sends must complete before the commit.</remarks>
public sealed class Transaction : IAsyncDisposable
{
    private readonly TransactionalProducer _producer;
    private readonly RecordProducer _records;
    private readonly ProducerIdentity _identity;

    /// <summary>Whether the broker knows the transaction, or will before the commit. The broker refuses to commit an empty
    /// transaction.</summary>
    private volatile bool _isUsed;

    /// <summary>Whether a record may have been added. The caller may not have awaited the send, so an abort must also stop
    /// <see cref="_records"/>.</summary>
    private volatile bool _mayHaveRecords;
    private int _isEnded;

    internal Transaction(TransactionalProducer producer, RecordProducer records, ProducerIdentity identity)
    {
        _producer = producer;
        _records = records;
        _identity = identity;
    }

    /// <summary>
    /// Adds a record. The method does not wait until the record is stored, because <see cref="CommitAsync"/> waits for all records. It
    /// waits while <c>buffer.memory</c> is full or the topic's metadata is unavailable.
    /// </summary>
    /// <param name="serializer">The value serializer, or null to use <see cref="Serializers.Default"/>.</param>
    /// <exception cref="KafkaException">The record is too large, or an earlier one was not delivered, so the transaction can't be
    /// committed.</exception>
    /// <exception cref="ObjectDisposedException">The transaction has ended.</exception>
    public async ValueTask SendAsync<T>(Record<T> record, IAsyncSerializer<T>? serializer = null, CancellationToken cancellation = default)
    {
        ObjectDisposedException.ThrowIf(_isEnded != 0, this);
        ThrowIfFailed();
        _mayHaveRecords = true;
        var delivery = await Producer<T>.EnqueueAsync(_records, serializer ?? SharedSerializer<T>.Value, record, cancellation)
            .ConfigureAwait(false);
        if (delivery.Partition.Partition >= 0) _isUsed = true; // The operator |= could overwrite the true of another thread.
    }

    /// <summary>Adds a record that is serialized already. The caller must await the result.</summary>
    internal ValueTask<Delivery> SendAsync(in ProducerRecord record)
    {
        ObjectDisposedException.ThrowIf(_isEnded != 0, this);
        ThrowIfFailed();
        _mayHaveRecords = _isUsed = true;
        return _records.SendAsync(record, CancellationToken.None);
    }

    /// <summary>Commits the transaction when all its records are stored.</summary>
    /// <param name="cancellation">Cancels the wait for the records. Once they are stored, the commit can't be canceled.</param>
    /// <exception cref="KafkaException">The transaction was not committed because a record was not delivered or another producer with the
    /// same ID has taken over.</exception>
    /// <exception cref="IOException">No broker confirmed the commit within <c>default.api.timeout.ms</c>, so it is unknown whether the
    /// transaction was committed.</exception>
    /// <exception cref="ObjectDisposedException">The transaction has ended.</exception>
    public async Task CommitAsync(CancellationToken cancellation = default)
    {
        ObjectDisposedException.ThrowIf(_isEnded != 0, this);
        await _records.FlushAsync(cancellation).ConfigureAwait(false);
        ThrowIfFailed();
        ObjectDisposedException.ThrowIf(!TryEnd(), this);
        try
        {
            if (_isUsed) await _producer.EndAsync(commits: true).ConfigureAwait(false);
        }
        finally
        {
            _producer.Release();
        }
    }

    /// <summary>Aborts the transaction if it is still open.</summary>
    public async Task AbortAsync()
    {
        if (!TryEnd()) return;
        try
        {
            if (_isUsed || _mayHaveRecords) await _producer.AbortAsync().ConfigureAwait(false);
        }
        finally
        {
            _producer.Release();
        }
    }

    /// <inheritdoc cref="AbortAsync"/>
    public async ValueTask DisposeAsync() => await AbortAsync().ConfigureAwait(false);

    /// <summary>Adds a group's offsets to the transaction, so that they take effect with its commit (KIP-447).</summary>
    /// <exception cref="KafkaException">The coordinator has refused the member.</exception>
    internal async Task CommitOffsetsAsync(
        GroupCoordinator coordinator, Committer committer, IReadOnlyDictionary<TopicPartition, Offset> offsets,
        Func<TopicPartition, Offset, Epoch> epochBefore, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(_isEnded != 0, this);
        _isUsed = true;
        var topics = offsets.GroupBy(o => o.Key.Topic).Select(topic => new TxnOffsetCommitRequest.Topic(
            topic.Key,
            [.. topic.Select(o => new TxnOffsetCommitRequest.Partition(o.Key.Partition, o.Value, epochBefore(o.Key, o.Value), ""))]));
        await coordinator.SendAsync(
            new TxnOffsetCommitRequest(_producer.TransactionalId, coordinator.GroupId, _identity.Id, _identity.Epoch, [.. topics])
            {
                GenerationId = committer.Generation,
                MemberId = committer.MemberId,
                GroupInstanceId = committer.InstanceId,
            },
            static response =>
                response.Topics.SelectMany(t => t.Partitions).Select(p => p.ErrorCode).FirstOrDefault(e => e != ErrorCode.None),
            cancellation).ConfigureAwait(false);
    }

    private bool TryEnd() => Interlocked.Exchange(ref _isEnded, 1) == 0;

    private void ThrowIfFailed()
    {
        if (_records.Failure is not { } failure) return;
        var code = failure is KafkaException { Code: ErrorCode.InvalidProducerEpoch }
            ? ErrorCode.ProducerFenced
            : ErrorCode.TransactionAbortable;
        throw new KafkaException(code, $"The transaction can't be committed: {failure.Message}", failure);
    }

    /// <summary>The default serializer, created once for each type.</summary>
    private static class SharedSerializer<T>
    {
        public static readonly IAsyncSerializer<T> Value = Serializers.Default<T>();
    }
}
