using System.Buffers.Binary;

namespace ActorBroker.Protocol.Kafka;

public ref partial struct WireReader
{
    /// <summary>Items that are allocated before they are read. A frame can't cause a larger allocation by a wrong
    /// count.</summary>
    private const int TrustedCount = 256;

    /// <summary>The items of all lists in a request. An item may have a single byte, but the broker needs hundreds for it and its
    /// answer.</summary>
    public const int MaxRequestItems = 250_000;

    /// <summary>The broker hashes or copies a topic's name for each of its partitions. So each item counts with the names above it, and
    /// this sum may exceed the request's size only by the following factor. The longest legal name above a 4-byte item stays below
    /// it.</summary>
    private const int RepeatedNamesFactor = 64, FreeRepeatedNameBytes = 1 << 20;

    /// <summary>The number of items. Each has at least one byte, so a number above that of the remaining bytes is
    /// refused.</summary>
    public int ArrayLength(bool flexible) => NotNull(NullableArrayLength(flexible));

    /// <summary>Like <see cref="ArrayLength"/>; -1 is null.</summary>
    public int NullableArrayLength(bool flexible)
    {
        var count = flexible ? CompactLength() : Int32();
        if (count < -1 || count > Remaining)
            throw new WireException($"An array before byte {_position} has {count} items, but only {Remaining} bytes are left.");
        if (IsRequest && count > 0) CountItems(count);
        return count;
    }

    public T[] Array<T>(bool flexible, short version)
        where T : IWireValue<T>
        => Items<T>(ArrayLength(flexible), version);

    public T[]? NullableArray<T>(bool flexible, short version)
        where T : IWireValue<T>
        => NullableArrayLength(flexible) is >= 0 and var count ? Items<T>(count, version) : null;

    public int[] Int32Array(bool flexible) => Int32s(ArrayLength(flexible));

    public int[]? NullableInt32Array(bool flexible) =>
        NullableArrayLength(flexible) is >= 0 and var count ? Int32s(count) : null;

    public BrokerId[] BrokerIds(bool flexible) => System.Array.ConvertAll(Int32Array(flexible), static id => new BrokerId(id));

    public BrokerId[]? NullableBrokerIds(bool flexible) =>
        NullableInt32Array(flexible) is { } ids ? System.Array.ConvertAll(ids, static id => new BrokerId(id)) : null;

    public string[] Strings(bool flexible) => Texts(ArrayLength(flexible), flexible);

    public string[]? NullableStrings(bool flexible) =>
        NullableArrayLength(flexible) is >= 0 and var count ? Texts(count, flexible) : null;

    private void CountItems(int count)
    {
        if ((_items += count) > MaxRequestItems) throw new WireException($"The lists of a request have more than {MaxRequestItems} items.");
        if ((_repeatedNameBytes += count * NameBytes) > FreeRepeatedNameBytes + ((long)RepeatedNamesFactor * _frame.Length))
            throw new WireException("A request has too many items below very long names.");
    }

    private T[] Items<T>(int count, short version)
        where T : IWireValue<T>
    {
        if (count == 0) return [];
        var items = new T[Math.Min(count, TrustedCount)];
        var nameBytes = NameBytes;
        for (var i = 0; i < count; i++)
        {
            Grow(ref items, i, count);
            items[i] = T.Read(ref this, version);
            NameBytes = nameBytes;
        }

        return items;
    }

    private string[] Texts(int count, bool flexible)
    {
        if (count == 0) return [];
        var texts = new string[Math.Min(count, TrustedCount)];
        for (var i = 0; i < count; i++)
        {
            Grow(ref texts, i, count);
            texts[i] = Text(Utf8String(flexible));
        }

        return texts;
    }

    private int[] Int32s(int count)
    {
        if (count == 0) return [];
        if (count > Remaining / sizeof(int)) throw TooShort(count);
        var numbers = new int[count];
        var bytes = Take(count * sizeof(int));
        for (var i = 0; i < count; i++) numbers[i] = BinaryPrimitives.ReadInt32BigEndian(bytes[(i * sizeof(int))..]);
        return numbers;
    }

    private static void Grow<T>(ref T[] items, int used, int count)
    {
        if (used == items.Length) System.Array.Resize(ref items, (int)Math.Min(count, 2L * used));
    }
}
