using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Membership;

/// <summary>The last heartbeat of one process.</summary>
/// <param name="Node">The address of the process's actor system.</param>
/// <param name="Report">The report, or null if the broker's release sends none.</param>
/// <param name="HeardAt">The time of the heartbeat, on the clock of <see cref="BrokerSessions.Now"/>.</param>
internal sealed record BrokerSession(string Node, BrokerId Broker, UInt128 Incarnation, NodeReport? Report, TimeSpan HeardAt);

/// <summary>Tracks broker liveness for the controller, based on heartbeats (KIP-631).</summary>
/// <remarks>Time passes only by <see cref="Advance"/>, so a controller that was paused itself does not treat the other brokers as
/// dead.</remarks>
/// <param name="timeout">The value of <c>broker.session.timeout.ms</c>. A new controller waits this long for each broker's first
/// heartbeat.</param>
internal sealed class BrokerSessions(TimeSpan timeout)
{
    private readonly SortedDictionary<string, BrokerSession> _byNode = new(StringComparer.Ordinal);

    /// <summary>Brokers whose first heartbeat is no longer awaited.</summary>
    private readonly HashSet<BrokerId> _known = [];

    /// <summary>The time for which this controller has been running.</summary>
    public TimeSpan Now { get; private set; }

    public TimeSpan Timeout => timeout;

    /// <summary>The processes that are alive, including those that are not registered.</summary>
    public IReadOnlyCollection<BrokerSession> All => _byNode.Values;

    /// <summary>Ends the sessions without a recent heartbeat.</summary>
    public void Advance(TimeSpan time)
    {
        Now += time;
        foreach (var silent in All.Where(session => Now - session.HeardAt > timeout).ToList()) _byNode.Remove(silent.Node);
    }

    /// <summary>Records a heartbeat. It ends the session of an earlier process at the same address.</summary>
    public BrokerSession Heard(string node, BrokerId broker, UInt128 incarnation, NodeReport? report)
    {
        _known.Add(broker);
        return _byNode[node] = new BrokerSession(node, broker, incarnation, report, Now);
    }

    /// <summary>Stops waiting for the first heartbeats of these brokers, because they are known to be away.</summary>
    /// <param name="ended">The address of a process that has ended, or null.</param>
    public void Absent(IEnumerable<BrokerId> brokers, string? ended = null)
    {
        _known.UnionWith(brokers);
        if (ended is not null) _byNode.Remove(ended);
    }

    public bool Has(string node) => _byNode.ContainsKey(node);

    /// <summary>True if the first heartbeat of the broker may still arrive.</summary>
    public bool IsAwaited(BrokerId broker) => Now <= timeout && !_known.Contains(broker);

    /// <summary>The session of the process that has registered, or null if it has none.</summary>
    public BrokerSession? Of(BrokerImage broker) =>
        All.FirstOrDefault(session => session.Broker == broker.Id && session.Incarnation == broker.Incarnation);

    /// <summary>True if a majority of the voters reaches the controller. Otherwise the controller must resign (check-quorum), because the
    /// voters that it still reaches would keep the others from electing a new controller.</summary>
    public bool HasQuorum(IReadOnlyCollection<BrokerId> voters) =>
        voters.Count(voter => IsAwaited(voter) || All.Any(session => session.Broker == voter)) > voters.Count / 2;
}
