using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Client.Producing;

/// <summary>Records of one partition that are sent as one batch. <see cref="PartitionQueue"/> owns its state, the sender its
/// bytes.</summary>
internal sealed class ProducerBatch(PartitionQueue queue, CompressionCodec codec, int initialBytes, TimeSpan started)
{
    private readonly RecordBatchBuilder _records = new(codec == CompressionCodec.None ? null : new() { Codec = codec }, initialBytes);
    private readonly TaskCompletionSource<ProducedBatch> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private PooledBuffer? _compressed;

    public PartitionQueue Queue { get; } = queue;

    public TopicPartition Partition => Queue.Partition;

    /// <summary>The time at which the first record was added, measured from the producer's start.</summary>
    public TimeSpan Started { get; } = started;

    public CompressionCodec Codec { get; } = codec;

    public int Records => _records.RecordCount;

    public int UncompressedBytes => _records.UncompressedBytes;

    public Task<ProducedBatch> Answer => _answer.Task;

    /// <summary>The sequence of the first record, or -1 if the batch was never sent or the producer is not idempotent.</summary>
    public int BaseSequence => _records.Options.BaseSequence;

    public bool IsInFlight { get; set; }

    /// <summary>A request with this batch was not answered, or the answer does not exclude that the leader has it.</summary>
    public bool MayBeStored { get; set; }

    /// <summary>How many requests with this batch were sent.</summary>
    public int Attempts { get; set; }

    /// <summary>The earliest time for a retry.</summary>
    public TimeSpan RetryAt { get; set; }

    /// <summary>Why the last request with this batch failed.</summary>
    public Exception? LastError { get; set; }

    public Delivery Append(in ProducerRecord record, long nowMs)
    {
        _records.Append(record.TimestampMs ?? nowMs, record.KeyBytes, record.ValueBytes, record.Headers);
        return new(this, Records - 1);
    }

    /// <summary>Sets the producer id, epoch and sequence. The next <see cref="Encode"/> returns new bytes.</summary>
    public void Number(ProducerIdentity identity, int baseSequence)
    {
        _records.Options = _records.Options with
        {
            ProducerId = identity.Id,
            ProducerEpoch = identity.Epoch,
            BaseSequence = baseSequence,
            IsTransactional = identity.IsTransactional,
        };
        _compressed?.Dispose();
        _compressed = null;
    }

    /// <summary>Returns the same bytes for each retry, so that the broker recognises a repeated batch. They are valid until
    /// <see cref="Number"/> or <see cref="Release"/>.</summary>
    public ReadOnlyMemory<byte> Encode()
    {
        if (Codec == CompressionCodec.None) return _records.BuildInPlace();
        if (_compressed is null)
        {
            _compressed = new PooledBuffer(initialBytes: UncompressedBytes);
            _records.Build(_compressed);
        }
        return _compressed.WrittenMemory;
    }

    /// <summary>Splits the records into two batches that replace this batch. Callers get the results of the halves.</summary>
    public (ProducerBatch First, ProducerBatch Second) Split()
    {
        var first = new ProducerBatch(Queue, Codec, UncompressedBytes / 2, Started);
        var second = new ProducerBatch(Queue, Codec, UncompressedBytes / 2, Started);
        using var reader = RecordBatchReader.Open(Encode().Span, int.MaxValue);
        var read = 0;
        foreach (var record in reader) (read++ < Records / 2 ? first : second)._records.Append(record);
        if (BaseSequence >= 0)
        {
            ProducerIdentity identity = new(_records.Options.ProducerId, _records.Options.ProducerEpoch, _records.Options.IsTransactional);
            first.Number(identity, BaseSequence);
            second.Number(identity, PartitionQueue.After(BaseSequence, first.Records));
        }
        _answer.TrySetResult(new(Offset.None, (first, second)));
        return (first, second);
    }

    /// <summary>Answers the callers. Has no effect the second time.</summary>
    /// <returns>False if the callers already have a result, because <c>delivery.timeout.ms</c> has elapsed.</returns>
    public bool Succeed(Offset first) => _answer.TrySetResult(new(first, Halves: null));

    /// <inheritdoc cref="Succeed"/>
    public bool Fail(Exception error)
    {
        if (!_answer.TrySetException(error)) return false;
        _ = _answer.Task.Exception; // This marks the exception as observed, in case callers ignore the result.
        return true;
    }

    /// <summary>Returns the memory. The batch is not sent again.</summary>
    public void Release()
    {
        _records.Dispose();
        _compressed?.Dispose();
    }
}

/// <summary>The result of a batch.</summary>
/// <param name="First">The offset of the first record, or <see cref="Offset.None"/> with acks=0.</param>
/// <param name="Halves">The batches that took over the records if this batch was too large for the broker, otherwise null.</param>
internal readonly record struct ProducedBatch(Offset First, (ProducerBatch First, ProducerBatch Second)? Halves);

/// <summary>The id and epoch of an idempotent producer (KIP-98).</summary>
/// <param name="IsTransactional">The epoch is that of one transaction (KIP-890).</param>
internal readonly record struct ProducerIdentity(long Id, short Epoch, bool IsTransactional = false)
{
    public static readonly ProducerIdentity None = new(-1, -1);

    public bool IsNone => Id < 0;

    /// <summary>Requests a new producer id from any broker.</summary>
    /// <exception cref="KafkaException">The broker refused it.</exception>
    public static async Task<ProducerIdentity> RequestAsync(KafkaClient client, CancellationToken cancellation)
    {
        var connection = await client.AnyAsync(cancellation);
        var request = new InitProducerIdRequest(TransactionalId: null, TransactionTimeoutMs: int.MaxValue);
        var response = await connection.SendAsync(request, cancellation);
        KafkaException.ThrowIfError(response.ErrorCode);
        return new(response.ProducerId, response.ProducerEpoch);
    }
}
