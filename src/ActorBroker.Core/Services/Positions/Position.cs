using System.Collections.Immutable;
using ActorBroker.Core.Groups;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Positions;

/// <summary>One position in the memory of its coordinator: the last snapshot, with the later deltas applied.</summary>
/// <remarks>A snapshot is due when the deltas since the last one are as large as the position. So the average number of bytes per change
/// does not depend on the size of the position, and recovery reads at most twice that size. Only beyond about 35,000 ranges are
/// snapshots more frequent than that.</remarks>
internal sealed class Position
{
    /// <summary>The key and the batch header of a delta take about as many bytes as this many ranges.</summary>
    private const int DeltaOverheadRanges = 6;

    /// <summary>Deleting a position takes a tombstone for each slot, and these must fit into one batch.</summary>
    private const int MaxDeltas = 10_000;

    /// <summary>The ranges from <see cref="Start"/> on. Back-offs count from <see cref="_baseMs"/>.</summary>
    private readonly RangeMap _ranges = new();

    /// <summary>The time of the snapshot, in milliseconds since 1970.</summary>
    private readonly long _baseMs;

    /// <summary>The latest time of any delta, from <see cref="_baseMs"/>. An earlier time counts as this one, because the clock has been
    /// set back.</summary>
    private TimeSpan _elapsed;

    /// <summary>The size of the deltas since the snapshot, in ranges.</summary>
    private long _deltaRanges;

    public Position(PositionRecord.Snapshot snapshot, long storedMs)
    {
        Epoch = snapshot.Stored.Epoch;
        LeaderEpoch = snapshot.Stored.LeaderEpoch;
        Start = snapshot.Stored.State.Start;
        Last = snapshot.Last;
        KnownPartitions = snapshot.KnownPartitions;
        _baseMs = storedMs;
        StoredMs = storedMs;
        foreach (var range in snapshot.Stored.State.Ranges) _ranges.Set(range);
    }

    /// <inheritdoc cref="StoredPosition.Epoch"/>
    public int Epoch { get; }

    /// <inheritdoc cref="StoredPosition.LeaderEpoch"/>
    public Epoch LeaderEpoch { get; private set; }

    /// <inheritdoc cref="PositionState.Start"/>
    public Offset Start { get; private set; }

    public LastUpdate Last { get; private set; }

    /// <inheritdoc cref="PositionRecord.Snapshot.KnownPartitions"/>
    public int KnownPartitions { get; }

    /// <summary>When the last record of the position was stored, in milliseconds since 1970.</summary>
    public long StoredMs { get; private set; }

    /// <summary>The number of deltas since the snapshot, which is also the slot of the next delta.</summary>
    public int Deltas { get; private set; }

    public int RangeCount => _ranges.Count;

    public bool HasRanges => _ranges.Count > 0;

    /// <summary>Counts the records after <see cref="Start"/> that are acknowledged or archived already.</summary>
    public long CountFinished() => _ranges.From(Start)
        .Where(static range => range.State is DeliveryState.Acknowledged or DeliveryState.Archived)
        .Sum(static range => range.Last - range.First + 1);

    /// <summary>Returns the first offset that waits to be dead-lettered, or none.</summary>
    public Offset FirstArchiving() => _ranges.From(Start).Where(static range => range.State is DeliveryState.Archiving)
        .Select(range => Offset.Max(range.First, Start)).FirstOrDefault(Offset.None);

    /// <summary>Returns whether the position points into records that its log has lost.</summary>
    /// <remarks>The time decides only if the epoch can't, because the position may have been stored by another clock.</remarks>
    public bool IsLost(LogEndAfterLoss end, long nowMs) =>
        Start > end.End && Last.LeaderEpoch < end.LeaderEpoch && StoredMs < nowMs - end.AgeMs;

    /// <summary>True if the update must be stored as a snapshot. In a snapshot, each range also needs one for the gap before it.</summary>
    public bool IsSnapshotDue(PositionDelta delta) =>
        Deltas >= MaxDeltas || _deltaRanges + delta.Ranges.Length + DeltaOverheadRanges >= 2L * _ranges.Count;

    public void Apply(PositionUpdate update, long storedMs)
    {
        StoredMs = storedMs;
        LeaderEpoch = update.LeaderEpoch;
        Start = update.Delta.Start;
        // The delta of a read repeats the sequence number, because it changes only the leader epoch.
        if (update.Sequence > Last.Sequence)
            Last = new(update.Sequence, update.LeaderEpoch, update.Delta.Problem) { Lagging = update.Delta.Lagging };
        Deltas++;
        _deltaRanges += update.Delta.Ranges.Length + DeltaOverheadRanges;
        _elapsed = Since(storedMs);
        foreach (var range in update.Delta.Ranges)
            _ranges.Set(range.RetryAfter > TimeSpan.Zero ? range with { RetryAfter = range.RetryAfter + _elapsed } : range);
        _ranges.RemoveBefore(Start);
    }

    /// <summary>Returns the position at a later time. Back-offs continue while no leader has the partition, and do not grow if the clock
    /// jumps back.</summary>
    public PositionRecord.Snapshot SnapshotAt(PositionKey key, long nowMs) => PageAt(key, nowMs, Start, int.MaxValue);

    /// <summary>Returns a part of <see cref="SnapshotAt"/>, as a state that starts at the given offset.</summary>
    /// <param name="maxRanges">A page with at least this many ranges may have a next page.</param>
    public PositionRecord.Snapshot PageAt(PositionKey key, long nowMs, Offset from, int maxRanges)
    {
        var passed = Since(nowMs);
        var ranges = ImmutableArray.CreateBuilder<StoredRange>();
        var next = from;
        foreach (var range in _ranges.From(from))
        {
            if (ranges.Count >= maxRanges) break;
            if (range.First > next) ranges.Add(StoredRange.Of(next, range.First, DeliveryState.Available));
            var retryAfter = range.RetryAfter > passed ? range.RetryAfter - passed : TimeSpan.Zero;
            var current = range with { First = Offset.Max(range.First, from), RetryAfter = retryAfter };
            if (ranges.Count > 0 && current.Continues(ranges[^1])) ranges[^1] = ranges[^1] with { Last = current.Last };
            else ranges.Add(current);
            next = range.Last + 1;
        }
        return new(key, new(Epoch, LeaderEpoch, new(from, ranges.ToImmutable())), Last) { KnownPartitions = KnownPartitions };
    }

    /// <summary>Returns the longest ranges in which a queue has finished messages, in ascending order.</summary>
    public ImmutableArray<StoredRange> LongestFinished(int maxRanges)
    {
        var longest = new PriorityQueue<StoredRange, long>();
        foreach (var range in _ranges.From(Start))
        {
            if (range.State is not (DeliveryState.Acknowledged or DeliveryState.Passed)) continue;
            if (longest.Count < maxRanges) longest.Enqueue(range, range.Last - range.First);
            else longest.EnqueueDequeue(range, range.Last - range.First);
        }

        return [.. longest.UnorderedItems.Select(static each => each.Element).OrderBy(static range => range.First.Value)];
    }

    private TimeSpan Since(long nowMs) => TimeSpan.FromMilliseconds(Math.Max(nowMs - _baseMs, (long)_elapsed.TotalMilliseconds));
}
