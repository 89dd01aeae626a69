using static Google.Protobuf.WireFormat;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>Writes Protobuf's wire format in one pass, by inserting each length once it is known.</summary>
internal sealed class ProtoWriter
{
    private readonly List<byte> _bytes = [];

    public byte[] ToArray() => [.. _bytes];

    public void WriteVarint(ulong value) => InsertVarint(_bytes.Count, value);

    public void WriteNumber(ProtoField field, ulong bits)
    {
        WriteVarint(MakeTag(field.Number, field.WireType));
        WriteUntagged(field.WireType, bits);
    }

    public void WriteUntagged(WireType type, ulong bits)
    {
        if (type == WireType.Varint)
        {
            WriteVarint(bits);
            return;
        }
        for (var shift = 0; shift < (type == WireType.Fixed32 ? 32 : 64); shift += 8) _bytes.Add((byte)(bits >> shift));
    }

    public void WriteBytes(ProtoField field, ReadOnlySpan<byte> bytes)
    {
        WriteVarint(MakeTag(field.Number, WireType.LengthDelimited));
        WriteVarint((ulong)bytes.Length);
        _bytes.AddRange(bytes);
    }

    /// <summary>Starts a message, a group or a packed list.</summary>
    /// <returns>The position to pass to <see cref="EndMessage"/>.</returns>
    public int BeginMessage(ProtoField field)
    {
        WriteVarint(MakeTag(field.Number, field.WireType == WireType.StartGroup ? WireType.StartGroup : WireType.LengthDelimited));
        return _bytes.Count;
    }

    public void EndMessage(ProtoField field, int start)
    {
        if (field.WireType == WireType.StartGroup) WriteVarint(MakeTag(field.Number, WireType.EndGroup));
        else InsertVarint(start, (ulong)(_bytes.Count - start));
    }

    private void InsertVarint(int position, ulong value)
    {
        for (; value >= 0x80; value >>= 7) _bytes.Insert(position++, (byte)(value | 0x80));
        _bytes.Insert(position, (byte)value);
    }
}
