using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Integrity;

/// <summary>Verifies a log as the disk has it, in steps. What it finds goes to the log's <see cref="LogCorruption"/>.</summary>
/// <remarks>Any thread may run a step, but only one at a time. The log's owner goes on meanwhile.</remarks>
/// <param name="offsets">The offsets to verify.</param>
internal sealed class LogScrub(PartitionLog log, OffsetRange offsets) : IDisposable
{
    /// <summary>A step keeps a processor from the producers, so it is short.</summary>
    private const int StepBytes = 128 << 10;

    /// <summary>A step counts as at least this many bytes, because it costs a seek.</summary>
    private const int SeekBytes = 64 << 10;

    private readonly Lock _gate = new();
    private bool _isDisposed;

    /// <summary>The marker and the producer of each aborted transaction that the current segment has recorded.</summary>
    private HashSet<(Offset, long)> _aborts = [];
    private SegmentWalk? _walk;
    private bool _usesCache;

    /// <summary>Reads the active segment through the page cache if it has grown since the scrub was created. A read that bypasses the cache
    /// first writes its range back, and the file system blocks appends meanwhile.</summary>
    public bool YieldsToAppends { get; init; }

    /// <summary>Also verifies the deleted records that the first segment still has.</summary>
    public bool IncludesDeleted { get; init; }

    public PartitionLog Log => log;

    /// <summary>The offsets below this one are verified.</summary>
    public Offset Position { get; private set; } = offsets.From;

    /// <summary>The sum of a hash of each intact batch that ends within the offsets. Replicas of a log that is not compacted have the same
    /// sum for the same offsets, and the sums of adjacent ranges add up.</summary>
    public long Digest { get; private set; }

    /// <summary>True if frames or aborted transactions are corrupt. The log's next maintenance rebuilds them.</summary>
    public bool HasFoundWrongIndex { get; private set; }

    public bool IsDone => _isDisposed || log.IsClosed || Position >= Offset.Min(offsets.To, log.LogEndOffset);

    private bool HasAppends => YieldsToAppends && log.LogEndOffset > offsets.To;

    /// <summary>Returns the offsets that a log has now. The end is fixed, because a producer may write faster than the scrubber
    /// reads.</summary>
    public static OffsetRange AllOf(PartitionLog log) => new(log.FirstSegmentOffset, log.LogEndOffset);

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
        log.Manifest.RequestCheck();
        Position = Offset.Max(Position, IncludesDeleted ? log.FirstSegmentOffset : log.LogStartOffset);
        if (IsDone) return 0;
        var segments = log.Segments;
        try
        {
            return Math.Max(Step(_walk ?? BeginSegment(segments)), SeekBytes);
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e) && (_walk is { IsCurrent: false } || segments != log.Segments))
        {
            EndSegment();
            return SeekBytes; // The next step begins again, with the segment that now has these offsets.
        }
    }

    private SegmentWalk BeginSegment(SegmentList segments)
    {
        // A follower of a compacted log may have a gap between two segments.
        if (segments.All.FirstOrDefault(each => each.EndOffset > Position) is { } next) Position = Offset.Max(Position, next.BaseOffset);
        _usesCache = HasAppends && Position >= segments.Active.BaseOffset;
        _walk = new SegmentWalk(log, Position, bypassesCache: !_usesCache);
        var count = _walk.Segment.Aborts?.Count ?? 0;
        var intact = _walk.Segment.Aborts?.Intact() ?? [];
        _aborts = [.. intact.Select(abort => (abort.Marker, abort.Transaction.ProducerId))];
        if (intact.Count < count) DistrustAborts(_walk);
        return _walk;
    }

    private void DistrustAborts(SegmentWalk walk)
    {
        if (!walk.IsCurrent) return;
        HasFoundWrongIndex = true;
        log.DistrustAborts(walk.Segment);
    }

    private long Step(SegmentWalk walk)
    {
        var batches = walk.Batches;
        var start = batches.EndPosition;
        while (batches.EndPosition - start < StepBytes && Position < offsets.To)
        {
            var isFound = walk.MoveNext();
            HasFoundWrongIndex |= walk.Segment.Frames.IsDamaged;
            if (!isFound)
            {
                Position = Offset.Max(Position, walk.Offsets.To);
                EndSegment();
                return batches.Position - start;
            }
            var header = batches.Header;
            if (header.NextOffset <= Position) continue;
            // A file from before a truncation has valid entries, but for other markers.
            if (header.Attributes.IsControl && StagedBatch.Of(header, batches.Bytes).IsAbort
                && !_aborts.Contains((header.LastOffset, header.ProducerId)))
                DistrustAborts(walk);
            Position = header.NextOffset;
            if (header.NextOffset <= offsets.To) Digest += HashOf(header.BaseOffset, header.LeaderEpoch, header.Crc);
        }
        return batches.EndPosition - start;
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
