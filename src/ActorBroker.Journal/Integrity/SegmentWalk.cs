using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Integrity;

/// <summary>A <see cref="BatchWalk"/> over one segment of an open log, on any thread. It adds the corruption that it finds to the log's
/// <see cref="LogCorruption"/>.</summary>
internal sealed class SegmentWalk : IDisposable
{
    private readonly PartitionLog _log;
    private readonly int _truncations;

    /// <summary>Starts in the segment of an offset, with the frame that contains it.</summary>
    /// <inheritdoc cref="SegmentWalk(PartitionLog, LogSegment, FrameKey, long?, bool)"/>
    public SegmentWalk(PartitionLog log, Offset from, long? neededBytes = null, bool bypassesCache = false)
        : this(log, log.Segments.Of(from), FrameKey.Of(from), neededBytes, bypassesCache)
    {
    }

    /// <param name="neededBytes">The bytes that the caller expects to read, or null for the whole segment.</param>
    /// <param name="bypassesCache">Reads the disk itself, and leaves the page cache as it is.</param>
    /// <exception cref="IOException">The disk has failed, or the segment has been removed.</exception>
    public SegmentWalk(PartitionLog log, LogSegment segment, FrameKey from, long? neededBytes = null, bool bypassesCache = false)
    {
        _log = log;
        _truncations = log.Truncations;
        Segment = segment;
        IsClosed = segment != log.Segments.Active;
        Offsets = new(segment.BaseOffset, segment.EndOffset);
        Batches = segment.Walk(from, log.Epochs, neededBytes, bypassesCache);
    }

    public LogSegment Segment { get; }

    /// <summary>The offsets that the segment had when the walk began.</summary>
    public OffsetRange Offsets { get; }

    public bool IsClosed { get; }

    public BatchWalk Batches { get; }

    /// <summary>False once the segment was truncated, replaced or deleted. The walk's findings then mean nothing.</summary>
    public bool IsCurrent => !_log.IsClosed && _log.Truncations == _truncations && !Segment.LogFile.IsDeleted;

    /// <inheritdoc cref="BatchWalk.MoveNext"/>
    public bool MoveNext()
    {
        var isFound = Batches.MoveNext();
        if (!Batches.Gap.IsEmpty) Report(Batches.Gap);
        if (Segment.Frames.IsDamaged) _log.Damage.HasBadFrames = true;
        return isFound;
    }

    public void Dispose() => Batches.Dispose();

    private void Report(OffsetRange gap)
    {
        if (gap.From < _log.LogStartOffset && IsCurrent && !Segment.HasBadPrefix)
        {
            Segment.HasBadPrefix = true;
            if (gap.To <= _log.LogStartOffset) Log.CorruptPrefix(_log.Logger, Segment.Path);
        }
        _log.MarkCorrupt(gap, Segment.Path, () => IsCurrent);
    }
}
