using ActorBroker.Persistence.Events;

namespace ActorBroker.Persistence.Queries;

/// <summary>A record whose key is a persistence id.</summary>
/// <param name="Event">Null for a deletion marker or the catalog of an id's snapshots.</param>
internal sealed record JournalRecord(int Partition, long Offset, string PersistenceId, StoredEvent? Event);

/// <summary>What one fetch returned for one partition.</summary>
/// <param name="End">The offset after the chunk.</param>
/// <param name="SizeBytes">An estimate of the memory that the chunk needs.</param>
internal sealed record RecordChunk(int Partition, long End, List<JournalRecord> Records, long SizeBytes);

/// <summary>The position of one query in a topic.</summary>
/// <param name="persistenceId">The only id that the query wants, or null for all.</param>
internal sealed class ReadCursor(long[] next, string? persistenceId)
{
    /// <summary>The position in a partition that the query does not need.</summary>
    public const long NotRead = long.MaxValue;

    /// <summary>For each partition, the first offset that the query has not seen.</summary>
    public long[] Next => next;

    public string? PersistenceId => persistenceId;

    /// <summary>The window that the query last read, or null.</summary>
    public RecordWindow? Window { get; set; }

    /// <summary>The number of the first chunk of <see cref="Window"/> that the query has not seen.</summary>
    public long NextChunk { get; set; }
}

/// <summary>The latest records of one reader, which any number of queries read at their own pace. The oldest chunks are evicted whether or
/// not every query has seen them, so a slow query delays no other. It is not thread-safe.</summary>
/// <param name="starts">The offset of each partition at which the reader starts, or <see cref="ReadCursor.NotRead"/>.</param>
internal sealed class RecordWindow(long[] starts)
{
    /// <summary>The window exceeds this size only if it has a single chunk.</summary>
    public const int MaxBytes = 8 << 20;

    /// <summary>A query that is further ahead than this many offsets does not wait for the reader to catch up.</summary>
    private const int MaxLead = 2000;

    /// <summary>A slow query keeps the result of one read in memory, which ends with the chunk that exceeds this size.</summary>
    private const int MaxReadBytes = 1 << 20;

    private readonly Dictionary<long, RecordChunk> _chunks = [];

    /// <summary>The window has all records from these offsets up to <see cref="Ends"/>.</summary>
    private readonly long[] _starts = [.. starts];

    /// <summary>The number of the oldest chunk. Chunks are numbered without gaps.</summary>
    private long _firstChunk;

    public long[] Ends { get; } = [.. starts];

    public long SizeBytes { get; private set; }

    private long EndChunk => _firstChunk + _chunks.Count;

    /// <summary>Whether a query at these offsets can continue here, now or soon.</summary>
    public bool Covers(long[] next)
    {
        var lead = 0L;
        for (var partition = 0; partition < next.Length; partition++)
        {
            if (next[partition] < _starts[partition]) return false;
            if (next[partition] != ReadCursor.NotRead) lead += Math.Max(0, next[partition] - Ends[partition]);
        }
        return lead <= MaxLead;
    }

    /// <summary>Whether the window starts after these offsets in any partition that it includes.</summary>
    public bool IsAheadOf(long[] next)
    {
        for (var partition = 0; partition < next.Length; partition++)
            if (_starts[partition] != ReadCursor.NotRead && _starts[partition] > next[partition]) return true;
        return false;
    }

    public void Add(RecordChunk chunk)
    {
        _chunks.Add(EndChunk, chunk);
        Ends[chunk.Partition] = chunk.End;
        SizeBytes += chunk.SizeBytes;
        while (SizeBytes > MaxBytes && _chunks.Count > 1 && _chunks.Remove(_firstChunk, out var evicted))
        {
            _firstChunk++;
            _starts[evicted.Partition] = evicted.End;
            SizeBytes -= evicted.SizeBytes;
        }
    }

    /// <summary>Returns the next records for a cursor that the window covers, and advances the cursor.</summary>
    /// <returns>The records, which may be none, or null if the cursor has seen all chunks.</returns>
    public List<JournalRecord>? Read(ReadCursor cursor)
    {
        cursor.NextChunk = Math.Max(cursor.NextChunk, _firstChunk);
        if (cursor.NextChunk == EndChunk) return null;
        var records = new List<JournalRecord>();
        for (var bytes = 0L; cursor.NextChunk < EndChunk && bytes < MaxReadBytes; cursor.NextChunk++)
        {
            var chunk = _chunks[cursor.NextChunk];
            var next = cursor.Next[chunk.Partition];
            if (chunk.End <= next) continue;
            foreach (var record in chunk.Records)
                if (record.Offset >= next && (cursor.PersistenceId is null || cursor.PersistenceId == record.PersistenceId))
                    records.Add(record);
            cursor.Next[chunk.Partition] = chunk.End;
            bytes += chunk.SizeBytes;
        }
        return records;
    }

    /// <summary>Advances a cursor past all chunks. None of those that it has not seen may have a record for it.</summary>
    public void SkipToEnd(ReadCursor cursor)
    {
        cursor.NextChunk = EndChunk;
        for (var partition = 0; partition < Ends.Length; partition++)
            cursor.Next[partition] = Math.Max(cursor.Next[partition], Ends[partition]);
    }
}
