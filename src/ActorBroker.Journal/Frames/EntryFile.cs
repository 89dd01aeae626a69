using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Frames;

/// <summary>An append-only file of envelopes of one size, each salted with its number. The newest entries stay in memory, so that an append
/// to the log needs no second write, and a reader at the log's end no read.</summary>
/// <remarks>The file has one writer. Readers on other threads see a consistent prefix, because an entry is complete before the count
/// includes it.</remarks>
/// <param name="reserved">The number of slots before the first entry.</param>
internal sealed class EntryFile(ILogFileSystem files, string path, EnvelopeKind kind, uint salt, int entryBytes, int reserved = 0)
{
    private const int MaxInMemory = 64;
    private const int KeptInMemory = 16;

    private Tail _tail = new(0, []);

    /// <summary>The number of entries that the file has.</summary>
    private int _written;

    public SharedFile Shared { get; } = new(files, path) { Mode = LogFileMode.OpenOrCreate };

    public int Count
    {
        get
        {
            var tail = Volatile.Read(ref _tail);
            return tail.First + Volatile.Read(ref tail.Count);
        }
    }

    public int FirstInMemory => Volatile.Read(ref _tail).First;

    public bool IsWritten => _written == Count;

    /// <summary>True if the file has changed since <see cref="FlushIn"/>.</summary>
    public bool IsUnflushed { get; set; }

    /// <summary>Declares that the file should already have this many entries. Readers find out whether it does.</summary>
    public void Expect(int count)
    {
        Volatile.Write(ref _tail, new(count, []));
        _written = count;
    }

    /// <param name="entry">The content, after room for the envelope's header.</param>
    /// <param name="isKnown">False appends zeros, which read as a corrupt entry.</param>
    public void Append(Span<byte> entry, bool isKnown = true)
    {
        if (_tail.Count * entryBytes == _tail.Bytes.Length) MakeRoom();
        var tail = _tail;
        if (isKnown) Seal(entry, tail.First + tail.Count);
        entry.CopyTo(tail.Bytes.AsSpan(tail.Count * entryBytes));
        Volatile.Write(ref tail.Count, tail.Count + 1);
    }

    /// <summary>Copies entries for <see cref="TryOpen"/>. Those that are missing or unreadable become zeros.</summary>
    public void Read(int first, Span<byte> entries)
    {
        var tail = Volatile.Read(ref _tail);
        var inFile = (int)Math.Clamp((long)(tail.First - first) * entryBytes, 0, entries.Length);
        if (inFile > 0) ReadFile((long)(reserved + first) * entryBytes, entries[..inFile]);
        var skipped = Math.Min((long)Math.Max(first - tail.First, 0) * entryBytes, tail.Bytes.Length);
        var inMemory = tail.Bytes.AsSpan((int)skipped);
        var copied = Math.Min(inMemory.Length, entries.Length - inFile);
        inMemory[..copied].CopyTo(entries[inFile..]);
        entries[(inFile + copied)..].Clear();
    }

    public bool TryOpen(ReadOnlySpan<byte> entry, int index, out ReadOnlySpan<byte> content) =>
        Envelope.TryOpen(entry[..entryBytes], kind, Envelope.Salt(salt, index), out content);

    /// <summary>Writes the new entries with one call, without a flush.</summary>
    /// <param name="unfinished">A further entry, which a later one overwrites.</param>
    public void WriteOut(Span<byte> unfinished = default)
    {
        var tail = _tail;
        var entries = tail.Bytes.AsSpan((_written - tail.First) * entryBytes, (Count - _written) * entryBytes);
        if (entries.IsEmpty && unfinished.IsEmpty) return;
        if (!unfinished.IsEmpty) Seal(unfinished, Count);
        var total = entries.Length + unfinished.Length;
        var bytes = total <= (MaxInMemory + 1) * entryBytes ? stackalloc byte[total] : new byte[total];
        entries.CopyTo(bytes);
        unfinished.CopyTo(bytes[entries.Length..]);
        IsUnflushed = true;
        Shared.Write(bytes, (long)(reserved + _written) * entryBytes);
        _written = Count;
    }

    /// <summary>Keeps the first entries. It flushes the file, or a power cut could put removed entries after the next ones.</summary>
    public void Truncate(int count)
    {
        Invariant.Holds(count <= Count);
        var tail = _tail;
        var kept = Math.Max(count - tail.First, 0);
        Volatile.Write(ref _tail, new(count - kept, tail.Bytes[..(kept * entryBytes)]) { Count = kept });
        _written = Math.Min(_written, count);
        if (files.FileExists(Shared.Path)) Shared.Shorten((long)(reserved + _written) * entryBytes);
    }

    /// <summary>Adds the file to a flush if it has changed.</summary>
    public void FlushIn(PendingFlush flush)
    {
        if (IsUnflushed) flush.Add(Shared);
        IsUnflushed = false;
    }

    /// <summary>Reads bytes of the file. Those that are missing or unreadable become zeros, which no envelope accepts.</summary>
    public void ReadFile(long position, Span<byte> bytes)
    {
        var file = Shared.Acquire();
        try
        {
            bytes[file.Read(bytes, position)..].Clear();
        }
        catch (IOException e) when (LogStorageException.IsOfDisk(e))
        {
            bytes.Clear();
        }
        finally
        {
            Shared.Release();
        }
    }

    private void Seal(Span<byte> entry, int index) => Envelope.Seal(entry, kind, Envelope.Salt(salt, index));

    private void MakeRoom()
    {
        var tail = _tail;
        var dropped = tail.Count >= MaxInMemory && TryWriteOut() ? tail.Count - KeptInMemory : 0;
        var larger = new byte[(dropped > 0 ? MaxInMemory : Math.Max(2 * tail.Count, 2)) * entryBytes];
        tail.Bytes.AsSpan(dropped * entryBytes).CopyTo(larger);
        Volatile.Write(ref _tail, new(tail.First + dropped, larger) { Count = tail.Count - dropped });
    }

    private bool TryWriteOut()
    {
        try
        {
            WriteOut();
            return true;
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            return false; // The batch is in the log already, so its append must succeed. The next flush writes again, and reports.
        }
    }

    /// <summary>The newest entries.</summary>
    private sealed class Tail(int first, byte[] bytes)
    {
        public readonly int First = first;
        public readonly byte[] Bytes = bytes;
        public int Count;
    }
}
