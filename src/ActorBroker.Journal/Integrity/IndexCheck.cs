using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Integrity;

/// <summary>Compares a segment's offset index and time index with its batches, which it receives in order. An index may have any number of
/// entries, but each must name a batch.</summary>
/// <param name="from">The first offset of the first batch. Earlier entries are not checked.</param>
internal sealed class IndexCheck(LogSegment segment, Offset from)
{
    private readonly int _timeEntries = segment.Times.Count;
    private int _offsetEntry = from == segment.BaseOffset ? 0 : segment.Offsets.CountUpTo(from + -1);
    private int _timeEntry = from == segment.BaseOffset ? 0 : segment.Times.CountBelow(from);
    private OffsetPosition? _nextOffset;
    private TimestampOffset? _nextTime;

    public bool IsWrong { get; private set; }

    public void Add(in RecordBatchHeader batch, long position)
    {
        if (IsWrong) return;
        if (_nextOffset is null && _offsetEntry < segment.Offsets.Count) _nextOffset = segment.Offsets[_offsetEntry++];
        if (_nextTime is null && _timeEntry < segment.Times.Count) _nextTime = segment.Times[_timeEntry++];
        if (_nextOffset is { } entry && entry.LastOffset <= batch.LastOffset)
        {
            IsWrong |= entry != new OffsetPosition(batch.LastOffset, position);
            _nextOffset = null;
        }
        if (_nextTime is { } time && time.Offset <= batch.LastOffset)
        {
            IsWrong |= time != new TimestampOffset(batch.MaxTimestampMs, batch.LastOffset) && !IsLate(time, batch);
            _nextTime = null;
        }
        // An entry whose offset is too high would otherwise wait for a batch that may never come.
        IsWrong |= _nextOffset?.Position <= position || _nextTime?.TimestampMs <= batch.MaxTimestampMs;
    }

    /// <summary>Checks that a closed segment has no entries after its last batch.</summary>
    public void End() =>
        IsWrong |= _nextOffset is not null || _nextTime is not null || _offsetEntry < segment.Offsets.Count || _timeEntry < _timeEntries;

    /// <summary>A time entry names the batch with the highest timestamp so far, which may be long before the batch that added it.</summary>
    private bool IsLate(TimestampOffset time, in RecordBatchHeader batch) => time.Offset < batch.BaseOffset && _timeEntry > _timeEntries;
}
