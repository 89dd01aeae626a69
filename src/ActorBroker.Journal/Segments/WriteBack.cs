namespace ActorBroker.Journal.Segments;

/// <summary>Counts the bytes at a log's end that only the page cache has, and divides them into steps of write-back.</summary>
/// <remarks>The kernel would collect gigabytes and then fill the disk's queue with them, and each flush and read would wait behind them.
/// The count is only a hint: no record counts as flushed because of it.</remarks>
internal sealed class WriteBack
{
    /// <summary>The disk gets this many bytes at a time, so other work waits for no more than these.</summary>
    public const int PieceBytes = 1 << 20;

    /// <summary>Each step costs two messages between threads, so smaller amounts are left to the kernel.</summary>
    public const int MinStepBytes = 4 * PieceBytes;

    /// <summary>The logs of a disk take turns after this many bytes.</summary>
    public const int MaxStepBytes = 16 * PieceBytes;

    public const int BehindBytes = 4 * MaxStepBytes;

    private long _bytes;
    private long _bytesInDiskCache;

    public bool IsDue => _bytes >= MinStepBytes;

    /// <summary>True if the log grows faster than the disk writes, so that the kernel may soon make its writer wait.</summary>
    public bool IsBehind => _bytes >= BehindBytes;

    public void Add(long bytes) => _bytes += bytes;

    public void Clear() => _bytes = 0;

    /// <summary>Returns the oldest bytes that were not written back, and counts them as written.</summary>
    public WriteBackStep TakeStep(SegmentList segments)
    {
        var index = segments.Count - 1;
        var from = segments.Active.SizeBytes - _bytes;
        while (from < 0 && index > 0) from += segments.All[--index].SizeBytes;
        var segment = segments.All[index];
        // A step ends before the page that the next append changes, because some file systems let that append wait for the disk.
        var end = segment == segments.Active ? segment.SizeBytes / PieceBytes * PieceBytes : segment.SizeBytes;
        var start = Math.Max(from, 0); // Retention or a truncation may have removed bytes that were counted.
        var to = Math.Min(start + MaxStepBytes, end);
        _bytes -= to - from;
        _bytesInDiskCache += to - start;
        var emptiesCache = _bytesInDiskCache >= MaxStepBytes;
        if (emptiesCache) _bytesInDiskCache = 0;
        return new(segment.LogFile, start, to, emptiesCache);
    }
}

/// <summary>The bytes of a file from one position up to another.</summary>
/// <param name="EmptiesDiskCache">True if the disk must then empty its own cache. A virtual disk may cache gigabytes, for which the next
/// flush of any file would wait.</param>
internal readonly record struct WriteBackStep(SharedFile File, long From, long To, bool EmptiesDiskCache);
