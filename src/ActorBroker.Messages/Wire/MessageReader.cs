using System.Buffers.Binary;

namespace ActorBroker.Messages.Wire;

/// <summary>Reads what a <see cref="MessageWriter"/> has written. Each method throws an <see cref="ArgumentException"/> if the bytes do not
/// fit. Bytes after the last field are ignored, so a later release can add fields.</summary>
/// <param name="rest">Keys and values refer to these bytes, so they must never change.</param>
internal sealed class MessageReader(ReadOnlyMemory<byte> rest)
{
    public int Int32() => BinaryPrimitives.ReadInt32LittleEndian(Take(sizeof(int)).Span);

    public long Int64() => BinaryPrimitives.ReadInt64LittleEndian(Take(sizeof(long)).Span);

    public bool Flag() => Take(1).Span[0] != 0;

    public Guid Id() => new(Take(16).Span);

    public TimeSpan Duration() => new(Int64());

    public DateTimeOffset Time() => DateTimeOffset.FromUnixTimeMilliseconds(Int64());

    public string Text() => (Bytes() ?? throw new ArgumentException("a string is null or is not valid Unicode")).Text;

    public Bytes? Bytes() => Int32() is not -1 and var length ? Messages.Bytes.Wrap(Take(length)) : null;

    public T[] List<T>(Func<MessageReader, T> read)
    {
        // Each item has at least four bytes, so a small message can't allocate a large list.
        var count = Int32();
        if (count < 0 || count > rest.Length / sizeof(int)) throw new ArgumentException("a list is null, contains null, or is incomplete");
        if (count == 0) return [];
        var items = new T[count];
        for (var i = 0; i < count; i++) items[i] = read(this);
        return items;
    }

    public Header[] Headers() => List(static r => new Header(r.Text(), r.Bytes()));

    private ReadOnlyMemory<byte> Take(int count)
    {
        if (count < 0 || count > rest.Length) throw new ArgumentException("the message ends in the middle of a field");
        var taken = rest[..count];
        rest = rest[count..];
        return taken;
    }
}
