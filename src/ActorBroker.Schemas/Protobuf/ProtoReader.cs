using System.Buffers.Binary;
using static Google.Protobuf.WireFormat;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>Reads Protobuf's wire format without allocating. Each method returns false if the bytes are malformed or truncated.</summary>
internal ref struct ProtoReader(ReadOnlySpan<byte> bytes)
{
    private const int MaxVarintBytes = 10;

    private readonly ReadOnlySpan<byte> _bytes = bytes;

    public int Position { get; private set; }

    public readonly bool IsAtEnd => Position == _bytes.Length;

    public bool TryReadVarint(out ulong value)
    {
        value = 0;
        for (var i = 0; i < MaxVarintBytes && Position < _bytes.Length; i++)
        {
            var next = _bytes[Position++];
            value |= (ulong)(next & 0x7F) << (7 * i);
            if (next < 0x80) return true;
        }
        return false;
    }

    public bool TryReadTag(out int number, out WireType type)
    {
        var isRead = TryReadVarint(out var tag);
        number = (int)(tag >> 3);
        type = (WireType)(tag & 7);
        return isRead && tag <= uint.MaxValue && number != 0 && type <= WireType.Fixed32;
    }

    public bool TryReadNumber(WireType type, out ulong bits)
    {
        if (type == WireType.Varint) return TryReadVarint(out bits);
        bits = 0;
        if (!TryTake(type == WireType.Fixed32 ? 4u : 8u, out var bytes)) return false;
        bits = type == WireType.Fixed32 ? BinaryPrimitives.ReadUInt32LittleEndian(bytes) : BinaryPrimitives.ReadUInt64LittleEndian(bytes);
        return true;
    }

    public bool TryReadDelimited(out ReadOnlySpan<byte> content)
    {
        content = default;
        return TryReadVarint(out var length) && TryTake(length, out content);
    }

    /// <summary>Skips the value after a tag.</summary>
    /// <param name="depth">The nesting depth of the message that contains the field.</param>
    public bool TrySkip(int number, WireType type, int depth) => type switch
    {
        WireType.LengthDelimited => TryReadDelimited(out _),
        WireType.StartGroup => TrySkipGroup(number, depth + 1, out _),
        WireType.EndGroup => false,
        _ => TryReadNumber(type, out _),
    };

    /// <param name="contentEnd">The position of the group's end tag.</param>
    public bool TrySkipGroup(int groupNumber, int depth, out int contentEnd)
    {
        while (true)
        {
            contentEnd = Position;
            if (depth > SchemaLimits.MaxValueDepth || !TryReadTag(out var number, out var type)) return false;
            if (type == WireType.EndGroup) return number == groupNumber;
            if (!TrySkip(number, type, depth)) return false;
        }
    }

    private bool TryTake(ulong length, out ReadOnlySpan<byte> content)
    {
        content = default;
        if (length > (ulong)(_bytes.Length - Position)) return false;
        content = _bytes.Slice(Position, (int)length);
        Position += content.Length;
        return true;
    }
}
