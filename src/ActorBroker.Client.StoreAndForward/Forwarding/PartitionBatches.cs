using ActorBroker.Client.Producing;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Protocol.Records;
using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Client.Forwarding;

/// <summary>The records of a window for one partition, as batches that are sent one at a time. The class does no I/O.</summary>
/// <remarks>At first there is one batch. If the broker refuses it, it is halved, until the refused record is alone.</remarks>
internal sealed class PartitionBatches(int partition, ProducerIdentity identity, CompressionCodec codec) : IDisposable
{
    private readonly Stack<RecordBatchBuilder> _batches = new([new RecordBatchBuilder()]);
    private ProducerIdentity _identity = identity;
    private int _sequence;

    public int Partition => partition;

    public bool IsDone => _batches.Count == 0;

    /// <summary>Divides the records of a window. The result depends only on the arguments.</summary>
    /// <param name="records">Intact batches of the local log.</param>
    /// <param name="target">The partition of all records, or null if their keys decide.</param>
    public static List<PartitionBatches> Of(
        ReadOnlySpan<byte> records, ForwardedWindow window, int? target, CompressionCodec codec)
    {
        var partitions = new Dictionary<int, PartitionBatches>();
        foreach (var batch in new RecordBatches(records))
        {
            using var reader = RecordBatchReader.Open(batch.Bytes, int.MaxValue);
            foreach (var record in reader)
            {
                var partition = target
                    ?? (record.HasKey ? Murmur2.PartitionOf(record.Key, Math.Max(window.Partitions, 1)) : window.KeylessPartition);
                if (!partitions.TryGetValue(partition, out var batches))
                    partitions[partition] = batches = new(partition, window.Identity, codec);
                batches._batches.Peek().Append(record);
            }
        }
        return [.. partitions.Values];
    }

    /// <summary>Writes the next batch. Each call writes the same bytes, so the broker recognizes a repeated batch.</summary>
    public void Encode(PooledBuffer output)
    {
        var next = _batches.Peek();
        next.Options = new()
        {
            Codec = codec,
            ProducerId = _identity.Id,
            ProducerEpoch = _identity.Epoch,
            BaseSequence = _sequence,
        };
        next.Build(output);
    }

    /// <summary>The broker has the next batch.</summary>
    public void Accept()
    {
        using var done = _batches.Pop();
        _sequence += done.RecordCount;
    }

    /// <summary>Handles a permanent refusal of the next batch by halving it.</summary>
    /// <returns>The refused batch if it has only one record, otherwise null. The caller disposes it.</returns>
    public RecordBatchBuilder? Refuse() => TryHalve() ? null : _batches.Pop();

    /// <summary>Replaces the next batch with its two halves, unless it has only one record.</summary>
    public bool TryHalve()
    {
        if (_batches.Peek().RecordCount == 1) return false;
        using var whole = _batches.Pop();
        whole.Options = RecordBatchOptions.Default;
        var first = new RecordBatchBuilder();
        var second = new RecordBatchBuilder();
        using var records = RecordBatchReader.Open(whole.BuildInPlace().Span, int.MaxValue);
        foreach (var record in records) (record.OffsetDelta < whole.RecordCount / 2 ? first : second).Append(record);
        _batches.Push(second);
        _batches.Push(first);
        return true;
    }

    /// <summary>Moves the remaining records to the partitions of a topic that no longer has this partition.</summary>
    /// <param name="producer">A new producer, because the window's producer has its own sequences in those partitions.</param>
    public List<PartitionBatches> Divide(int partitions, ProducerIdentity producer)
    {
        using var records = new PooledBuffer();
        while (_batches.TryPop(out var batch))
            using (batch)
            {
                batch.Options = RecordBatchOptions.Default;
                batch.Build(records);
            }
        return Of(records.WrittenSpan, new(default, default, partitions, 0, producer.Id, producer.Epoch), target: null, codec);
    }

    /// <summary>Sends the next batches with a new producer identity, because the broker no longer accepts the old identity.</summary>
    public void ChangeProducer(ProducerIdentity identity)
    {
        _identity = identity;
        _sequence = 0;
    }

    public void Dispose()
    {
        foreach (var batch in _batches) batch.Dispose();
    }
}
