using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Protocol.Records;

/// <summary>
/// The records of one batch, for <c>foreach</c>. Uncompressed records are not copied; others are decompressed into a pooled
/// buffer, which <see cref="Dispose"/> returns. This does not check the CRC: <see cref="RecordBatchValidator"/> does.
/// </summary>
internal readonly ref struct RecordBatchReader
{
    private readonly ReadOnlySpan<byte> _records;
    private readonly PooledBuffer? _decompressed;
    private readonly RecordBatchHeader _header;

    private RecordBatchReader(scoped in RecordBatchHeader header, ReadOnlySpan<byte> records, PooledBuffer? decompressed)
    {
        _header = header;
        _records = records;
        _decompressed = decompressed;
    }

    public RecordBatchHeader Header => _header;

    /// <param name="batch">The whole batch; bytes after it are ignored.</param>
    /// <param name="maxDecompressedBytes">The decompressed records may have at most this many bytes.</param>
    /// <exception cref="RecordFormatException">The bytes are not a whole batch of version 2, or the records can't be decompressed
    /// or are too large.</exception>
    public static RecordBatchReader Open(ReadOnlySpan<byte> batch, int maxDecompressedBytes)
    {
        var decompressed = Decompress(batch, maxDecompressedBytes, out var header);
        return new(header, decompressed is null ? batch[RecordBatchHeader.SizeBytes..(int)header.TotalBytes] : decompressed.WrittenSpan,
            decompressed);
    }

    /// <summary>Reads records that the caller has already decompressed, and still owns.</summary>
    public static RecordBatchReader Over(scoped in RecordBatchHeader header, ReadOnlySpan<byte> records) => new(header, records, null);

    /// <returns>The decompressed records, or null if they are not compressed.</returns>
    internal static PooledBuffer? Decompress(ReadOnlySpan<byte> batch, int maxDecompressedBytes, out RecordBatchHeader header)
    {
        if (!RecordBatchHeader.TryRead(batch, out header))
            throw new RecordFormatException(ErrorCode.CorruptMessage, $"The batch ({batch.Length} bytes) is shorter than a batch header");
        if (header.Magic != RecordBatchHeader.CurrentMagic)
            throw new RecordFormatException(
                ErrorCode.UnsupportedForMessageFormat, $"Message format {header.Magic} is not supported");
        if (header.TotalBytes < RecordBatchHeader.SizeBytes || header.TotalBytes > batch.Length)
            throw new RecordFormatException(
                ErrorCode.CorruptMessage,
                $"The batch declares a length of {header.TotalBytes} bytes, but its actual length is {batch.Length}");
        if (header.Attributes.Codec == CompressionCodec.None || header.RecordCount == 0) return null;

        var buffer = new PooledBuffer(maxDecompressedBytes);
        try
        {
            Compressors.For(header.Attributes.Codec).Decompress(batch[RecordBatchHeader.SizeBytes..(int)header.TotalBytes], buffer);
            return buffer;
        }
        catch
        {
            buffer.Dispose();
            throw;
        }
    }

    /// <summary>Returns whether the records contain these bytes anywhere. That is much faster than a look at each record.</summary>
    public bool Contain(ReadOnlySpan<byte> bytes) => _records.IndexOf(bytes) >= 0;

    public Enumerator GetEnumerator() => new(_header, _records);

    /// <summary>Returns the pooled buffer, after which records and their spans are invalid. Call it once.</summary>
    public void Dispose() => _decompressed?.Dispose();

    public ref struct Enumerator
    {
        private readonly ReadOnlySpan<byte> _records;
        private readonly RecordBatchHeader _header;
        private RecordLayout _layout;
        private int _position;
        private int _read;

        internal Enumerator(scoped in RecordBatchHeader header, ReadOnlySpan<byte> records)
        {
            _header = header;
            _records = records;
        }

        public readonly RecordView Current => new(_records, _layout, _header);

        /// <exception cref="RecordFormatException">The bytes are not the whole records and the offsets that the header has.</exception>
        public bool MoveNext()
        {
            if (_read == _header.RecordCount)
                return _position == _records.Length
                    ? false
                    : throw new RecordFormatException(
                        ErrorCode.InvalidRecord, $"Found {_records.Length - _position} unexpected bytes after the last record");
            _layout.ReadNext(_records, ref _position, _read, _header);
            _read++;
            return true;
        }
    }
}

/// <summary>
/// The bytes are not a valid version 2 record batch, or exceed a limit. This is the only exception that the record readers throw.
/// </summary>
public class RecordFormatException(ErrorCode code, string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The error code for the client that sent the bytes.</summary>
    public ErrorCode Code { get; } = code;
}
