using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Integrity;

/// <summary>A <see cref="BatchWalk"/> over one segment of an open log, on any thread. It adds the corruption that it finds to the log's
/// <see cref="LogCorruption"/>.</summary>
internal sealed class SegmentWalk : IDisposable
{
    private readonly PartitionLog _log;
    private readonly int _truncations;
    private readonly Action? _close;

    /// <param name="from">The walk starts with the segment of this offset, at most one index interval before it.</param>
    /// <param name="neededBytes">The bytes that the caller expects to read, or null for the whole segment.</param>
    /// <param name="bypassesCache">Reads the disk itself, and leaves the page cache as it is.</param>
    /// <exception cref="IOException">The disk has failed.</exception>
    public SegmentWalk(PartitionLog log, Offset from, long? neededBytes = null, bool bypassesCache = false)
    {
        _log = log;
        _truncations = log.Truncations;
        var segments = log.Segments;
        var index = segments.IndexOf(from);
        Segment = segments.All[index];
        // The size is read before the log's end, so that all bytes within the size have offsets below the end.
        var bounds = new WalkBounds(Segment.BaseOffset, Segment.SizeBytes) { IsClosed = index < segments.Count - 1 };
        Offsets = new(Segment.BaseOffset, bounds.IsClosed ? segments.All[index + 1].BaseOffset : log.LogEndOffset);
        IsClosed = bounds.IsClosed;
        var file = Open(bypassesCache, out _close);
        try
        {
            var start = Segment.StartFor(file, from, bounds.SizeBytes);
            Batches = new(file, bounds with
            {
                EndOffset = Offsets.To,
                Epochs = log.Epochs,
                DistrustsGaps = !log.Config.IsCompacted,
                Start = start,
                NeededEnd = start.Position + neededBytes,
            });
        }
        catch
        {
            _close?.Invoke(); // Nobody can dispose a walk whose constructor has failed.
            throw;
        }
    }

    public LogSegment Segment { get; }

    /// <summary>The offsets that the segment must have.</summary>
    public OffsetRange Offsets { get; }

    public bool IsClosed { get; }

    public BatchWalk Batches { get; }

    /// <summary>False once the segment was truncated, replaced or deleted. The walk's findings then mean nothing.</summary>
    public bool IsCurrent => !_log.IsClosed && _log.Truncations == _truncations && !Segment.LogFile.IsDeleted;

    /// <inheritdoc cref="BatchWalk.MoveNext"/>
    public bool MoveNext()
    {
        var isFound = Batches.MoveNext();
        if (isFound && Batches.SkippedBytes > 0) Segment.ResumeAt(Batches.Header.BaseOffset, Batches.Position);
        if (!Batches.Gap.IsEmpty && Batches.SkippedBytes == 0) Segment.EndsEarly = true;
        if (!Batches.Gap.IsEmpty) Report(Batches.Gap);
        return isFound;
    }

    public void Dispose()
    {
        Batches.Dispose();
        _close?.Invoke();
    }

    private void Report(OffsetRange gap) => _log.MarkCorrupt(gap, Segment.Path, () => IsCurrent);

    private ILogFile Open(bool bypassesCache, out Action? close)
    {
        try
        {
            var file = bypassesCache ? _log.Files.Open(Segment.Path, LogFileMode.ReadUncached) : Segment.Acquire();
            close = bypassesCache ? file.Dispose : Segment.Release;
            return file;
        }
        catch (FileNotFoundException)
        {
            // A missing file reads as an empty one, so all its offsets are a gap.
            close = null;
            return EmptyFile.Instance;
        }
    }
}
