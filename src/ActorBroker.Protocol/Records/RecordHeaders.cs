using System.Text;

namespace ActorBroker.Protocol.Records;

/// <summary>One header (KIP-82).</summary>
internal readonly ref struct RecordHeaderView(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool hasValue)
{
    /// <summary>The header's name in UTF-8.</summary>
    public ReadOnlySpan<byte> Key { get; } = key;

    /// <summary>The span is empty for null.</summary>
    public ReadOnlySpan<byte> Value { get; } = value;

    public bool HasValue { get; } = hasValue;
}

/// <summary>A record's headers, for <c>foreach</c>.</summary>
internal readonly ref struct RecordHeaders
{
    private readonly ReadOnlySpan<byte> _bytes;
    private readonly int _count;

    internal RecordHeaders(ReadOnlySpan<byte> bytes, int count)
    {
        _bytes = bytes;
        _count = count;
    }

    public Enumerator GetEnumerator() => new(_bytes, _count);

    /// <summary>Copies the headers. It allocates, so it is not for the hot path.</summary>
    public RecordHeader[] ToArray()
    {
        List<RecordHeader> headers = [];
        foreach (var header in this) headers.Add(new(Encoding.UTF8.GetString(header.Key), header.HasValue ? header.Value.ToArray() : null));
        return [.. headers];
    }

    public ref struct Enumerator
    {
        private readonly ReadOnlySpan<byte> _bytes;
        private int _left;
        private int _position;

        internal Enumerator(ReadOnlySpan<byte> bytes, int count)
        {
            _bytes = bytes;
            _left = count;
        }

        public RecordHeaderView Current { get; private set; }

        /// <exception cref="RecordFormatException">The headers are malformed.</exception>
        public bool MoveNext()
        {
            if (_left == 0)
                return _position == _bytes.Length ? false : throw Malformed();
            _left--;
            if (!RecordLayout.TryReadBytes(_bytes, ref _position, out var keyAt, out var keyLength) || keyLength < 0
                || !RecordLayout.TryReadBytes(_bytes, ref _position, out var valueAt, out var valueLength)) throw Malformed();
            Current = new(
                _bytes.Slice(keyAt, keyLength), valueLength < 0 ? default : _bytes.Slice(valueAt, valueLength), valueLength >= 0);
            return true;
        }

        private static RecordFormatException Malformed() => new(ErrorCode.InvalidRecord, "A record's headers are malformed");
    }
}

/// <summary>A header to write (KIP-82).</summary>
public readonly record struct RecordHeader(string Key, byte[]? Value)
{
    internal int KeyBytes => Encoding.UTF8.GetByteCount(Key);
}
