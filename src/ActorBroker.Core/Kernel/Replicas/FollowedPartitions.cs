using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Replicas;

/// <summary>
/// Tracks the partitions that this broker replicates from one leader, builds the next Fetch request, and interprets its response. One
/// request is in flight at a time. Partitions back off individually after errors.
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

    /// <summary>The partitions that the next request must look at: those that have changed, back off or are throttled. All others stay in
    /// the session as they are, and cost nothing.</summary>
    private readonly List<FollowedPartition> _touched = [];

    public FetchSessionHandler<(TopicId Topic, int Index)> Session { get; } = new();

    /// <summary>The number of partitions that the last <see cref="StartRequest"/> looked at.</summary>
    public int Visited { get; private set; }

    /// <summary>The time at which the next partition ends its backoff, or <see cref="TimeSpan.MaxValue"/> if no partition waits.</summary>
    public TimeSpan NextRetry { get; private set; } = TimeSpan.MaxValue;

    /// <summary>Adds the partition, or replaces its fetch position.</summary>
    public void Add(FollowedPartition partition)
    {
        Remove(partition.Topic, partition.Index);
        _byId.Add((partition.Topic, partition.Index), partition);
        partition.Node = _order.AddFirst(partition);
        Touch(partition);
    }

    public FollowedPartition? Find(TopicId topic, int index) => _byId.GetValueOrDefault((topic, index));

    public void Remove(TopicId topic, int index)
    {
        if (!_byId.Remove((topic, index), out var partition)) return;
        _order.Remove(partition.Node!);
        Touch(partition);
    }

    public void SetThrottled(TopicId topic, int index, bool isThrottled)
    {
        if (Find(topic, index) is not { } partition) return;
        partition.IsThrottled = isThrottled;
        Touch(partition);
    }

    public void SetCleaned(TopicId topic, int index, Offset logStart, Offset upTo)
    {
        if (Find(topic, index) is not { } partition) return;
        partition.LogStart = logStart;
        partition.CleanedUpTo = upTo;
        Touch(partition);
    }

    /// <summary>Prepares the next request in <see cref="Session"/>.</summary>
    /// <param name="throttle">How long throttled partitions must wait.</param>
    /// <returns>False if there is no request, because no partition is ready.</returns>
    public bool StartRequest(TimeSpan now, TimeSpan throttle = default)
    {
        if (Session.Partitions.Count == 0) TouchAll();
        var kept = 0;
        Visited = _touched.Count;
        NextRetry = TimeSpan.MaxValue;
        for (var i = 0; i < _touched.Count; i++)
        {
            var partition = _touched[i];
            partition.IsTouched = Prepare(partition, now, throttle);
            if (partition.IsTouched) _touched[kept++] = partition;
        }
        _touched.RemoveRange(kept, _touched.Count - kept);
        return Session.Partitions.Count > 0;
    }

    /// <summary>Handles the leader's response for one partition. After <see cref="FetchOutcome.Append"/>, Truncate and OutOfRange, the
    /// partition is fetched again when the replica has processed the response (<see cref="Processed"/> or <see cref="Failed"/>).</summary>
    public FetchOutcome Responded(FollowedPartition partition, ErrorCode error, bool isDiverging, bool hasRecords, TimeSpan now)
    {
        if (partition.Phase != FetchPhase.Requested || !IsCurrent(partition)) return FetchOutcome.Outdated;
        Touch(partition);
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

    /// <summary>Notes that the replica has processed the response. The next fetch starts at the replica's new position.</summary>
    public void Processed(FollowedPartition partition, Offset fetchOffset, Epoch lastFetchedEpoch)
    {
        if (!IsCurrent(partition)) return;
        Touch(partition);
        partition.Phase = FetchPhase.Ready;
        partition.FetchOffset = fetchOffset;
        partition.LastFetchedEpoch = lastFetchedEpoch;
        partition.Failures = 0;
    }

    /// <summary>Notes that the replica could not process the response, and backs off.</summary>
    public void Failed(FollowedPartition partition, Offset fetchOffset, Epoch lastFetchedEpoch, TimeSpan now)
    {
        if (!IsCurrent(partition)) return;
        Touch(partition);
        partition.FetchOffset = fetchOffset;
        partition.LastFetchedEpoch = lastFetchedEpoch;
        BackOff(partition, now);
    }

    /// <returns>Whether the next request must look at the partition again.</returns>
    private bool Prepare(FollowedPartition partition, TimeSpan now, TimeSpan throttle)
    {
        var key = (partition.Topic, partition.Index);
        if (!IsCurrent(partition))
        {
            if (Find(partition.Topic, partition.Index) is null) Session.Omit(key);
            return false;
        }
        if (partition.Phase == FetchPhase.Processing)
        {
            Session.Omit(key);
            return false;
        }
        // The fetcher checks again soon, because the quota may change.
        if (partition.IsThrottled && throttle > TimeSpan.Zero && partition.RetryAt <= now)
            partition.RetryAt = now + (throttle < MaxThrottle ? throttle : MaxThrottle);
        if (partition.RetryAt > now)
        {
            partition.Phase = FetchPhase.Ready;
            if (partition.RetryAt < NextRetry) NextRetry = partition.RetryAt;
            Session.Omit(key);
            return true;
        }
        partition.Phase = FetchPhase.Requested;
        Session.Fetch(key, new FetchRequest.Partition
        {
            Index = partition.Index,
            CurrentLeaderEpoch = partition.LeaderEpoch,
            FetchOffset = partition.FetchOffset,
            LastFetchedEpoch = partition.LastFetchedEpoch,
            LogStartOffset = partition.LogStart,
            CleanedUpTo = partition.CleanedUpTo,
        });
        return partition.IsThrottled;
    }

    private void Touch(FollowedPartition partition)
    {
        if (!partition.IsTouched) _touched.Add(partition);
        partition.IsTouched = true;
    }

    private void TouchAll()
    {
        _touched.Clear();
        _touched.AddRange(_order);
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
