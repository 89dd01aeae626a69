using System.Buffers;
using System.Buffers.Binary;

namespace ActorBroker.Messages.Wire;

/// <summary>Writes the fields of a message. Numbers are little-endian. Lists and bytes follow their length, which is -1 for null.</summary>
internal sealed class MessageWriter
{
    private readonly ArrayBufferWriter<byte> _bytes = new(256);

    public int Length => _bytes.WrittenCount;

    public byte[] ToArray() => _bytes.WrittenSpan.ToArray();

    public MessageWriter Int32(int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(Next(sizeof(int)), value);
        return this;
    }

    public MessageWriter Int64(long value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(Next(sizeof(long)), value);
        return this;
    }

    public MessageWriter Flag(bool value)
    {
        Next(1)[0] = value ? (byte)1 : (byte)0;
        return this;
    }

    public MessageWriter Id(Guid value)
    {
        value.TryWriteBytes(Next(16));
        return this;
    }

    /// <summary>Writes a string. Null and invalid UTF-16 are written so that the reader refuses them, because an exception here would leave
    /// the sender without an answer.</summary>
    public MessageWriter Text(string? value)
    {
        try
        {
            return Bytes(value);
        }
        catch (ArgumentException)
        {
            return Bytes(null);
        }
    }

    public MessageWriter Bytes(Bytes? value)
    {
        Int32(value?.Memory.Length ?? -1);
        if (value is not null) _bytes.Write(value.Memory.Span);
        return this;
    }

    /// <summary>A list with a null is written as a null, which the reader refuses.</summary>
    public MessageWriter List<T>(IReadOnlyCollection<T>? items, Func<MessageWriter, T, MessageWriter> write)
    {
        if (items is null || items.Any(static item => item is null)) return Int32(-1);
        Int32(items.Count);
        foreach (var item in items) write(this, item);
        return this;
    }

    public MessageWriter Headers(IReadOnlyList<Header> headers) => List(headers, static (w, h) => w.Text(h.Name).Bytes(h.Value));

    private Span<byte> Next(int count)
    {
        var span = _bytes.GetSpan(count)[..count];
        _bytes.Advance(count);
        return span;
    }
}
