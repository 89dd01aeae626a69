using ActorBroker.Protocol;

namespace ActorBroker.Core.Replicas;

/// <summary>What a leader knows of one follower from its fetches in this leader epoch.</summary>
/// <param name="now">The present time. A new follower has the full lag time to catch up.</param>
internal sealed class FollowerProgress(BrokerId id, TimeSpan now)
{
    private Offset _leaderEndAtLastFetch = Offset.None;
    private TimeSpan _lastFetchAt = now;
    private TimeSpan _caughtUpAt = now;

    public BrokerId Id { get; } = id;

    public bool InSync { get; private set; }

    /// <summary>True if the leader has proposed this follower for the ISR. The controller may already have accepted that.</summary>
    public bool IsProposed { get; set; }

    /// <summary>True if the controller would refuse this follower for the ISR, because its disk has failed or is full.</summary>
    public bool IsOffline { get; set; }

    /// <summary>True if the follower's disk has stalled and the leader's has not. It joins only an ISR that is too small.</summary>
    public bool IsStalled { get; set; }

    /// <summary>The broker epoch of the newest fetch, or -1 if it is unknown.</summary>
    public long BrokerEpoch { get; private set; } = -1;

    /// <summary>The follower's log end offset, or <see cref="Offset.None"/> while it is unknown, as before the first fetch.</summary>
    public Offset LogEnd { get; private set; } = Offset.None;

    public Offset LogStart { get; private set; } = Offset.None;

    /// <summary>The follower has compacted its log up to this offset. It is 0 until the follower reports another offset.</summary>
    public Offset CleanedUpTo { get; set; }

    /// <summary>Applies the controller's decision on the ISR.</summary>
    public void SetInSync(bool isInSync)
    {
        // A follower that leaves the ISR may have lost records, so its position is unknown until it fetches again.
        if (InSync && !isInSync) LogEnd = LogStart = _leaderEndAtLastFetch = Offset.None;
        if (!isInSync) Refused();
        InSync = isInSync;
        IsProposed = false;
    }

    /// <summary>Notes that the controller has refused a proposal. A proposed follower must fetch again before the next proposal. Otherwise
    /// a broker that has restarted and does not reach the leader would be in each proposal, and the controller would accept no other change
    /// of the ISR.</summary>
    public void Refused()
    {
        if (IsProposed) LogEnd = Offset.None;
        IsProposed = false;
    }

    public void Fetched(Offset end, Offset start, Offset leaderEnd, long brokerEpoch, TimeSpan now)
    {
        BrokerEpoch = brokerEpoch;
        // While the leader keeps appending, a follower has caught up if it reaches the log end of its previous fetch.
        if (end >= leaderEnd) _caughtUpAt = now;
        else if (!_leaderEndAtLastFetch.IsNone && end >= _leaderEndAtLastFetch && _lastFetchAt > _caughtUpAt)
            _caughtUpAt = _lastFetchAt;
        LogEnd = end;
        LogStart = Offset.Max(start, Offset.Zero); // A fetch may omit it.
        _leaderEndAtLastFetch = leaderEnd;
        _lastFetchAt = now;
    }

    public void CaughtUp(TimeSpan at) => _caughtUpAt = at > _caughtUpAt ? at : _caughtUpAt;

    /// <summary>Returns whether the follower has not caught up for <paramref name="maxLag"/>.</summary>
    public bool Lags(Offset leaderEnd, TimeSpan now, TimeSpan maxLag) => LogEnd < leaderEnd && now - _caughtUpAt > maxLag;

    /// <summary>Returns whether the follower has all committed records, and those from before the leader epoch.</summary>
    public bool HasCaughtUp(Offset highWatermark, Offset epochStart) =>
        !LogEnd.IsNone && LogEnd >= highWatermark && LogEnd >= epochStart;
}
