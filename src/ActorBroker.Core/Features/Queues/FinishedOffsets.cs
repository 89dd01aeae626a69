using System.Collections.Immutable;
using ActorBroker.Core.Positions;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Queues;

/// <summary>The position of a durable queue: the offsets that it never delivers again.</summary>
/// <remarks>Invariant: <see cref="Start"/> is not finished, and all intervals of <see cref="_later"/> begin after it.</remarks>
internal sealed class FinishedOffsets : IPositionSource
{
    private readonly OffsetSet _later = new();
    private readonly ChangedOffsets _changed = new();

    public FinishedOffsets(LoadedPosition stored)
    {
        Start = Offset.Min(stored.State.Start, stored.ValidEnd);
        var storedEnd = stored.State.Start;
        foreach (var range in stored.State.Ranges)
        {
            storedEnd = range.Last + 1;
            if (range.State is DeliveryState.Acknowledged) _later.Add(range.First, Offset.Min(storedEnd, stored.ValidEnd));
        }
        if (storedEnd <= stored.ValidEnd) return;
        _changed.Add(stored.ValidEnd, storedEnd);
        Version++;
    }

    /// <summary>The first offset that is not finished.</summary>
    public Offset Start { get; private set; }

    /// <summary>The offset after the last finished one.</summary>
    public Offset End => _later.Intervals is [.., var last] ? last.End : Start;

    /// <summary>The number of ranges in the stored position, including those for the gaps.</summary>
    public int RangeCount => 2 * _later.Intervals.Length;

    public long Version { get; private set; }

    /// <summary>Finishes the offsets from <paramref name="first"/> to before <paramref name="end"/>.</summary>
    public void Add(Offset first, Offset end)
    {
        if (end <= first || NextUnfinished(first) >= end) return;
        Version++;
        if (first > Start)
        {
            _later.Add(first, end);
            _changed.Add(first, end);
            return;
        }
        Start = NextUnfinished(end);
        _later.RemoveBefore(Start);
    }

    /// <summary>Returns the first offset from the given one on that is not finished.</summary>
    public Offset NextUnfinished(Offset from) => from <= Start ? Start
        : _later.From(from) is [var next, ..] && next.First <= from ? next.End
        : from;

    /// <summary>Counts the unfinished offsets from <paramref name="first"/> to before <paramref name="end"/>.</summary>
    public long CountUnfinished(Offset first, Offset end)
    {
        first = Offset.Max(first, Start);
        if (end <= first) return 0;
        return end - first - (first == Start && end >= End ? _later.Count : _later.CountIn(first, end));
    }

    public PositionDelta BeginWrite(TimeSpan now)
    {
        var ranges = ImmutableArray.CreateBuilder<StoredRange>();
        foreach (var (first, end) in _changed.BeginWrite(Start))
        {
            var next = first;
            foreach (var finished in _later.From(first))
            {
                if (finished.First >= end) break;
                if (finished.First > next) ranges.Add(StoredRange.Of(next, finished.First, DeliveryState.Available));
                next = Offset.Min(finished.End, end);
                ranges.Add(StoredRange.Of(Offset.Max(finished.First, first), next, DeliveryState.Acknowledged));
            }
            if (next < end) ranges.Add(StoredRange.Of(next, end, DeliveryState.Available));
        }
        return new(Start, ranges.ToImmutable());
    }

    public void ConfirmWrite() => _changed.ConfirmWrite();
}
