using ActorBroker.Journal.Files;

namespace ActorBroker.Journal.Segments;

/// <summary>
/// An append-only file of entries of one size. New entries stay in memory until they fill a block, so that an append to the log
/// needs no second write. Recovery rebuilds entries that a crash has lost.
/// </summary>
/// <remarks>The file has one writer. Readers on other threads see a consistent prefix: an entry is written before the count that includes
/// it, and a block in memory does not change after it was written to the file. Files are not preallocated.</remarks>
internal sealed class IndexFile : IDisposable
{
    private const int BlockEntries = 512;
    private const int FirstEntries = 8;

    private readonly int _entryBytes;
    private readonly SharedFile _file;
    private Tail _tail;
    private bool _hasLostEntries;

    public IndexFile(ILogFileSystem files, string path, int entryBytes, long fileBytes)
    {
        _entryBytes = entryBytes;
        _tail = new((int)(fileBytes / entryBytes), []);
        _file = new(files, path) { Mode = LogFileMode.OpenOrCreate, Opened = CheckLength };
    }

    /// <summary>Another program has removed or truncated the file: the index must be rebuilt.</summary>
    public bool HasLostEntries => Volatile.Read(ref _hasLostEntries);

    /// <summary>True if readers check each entry against the log, so that an unreadable entry only slows them down.</summary>
    public bool IsOnlyHint { get; init; }

    public string Path => _file.Path;

    public SharedFile Shared => _file;

    public int Count
    {
        get
        {
            var tail = Volatile.Read(ref _tail);
            return tail.FirstEntry + Volatile.Read(ref tail.Count);
        }
    }

    /// <summary>The first entry that is not in the file yet.</summary>
    public int FirstInMemory => Volatile.Read(ref _tail).FirstEntry;

    public void Append(ReadOnlySpan<byte> entry)
    {
        var tail = _tail;
        if ((tail.Count + 1) * _entryBytes > tail.Bytes.Length)
        {
            if (tail.Count >= BlockEntries) WriteOut();
            tail = _tail;
            var capacity = Math.Clamp(tail.Count * 4, FirstEntries, BlockEntries);
            var larger = new Tail(tail.FirstEntry, new byte[capacity * _entryBytes]) { Count = tail.Count };
            tail.Bytes.AsSpan(0, tail.Count * _entryBytes).CopyTo(larger.Bytes);
            Volatile.Write(ref _tail, larger);
            tail = larger;
        }
        entry.CopyTo(tail.Bytes.AsSpan(tail.Count * _entryBytes));
        Volatile.Write(ref tail.Count, tail.Count + 1);
    }

    /// <summary>Copies entries from <paramref name="first"/> on. If the index <see cref="IsOnlyHint"/>, missing entries are zeros, and so
    /// are all entries of a read that fails.</summary>
    /// <exception cref="LogStorageException">Entries of any other index are missing or unreadable.</exception>
    public void Read(int first, Span<byte> entries)
    {
        var tail = Volatile.Read(ref _tail);
        var inFile = Math.Clamp((tail.FirstEntry - first) * _entryBytes, 0, entries.Length);
        if (inFile > 0)
        {
            var file = _file.Acquire();
            try
            {
                var read = file.ReadBatches(entries[..inFile], (long)first * _entryBytes);
                // Unless the owner has just truncated the index, another program has shortened the file.
                if (read < inFile && !IsOnlyHint && first + (read / _entryBytes) < FirstInMemory)
                    throw new LogStorageException(LogStorageFailure.Corrupt, Path, $"{Path} is missing entries.");
                entries[read..inFile].Clear();
            }
            catch (LogStorageException e) when (e.Failure == LogStorageFailure.Corrupt && IsOnlyHint)
            {
                entries[..inFile].Clear();
                Volatile.Write(ref _hasLostEntries, true);
            }
            finally
            {
                _file.Release();
            }
        }
        var rest = entries[inFile..];
        if (rest.IsEmpty) return;
        var inMemory = tail.Bytes.AsSpan(Math.Min(Math.Max(first - tail.FirstEntry, 0) * _entryBytes, tail.Bytes.Length));
        var available = Math.Min(inMemory.Length, rest.Length);
        inMemory[..available].CopyTo(rest);
        rest[available..].Clear(); // The owner may have truncated the index since the reader saw the count.
    }

    /// <summary>Keeps the first <paramref name="count"/> entries.</summary>
    public void Truncate(int count)
    {
        var tail = _tail;
        if (count >= tail.FirstEntry)
        {
            var kept = count - tail.FirstEntry;
            Volatile.Write(ref _tail, new Tail(tail.FirstEntry, [.. tail.Bytes.AsSpan(0, kept * _entryBytes)]) { Count = kept });
            return;
        }
        Volatile.Write(ref _tail, new Tail(count, []));
        Change(file => file.SetLength((long)count * _entryBytes));
    }

    /// <summary>Writes all entries to the file, without a flush.</summary>
    public void WriteOut()
    {
        var tail = _tail;
        if (tail.Count == 0) return;
        Change(file => file.Write(tail.Bytes.AsSpan(0, tail.Count * _entryBytes), (long)tail.FirstEntry * _entryBytes));
        Volatile.Write(ref _tail, new Tail(tail.FirstEntry + tail.Count, []));
    }

    public void Flush()
    {
        WriteOut();
        Change(_ => _file.Flush());
    }

    /// <summary>Removes all entries.</summary>
    public void Clear()
    {
        Truncate(0);
        Volatile.Write(ref _hasLostEntries, false);
    }

    public void CloseIfIdle() => _file.CloseIfIdle();

    public void Dispose() => _file.Dispose();

    private void CheckLength(ILogFile file)
    {
        if (file.LengthBytes < (long)FirstInMemory * _entryBytes) Volatile.Write(ref _hasLostEntries, true);
    }

    private void Change(Action<ILogFile> change)
    {
        var file = _file.Acquire();
        try
        {
            change(file);
        }
        finally
        {
            _file.Release();
        }
    }

    /// <summary>The entries after those in the file.</summary>
    private sealed class Tail(int firstEntry, byte[] bytes)
    {
        public readonly int FirstEntry = firstEntry;
        public readonly byte[] Bytes = bytes;
        public int Count;
    }
}
