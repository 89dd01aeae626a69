using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Protocol.Records;

/// <summary>Reads the records of one batch like <see cref="RecordBatchReader"/>, but can pause between two records while the caller awaits
/// something. It does not copy records that are not compressed.</summary>
internal sealed class RecordCursor : IDisposable
{
    private readonly ReadOnlyMemory<byte> _records;
    private readonly PooledBuffer? _decompressed;
    private readonly RecordBatchHeader _header;
    private RecordLayout _layout;
    private int _position;
    private int _read;

    /// <inheritdoc cref="RecordBatchReader.Open"/>
    public RecordCursor(ReadOnlyMemory<byte> batch, int maxDecompressedBytes)
    {
        _decompressed = RecordBatchReader.Decompress(batch.Span, maxDecompressedBytes, out _header);
        _records = _decompressed?.WrittenMemory ?? batch[RecordBatchHeader.SizeBytes..(int)_header.TotalBytes];
    }

    public RecordBatchHeader Header => _header;

    /// <summary>The record is valid until the next call of a method.</summary>
    public RecordView Current => new(_records.Span, _layout, _header);

    /// <exception cref="RecordFormatException">The bytes are not the whole records and the offsets that the header has.</exception>
    public bool MoveNext()
    {
        if (_read == _header.RecordCount) return false;
        _layout.ReadNext(_records.Span, ref _position, _read, _header);
        _read++;
        return true;
    }

    /// <summary>Returns the pooled buffer, after which records and their spans are invalid. Call it once.</summary>
    public void Dispose() => _decompressed?.Dispose();
}
