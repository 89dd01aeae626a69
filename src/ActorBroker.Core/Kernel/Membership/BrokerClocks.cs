using ActorBroker.Protocol;

namespace ActorBroker.Core.Membership;

/// <summary>The wall-clock time of the cluster, in milliseconds since 1970.</summary>
/// <param name="WitnessedMs">The latest time that at least two brokers have reached, so no single clock can advance it.</param>
/// <param name="MedianMs">The median of all clocks.</param>
internal sealed record ClusterTime(long WitnessedMs, long MedianMs)
{
    /// <summary>Only one broker of the cluster has reported its clock so far.</summary>
    public static readonly ClusterTime Unwitnessed = new(-1, -1);
}

/// <summary>The wall clocks that the brokers report to the controller. A broker's last report keeps counting while the broker is down, so
/// retention continues meanwhile. Each <c>now</c> is the controller's monotonic time.</summary>
internal sealed class BrokerClocks
{
    /// <summary>Each broker's wall clock minus the monotonic time, or null if its heartbeat carried no clock.</summary>
    private readonly SortedDictionary<BrokerId, long?> _offsetsMs = [];

    /// <param name="clockMs">The broker's wall clock, or 0 if it was not reported.</param>
    public void Report(BrokerId broker, long clockMs, TimeSpan now) =>
        _offsetsMs[broker] = clockMs == 0 ? null : clockMs - (long)now.TotalMilliseconds;

    /// <summary>Forgets the clocks of brokers that have left the cluster.</summary>
    public void Retain(Func<BrokerId, bool> isMember)
    {
        foreach (var broker in _offsetsMs.Keys.Where(broker => !isMember(broker)).ToList()) _offsetsMs.Remove(broker);
    }

    /// <param name="registeredBrokers">The number of brokers in the metadata, running or not.</param>
    /// <returns>Null if no second clock can be expected, because there is only one broker or the others report no clock. Each broker
    /// then relies on its own clock.</returns>
    public ClusterTime? TimeAt(TimeSpan now, int registeredBrokers)
    {
        var clocks = _offsetsMs.Values.OfType<long>().Select(offset => offset + (long)now.TotalMilliseconds).Order().ToList();
        if (clocks.Count < 2) return registeredBrokers < 2 || _offsetsMs.ContainsValue(null) ? null : ClusterTime.Unwitnessed;
        return new ClusterTime(clocks[^2], (clocks[(clocks.Count - 1) / 2] + clocks[clocks.Count / 2]) / 2);
    }
}
