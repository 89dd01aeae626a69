using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Membership;

/// <summary>The last heartbeat of one process.</summary>
/// <param name="Node">The address of its actor system.</param>
/// <param name="Report">Null: the broker is of a release that sends none.</param>
/// <param name="HeardAt">By <see cref="BrokerSessions.Now"/>.</param>
internal sealed record BrokerSession(string Node, BrokerId Broker, UInt128 Incarnation, NodeReport? Report, TimeSpan HeardAt);

/// <summary>The controller's knowledge of which brokers are alive: those whose heartbeats it gets (KIP-631).</summary>
/// <remarks>Time passes only by <see cref="Advance"/>. So a controller that was paused itself does not take the others for dead.</remarks>
/// <param name="timeout"><c>broker.session.timeout.ms</c>. A new controller waits as long for the first heartbeat of each broker.</param>
internal sealed class BrokerSessions(TimeSpan timeout)
{
    private readonly SortedDictionary<string, BrokerSession> _byNode = new(StringComparer.Ordinal);

    /// <summary>Brokers whose first heartbeat is no longer awaited.</summary>
    private readonly HashSet<BrokerId> _known = [];

    /// <summary>For how long this controller has been running.</summary>
    public TimeSpan Now { get; private set; }

    public TimeSpan Timeout => timeout;

    /// <summary>The processes that are alive, also those that are not registered.</summary>
    public IReadOnlyCollection<BrokerSession> All => _byNode.Values;

    /// <summary>Ends the sessions without a recent heartbeat.</summary>
    public void Advance(TimeSpan time)
    {
        Now += time;
        foreach (var silent in All.Where(session => Now - session.HeardAt > timeout).ToList()) _byNode.Remove(silent.Node);
    }

    /// <summary>A heartbeat has arrived. It ends the session of an earlier process at the same address.</summary>
    public BrokerSession Heard(string node, BrokerId broker, UInt128 incarnation, NodeReport? report)
    {
        _known.Add(broker);
        return _byNode[node] = new BrokerSession(node, broker, incarnation, report, Now);
    }

    /// <summary>The first heartbeats of these brokers are no longer awaited, because they are known to be away.</summary>
    /// <param name="ended">Not null: the process at that address has ended.</param>
    public void Absent(IEnumerable<BrokerId> brokers, string? ended = null)
    {
        _known.UnionWith(brokers);
        if (ended is not null) _byNode.Remove(ended);
    }

    public bool Has(string node) => _byNode.ContainsKey(node);

    /// <summary>The first heartbeat of the broker may still be on its way.</summary>
    public bool IsAwaited(BrokerId broker) => Now <= timeout && !_known.Contains(broker);

    /// <summary>The session of the process that has registered; null: it has none.</summary>
    public BrokerSession? Of(BrokerImage broker) =>
        All.FirstOrDefault(session => session.Broker == broker.Id && session.Incarnation == broker.Incarnation);

    /// <summary>A majority of the voters reaches the controller. Otherwise it must give up (check-quorum), because the voters that still
    /// hear it would keep the others from electing another one.</summary>
    public bool HasQuorum(IReadOnlyCollection<BrokerId> voters) =>
        voters.Count(voter => IsAwaited(voter) || All.Any(session => session.Broker == voter)) > voters.Count / 2;
}
