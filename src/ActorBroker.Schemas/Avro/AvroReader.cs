namespace ActorBroker.Schemas.Avro;

/// <summary>Reads the primitives of Avro's binary encoding without allocating or throwing. The first failure is kept in
/// <see cref="Error"/>, and a failed read returns zero or an empty span.</summary>
internal ref struct AvroReader(ReadOnlySpan<byte> payload)
{
    private ReadOnlySpan<byte> _rest = payload;

    public string? Error { get; private set; }

    public readonly int RemainingBytes => _rest.Length;

    /// <summary>Reads a zigzag-encoded varint.</summary>
    public long ReadLong() => ReadVarint(bits: 64);

    /// <inheritdoc cref="ReadLong"/>
    public int ReadInt() => (int)ReadVarint(bits: 32);

    public ReadOnlySpan<byte> ReadBytes() => ReadFixed(ReadLong());

    public ReadOnlySpan<byte> ReadFixed(long length)
    {
        if (length < 0 || length > _rest.Length)
        {
            Error ??= length < 0 ? "the length is negative" : "the payload ends before the value does";
            return [];
        }
        var bytes = _rest[..(int)length];
        _rest = _rest[(int)length..];
        return bytes;
    }

    /// <summary>Reads the header of a block of array or map items, and returns their count. An empty block ends the collection.</summary>
    /// <param name="sizeBytes">The size of the items, if the writer declared it.</param>
    public long ReadBlockHeader(out long? sizeBytes)
    {
        var count = ReadLong();
        sizeBytes = count < 0 ? ReadLong() : null;
        return count == long.MinValue ? long.MaxValue : Math.Abs(count);
    }

    private long ReadVarint(int bits)
    {
        var zigzag = 0UL;
        for (var index = 0; index < _rest.Length; index++)
        {
            var shift = 7 * index;
            var next = _rest[index];
            if (bits - shift < 7 && next >> (bits - shift) != 0)
            {
                Error ??= bits == 32 ? "the integer has more than 32 bits" : "the integer has more than 64 bits";
                return 0;
            }
            zigzag |= (ulong)(next & 0x7F) << shift;
            if (next >= 0x80) continue;
            _rest = _rest[(index + 1)..];
            return (long)(zigzag >> 1) ^ -(long)(zigzag & 1);
        }
        Error ??= "the payload ends before the value does";
        return 0;
    }
}
