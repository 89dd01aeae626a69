using System.Buffers.Binary;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Segments;

/// <summary>A transaction whose records a read_committed consumer must skip.</summary>
/// <param name="LastOffset">The offset of its abort marker.</param>
/// <param name="LastStableOffset">The last stable offset after the marker. All transactions that began before it had ended by then.</param>
internal readonly record struct AbortedTransaction(long ProducerId, Offset FirstOffset, Offset LastOffset, Offset LastStableOffset);

/// <summary>
/// The <c>.txnindex</c> of a segment: the aborted transactions whose markers it has, in the order of the markers. Each entry has 34 bytes:
/// version 0, then the fields of <see cref="AbortedTransaction"/>.
/// </summary>
internal sealed class TransactionIndex(IndexFile file)
{
    public const int EntryBytes = 34;

    private const short Version = 0;

    public IndexFile File => file;

    public int Count => file.Count;

    /// <exception cref="LogStorageException">The entry is missing, zeroed or unreadable.</exception>
    public AbortedTransaction this[int entry]
    {
        get
        {
            Span<byte> bytes = stackalloc byte[EntryBytes];
            file.Read(entry, bytes);
            var aborted = new AbortedTransaction(
                BinaryPrimitives.ReadInt64BigEndian(bytes[2..]),
                new(BinaryPrimitives.ReadInt64BigEndian(bytes[10..])),
                new(BinaryPrimitives.ReadInt64BigEndian(bytes[18..])),
                new(BinaryPrimitives.ReadInt64BigEndian(bytes[26..])));
            // A marker follows its records, so it is never at offset 0. Zeros are expected only if the owner has just truncated the index.
            if (aborted.LastOffset == Offset.Zero && entry < file.FirstInMemory)
                throw new LogStorageException(LogStorageFailure.Corrupt, file.Path, $"Entry {entry} of {file.Path} is zeroed.");
            return aborted;
        }
    }

    public IEnumerable<AbortedTransaction> Entries() => Enumerable.Range(0, Count).Select(entry => this[entry]);

    public void Append(in AbortedTransaction aborted)
    {
        Span<byte> bytes = stackalloc byte[EntryBytes];
        BinaryPrimitives.WriteInt16BigEndian(bytes, Version);
        BinaryPrimitives.WriteInt64BigEndian(bytes[2..], aborted.ProducerId);
        BinaryPrimitives.WriteInt64BigEndian(bytes[10..], aborted.FirstOffset.Value);
        BinaryPrimitives.WriteInt64BigEndian(bytes[18..], aborted.LastOffset.Value);
        BinaryPrimitives.WriteInt64BigEndian(bytes[26..], aborted.LastStableOffset.Value);
        file.Append(bytes);
    }

    /// <summary>Returns the first entry whose marker is at or after the offset, or <see cref="Count"/> if there is none.</summary>
    public int FirstFrom(Offset offset)
    {
        var low = 0;
        for (var high = Count; low < high;)
        {
            var middle = low + (high - low) / 2;
            if (this[middle].LastOffset < offset) low = middle + 1;
            else high = middle;
        }
        return low;
    }

    /// <summary>Removes the entries whose markers are at or after the offset.</summary>
    public void Truncate(Offset offset) => file.Truncate(FirstFrom(offset));
}
