using ActorBroker.Journal.Compaction;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Keys;

/// <summary>
/// The key index of one segment: sorted runs in its <c>.keyindex</c> file, and a table in memory for the batches after them. Appends do not
/// touch it. It reads the segment's new batches in the background and before each search, so it is never behind when it is used, and a
/// missing or damaged file costs only time.
/// </summary>
/// <remarks>Any thread that may wait for the disk can call it. A lock orders the calls.</remarks>
internal sealed class SegmentKeys(LogSegment segment, ILogFileSystem files, string path)
{
    /// <summary>The highest <see cref="MaxEntries"/>, which limits the table's memory to about 12 MB.</summary>
    internal const int MaxTableEntries = 1 << 17;

    /// <summary>The table becomes a run when it covers this many bytes, which limits what a restart must read again.</summary>
    private const int MaxTableLogBytes = 64 << 20;

    private const int ChunkBytes = 1 << 20;

    private readonly Lock _gate = new();
    private readonly List<KeyRun> _runs = [];
    private KeyTable _table = new();
    private bool _isLoaded;
    private bool _isClosed;

    /// <summary>The end of the batches that the runs and the table cover.</summary>
    private RunEnd _end;

    /// <summary>The index file, which is open only during a call.</summary>
    private ILogFile? _file;

    /// <summary>The offset up to which the index has read the segment. It takes no lock, so it is only a hint.</summary>
    public Offset Reached => Offset.Max(_end.LastOffset, segment.BaseOffset);

    /// <summary>The table becomes a run when it has this many entries.</summary>
    public int MaxEntries { get; set; } = MaxTableEntries;

    /// <summary>Corrupt batches below this offset are skipped, because nothing repairs them.</summary>
    public Offset LogStart { get; set; }

    /// <summary>The number of entries in memory. It takes no lock, so it is only a hint.</summary>
    public int Entries => _table.Count;

    private int RunsEnd => _runs.Count > 0 ? _runs[^1].End.Position : 0;

    /// <summary>Returns whether <see cref="Advance"/> has work. It takes no lock, so the answer is only a hint.</summary>
    /// <param name="isActive">The segment still grows. Then less than a chunk waits for the next search.</param>
    public bool IsBehind(bool isActive) =>
        segment.SizeBytes - _end.Position > (isActive ? ChunkBytes : 0) || (!isActive && _table.Count > 0);

    /// <summary>Indexes about a megabyte of batches. At the end of a segment that is not active, it writes the table to the file.</summary>
    /// <exception cref="IOException">The disk fails or is full, a batch is damaged, or the segment is no longer in its log.</exception>
    public void Advance(bool isActive)
    {
        lock (_gate)
            try
            {
                if ((!TryIndexChunk() && !isActive && _end.Position > RunsEnd) || _table.Count >= MaxEntries) WriteRun();
            }
            finally
            {
                CloseFile();
            }
    }

    /// <summary>Calls a function with the number of runs, and with a way to get the key's entries in each. The oldest run has index
    /// 0.</summary>
    /// <param name="search">It is called again if the file turns out to be damaged.</param>
    /// <inheritdoc cref="Advance" path="/exception"/>
    public T Search<T>(UInt128 key, bool isActive, Func<(int Count, Func<int, KeyEntries> At), T> search)
    {
        var size = segment.SizeBytes; // Later batches do not matter, and producers may be faster than the index.
        for (var isRebuilt = false; ; isRebuilt = true)
        {
            CatchUp(size, isActive);
            lock (_gate)
                try
                {
                    while (TryIndexChunk() && _end.Position < size)
                    {
                    }
                    return search((_runs.Count + 1, run => run < _runs.Count ? _runs[run].Find(key, OpenFile) : _table.Find(key)));
                }
                catch (InvalidDataException e)
                {
                    Truncate(0);
                    if (isRebuilt) throw new LogStorageException(LogStorageFailure.Corrupt, path, $"{path}: {e.Message}", e);
                }
                finally
                {
                    CloseFile();
                }
        }
    }

    /// <summary>Removes the entries of the batches from a position on. The segment's size is that position already.</summary>
    public void Truncate(long position)
    {
        lock (_gate)
        {
            _runs.RemoveAll(run => run.End.Position > position);
            _table = new();
            _end = _runs.Count > 0 ? _runs[^1].End : default;
        }
    }

    /// <summary>Frees the memory. Later calls fail and do not touch the file, whose name another segment may get.</summary>
    /// <param name="deletesFile">The segment leaves its log.</param>
    public void Close(bool deletesFile)
    {
        lock (_gate)
        {
            if (_isClosed) return;
            _isClosed = true;
            Truncate(0);
            if (deletesFile && files.FileExists(path)) files.DeleteFile(path);
        }
    }

    /// <summary>Releases the lock after each chunk, so that the log's owner does not wait for a whole segment.</summary>
    private void CatchUp(long size, bool isActive)
    {
        try
        {
            while (IsBehind(isActive) && (!isActive || _end.Position < size)) Advance(isActive);
        }
        catch (IOException e) when (LogStorageException.IsFull(e))
        {
            // A full disk must serve reads, so the table stays in memory. The search fails if the table has no room either.
        }
    }

    /// <returns>False if the index has all batches.</returns>
    private bool TryIndexChunk()
    {
        if (_isClosed) throw new FileNotFoundException($"{segment.Path} is no longer part of its log", path);
        if (!_isLoaded) Load();
        var size = segment.SizeBytes;
        if (_end.Position >= size) return false;
        using var reader = new BatchReader((int)Math.Min(ChunkBytes, size - _end.Position));
        var position = (long)_end.Position;
        var batches = reader.Read(segment, ref position, LogStart);
        _end = _end with { Position = (int)position };
        foreach (var batch in new RecordBatches(batches))
        {
            if (_table.Count >= MaxEntries || _end.Position - RunsEnd >= MaxTableLogBytes) WriteRun();
            if (!batch.Header.Attributes.IsControl) Index(batch);
            _end = RunEnd.After(_end.Position, batch.Header);
        }
        return true;
    }

    private void Index(in RecordBatchSlice batch)
    {
        try
        {
            using var records = RecordBatchReader.Open(batch.Bytes, BatchCleaner.MaxDecompressedBytes);
            foreach (var record in records)
                if (record.HasKey)
                    _table.Add(
                        KeyCondition.HashOf(record.Key), (int)(record.Offset - segment.BaseOffset), _end.Position,
                        KeyHeaders.OfStored(record, batch.Header));
        }
        catch (RecordFormatException e)
        {
            Truncate(RunsEnd); // The table has a part of the batch.
            throw new LogStorageException(LogStorageFailure.Corrupt, segment.Path,
                $"{segment.Path} contains a corrupt batch: {e.Message}", e);
        }
    }

    /// <summary>Accepts runs as long as the segment has their last batch. So a file that is older than a truncation does no harm.</summary>
    private void Load()
    {
        _runs.Clear();
        if (files.FileExists(path))
            while (KeyRun.TryRead(OpenFile(), _runs.Count > 0 ? _runs[^1].FileEnd : 0, segment.Salt) is { } run
                && run.End.Position > RunsEnd && BatchReader.HeaderAt(segment, run.End.LastBatchAt) is { } last
                && RunEnd.After(run.End.LastBatchAt, last) == run.End) _runs.Add(run);
        Truncate(long.MaxValue);
        _isLoaded = true;
    }

    private void WriteRun()
    {
        var position = _runs.Count > 0 ? _runs[^1].FileEnd : 0;
        // After a power cut, no older run may follow the new one: it could leave out batches in between.
        if (OpenFile().LengthBytes > position)
        {
            OpenFile().SetLength(position);
            OpenFile().Flush();
        }
        _runs.Add(KeyRun.Write(OpenFile(), position, _table, _end, segment.Salt));
        _table = new();
    }

    private ILogFile OpenFile() => _file ??= files.Open(path, LogFileMode.OpenOrCreate);

    private void CloseFile()
    {
        _file?.Dispose();
        _file = null;
    }
}
