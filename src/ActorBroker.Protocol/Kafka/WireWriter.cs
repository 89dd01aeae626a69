using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace ActorBroker.Protocol.Kafka;

/// <summary>Writes the primitives of Kafka's protocol into a growing buffer from the shared pool, for <see cref="WireReader"/> to read. It
/// is not thread-safe. <see cref="Clear"/> prepares it for the next message, and <see cref="Dispose"/> returns the buffer.</summary>
internal sealed partial class WireWriter(int capacity = 1024) : IDisposable
{
    /// <summary>
    /// <see cref="Clear"/> returns a larger buffer to the pool, so that an idle connection does not keep the memory of one large
    /// response.
    /// </summary>
    private const int KeptBytes = 64 * 1024;

    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(capacity);
    private int _length;
    private ErrorCode _error;

    /// <summary>The number of written bytes.</summary>
    public int Length => _length;

    /// <summary>The written bytes, valid until the next write.</summary>
    public ReadOnlySpan<byte> WrittenSpan => _buffer.AsSpan(0, _length);

    /// <inheritdoc cref="WrittenSpan"/>
    public ReadOnlyMemory<byte> WrittenMemory => _buffer.AsMemory(0, _length);

    /// <summary>Returns the bytes that <paramref name="write"/> writes.</summary>
    public static byte[] ToBytes(Action<WireWriter> write)
    {
        using var wire = new WireWriter(capacity: 256);
        write(wire);
        return wire.WrittenSpan.ToArray();
    }

    public void Clear()
    {
        _length = 0;
        if (_buffer.Length <= KeptBytes) return;
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = ArrayPool<byte>.Shared.Rent(capacity);
    }

    /// <summary>Removes the bytes that were written after this length.</summary>
    public void Truncate(int length) => _length = Math.Min(_length, length);

    public void Dispose()
    {
        var buffer = _buffer;
        _buffer = [];
        _length = 0;
        if (buffer.Length > 0) ArrayPool<byte>.Shared.Return(buffer);
    }

    /// <summary>
    /// Reserves space for a frame's size, which <see cref="EndFrame"/> writes. Returns the argument for it.
    /// </summary>
    public int BeginFrame()
    {
        Next(sizeof(int));
        return _length;
    }

    /// <summary>Writes the size of the frame before it.</summary>
    /// <param name="start">The result of <see cref="BeginFrame"/>.</param>
    /// <param name="bytesElsewhere">Bytes of the frame that are not in this buffer, such as file ranges.</param>
    public void EndFrame(int start, int bytesElsewhere = 0) =>
        BinaryPrimitives.WriteInt32BigEndian(_buffer.AsSpan(start - sizeof(int)), checked(_length - start + bytesElsewhere));

    public void Boolean(bool value) => Next(1)[0] = value ? (byte)1 : (byte)0;

    public void Int8(sbyte value) => Next(1)[0] = (byte)value;

    public void UInt8(byte value) => Next(1)[0] = value;

    public void UInt16(ushort value) => Int16((short)value);

    public void Int16(short value) => BinaryPrimitives.WriteInt16BigEndian(Next(sizeof(short)), value);

    public void Int32(int value) => BinaryPrimitives.WriteInt32BigEndian(Next(sizeof(int)), value);

    public void Int64(long value) => BinaryPrimitives.WriteInt64BigEndian(Next(sizeof(long)), value);

    public void Float64(double value) => BinaryPrimitives.WriteDoubleBigEndian(Next(sizeof(double)), value);

    /// <summary>The connection throttles its client for this time. A response without its own throttle time gets this value.</summary>
    public int ThrottleTimeMs { get; set; }

    public void ThrottleTime(int ms) => Int32(ms != 0 ? ms : ThrottleTimeMs);

    public void Offset(Offset value) => Int64(value.Value);

    public void Epoch(Epoch value) => Int32(value.Value);

    public void BrokerId(BrokerId value) => Int32(value.Value);

    public void ErrorCode(ErrorCode value)
    {
        if (_error == default) _error = value;
        Int16((short)value);
    }

    /// <summary>Returns the first error code other than 0 that was written since the last call, or 0.</summary>
    public ErrorCode TakeError()
    {
        var error = _error;
        _error = default;
        return error;
    }

    public void TopicId(TopicId value) => value.Write(Next(16));

    public void UInt128(UInt128 value) => TopicId(new(value));

    public void ApiKey(ApiKey value) => Int16((short)value);

    public void UnsignedVarint(uint value) => _length += WriteVarint(Room(5), value);

    /// <exception cref="ArgumentException">The string has more than 32,767 bytes, the maximum of a 16-bit length.</exception>
    public void String(string value, bool flexible)
    {
        ArgumentNullException.ThrowIfNull(value);
        var length = Encoding.UTF8.GetByteCount(value);
        StringLength(length, flexible);
        Encoding.UTF8.GetBytes(value, Next(length));
    }

    public void NullableString(string? value, bool flexible)
    {
        if (value is null) StringLength(-1, flexible);
        else String(value, flexible);
    }

    public void Utf8String(ReadOnlySpan<byte> value, bool flexible)
    {
        StringLength(value.Length, flexible);
        Raw(value);
    }

    public void Bytes(ReadOnlySpan<byte> value, bool flexible)
    {
        BytesLength(value.Length, flexible);
        Raw(value);
    }

    public void NullableBytes(ReadOnlyMemory<byte>? value, bool flexible)
    {
        if (value is { } bytes) Bytes(bytes.Span, flexible);
        else BytesLength(-1, flexible);
    }

    /// <summary>Writes the length of a byte string whose bytes are not in this buffer. The length -1 stands for null.</summary>
    public void BytesLength(int length, bool flexible)
    {
        if (flexible) UnsignedVarint((uint)(length + 1));
        else Int32(length);
    }

    /// <summary>Writes bytes without a length.</summary>
    public void Raw(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Next(bytes.Length));

    private static int VarintLength(uint value) => (38 - BitOperations.LeadingZeroCount(value | 1)) / 7;

    private static int WriteVarint(Span<byte> bytes, uint value)
    {
        var count = 0;
        for (; value >= 0x80; value >>= 7) bytes[count++] = (byte)(value | 0x80);
        bytes[count++] = (byte)value;
        return count;
    }

    private void StringLength(int length, bool flexible)
    {
        if (flexible) UnsignedVarint((uint)(length + 1));
        else if (length <= short.MaxValue) Int16((short)length);
        else throw new ArgumentException($"A string of {length} bytes exceeds the protocol maximum of 32,767.");
    }

    private Span<byte> Next(int count)
    {
        var bytes = Room(count)[..count];
        _length += count;
        return bytes;
    }

    /// <summary>Returns at least <paramref name="count"/> free bytes after the written bytes.</summary>
    private Span<byte> Room(int count)
    {
        if (_buffer.Length - _length < count) Grow(count);
        return _buffer.AsSpan(_length);
    }

    private void Grow(int count)
    {
        var needed = checked(_length + count);
        var larger = ArrayPool<byte>.Shared.Rent((int)Math.Min(Math.Max(needed, 2L * _buffer.Length), System.Array.MaxLength));
        WrittenSpan.CopyTo(larger);
        if (_buffer.Length > 0) ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = larger;
    }
}
