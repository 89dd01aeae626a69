using ActorBroker.Protocol;

namespace ActorBroker.Core.Replicas;

/// <summary>
/// The partitions that this broker copies from one other broker: which of them the next Fetch request names, and what a response
/// means. One request is in flight at a time. A partition with an error backs off alone.
/// </summary>
/// <param name="maxBackoff">The value of <c>replica.fetch.backoff.ms</c>.</param>
internal sealed class FollowedPartitions(TimeSpan maxBackoff)
{
    /// <summary>The first backoff is short, because a leader that was elected a moment ago may not know it yet.</summary>
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(20);

    private static readonly TimeSpan MaxThrottle = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<(TopicId Topic, int Index), FollowedPartition> _byId = [];

    /// <summary>The partitions in the order of the requests. A partition that got records moves to the end, so that no partition
    /// starves.</summary>
    private readonly LinkedList<FollowedPartition> _order = [];

    /// <summary>The time at which the next partition ends its backoff, or <see cref="TimeSpan.MaxValue"/> if no partition waits.</summary>
    public TimeSpan NextRetry
    {
        get
        {
            var next = TimeSpan.MaxValue;
            foreach (var partition in _byId.Values)
                if (partition.Phase == FetchPhase.Ready && partition.RetryAt < next) next = partition.RetryAt;
            return next;
        }
    }

    /// <summary>Adds the partition, or replaces its fetch position.</summary>
    public void Add(FollowedPartition partition)
    {
        Remove(partition.Topic, partition.Index);
        _byId.Add((partition.Topic, partition.Index), partition);
        partition.Node = _order.AddFirst(partition);
    }

    public FollowedPartition? Find(TopicId topic, int index) => _byId.GetValueOrDefault((topic, index));

    public void Remove(TopicId topic, int index)
    {
        if (_byId.Remove((topic, index), out var partition)) _order.Remove(partition.Node!);
    }

    /// <summary>Adds to <paramref name="request"/> the partitions that the next request names.</summary>
    /// <param name="throttle">How long throttled partitions must wait.</param>
    public void StartRequest(TimeSpan now, List<FollowedPartition> request, TimeSpan throttle = default)
    {
        foreach (var partition in _order)
        {
            if (partition.Phase != FetchPhase.Ready || partition.RetryAt > now) continue;
            if (partition.IsThrottled && throttle > TimeSpan.Zero)
            {
                // The fetcher checks again soon, because the quota may change.
                partition.RetryAt = now + (throttle < MaxThrottle ? throttle : MaxThrottle);
                continue;
            }
            partition.Phase = FetchPhase.InFlight;
            request.Add(partition);
        }
    }

    /// <summary>Handles the leader's response for one partition. After <see cref="FetchOutcome.Append"/>, Truncate and OutOfRange, the
    /// partition is fetched again when the replica has processed the response (<see cref="Processed"/> or <see cref="Failed"/>).</summary>
    public FetchOutcome Responded(FollowedPartition partition, ErrorCode error, bool isDiverging, bool hasRecords, TimeSpan now)
    {
        if (partition.Phase != FetchPhase.InFlight || !IsCurrent(partition)) return FetchOutcome.Outdated;
        if (error is not (ErrorCode.None or ErrorCode.OffsetOutOfRange))
        {
            BackOff(partition, now);
            return FetchOutcome.Retry;
        }
        partition.Phase = FetchPhase.Processing;
        if (hasRecords)
        {
            _order.Remove(partition.Node!);
            _order.AddLast(partition.Node!);
        }
        return error != ErrorCode.None ? FetchOutcome.OutOfRange
            : isDiverging ? FetchOutcome.Truncate
            : FetchOutcome.Append;
    }

    /// <summary>Notes that the request has failed, or that the response does not name this partition.</summary>
    public static void NotResponded(FollowedPartition partition)
    {
        if (partition.Phase == FetchPhase.InFlight) partition.Phase = FetchPhase.Ready;
    }

    /// <summary>Notes that the replica has processed the response. The next fetch starts at the replica's new position.</summary>
    public void Processed(FollowedPartition partition, Offset fetchOffset, Epoch lastFetchedEpoch)
    {
        if (!IsCurrent(partition)) return;
        partition.Phase = FetchPhase.Ready;
        (partition.FetchOffset, partition.LastFetchedEpoch, partition.Failures) = (fetchOffset, lastFetchedEpoch, 0);
    }

    /// <summary>Notes that the replica could not process the response, and backs off.</summary>
    public void Failed(FollowedPartition partition, Offset fetchOffset, Epoch lastFetchedEpoch, TimeSpan now)
    {
        if (!IsCurrent(partition)) return;
        (partition.FetchOffset, partition.LastFetchedEpoch) = (fetchOffset, lastFetchedEpoch);
        BackOff(partition, now);
    }

    private bool IsCurrent(FollowedPartition partition) =>
        _byId.TryGetValue((partition.Topic, partition.Index), out var current) && ReferenceEquals(current, partition);

    private void BackOff(FollowedPartition partition, TimeSpan now)
    {
        partition.Phase = FetchPhase.Ready;
        partition.RetryAt = now + Backoff.After(partition.Failures++, FirstBackoff, maxBackoff);
    }
}

/// <summary>Exponential backoff.</summary>
internal static class Backoff
{
    /// <returns><paramref name="first"/>, doubled for each earlier failure, but at most <paramref name="max"/>.</returns>
    public static TimeSpan After(int earlierFailures, TimeSpan first, TimeSpan max) =>
        earlierFailures < 20 && first * (1L << earlierFailures) < max ? first * (1L << earlierFailures) : max;
}
