using System.Buffers.Binary;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Keys;

/// <summary>The sequence numbers of a key in a part of a log. They are 0 if the key has none there.</summary>
/// <param name="Sequence">The highest number of a record.</param>
/// <param name="DeletedTo">The highest number up to which a marker deletes records.</param>
internal readonly record struct KeyState(long Sequence, long DeletedTo)
{
    /// <summary>The key's last sequence number. A marker keeps it when compaction has removed the records.</summary>
    public long Last => Math.Max(Sequence, DeletedTo);

    public KeyState With(KeyState other) => new(Math.Max(Sequence, other.Sequence), Math.Max(DeletedTo, other.DeletedTo));

    public KeyState With(in KeyHeaders record) => With(new KeyState(record.Sequence, record.DeleteTo));
}

/// <summary>One record in the key index.</summary>
/// <param name="Key">The <see cref="KeyCondition.HashOf"/> the record's key.</param>
/// <param name="OffsetDelta">The record's offset, counted from the segment's base offset.</param>
/// <param name="Position">The start of the record's batch in the segment's file.</param>
/// <param name="State">The state of the key's records in the same run, up to this record. So it never decreases, and a binary search can
/// use it.</param>
internal readonly record struct KeyEntry(UInt128 Key, int OffsetDelta, int Position, KeyState State)
{
    public const int SizeBytes = 40;

    public static KeyEntry Read(ReadOnlySpan<byte> bytes) => new(
        BinaryPrimitives.ReadUInt128BigEndian(bytes), BinaryPrimitives.ReadInt32BigEndian(bytes[16..]),
        BinaryPrimitives.ReadInt32BigEndian(bytes[20..]),
        new(BinaryPrimitives.ReadInt64BigEndian(bytes[24..]), BinaryPrimitives.ReadInt64BigEndian(bytes[32..])));

    public void Write(Span<byte> bytes)
    {
        BinaryPrimitives.WriteUInt128BigEndian(bytes, Key);
        BinaryPrimitives.WriteInt32BigEndian(bytes[16..], OffsetDelta);
        BinaryPrimitives.WriteInt32BigEndian(bytes[20..], Position);
        BinaryPrimitives.WriteInt64BigEndian(bytes[24..], State.Sequence);
        BinaryPrimitives.WriteInt64BigEndian(bytes[32..], State.DeletedTo);
    }
}

/// <summary>The entries of one key in one run, in the order of their offsets.</summary>
/// <param name="At">Returns the entry with an index from 0 on. It may read the disk.</param>
internal readonly record struct KeyEntries(int Count, Func<int, KeyEntry> At)
{
    public static readonly KeyEntries None = new(0, static index => throw new ArgumentOutOfRangeException(nameof(index)));

    /// <summary>Returns the index of the first entry that meets a condition which all later entries meet too, or <see cref="Count"/> if no
    /// entry does.</summary>
    public int First(Func<KeyEntry, bool> condition)
    {
        var low = 0;
        for (var high = Count; low < high;)
        {
            var middle = low + ((high - low) / 2);
            if (condition(At(middle))) high = middle;
            else low = middle + 1;
        }
        return low;
    }

    public KeyEntries Slice(int from, int to)
    {
        var at = At;
        return new(Math.Max(to - from, 0), index => at(from + index));
    }
}
