namespace ActorBroker.Protocol.Kafka;

internal sealed partial class WireWriter
{
    /// <summary>Writes the number of items, which is -1 for a null list.</summary>
    public void ArrayLength(int count, bool flexible)
    {
        if (flexible) UnsignedVarint((uint)(count + 1));
        else Int32(count);
    }

    public void Array<T>(T[] items, bool flexible, short version, Action<WireWriter, T, short> write)
    {
        ArrayLength(items.Length, flexible);
        foreach (var item in items) write(this, item, version);
    }

    public void NullableArray<T>(T[]? items, bool flexible, short version, Action<WireWriter, T, short> write)
    {
        if (items is null) ArrayLength(-1, flexible);
        else Array(items, flexible, version, write);
    }

    public void Array<T>(T[] items, bool flexible, short version)
        where T : IWireValue<T>
    {
        ArrayLength(items.Length, flexible);
        foreach (var item in items) item.Write(this, version);
    }

    public void NullableArray<T>(T[]? items, bool flexible, short version)
        where T : IWireValue<T>
    {
        if (items is null) ArrayLength(-1, flexible);
        else Array(items, flexible, version);
    }

    public void Int32Array(int[] numbers, bool flexible) => Array(numbers, flexible, version: 0, static (wire, n, _) => wire.Int32(n));

    public void Strings(string[] texts, bool flexible)
    {
        ArrayLength(texts.Length, flexible);
        foreach (var text in texts) String(text, flexible);
    }

    /// <summary>Ends a structure without tagged fields in a flexible version.</summary>
    public void NoTags() => UnsignedVarint(0);

    /// <summary>Writes the number of tagged fields, which must follow in ascending order.</summary>
    public void TagCount(int count) => UnsignedVarint((uint)count);

    /// <summary>Starts a tagged field, whose size <see cref="EndTag"/> writes. Returns the argument for it.</summary>
    public int BeginTag(uint number)
    {
        UnsignedVarint(number);
        Next(1);
        return _length;
    }

    /// <summary>
    /// Writes the size of a tagged field. A value of 128 bytes or more is moved, as its size needs more than one byte.
    /// </summary>
    public void EndTag(int start)
    {
        var size = _length - start;
        var shift = VarintLength((uint)size) - 1;
        if (shift > 0)
        {
            Next(shift);
            _buffer.AsSpan(start, size).CopyTo(_buffer.AsSpan(start + shift));
        }

        WriteVarint(_buffer.AsSpan(start - 1), (uint)size);
    }

    /// <summary>Writes a tagged field that is a structure.</summary>
    public void Tag<T>(uint number, T value, short version)
        where T : IWireValue<T>
    {
        var start = BeginTag(number);
        value.Write(this, version);
        EndTag(start);
    }
}
