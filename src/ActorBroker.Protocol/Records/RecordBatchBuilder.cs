using System.Text;
using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Protocol.Records;

/// <summary>Collects records and writes them as one batch. It is not thread-safe, and its owner must dispose it to return the pooled
/// memory.</summary>
internal sealed class RecordBatchBuilder : IDisposable
{
    /// <summary>The maximum size of a record's own numbers: length, attributes, timestamp, offset, and the lengths of key, value and
    /// headers.</summary>
    private const int MaxOverheadBytes = 5 + 1 + ZigZag.MaxBytesOfInt64 + 5 + 5 + 5 + 5;

    private readonly PooledBuffer _batch; // It has space for the header, and then the records without compression.
    private long _baseTimestampMs;
    private long _maxTimestampMs = -1;
    private int _lastOffsetDelta = -1;

    /// <param name="initialBytes">The expected size of the batch without compression.</param>
    public RecordBatchBuilder(RecordBatchOptions? options = null, int initialBytes = 4096)
    {
        Options = options ?? RecordBatchOptions.Default;
        _batch = new(initialBytes: Math.Max(initialBytes, RecordBatchHeader.SizeBytes));
        _batch.GetSpan(RecordBatchHeader.SizeBytes);
        _batch.Advance(RecordBatchHeader.SizeBytes);
    }

    /// <summary>The options can change until the batch is built, because an idempotent producer assigns the sequence when the batch is
    /// complete.</summary>
    public RecordBatchOptions Options { get; set; }

    public int RecordCount { get; private set; }

    /// <summary>The batch's size without compression.</summary>
    public int UncompressedBytes => _batch.Length;

    /// <summary>The maximum number of bytes by which <see cref="Append"/> enlarges the batch.</summary>
    public static long MaxBytesOf(OptionalBytes key, OptionalBytes value, ReadOnlySpan<RecordHeader> headers) =>
        MaxOverheadBytes + (long)key.Span.Length + value.Span.Length + BytesOf(headers);

    /// <summary>Adds a record at the next offset.</summary>
    public void Append(long timestampMs, OptionalBytes key, OptionalBytes value, ReadOnlySpan<RecordHeader> headers = default) =>
        AppendAt(_lastOffsetDelta + 1, timestampMs, key, value, headers);

    /// <summary>Adds a record at a given offset: compacted batches have gaps.</summary>
    public void AppendAt(
        int offsetDelta, long timestampMs, OptionalBytes key, OptionalBytes value, ReadOnlySpan<RecordHeader> headers = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(offsetDelta, _lastOffsetDelta);
        var rest = Begin(offsetDelta, timestampMs, key, value, headers.Length, BytesOf(headers));
        foreach (var header in headers)
        {
            rest = rest[ZigZag.Write(rest, header.KeyBytes)..];
            rest = rest[Encoding.UTF8.GetBytes(header.Key, rest)..];
            rest = rest[Write(rest, header.Value)..];
        }
    }

    /// <summary>Adds a copy of another batch's record at the next offset.</summary>
    public void Append(in RecordView record)
    {
        var key = record.HasKey ? OptionalBytes.FromSpan(record.Key) : OptionalBytes.Null;
        var value = record.HasValue ? OptionalBytes.FromSpan(record.Value) : OptionalBytes.Null;
        record.HeaderBytes.CopyTo(
            Begin(_lastOffsetDelta + 1, record.TimestampMs, key, value, record.HeaderCount, record.HeaderBytes.Length));
    }

    /// <summary>Returns the batch in a new array.</summary>
    public byte[] Build()
    {
        using var output = new PooledBuffer(initialBytes: UncompressedBytes);
        Build(output);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Appends the batch to <paramref name="output"/>. The builder does not change.</summary>
    public void Build(PooledBuffer output)
    {
        var start = output.Length;
        output.GetSpan(RecordBatchHeader.SizeBytes);
        output.Advance(RecordBatchHeader.SizeBytes);
        var records = _batch.WrittenSpan[RecordBatchHeader.SizeBytes..];
        if (Options.Codec == CompressionCodec.None) output.Write(records);
        else Compressors.For(Options.Codec).Compress(records, output);
        WriteHeader(output.Written[start..]);
    }

    /// <summary>Completes an uncompressed batch without a copy. The bytes are valid until the next call of this builder.</summary>
    public ReadOnlyMemory<byte> BuildInPlace()
    {
        if (Options.Codec != CompressionCodec.None) throw new InvalidOperationException("Compressed records require a separate buffer");
        WriteHeader(_batch.Written);
        return _batch.WrittenMemory;
    }

    public void Dispose() => _batch.Dispose();

    private void WriteHeader(Span<byte> batch)
    {
        if (_lastOffsetDelta < 0) throw new InvalidOperationException("A batch needs a last offset: append a record first");
        var header = new RecordBatchHeader
        {
            BaseOffset = Options.BaseOffset,
            LengthAfterPrefix = batch.Length - RecordBatchHeader.PrefixBytes,
            LeaderEpoch = Options.LeaderEpoch,
            Magic = RecordBatchHeader.CurrentMagic,
            Attributes = RecordBatchAttributes.Of(
                Options.Codec, Options.TimestampType, Options.IsTransactional, Options.IsControl),
            LastOffsetDelta = _lastOffsetDelta,
            BaseTimestampMs = _baseTimestampMs,
            MaxTimestampMs = _maxTimestampMs,
            ProducerId = Options.ProducerId,
            ProducerEpoch = Options.ProducerEpoch,
            BaseSequence = Options.BaseSequence,
            RecordCount = RecordCount,
        };
        header.Write(batch);
        (header with { Crc = RecordBatchHeader.ComputeCrc(batch) }).Write(batch);
    }

    private static int BytesOf(OptionalBytes bytes) =>
        bytes.HasValue ? ZigZag.SizeOf(bytes.Span.Length) + bytes.Span.Length : ZigZag.SizeOf(-1);

    private static int BytesOf(ReadOnlySpan<RecordHeader> headers)
    {
        var bytes = 0;
        foreach (var header in headers) bytes += ZigZag.SizeOf(header.KeyBytes) + header.KeyBytes + BytesOf(header.Value);
        return bytes;
    }

    /// <summary>Adds a record up to its headers.</summary>
    /// <returns>The place of the headers.</returns>
    private Span<byte> Begin(int offsetDelta, long timestampMs, OptionalBytes key, OptionalBytes value, int headers, int headerBytes)
    {
        if (RecordCount == 0) _baseTimestampMs = timestampMs;
        var timestampDeltaMs = timestampMs - _baseTimestampMs;
        var bytes = 1 + ZigZag.SizeOf(timestampDeltaMs) + ZigZag.SizeOf(offsetDelta)
            + BytesOf(key) + BytesOf(value) + ZigZag.SizeOf(headers) + headerBytes;
        var size = ZigZag.SizeOf(bytes) + bytes;
        var record = _batch.GetSpan(size)[..size];
        var at = ZigZag.Write(record, bytes);
        record[at++] = 0; // This byte has the record's attributes, of which none is defined.
        at += ZigZag.Write(record[at..], timestampDeltaMs);
        at += ZigZag.Write(record[at..], offsetDelta);
        at += Write(record[at..], key);
        at += Write(record[at..], value);
        at += ZigZag.Write(record[at..], headers);
        _batch.Advance(size);
        RecordCount++;
        _lastOffsetDelta = offsetDelta;
        _maxTimestampMs = Math.Max(_maxTimestampMs, timestampMs);
        return record[at..];
    }

    private static int Write(Span<byte> output, OptionalBytes bytes)
    {
        if (!bytes.HasValue) return ZigZag.Write(output, -1);
        var at = ZigZag.Write(output, bytes.Span.Length);
        bytes.Span.CopyTo(output[at..]);
        return at + bytes.Span.Length;
    }
}

/// <summary>
/// The fields of a batch's header that do not depend on its records. The defaults are those of a producer that is not idempotent.
/// </summary>
internal sealed record RecordBatchOptions
{
    public static readonly RecordBatchOptions Default = new();

    public CompressionCodec Codec { get; init; }
    public TimestampType TimestampType { get; init; }
    public Offset BaseOffset { get; init; } = Offset.Zero;
    public Epoch LeaderEpoch { get; init; } = Epoch.None;
    public long ProducerId { get; init; } = -1;
    public short ProducerEpoch { get; init; } = -1;
    public int BaseSequence { get; init; } = -1;
    public bool IsTransactional { get; init; }
    public bool IsControl { get; init; }
}
