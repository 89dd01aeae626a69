using System.Runtime.InteropServices;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Positions;

/// <summary>A set of offsets, stored as sorted intervals that neither overlap nor touch.</summary>
internal sealed class OffsetSet
{
    private readonly List<Interval> _intervals = [];

    /// <param name="End">The offset after the interval.</param>
    public readonly record struct Interval(Offset First, Offset End);

    /// <summary>The intervals in ascending order. The span is valid until the set changes.</summary>
    public ReadOnlySpan<Interval> Intervals => CollectionsMarshal.AsSpan(_intervals);

    /// <summary>The number of offsets.</summary>
    public long Count { get; private set; }

    public void Add(Offset first, Offset end)
    {
        if (end <= first) return;
        var from = IndexAfter(first + -1);
        var to = from;
        for (; to < _intervals.Count && _intervals[to].First <= end; to++)
        {
            first = Offset.Min(first, _intervals[to].First);
            end = Offset.Max(end, _intervals[to].End);
            Count -= _intervals[to].End - _intervals[to].First;
        }
        Count += end - first;
        if (from == to)
        {
            _intervals.Insert(from, new(first, end));
            return;
        }
        _intervals[from] = new(first, end);
        _intervals.RemoveRange(from + 1, to - from - 1);
    }

    public void RemoveBefore(Offset offset)
    {
        Count -= CountIn(Offset.Zero, offset);
        _intervals.RemoveRange(0, IndexAfter(offset));
        if (_intervals.Count > 0 && _intervals[0].First < offset) _intervals[0] = _intervals[0] with { First = offset };
    }

    public void Clear()
    {
        _intervals.Clear();
        Count = 0;
    }

    /// <summary>Returns the intervals that end after the offset. The first one may contain it.</summary>
    public ReadOnlySpan<Interval> From(Offset offset) => Intervals[IndexAfter(offset)..];

    /// <summary>Counts the offsets of the set from <paramref name="first"/> to before <paramref name="end"/>.</summary>
    public long CountIn(Offset first, Offset end)
    {
        var count = 0L;
        foreach (var interval in From(first))
        {
            if (interval.First >= end) break;
            count += Math.Max(Offset.Min(interval.End, end) - Offset.Max(interval.First, first), 0);
        }
        return count;
    }

    /// <summary>Returns the index of the first interval that ends after the offset.</summary>
    private int IndexAfter(Offset offset)
    {
        var low = 0;
        var high = _intervals.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_intervals[middle].End > offset) high = middle;
            else low = middle + 1;
        }
        return low;
    }
}
