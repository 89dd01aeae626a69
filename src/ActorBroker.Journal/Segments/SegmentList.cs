using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Segments;

/// <summary>A log's segments, ordered by base offset, of which the last is active. The list is immutable, so the owner publishes a new
/// list.</summary>
internal sealed class SegmentList(ImmutableArray<LogSegment> segments)
{
    public ImmutableArray<LogSegment> All => segments;

    public LogSegment Active => segments[^1];

    public int Count => segments.Length;

    /// <summary>The index of the last segment whose base offset is at or below the offset; 0 if there is none.</summary>
    public int IndexOf(Offset offset)
    {
        var low = 0;
        for (var high = segments.Length; high - low > 1;)
        {
            var middle = low + (high - low) / 2;
            if (segments[middle].BaseOffset <= offset) low = middle;
            else high = middle;
        }
        return low;
    }

    public LogSegment Of(Offset offset) => segments[IndexOf(offset)];

    public SegmentList With(LogSegment newest) => new(segments.Add(newest));

    /// <summary>Replaces <paramref name="count"/> segments by others.</summary>
    public SegmentList Replace(int index, int count, params LogSegment[] by) =>
        new([.. segments[..index], .. by, .. segments[(index + count)..]]);

    public SegmentList From(int index) => new(segments[index..]);

    public SegmentList UpTo(int count) => new(segments[..count]);
}
