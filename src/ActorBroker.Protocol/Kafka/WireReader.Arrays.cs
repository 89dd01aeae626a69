namespace ActorBroker.Protocol.Kafka;

internal ref partial struct WireReader
{
    /// <summary>The reader allocates at most this many items before it has read them, so a wrong count causes no large
    /// allocation.</summary>
    private const int TrustedCount = 256;

    /// <summary>All lists of a request have at most this many items. An item may have a single byte, but the broker needs hundreds for the
    /// item and its answer.</summary>
    public const int MaxRequestItems = 250_000;

    /// <summary>The broker hashes or copies a topic's name for each of its partitions. So each item counts with the names above it, and
    /// this sum may exceed the request's size only by the following factor. The longest legal name above a 4-byte item stays below
    /// it.</summary>
    private const int RepeatedNamesFactor = 64, FreeRepeatedNameBytes = 1 << 20;

    /// <summary>Reads the number of items. Each item has at least one byte, so a number above that of the remaining bytes is
    /// refused.</summary>
    public int ArrayLength(bool flexible) => NotNull(NullableArrayLength(flexible));

    /// <summary>Reads the number of items, which is -1 for a null list.</summary>
    public int NullableArrayLength(bool flexible)
    {
        var count = flexible ? CompactLength() : Int32();
        if (count < -1 || count > Remaining)
            throw new WireException($"An array before byte {_position} has {count} items, but only {Remaining} bytes are left.");
        if (IsRequest && count > 0) CountItems(count);
        return count;
    }

    public T[] Array<T>(bool flexible, short version, ReadItem<T> read) => Items(ArrayLength(flexible), version, read);

    public T[]? NullableArray<T>(bool flexible, short version, ReadItem<T> read) =>
        NullableArrayLength(flexible) is >= 0 and var count ? Items(count, version, read) : null;

    public T[] Array<T>(bool flexible, short version)
        where T : IWireValue<T>
        => Array(flexible, version, static (ref wire, version) => T.Read(ref wire, version));

    public T[]? NullableArray<T>(bool flexible, short version)
        where T : IWireValue<T>
        => NullableArray(flexible, version, static (ref wire, version) => T.Read(ref wire, version));

    public int[] Int32Array(bool flexible) => Array(flexible, version: 0, static (ref wire, _) => wire.Int32());

    public string[] Strings(bool flexible) => Array(flexible, version: 0, (ref wire, _) => wire.String(flexible));

    private void CountItems(int count)
    {
        if ((_items += count) > MaxRequestItems) throw new WireException(
            $"The arrays in the request contain more than {MaxRequestItems} items.");
        if ((_repeatedNameBytes += count * _nameBytes) > FreeRepeatedNameBytes + ((long)RepeatedNamesFactor * _frame.Length))
            throw new WireException("The request contains too many items nested under very long names.");
    }

    private T[] Items<T>(int count, short version, ReadItem<T> read)
    {
        if (count == 0) return [];
        var items = new T[Math.Min(count, TrustedCount)];
        var nameBytes = _nameBytes;
        for (var i = 0; i < count; i++)
        {
            if (i == items.Length) System.Array.Resize(ref items, (int)Math.Min(count, 2L * i));
            items[i] = read(ref this, version);
            _nameBytes = nameBytes;
        }

        return items;
    }
}

/// <summary>Reads one item of a list.</summary>
internal delegate T ReadItem<out T>(ref WireReader wire, short version);
