using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;

namespace ActorBroker.Schemas.Avro;

/// <summary>Writes the primitives of Avro's binary encoding to a buffer that can be truncated to undo a failed attempt.</summary>
internal sealed class AvroWriter
{
    private readonly List<byte> _bytes = [];

    public ReadOnlySpan<byte> Written => CollectionsMarshal.AsSpan(_bytes);

    public void Truncate(int sizeBytes) => CollectionsMarshal.SetCount(_bytes, sizeBytes);

    public void WriteLong(long value)
    {
        var zigzag = (ulong)((value << 1) ^ (value >> 63));
        for (; zigzag >= 0x80; zigzag >>= 7)
            _bytes.Add((byte)(zigzag | 0x80));
        _bytes.Add((byte)zigzag);
    }

    public void WriteFloat(float value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(float)];
        BinaryPrimitives.WriteSingleLittleEndian(bytes, value);
        WriteFixed(bytes);
    }

    public void WriteDouble(double value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(double)];
        BinaryPrimitives.WriteDoubleLittleEndian(bytes, value);
        WriteFixed(bytes);
    }

    public void WriteString(string value) => WriteBytes(Encoding.UTF8.GetBytes(value));

    public void WriteBytes(ReadOnlySpan<byte> bytes)
    {
        WriteLong(bytes.Length);
        WriteFixed(bytes);
    }

    public void WriteFixed(ReadOnlySpan<byte> bytes) => _bytes.AddRange(bytes);
}
