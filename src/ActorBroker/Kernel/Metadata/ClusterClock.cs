using ActorBroker.Core.Membership;

namespace ActorBroker.Metadata;

/// <summary>Checks this broker's wall clock against the time that at least two brokers have reached (<see cref="ClusterTime"/>), so that
/// one wrong clock deletes no data. Between the controller's responses, that time advances by the monotonic clock. Only
/// <see cref="MetadataSync.MetadataFollower"/> updates it; any thread may read it, without a lock.</summary>
/// <remarks>All times are milliseconds since 1970. Callers pass the broker's own wall clock as <c>ownMs</c>.</remarks>
internal sealed class ClusterClock(TimeProvider time)
{
    /// <summary>A clock that differs from the cluster's by more than this is wrong. Smaller differences may be network delays.</summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(5);

    /// <summary>The clock of a broker without a cluster, which has nothing to compare its time with.</summary>
    public static readonly ClusterClock Standalone = new(TimeProvider.System) { _state = State.Trusted };

    private static readonly long ToleranceMs = (long)Tolerance.TotalMilliseconds;

    private readonly long _started = time.GetTimestamp();
    private volatile State _state = State.Unverified;

    /// <param name="WitnessedOffsetMs">The witnessed time minus the monotonic time, or null if there is no witnessed time.</param>
    /// <param name="IsTrusted">True if the own clock counts without a witness.</param>
    private sealed record State(long? WitnessedOffsetMs, TimeSpan? Skew, bool IsTrusted)
    {
        public static readonly State Unverified = new(null, null, IsTrusted: false);
        public static readonly State Trusted = new(null, null, IsTrusted: true);
    }

    /// <summary>How far this broker's clock is ahead of the median of all brokers (negative: behind), or null if unknown.</summary>
    public TimeSpan? Skew => _state.Skew;

    public bool IsSkewed => Skew?.Duration() > Tolerance;

    private long MonotonicMs => (long)time.GetElapsedTime(_started).TotalMilliseconds;

    /// <summary>The time by which replicated data expires: never later than the own clock or the witnessed time. It is 0 until there is a
    /// witness, so nothing expires until then.</summary>
    public long ExpiryMs(long ownMs)
    {
        var state = _state;
        return state.WitnessedOffsetMs is { } offset ? Math.Min(ownMs, offset + MonotonicMs) : state.IsTrusted ? ownMs : 0;
    }

    /// <summary>The time to store with new data. It is the own clock unless that is far behind, in which case other brokers would consider
    /// the data old.</summary>
    public long TimestampMs(long ownMs) => Math.Max(ownMs, CorrectedMs(ownMs));

    /// <summary>The own clock, or the witnessed time if the two differ by more than <see cref="Tolerance"/>.</summary>
    public long CorrectedMs(long ownMs) =>
        _state.WitnessedOffsetMs is { } offset && offset + MonotonicMs is var witnessed && Math.Abs(ownMs - witnessed) > ToleranceMs
            ? witnessed
            : ownMs;

    /// <inheritdoc cref="ExpiryMs"/>
    public DateTimeOffset ExpiryTime(DateTimeOffset own) => Adjust(own, ExpiryMs(own.ToUnixTimeMilliseconds()));

    /// <inheritdoc cref="TimestampMs"/>
    public DateTimeOffset Timestamp(DateTimeOffset own) => Adjust(own, TimestampMs(own.ToUnixTimeMilliseconds()));

    /// <inheritdoc cref="CorrectedMs"/>
    public DateTimeOffset Corrected(DateTimeOffset own) => Adjust(own, CorrectedMs(own.ToUnixTimeMilliseconds()));

    /// <param name="cluster">The time in a heartbeat response; see <see cref="BrokerClocks.TimeAt"/>.</param>
    /// <param name="roundTrip">The time since that heartbeat was sent.</param>
    public void Update(ClusterTime? cluster, long ownMs, TimeSpan roundTrip)
    {
        if (this == Standalone) return;
        var before = _state;
        if (cluster is null) _state = State.Trusted;
        else if (cluster == ClusterTime.Unwitnessed) _state = before with { IsTrusted = false }; // A new controller has no reports yet.
        else if (roundTrip < Tolerance / 2)
            _state = new State(cluster.WitnessedMs - MonotonicMs, TimeSpan.FromMilliseconds(ownMs - cluster.MedianMs), IsTrusted: false);
        // A delayed response would look like skew, but its time is still better than none.
        else if (before.WitnessedOffsetMs is null) _state = new State(cluster.WitnessedMs - MonotonicMs, null, IsTrusted: false);
    }

    private static DateTimeOffset Adjust(DateTimeOffset own, long toMs) =>
        own.AddTicks((toMs - own.ToUnixTimeMilliseconds()) * TimeSpan.TicksPerMillisecond);
}
