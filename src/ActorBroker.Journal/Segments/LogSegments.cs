using ActorBroker.Protocol;

namespace ActorBroker.Journal.Segments;

/// <summary>The local segments of a log, and the writes at their end. It knows nothing about producers, epochs or retention. One owner
/// changes it, and any thread may read <see cref="List"/> and <see cref="End"/>.</summary>
/// <param name="serial">The highest serial number of any segment.</param>
internal sealed class LogSegments(LogPlace place, SegmentList segments, int serial)
{
    private SegmentList _list = segments;
    private long _end = segments.Active.EndOffset.Value;
    private int _serial = serial;

    /// <summary>True if a failed write may have left bytes after the last batch.</summary>
    private bool _isTorn;

    public SegmentList List => Volatile.Read(ref _list);

    /// <summary>Another thread may see a new end a moment before it can read up to it.</summary>
    public Offset End => new(Volatile.Read(ref _end));

    /// <summary>True if the next write has to create or open a file.</summary>
    public bool MustOpenFile => !_list.Active.LogFile.IsOpen;

    /// <summary>Creates the files of a segment that will replace others. Any thread may call it.</summary>
    public LogSegment CreateReplacement(Offset baseOffset, long nowMs)
    {
        var segment = LogSegment.Empty(place, new(baseOffset, Interlocked.Increment(ref _serial)), nowMs);
        try
        {
            segment.CreateFiles();
            return segment;
        }
        catch // Nobody else knows of the files.
        {
            segment.Unlink();
            throw;
        }
    }

    /// <inheritdoc cref="LogSegment.Missing"/>
    public LogSegment CreateMissing(Offset from, Offset to, long writtenMs) =>
        LogSegment.Missing(place, new(from, Interlocked.Increment(ref _serial)), to, writtenMs);

    public void Publish(SegmentList list)
    {
        for (var i = 1; i < list.Count; i++) Invariant.Holds(list.All[i - 1].EndOffset <= list.All[i].BaseOffset);
        Volatile.Write(ref _end, list.Active.EndOffset.Value);
        Volatile.Write(ref _list, list);
    }

    /// <summary>Writes staged batches with one call, up to the next one that starts a segment.</summary>
    /// <returns>The number of written batches.</returns>
    public int Write(StagedBatches staged, int first, long nowMs)
    {
        var segment = _list.Active;
        Invariant.Holds(!_isTorn && staged[first].BaseOffset >= segment.EndOffset);
        segment.CreateFiles();
        var file = segment.Acquire();
        int count;
        try
        {
            _isTorn = true;
            count = staged.WriteGroup(first, file, segment.SizeBytes);
            _isTorn = false;
        }
        finally
        {
            segment.Release();
        }
        staged.AddTo(segment, first, count, nowMs);
        // A reader that sees a batch must also see an end that includes it.
        Volatile.Write(ref _end, staged[first + count - 1].LastOffset.Value + 1);
        segment.Frames.Publish();
        return count;
    }

    /// <summary>Removes the bytes that a failed write has left, durably. Otherwise they could follow the next batches after a power
    /// cut.</summary>
    public void CutTornWrite()
    {
        if (_isTorn) _list.Active.LogFile.Shorten(_list.Active.SizeBytes);
        _isTorn = false;
    }
}
