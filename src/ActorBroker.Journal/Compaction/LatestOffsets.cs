using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Compaction;

/// <summary>The last offset of each key in a part of a log, in memory of a fixed size.</summary>
/// <remarks>It has 128 bits of each key's SHA-256 instead of the key. A weaker hash would be unsafe: clients choose the keys, so one group
/// could have a key with the hash of another group's key, and compaction would remove the other group's offsets.</remarks>
internal sealed class LatestOffsets
{
    private const int EntryBytes = 24;

    /// <summary>The table uses at most this share of its entries, because a search takes much longer in a fuller table.</summary>
    private const double MaxLoad = 0.9;

    private readonly Entry[] _entries;
    private readonly int _maxCount;

    /// <param name="maxBytes">The table has at most this size.</param>
    /// <param name="maxKeys">More keys will not be added.</param>
    public LatestOffsets(long maxBytes, long maxKeys)
    {
        var entries = Math.Min(maxBytes / EntryBytes, (long)(Math.Min(maxKeys, int.MaxValue) / MaxLoad) + 2);
        _entries = new Entry[Math.Clamp(entries, 2, Array.MaxLength)];
        _maxCount = Math.Max((int)(_entries.Length * MaxLoad), 1);
    }

    public int Count { get; private set; }

    /// <summary>Sets the offset of a key, unless the key has a higher one.</summary>
    /// <returns>False if the table is full and does not have the key.</returns>
    public bool TryRaise(ReadOnlySpan<byte> key, Offset offset)
    {
        ref var entry = ref Find(key, out var low, out var high);
        if (entry.NextOffset == 0)
        {
            if (Count == _maxCount) return false;
            Count++;
            entry.Low = low;
            entry.High = high;
        }
        entry.NextOffset = Math.Max(entry.NextOffset, offset.Value + 1);
        return true;
    }

    /// <summary>Returns the last offset of a key, or <see cref="Offset.None"/> if the table does not have the key.</summary>
    public Offset Of(ReadOnlySpan<byte> key) => new(Find(key, out _, out _).NextOffset - 1);

    /// <summary>The key's entry, or the unused one where it belongs.</summary>
    private ref Entry Find(ReadOnlySpan<byte> key, out ulong low, out ulong high)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(key, hash);
        low = BinaryPrimitives.ReadUInt64LittleEndian(hash);
        high = BinaryPrimitives.ReadUInt64LittleEndian(hash[8..]);
        for (var index = (int)(low % (ulong)_entries.Length); ; index = index + 1 == _entries.Length ? 0 : index + 1)
        {
            ref var entry = ref _entries[index];
            if (entry.NextOffset == 0 || (entry.Low == low && entry.High == high)) return ref entry;
        }
    }

    [StructLayout(LayoutKind.Sequential, Size = EntryBytes)]
    private struct Entry
    {
        public ulong Low;
        public ulong High;

        /// <summary>The offset after the key's last record, or 0 if the entry is unused.</summary>
        public long NextOffset;
    }
}
