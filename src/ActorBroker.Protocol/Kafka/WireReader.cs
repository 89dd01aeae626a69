using System.Buffers.Binary;
using System.Text;

namespace ActorBroker.Protocol.Kafka;

/// <summary>
/// Reads the primitives of Kafka's protocol from one frame. <c>flexible</c> chooses between the classic encodings of
/// lengths (int16 and int32, -1 is null) and the compact ones of KIP-482 (unsigned varint of length + 1, 0 is null).
/// </summary>
/// <remarks>
/// Allocates only the returned strings and arrays, and only after their length was compared with the rest of the frame: so a
/// small frame can't cause a large allocation.
/// </remarks>
internal ref partial struct WireReader
{
    private readonly ReadOnlySpan<byte> _frame;
    private readonly ReadOnlyMemory<byte> _memory;
    private int _position;
    private long _repeatedNameBytes;
    private long _items;

    /// <summary>The bytes of the strings that precede the current position in the structures that enclose it. The loop over a list
    /// restores the value after each item.</summary>
    private long _nameBytes;

    /// <summary>Reads from a span; <see cref="Memory"/> returns copies.</summary>
    public WireReader(ReadOnlySpan<byte> frame) => _frame = frame;

    /// <summary>Reads from memory; <see cref="Memory"/> returns slices of it.</summary>
    public WireReader(ReadOnlyMemory<byte> frame)
    {
        _memory = frame;
        _frame = frame.Span;
    }

    /// <summary>A string has at most this many bytes. Kafka's limit for requests is that of a 16-bit length, also for strings with a
    /// compact length: the classic encoding, which the keys of records have, could not contain longer strings.</summary>
    public int MaxStringBytes { get; init; } = int.MaxValue;

    /// <summary>The frame is a client's request, whose lists have limits.</summary>
    public bool IsRequest { get; init; }

    /// <summary>The index of the next byte in the frame.</summary>
    public readonly int Position => _position;

    public readonly int Remaining => _frame.Length - _position;

    public byte UInt8() => Take(1)[0];

    public sbyte Int8() => (sbyte)Take(1)[0];

    public bool Boolean() => Take(1)[0] != 0;

    public short Int16() => BinaryPrimitives.ReadInt16BigEndian(Take(sizeof(short)));

    public ushort UInt16() => (ushort)Int16();

    public int Int32() => BinaryPrimitives.ReadInt32BigEndian(Take(sizeof(int)));

    public long Int64() => BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long)));

    public double Float64() => BinaryPrimitives.ReadDoubleBigEndian(Take(sizeof(double)));

    public Offset Offset() => new(Int64());

    public Epoch Epoch() => new(Int32());

    public BrokerId BrokerId() => new(Int32());

    public ErrorCode ErrorCode() => (ErrorCode)Int16();

    public ApiKey ApiKey() => (ApiKey)Int16();

    public TopicId TopicId() => Protocol.TopicId.Read(Take(16));

    public UInt128 UInt128() => TopicId().Value;

    /// <summary>Reads the number with which a stored or sent value begins, and which says the version of its format.</summary>
    /// <param name="what">Names the value in the error.</param>
    /// <exception cref="WireException">The number is not between 0 and <paramref name="newest"/>.</exception>
    public short FormatVersion(short newest, string what) => Int16() is var version && version >= 0 && version <= newest
        ? version
        : throw new WireException($"Version {version} of {what} requires a newer broker release.");

    /// <summary>Reads seven bits from each byte, the lowest first. The number has no sign, unlike the varints in records.</summary>
    public uint UnsignedVarint()
    {
        uint value = 0;
        for (var shift = 0; shift < 35; shift += 7)
        {
            var next = UInt8();
            if (shift == 28 && next > 0x0f) break;
            value |= (uint)(next & 0x7f) << shift;
            if (next < 0x80) return value;
        }

        throw new WireException($"The varint before byte {_position} exceeds 32 bits.");
    }

    public string String(bool flexible)
    {
        var utf8 = Utf8String(flexible);
        _nameBytes += utf8.Length;
        return Text(utf8);
    }

    public string? NullableString(bool flexible)
    {
        var length = StringLength(flexible);
        return length == -1 ? null : Text(Take(length));
    }

    /// <summary>The bytes of a string in the frame, for a caller that may not need to allocate the string.</summary>
    public ReadOnlySpan<byte> Utf8String(bool flexible) => Take(NotNull(StringLength(flexible)));

    /// <summary>Returns the bytes of a string that may be null. <paramref name="isNull"/> distinguishes null from empty.</summary>
    public ReadOnlySpan<byte> NullableUtf8String(bool flexible, out bool isNull)
    {
        var length = StringLength(flexible);
        isNull = length == -1;
        return isNull ? default : Take(length);
    }

    /// <summary>A copy of a byte string.</summary>
    public byte[] Bytes(bool flexible) => Take(NotNull(BytesLength(flexible))).ToArray();

    /// <summary>A byte string, not copied if the reader was created from memory.</summary>
    public ReadOnlyMemory<byte>? Memory(bool flexible)
    {
        if (Range(flexible) is not { } range) return null;
        return _memory.Length == _frame.Length ? _memory.Slice(range.Start, range.Length) : range.Of(_frame).ToArray();
    }

    /// <summary>The position of a byte string in the frame.</summary>
    public ByteRange? Range(bool flexible)
    {
        var length = BytesLength(flexible);
        if (length == -1) return null;
        var start = _position;
        Take(length);
        return new ByteRange(start, length);
    }

    private readonly string Text(ReadOnlySpan<byte> utf8)
    {
        var text = Encoding.UTF8.GetString(utf8);
        // An invalid byte becomes a character of three bytes.
        if (utf8.Length > MaxStringBytes / 3 && Encoding.UTF8.GetByteCount(text) > MaxStringBytes)
            throw new WireException($"A string before byte {_position} exceeds {MaxStringBytes} bytes.");
        return text;
    }

    private int StringLength(bool flexible) => flexible ? CompactLength() : Int16();

    private int BytesLength(bool flexible) => flexible ? CompactLength() : Int32();

    /// <summary>Returns -1 for null. A length that is too large for a frame becomes a length that <see cref="Take"/> refuses.</summary>
    private int CompactLength()
    {
        var lengthPlusOne = UnsignedVarint();
        return lengthPlusOne > int.MaxValue ? int.MaxValue : (int)lengthPlusOne - 1;
    }

    private readonly int NotNull(int length) =>
        length != -1 ? length : throw new WireException($"Unexpected null before byte {_position}; a value is required.");

    /// <summary>Reads bytes without a length.</summary>
    public ReadOnlySpan<byte> Take(int length)
    {
        if ((uint)length > (uint)(_frame.Length - _position)) throw TooShort(length);
        var bytes = _frame.Slice(_position, length);
        _position += length;
        return bytes;
    }

    private readonly WireException TooShort(int length) =>
        new($"The value at byte {_position} is {length} bytes long, but only {_frame.Length - _position} remain.");
}

/// <summary>A range of bytes in a frame, for a caller that does not copy them.</summary>
/// <param name="Start">The index of the first byte in the frame.</param>
internal readonly record struct ByteRange(int Start, int Length)
{
    public int End => Start + Length;

    public ReadOnlySpan<byte> Of(ReadOnlySpan<byte> frame) => frame.Slice(Start, Length);
}

/// <summary>The bytes are not a valid message of Kafka's protocol. Decoding throws no other exception.</summary>
internal sealed class WireException(string message) : Exception(message);
