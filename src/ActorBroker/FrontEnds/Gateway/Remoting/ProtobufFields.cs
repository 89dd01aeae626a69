using System.Buffers.Binary;
using System.Text;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Gateway.Remoting;

/// <summary>Reads the fields of a protobuf message that the caller expects, in the order of their numbers.</summary>
internal ref struct ProtobufFields(ReadOnlySpan<byte> message)
{
    private const int VarintType = 0, Fixed64Type = 1, BytesType = 2;

    private ReadOnlySpan<byte> _rest = message;

    /// <summary>Returns whether the next field has this number, and contains bytes or a message.</summary>
    public readonly bool Has(int field) => IsNext(field, BytesType);

    /// <summary>Reads a field of bytes. A missing field is empty.</summary>
    public ReadOnlySpan<byte> Bytes(int field) => TakeTag(field, BytesType) ? Take(Varint()) : [];

    public ProtobufFields Message(int field) => new(Bytes(field));

    public string Text(int field) => Encoding.UTF8.GetString(Bytes(field));

    /// <summary>Reads a signed number of 32 bits. A missing field is 0.</summary>
    public int Number(int field) => TakeTag(field, VarintType) ? Varint() : 0;

    public ulong Fixed64(int field) => TakeTag(field, Fixed64Type) ? BinaryPrimitives.ReadUInt64LittleEndian(Take(sizeof(ulong))) : 0;

    /// <exception cref="WireException">The message has a field that the caller has not read.</exception>
    public readonly void End()
    {
        if (!_rest.IsEmpty) throw new WireException("a frame contains an unexpected field");
    }

    private readonly bool IsNext(int field, int type) => !_rest.IsEmpty && _rest[0] == ((field << 3) | type);

    private bool TakeTag(int field, int type)
    {
        if (!IsNext(field, type)) return false;
        _rest = _rest[1..];
        return true;
    }

    private int Varint()
    {
        for (int value = 0, shift = 0; shift < 70; shift += 7)
        {
            var next = Take(1)[0];
            if (shift < 32) value |= (next & 0x7F) << shift; // A negative number has 64 bits.
            if (next < 0x80) return value;
        }
        throw new WireException("a frame contains a number that is too large");
    }

    private ReadOnlySpan<byte> Take(int count)
    {
        if ((uint)count > _rest.Length) throw new WireException("a frame ends in the middle of a field");
        var taken = _rest[..count];
        _rest = _rest[count..];
        return taken;
    }
}
