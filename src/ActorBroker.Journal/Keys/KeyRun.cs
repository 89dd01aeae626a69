using System.Buffers.Binary;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Keys;

/// <summary>The end of the batches that a run covers. The last batch identifies them: logs with the same offset in the same leader epoch
/// have the same records before it, and compaction changes the position.</summary>
internal readonly record struct RunEnd(int Position, int LastBatchAt, Offset LastOffset, Epoch Epoch, uint Crc)
{
    public static RunEnd After(long position, in RecordBatchHeader batch) =>
        new((int)(position + batch.TotalBytes), (int)position, batch.LastOffset, batch.LeaderEpoch, batch.Crc);
}

/// <summary>A part of a <c>.keyindex</c> file: the sorted entries for consecutive batches of a segment. Only its head is in
/// memory.</summary>
/// <remarks>
/// The head has the number of entries, the filter's size, the <see cref="RunEnd"/>, the filter, and the upper half of each page's first
/// key. Pages of 100 entries follow. Each is an <see cref="Envelope"/>, and a page is salted with the head's CRC and its number. So the
/// file needs no flush: what a power cut has damaged or mixed is noticed, and built again.
/// </remarks>
internal sealed class KeyRun
{
    private const int CountAt = Envelope.HeaderBytes;
    private const int FixedBytes = CountAt + 32;
    private const int PageEntries = 100;
    private const int PageBytes = Envelope.HeaderBytes + (PageEntries * KeyEntry.SizeBytes);

    private readonly byte[] _head;
    private readonly long _pagesAt;

    private KeyRun(byte[] head, long position)
    {
        _head = head;
        _pagesAt = position + head.Length;
    }

    public RunEnd End => new(
        Int32At(CountAt + 8), Int32At(CountAt + 12), new(BinaryPrimitives.ReadInt64BigEndian(_head.AsSpan(CountAt + 16))),
        new(Int32At(CountAt + 24)), (uint)Int32At(CountAt + 28));

    /// <summary>The position in the index file at which the next run starts.</summary>
    public long FileEnd => _pagesAt + (Envelope.HeaderBytes * (long)PagesOf(Count)) + (KeyEntry.SizeBytes * (long)Count);

    private int Count => Int32At(CountAt);

    private Span<byte> Filter => _head.AsSpan(FixedBytes, Int32At(CountAt + 4));

    /// <returns>Null if there is no whole run at the position.</returns>
    public static KeyRun? TryRead(ILogFile file, long position, uint salt)
    {
        Span<byte> start = stackalloc byte[FixedBytes];
        if (!TryFill(file, start, position)) return null;
        var count = BinaryPrimitives.ReadInt32BigEndian(start[CountAt..]);
        var filterBytes = BinaryPrimitives.ReadInt32BigEndian(start[(CountAt + 4)..]);
        if (count < 0 || count > (file.LengthBytes - position) / KeyEntry.SizeBytes) return null;
        if (filterBytes <= 0 || filterBytes > KeyFilter.SizeBytes(count)) return null;
        var run = new KeyRun(new byte[HeadBytes(count, filterBytes)], position);
        return TryFill(file, run._head, position) && Envelope.TryOpen(run._head, EnvelopeKind.KeyRun, salt, out _)
            && run.FileEnd <= file.LengthBytes ? run : null;
    }

    public static KeyRun Write(ILogFile file, long position, KeyTable table, RunEnd end, uint salt)
    {
        var filterBytes = KeyFilter.SizeBytes(table.KeyCount);
        var run = new KeyRun(new byte[HeadBytes(table.Count, filterBytes)], position);
        var head = run._head.AsSpan();
        ReadOnlySpan<int> numbers = [table.Count, filterBytes, end.Position, end.LastBatchAt];
        for (var i = 0; i < numbers.Length; i++) BinaryPrimitives.WriteInt32BigEndian(head[(CountAt + (4 * i))..], numbers[i]);
        BinaryPrimitives.WriteInt64BigEndian(head[(CountAt + 16)..], end.LastOffset.Value);
        BinaryPrimitives.WriteInt32BigEndian(head[(CountAt + 24)..], end.Epoch.Value);
        BinaryPrimitives.WriteUInt32BigEndian(head[(CountAt + 28)..], end.Crc);

        var pages = new byte[run.FileEnd - run._pagesAt];
        var index = 0;
        foreach (var entry in table.Sorted())
        {
            var (page, within) = Math.DivRem(index++, PageEntries);
            if (within == 0) BinaryPrimitives.WriteUInt64BigEndian(run.FirstKeyOf(page), (ulong)(entry.Key >> 64));
            KeyFilter.Add(run.Filter, entry.Key);
            entry.Write(pages.AsSpan((page * PageBytes) + Envelope.HeaderBytes + (within * KeyEntry.SizeBytes)));
        }
        Envelope.Seal(head, EnvelopeKind.KeyRun, salt);
        for (var page = 0; page < PagesOf(table.Count); page++)
            Envelope.Seal(pages.AsSpan(page * PageBytes, run.SizeOf(page)), EnvelopeKind.KeyPage, run.SaltOf(page));
        file.Write([run._head, pages], position);
        return run;
    }

    /// <param name="file">Opens the index file. Most searches end at the filter, and do not call it.</param>
    /// <exception cref="InvalidDataException">A page is damaged. The entries throw it too.</exception>
    public KeyEntries Find(UInt128 key, Func<ILogFile> file)
    {
        if (!KeyFilter.MayContain(Filter, key)) return KeyEntries.None;
        var bytes = new byte[PageBytes];
        var loaded = -1;
        var pages = new KeyEntries(
            PagesOf(Count), page => default(KeyEntry) with { Key = BinaryPrimitives.ReadUInt64BigEndian(FirstKeyOf(page)) });
        var from = pages.First(page => page.Key >= key >> 64) - 1;
        var to = pages.First(page => page.Key > key >> 64);
        var near = new KeyEntries(Count, EntryAt).Slice(Math.Max(from, 0) * PageEntries, Math.Min(to * PageEntries, Count));
        return near.Slice(near.First(entry => entry.Key >= key), near.First(entry => entry.Key > key));

        KeyEntry EntryAt(int index)
        {
            var (page, within) = Math.DivRem(index, PageEntries);
            if (page != loaded)
            {
                var span = bytes.AsSpan(0, SizeOf(page));
                if (!TryFill(file(), span, _pagesAt + ((long)page * PageBytes))
                    || !Envelope.TryOpen(span, EnvelopeKind.KeyPage, SaltOf(page), out _))
                    throw new InvalidDataException($"Page {page} of the run at position {_pagesAt - _head.Length} is corrupt");
                loaded = page;
            }
            return KeyEntry.Read(bytes.AsSpan(Envelope.HeaderBytes + (within * KeyEntry.SizeBytes)));
        }
    }

    /// <summary>Unreadable sectors count as damage, because the index can be built again.</summary>
    private static bool TryFill(ILogFile file, Span<byte> buffer, long position)
    {
        try
        {
            return file.Read(buffer, position) == buffer.Length;
        }
        catch (IOException e) when (LogStorageException.IsOfDisk(e))
        {
            return false;
        }
    }

    private static int PagesOf(int count) => (count + PageEntries - 1) / PageEntries;

    private static int HeadBytes(int count, int filterBytes) => FixedBytes + filterBytes + (sizeof(ulong) * PagesOf(count));

    private int Int32At(int position) => BinaryPrimitives.ReadInt32BigEndian(_head.AsSpan(position));

    private Span<byte> FirstKeyOf(int page) => _head.AsSpan(FixedBytes + Filter.Length + (sizeof(ulong) * page), sizeof(ulong));

    private int SizeOf(int page) => Envelope.HeaderBytes + (Math.Min(Count - (page * PageEntries), PageEntries) * KeyEntry.SizeBytes);

    private uint SaltOf(int page) => Envelope.Salt((uint)Int32At(0), page);
}
