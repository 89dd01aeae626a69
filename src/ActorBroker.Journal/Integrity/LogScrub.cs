using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Integrity;

/// <summary>Verifies the checksums, offsets and indexes of a log as the disk has them, in steps. What it finds goes to the log's
/// <see cref="LogCorruption"/>, and a wrong index is marked for rebuilding.</summary>
/// <remarks>Any thread may run a step, but only one at a time. The log's owner goes on meanwhile.</remarks>
/// <param name="offsets">The offsets to verify.</param>
internal sealed class LogScrub(PartitionLog log, OffsetRange offsets) : IDisposable
{
    /// <summary>A step keeps a processor from the producers, so it is short.</summary>
    private const int StepBytes = 128 << 10;

    /// <summary>A step counts as at least this many bytes, because it costs a seek.</summary>
    private const int SeekBytes = 64 << 10;

    private readonly TransactionIndexCheck _transactions = new();
    private readonly Lock _gate = new();
    private bool _isDisposed;
    private (object, int, Offset) _version;
    private SegmentWalk? _walk;
    private IndexCheck? _indexes;
    private bool _usesCache;

    /// <summary>Reads only the last batches of each closed segment, which finds short and missing files.</summary>
    public bool ChecksOnlyEnds { get; init; }

    /// <summary>Reads the active segment through the page cache if it has grown since the scrub was created. A read that bypasses the cache
    /// first writes its range back, and the file system blocks appends meanwhile.</summary>
    public bool YieldsToAppends { get; init; }

    public PartitionLog Log => log;

    /// <summary>The offsets below this one are verified.</summary>
    public Offset Position { get; private set; } = offsets.From;

    /// <summary>The sum of a hash of each intact batch that ends within the offsets. Replicas of a log that is not compacted have the same
    /// sum for the same offsets, and the sums of adjacent ranges add up.</summary>
    public long Digest { get; private set; }

    /// <summary>True if an index does not match its segment. The log's next maintenance rebuilds it.</summary>
    public bool HasFoundWrongIndex { get; private set; }

    public bool IsDone =>
        _isDisposed || log.IsClosed
        || Position >= Offset.Min(offsets.To, ChecksOnlyEnds ? log.Segments.Active.BaseOffset : log.LogEndOffset);

    private bool HasAppends => YieldsToAppends && log.LogEndOffset > offsets.To;

    /// <summary>Changes when compaction, retention or a truncation may have removed batches that the scrub has passed.</summary>
    private (object, int, Offset) VersionOfLog => (log.Segments, log.Truncations, log.LogStartOffset);

    /// <summary>Returns the offsets of all of a log's files, including deleted records before its start. The end is fixed, because a
    /// producer may write faster than the scrubber reads.</summary>
    public static OffsetRange AllOf(PartitionLog log) => new(Offset.Min(log.FirstSegmentOffset, log.LogStartOffset), log.LogEndOffset);

    /// <summary>Verifies about 128 KB, or one batch that is larger.</summary>
    /// <returns>The bytes that were read.</returns>
    /// <exception cref="IOException">The disk has failed.</exception>
    public long Continue()
    {
        lock (_gate) return _isDisposed ? 0 : ContinueLocked();
    }

    /// <summary>Closes the files. It waits for a step that is running.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            EndSegment();
        }
    }

    private long ContinueLocked()
    {
        if (_walk is { IsCurrent: false } || (_walk is { IsClosed: false } && HasAppends && !_usesCache)) EndSegment();
        if (VersionOfLog != _version || log.Damage.IsStale || !log.Damage.Ranges.IsEmpty) _transactions.Reset();
        _version = VersionOfLog;
        Position = Offset.Max(Position, Offset.Max(log.LogStartOffset, log.FirstSegmentOffset));
        if (IsDone) return 0;
        var walk = _walk ?? BeginSegment();
        try
        {
            return Math.Max(Step(walk), SeekBytes);
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e) && !walk.IsCurrent)
        {
            return SeekBytes; // The next step begins again, with the segment that now has these offsets.
        }
    }

    private SegmentWalk BeginSegment()
    {
        var segments = log.Segments;
        var from = StartIn(segments);
        _usesCache = HasAppends && from >= segments.Active.BaseOffset;
        _walk = new SegmentWalk(log, from, ChecksOnlyEnds ? SeekBytes : null, bypassesCache: !_usesCache);
        _indexes = ChecksOnlyEnds ? null : new IndexCheck(_walk.Segment, _walk.Batches.NextOffset);
        if (ChecksOnlyEnds) return _walk;
        log.RequestEpochCheck();
        if (!TransactionIndexCheck.IsReadable(_walk.Segment)) ReportTransactionIndex(_walk.Segment.BaseOffset);
        return _walk;
    }

    /// <summary>Returns the offset at which the walk of the next segment begins.</summary>
    private Offset StartIn(SegmentList segments)
    {
        var index = segments.IndexOf(Position);
        if (ChecksOnlyEnds) return index + 1 < segments.Count ? segments.All[index + 1].BaseOffset + -1 : Position;
        // Searches still pass the index entries of deleted records.
        return Position == log.LogStartOffset ? Offset.Max(offsets.From, segments.All[index].BaseOffset) : Position;
    }

    private long Step(SegmentWalk walk)
    {
        var batches = walk.Batches;
        var start = batches.EndPosition;
        while (batches.EndPosition - start < StepBytes && Position < offsets.To)
        {
            if (!walk.MoveNext())
            {
                if (walk.IsClosed && batches.Gap.IsEmpty) _indexes?.End();
                Position = Offset.Max(Position, walk.IsClosed || !batches.Gap.IsEmpty ? walk.Offsets.To : batches.NextOffset);
                ReportIndexes(walk);
                EndSegment();
                return batches.Position - start;
            }
            Check(walk);
        }
        ReportIndexes(walk);
        return batches.EndPosition - start;
    }

    private void Check(SegmentWalk walk)
    {
        var batches = walk.Batches;
        var header = batches.Header;
        if (batches.SkippedBytes > 0)
        {
            // The repair writes new indexes, but deleted records are never repaired.
            var isDeleted = batches.Gap.To <= log.LogStartOffset;
            _indexes = isDeleted && _indexes is not null ? new IndexCheck(walk.Segment, header.BaseOffset) : null;
        }
        _indexes?.Add(header, batches.Position);
        if (header.NextOffset <= Position) return;
        Position = header.NextOffset;
        if (header.NextOffset <= offsets.To) Digest += HashOf(header.BaseOffset, header.LeaderEpoch, header.Crc);
        if (ChecksOnlyEnds || _transactions.Matches(walk, log.HighWatermark)) return;
        if (log.Damage.Ranges.IsEmpty) ReportTransactionIndex(_transactions.WrongSegment);
    }

    private void ReportTransactionIndex(Offset segment)
    {
        if (VersionOfLog != _version) return;
        HasFoundWrongIndex = true;
        log.Damage.MarkStale(segment);
    }

    private void ReportIndexes(SegmentWalk walk)
    {
        if (_indexes is not { IsWrong: true } || !walk.IsCurrent) return;
        HasFoundWrongIndex = true;
        walk.Segment.MarkIndexesDamaged();
    }

    private void EndSegment()
    {
        _walk?.Dispose();
        _walk = null;
    }

    /// <summary>The hash must be the same in all processes, which <see cref="HashCode"/> is not.</summary>
    private static long HashOf(Offset offset, Epoch epoch, uint crc) =>
        unchecked((long)(((ulong)offset.Value * 0x9E3779B97F4A7C15UL | 1) * ((ulong)(uint)epoch.Value << 32 | crc)));
}
