using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Protocol.Records;

/// <summary>Writes a batch again without some of its records, for compaction. Offsets, sequences, leader epoch and codec do not change. It
/// is not thread-safe, and its owner must dispose it to return the pooled memory.</summary>
internal sealed class RecordBatchRewriter : IDisposable
{
    private readonly PooledBuffer _records = new();
    private RecordBatchHeader _original;
    private RecordBatchAttributes _attributes;
    private long _baseTimestampMs;
    private long _maxTimestampMs;
    private int _count;

    /// <summary>Starts the next batch, without records.</summary>
    /// <param name="deleteHorizonMs">The time from which on compaction may remove the batch's tombstones (KIP-534). With null the
    /// original's time stays.</param>
    public void Begin(in RecordBatchHeader original, long? deleteHorizonMs = null)
    {
        _records.Clear();
        _original = original;
        _attributes = deleteHorizonMs is null ? original.Attributes : original.Attributes.WithDeleteHorizon();
        _baseTimestampMs = deleteHorizonMs ?? original.BaseTimestampMs;
        _maxTimestampMs = -1;
        _count = 0;
    }

    /// <summary>Adds the next record of the original batch.</summary>
    public void Keep(in RecordView record)
    {
        // The horizon replaces the base timestamp, so the differences to it change.
        var timestampDeltaMs = unchecked(record.TimestampDeltaMs + _original.BaseTimestampMs - _baseTimestampMs);
        var keyLength = record.HasKey ? record.Key.Length : -1;
        var valueLength = record.HasValue ? record.Value.Length : -1;
        WriteVarint(
            1 + ZigZag.SizeOf(timestampDeltaMs) + ZigZag.SizeOf(record.OffsetDelta) + ZigZag.SizeOf(keyLength) + record.Key.Length
            + ZigZag.SizeOf(valueLength) + record.Value.Length + ZigZag.SizeOf(record.HeaderCount) + record.HeaderBytes.Length);
        _records.Write([0]); // This byte has the record's attributes, of which none is defined.
        WriteVarint(timestampDeltaMs);
        WriteVarint(record.OffsetDelta);
        WriteVarint(keyLength);
        _records.Write(record.Key);
        WriteVarint(valueLength);
        _records.Write(record.Value);
        WriteVarint(record.HeaderCount);
        _records.Write(record.HeaderBytes);
        _maxTimestampMs = Math.Max(_maxTimestampMs, record.TimestampMs);
        _count++;
    }

    /// <summary>Appends the batch to <paramref name="output"/>. A batch without records has no timestamps, and only its offsets, producer
    /// and sequences are left.</summary>
    /// <param name="maxPlainBytes">Records that have at most this many bytes together are not compressed.</param>
    public void Build(PooledBuffer output, int maxPlainBytes = 0)
    {
        var start = output.Length;
        output.GetSpan(RecordBatchHeader.SizeBytes);
        output.Advance(RecordBatchHeader.SizeBytes);
        var codec = _records.Length <= maxPlainBytes ? CompressionCodec.None : _original.Attributes.Codec;
        if (codec == CompressionCodec.None) output.Write(_records.WrittenSpan);
        else Compressors.For(codec).Compress(_records.WrittenSpan, output);

        var batch = output.Written[start..];
        var header = _original with
        {
            LengthAfterPrefix = batch.Length - RecordBatchHeader.PrefixBytes,
            Attributes = (_count == 0 ? _attributes.WithoutDeleteHorizon() : _attributes).With(codec),
            BaseTimestampMs = _count == 0 ? -1 : _baseTimestampMs,
            MaxTimestampMs = _maxTimestampMs,
            RecordCount = _count,
        };
        header.Write(batch);
        (header with { Crc = RecordBatchHeader.ComputeCrc(batch) }).Write(batch);
    }

    public void Dispose() => _records.Dispose();

    private void WriteVarint(long value) => _records.Advance(ZigZag.Write(_records.GetSpan(ZigZag.MaxBytesOfInt64), value));
}
