using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Positions;

/// <summary>One position in the memory of its coordinator: the last snapshot, with the later deltas applied.</summary>
/// <remarks>A snapshot is due when the deltas since the last one are as large as the position. So the average number of bytes per change
/// does not depend on the size of the position, and recovery reads at most twice that size.</remarks>
internal sealed class Position
{
    /// <summary>The key and the batch header of a delta take about as many bytes as this many ranges.</summary>
    private const int DeltaOverheadRanges = 6;

    /// <summary>The ranges from <see cref="Start"/> on, in order, without the untouched ones. Back-offs count from
    /// <see cref="_baseMs"/>.</summary>
    private readonly List<StoredRange> _ranges = [];

    /// <summary>The time of the snapshot, in milliseconds since 1970.</summary>
    private readonly long _baseMs;

    /// <summary>The size of the deltas since the snapshot, in ranges.</summary>
    private long _deltaRanges;

    public Position(PositionRecord.Snapshot snapshot, long storedMs)
    {
        Epoch = snapshot.Stored.Epoch;
        LeaderEpoch = snapshot.Stored.LeaderEpoch;
        Start = snapshot.Stored.State.Start;
        Last = snapshot.Last;
        _baseMs = storedMs;
        foreach (var range in snapshot.Stored.State.Ranges)
            if (!range.IsUntouched()) _ranges.Add(range);
    }

    /// <inheritdoc cref="StoredPosition.Epoch"/>
    public int Epoch { get; }

    /// <inheritdoc cref="StoredPosition.LeaderEpoch"/>
    public Epoch LeaderEpoch { get; private set; }

    /// <inheritdoc cref="PositionState.Start"/>
    public Offset Start { get; private set; }

    public LastUpdate Last { get; private set; }

    /// <summary>The number of deltas since the snapshot, which is also the slot of the next delta.</summary>
    public int Deltas { get; private set; }

    /// <summary>True if the update must be stored as a snapshot. In a snapshot, each range also needs one for the gap before it.</summary>
    public bool IsSnapshotDue(PositionDelta delta) => _deltaRanges + delta.Ranges.Length + DeltaOverheadRanges >= 2L * _ranges.Count;

    public void Apply(PositionUpdate update, long storedMs)
    {
        LeaderEpoch = update.LeaderEpoch;
        Start = update.Delta.Start;
        // The delta of a read repeats the sequence number, because it changes only the leader epoch.
        if (update.Sequence > Last.Sequence) Last = new(update.Sequence, update.LeaderEpoch, update.Delta.Problem);
        Deltas++;
        _deltaRanges += update.Delta.Ranges.Length + DeltaOverheadRanges;
        var sinceBase = Since(storedMs);
        foreach (var range in update.Delta.Ranges)
            Replace(range.RetryAfter > TimeSpan.Zero ? range with { RetryAfter = range.RetryAfter + sinceBase } : range);
        _ranges.RemoveRange(0, Split(Start));
    }

    /// <summary>Returns the position at a later time. Back-offs continue while no leader has the partition, and do not grow if the clock
    /// jumps back.</summary>
    public PositionRecord.Snapshot SnapshotAt(PositionKey key, long nowMs)
    {
        var passed = Since(nowMs);
        var ranges = ImmutableArray.CreateBuilder<StoredRange>();
        var next = Start;
        foreach (var range in _ranges)
        {
            if (range.First > next) ranges.Add(StoredRange.Of(next, range.First, DeliveryState.Available));
            var current = range with { RetryAfter = range.RetryAfter > passed ? range.RetryAfter - passed : TimeSpan.Zero };
            if (ranges.Count > 0 && current.Continues(ranges[^1])) ranges[^1] = ranges[^1] with { Last = current.Last };
            else ranges.Add(current);
            next = range.Last + 1;
        }
        return new(key, new(Epoch, LeaderEpoch, new(Start, ranges.ToImmutable())), Last);
    }

    private TimeSpan Since(long nowMs) => TimeSpan.FromMilliseconds(Math.Max(nowMs - _baseMs, 0));

    private void Replace(StoredRange range)
    {
        var from = Split(range.First);
        _ranges.RemoveRange(from, Split(range.Last + 1) - from);
        if (range.IsUntouched()) return;
        if (from < _ranges.Count && _ranges[from].Continues(range))
        {
            range = range with { Last = _ranges[from].Last };
            _ranges.RemoveAt(from);
        }
        if (from > 0 && range.Continues(_ranges[from - 1])) _ranges[from - 1] = _ranges[from - 1] with { Last = range.Last };
        else _ranges.Insert(from, range);
    }

    /// <summary>Makes sure that no range spans the offset.</summary>
    /// <returns>The index of the first range from the offset on.</returns>
    private int Split(Offset at)
    {
        var low = 0;
        var high = _ranges.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_ranges[middle].Last >= at) high = middle;
            else low = middle + 1;
        }
        if (low == _ranges.Count || _ranges[low].First >= at) return low;
        _ranges.Insert(low + 1, _ranges[low] with { First = at });
        _ranges[low] = _ranges[low] with { Last = at + -1 };
        return low + 1;
    }
}
