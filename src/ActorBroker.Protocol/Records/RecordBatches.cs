namespace ActorBroker.Protocol.Records;

/// <summary>One batch within a sequence of batches.</summary>
internal readonly ref struct RecordBatchSlice(scoped in RecordBatchHeader header, ReadOnlySpan<byte> bytes, int position)
{
    public RecordBatchHeader Header { get; } = header;

    /// <summary>The whole batch.</summary>
    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    /// <summary>The start of the batch in the sequence.</summary>
    public int Position { get; } = position;
}

/// <summary>
/// The whole batches in a Fetch response's records or in a part of a segment, for <c>foreach</c>. The enumeration ends before an
/// incomplete batch, which a Fetch response may have at its end, or before bytes that are not a batch.
/// </summary>
internal readonly ref struct RecordBatches(ReadOnlySpan<byte> bytes)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;

    public Enumerator GetEnumerator() => new(_bytes);

    public ref struct Enumerator
    {
        private readonly ReadOnlySpan<byte> _bytes;
        private RecordBatchHeader _header;
        private int _start;
        private int _end;

        internal Enumerator(ReadOnlySpan<byte> bytes) => _bytes = bytes;

        public readonly RecordBatchSlice Current => new(_header, _bytes[_start.._end], _start);

        public bool MoveNext()
        {
            var rest = _bytes[_end..];
            if (!RecordBatchHeader.TryRead(rest, out _header) || _header.Magic != RecordBatchHeader.CurrentMagic
                || _header.TotalBytes < RecordBatchHeader.SizeBytes || _header.TotalBytes > rest.Length) return false;
            _start = _end;
            _end += (int)_header.TotalBytes;
            return true;
        }
    }
}
