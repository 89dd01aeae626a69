using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client.Consuming;

/// <summary>
/// Records of one partition from a Fetch response, which one reader decodes one by one. They stay in the buffer of the response.
/// </summary>
/// <remarks>The reader calls <see cref="MoveNext"/>, <see cref="Accept"/> and <see cref="Finish"/>. Other threads may read the offsets, and
/// stop the reader.</remarks>
/// <param name="from">The offset of the request. The first batch may start before it.</param>
/// <param name="end">The offset after the last batch.</param>
/// <param name="aborted">The transactions whose records are skipped with read_committed, or null to return all records.</param>
internal sealed class FetchedRecords(
    TopicPartition partition, Offset from, Offset end, ReadOnlyMemory<byte> bytes, FetchResponse.AbortedTransaction[]? aborted,
    int maxDecompressedBytes)
    : IDisposable
{
    private readonly AbortedTransactions _aborted = new(aborted);
    private long _accepted = from.Value;
    private long _finished = from.Value;
    private volatile bool _isStopped;

    /// <summary>Whether the reader must pass the pending record without returning it again.</summary>
    private volatile bool _isPassed;
    private RecordCursor? _batch;
    private int _position;
    private RecordBatchHeader _header;
    private bool _isPending;
    private int _count;

    public TopicPartition Partition { get; } = partition;

    /// <summary>The assignment for which the records were fetched. A partition that is lost and assigned again has a new object.</summary>
    public AssignedPartition? Owner { get; init; }

    public Offset End { get; } = end;

    /// <summary>The records from this offset on are not returned. Only a reader that then stops reading the partition may set it.</summary>
    public Offset Limit { get; set; } = new(long.MaxValue);

    public int SizeBytes => bytes.Length;

    /// <summary>Whether the reader must stop, because the partition is paused, its position has changed, or another member gets
    /// it.</summary>
    public bool IsStopped { get => _isStopped; set => _isStopped = value; }

    /// <summary>Whether the reader has begun to read these records.</summary>
    public bool IsBegun { get; set; }

    /// <summary>The reader has seen all records.</summary>
    public bool IsAtEnd { get; private set; }

    /// <summary>Whether the reader has reached damaged records.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>The offset after the records that the application has received.</summary>
    public Offset Accepted => new(Volatile.Read(ref _accepted));

    /// <summary>The offset after the records that the application has finished.</summary>
    public Offset Finished => new(Volatile.Read(ref _finished));

    /// <summary>The current record, which is valid until the next call of <see cref="MoveNext"/>.</summary>
    public RecordView Current => _batch!.Current;

    public TimestampType TimestampType => _batch!.Header.Attributes.TimestampType;

    public CompressionCodec Codec => _batch!.Header.Attributes.Codec;

    /// <summary>The newest timestamp of the last batch, even if its records are damaged.</summary>
    public long MaxTimestampMs => _header.MaxTimestampMs;

    /// <summary>Returns the offset of the last producer reset among the batches, or null. A mirror appends one when it is
    /// promoted.</summary>
    public Offset? FindLastProducerReset()
    {
        Offset? last = null;
        foreach (var batch in new RecordBatches(bytes.Span))
            if (batch.Header.ResetsProducers) last = batch.Header.BaseOffset;
        return last;
    }

    /// <summary>Moves to the next record, or stays at the current record if it was not accepted.</summary>
    /// <returns>False if there are no more records, or the reader must stop.</returns>
    /// <exception cref="CorruptRecordException">The records are damaged.</exception>
    public bool MoveNext()
    {
        if (_isStopped) return false;
        if (_isPending)
        {
            if (!_isPassed) return true;
            _isPassed = false;
            Accept(Current.Offset);
            Finish();
        }
        try
        {
            while (true)
            {
                while (_batch is not null && _batch.MoveNext())
                {
                    var offset = _batch.Current.Offset;
                    if (offset >= Limit) return EndAtLimit();
                    if (offset >= from) return _isPending = true;
                }
                if (_batch is not null) SkipTo(_batch.Header.NextOffset);
                if (!OpenNext()) return !(IsAtEnd = true);
            }
        }
        catch (RecordFormatException e)
        {
            IsDamaged = true;
            throw new CorruptRecordException(Partition, _accepted, Math.Max(_header.NextOffset.Value, _accepted + 1), e.Message, e);
        }
    }

    /// <summary>Marks the current record as received by the application.</summary>
    /// <param name="record">The offset of the record.</param>
    public void Accept(Offset record)
    {
        _isPending = false;
        _count++;
        Volatile.Write(ref _accepted, record.Value + 1);
    }

    /// <summary>Makes the next <see cref="MoveNext"/> accept and finish the current record. Any thread may call this method while the
    /// reader is stopped at that record.</summary>
    public void PassCurrent() => _isPassed = true;

    /// <summary>The number of accepted records since the last call.</summary>
    public int TakeCount() => Interlocked.Exchange(ref _count, 0);

    /// <summary>The application has finished all records that it has received.</summary>
    public void Finish() => Volatile.Write(ref _finished, _accepted);

    /// <summary>Releases the current batch. Only the reader may call this method.</summary>
    public void Dispose() => _batch?.Dispose();

    private bool EndAtLimit()
    {
        SkipTo(Limit);
        IsAtEnd = true;
        return false;
    }

    private void SkipTo(Offset offset)
    {
        if (offset.Value > _accepted) Volatile.Write(ref _accepted, offset.Value);
    }

    /// <summary>Opens the next batch with records for the application.</summary>
    private bool OpenNext()
    {
        while (_accepted < Limit.Value && Next() is { IsEmpty: false } bytes)
        {
            RecordBatchHeader.TryRead(bytes.Span, out _header);
            if (_header.Crc != RecordBatchHeader.ComputeCrc(bytes.Span))
                throw new RecordFormatException(ErrorCode.CorruptMessage, "a batch failed its CRC check");
            var batch = new RecordCursor(bytes, maxDecompressedBytes);
            _batch?.Dispose();
            _batch = batch;
            _position += bytes.Length;
            if (!_aborted.Hides(batch)) return true;
            SkipTo(_header.NextOffset);
            _batch.Dispose();
            _batch = null;
        }
        return false;
    }

    private ReadOnlyMemory<byte> Next()
    {
        foreach (var batch in new RecordBatches(bytes.Span[_position..])) return bytes.Slice(_position, batch.Bytes.Length);
        return default;
    }
}

/// <summary>Finds the batches of aborted transactions (KIP-98). The caller must pass all batches in order.</summary>
internal sealed class AbortedTransactions(FetchResponse.AbortedTransaction[]? aborted)
{
    private readonly Queue<FetchResponse.AbortedTransaction> _ahead = new((aborted ?? []).OrderBy(a => a.FirstOffset));
    private readonly HashSet<long> _open = [];

    /// <summary>Whether the application must not see the batch, because it is aborted or a control batch.</summary>
    public bool Hides(RecordCursor batch)
    {
        while (_ahead.TryPeek(out var next) && next.FirstOffset <= batch.Header.LastOffset)
            _open.Add(_ahead.Dequeue().ProducerId);
        if (!batch.Header.Attributes.IsControl)
            return batch.Header.Attributes.IsTransactional && _open.Contains(batch.Header.ProducerId);
        while (batch.MoveNext())
            if (ControlRecord.TryRead(batch.Current, out var control) && control.Type == ControlRecordType.Abort)
                _open.Remove(batch.Header.ProducerId);
        return true;
    }
}
