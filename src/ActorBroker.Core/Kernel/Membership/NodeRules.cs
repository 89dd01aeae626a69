using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Membership;

/// <summary>How the controller brings the nodes of all brokers that are alive into one Akka cluster.</summary>
/// <remarks>
/// <list type="table">
/// <listheader><term>state of a node</term><description>its order</description></listheader>
/// <item><term>outside, and no broker is a member</term><description>the first one founds a cluster</description></item>
/// <item><term>outside</term><description>join <i>the</i> cluster: the one that has admitted a member last</description></item>
/// <item><term>not admitted for <see cref="JoinTimeoutSessions"/> session timeouts</term><description>found a cluster, which then is
/// <i>the</i> cluster. Akka.Cluster has states in which it admits no node again, such as two members with one address</description></item>
/// <item><term>in another cluster</term><description>rejoin. Brokers that serve do so one at a time, and the controller's broker first,
/// because it is the one that all others reach</description></item>
/// </list>
/// Two Akka clusters do no harm meanwhile: brokers send to each other by address, and each has its own shard coordinator.
/// </remarks>
/// <param name="here">The address of the controller's node.</param>
internal sealed class NodeRules(BrokerSessions sessions, string here)
{
    /// <summary>A node waits this many session timeouts for a cluster to admit it.</summary>
    public const int JoinTimeoutSessions = 4;

    /// <summary>This many session timeouts pass between two brokers that rejoin, so that the first broker can catch up.</summary>
    public const int PauseTimeouts = 12;

    private Dictionary<long, TimeSpan> _waitingSince = [];
    private (string Node, TimeSpan Until)? _founder;
    private TimeSpan _movedAt;

    private TimeSpan JoinTimeout => JoinTimeoutSessions * sessions.Timeout;

    /// <summary>The answer to a heartbeat that has a report.</summary>
    public NodeOrders OrdersFor(BrokerSession session, MetadataImage image)
    {
        _waitingSince = sessions.All.Where(IsWaiting).DistinctBy(s => s.Report!.Uid)
            .ToDictionary(s => s.Report!.Uid, s => _waitingSince.GetValueOrDefault(s.Report!.Uid, sessions.Now));
        if (_founder?.Until < sessions.Now || sessions.All.Any(s => s.Node == _founder?.Node && IsUp(s))) _founder = null;
        var youngest = sessions.All.Where(IsUp).MinBy(AgeOf);
        var step = IsWaiting(session) ? StepOfWaiting(session, youngest, image)
            : IsUp(session) && MustMove(session, youngest!, image) ? NodeStep.Rejoin
            : NodeStep.Stay;
        ImmutableArray<string> joinAt = step != NodeStep.Join ? []
            : [.. sessions.All.Where(s => IsUp(s) && IsWith(s, youngest!)).Select(s => s.Node).OrderBy(node => node != here)];
        return new NodeOrders(step, joinAt, [.. sessions.All.Select(s => LiveNodeOf(s, image))], _waitingSince.Count > 0);
    }

    private NodeStep StepOfWaiting(BrokerSession session, BrokerSession? youngest, MetadataImage image)
    {
        var isOutside = session.Report!.Status == NodeStatus.Outside;
        var hasNoCluster = youngest is null && !image.Brokers.Values.Any(broker => !broker.IsFenced && sessions.IsAwaited(broker.Id));
        if (_founder is null && ((isOutside && hasNoCluster) || sessions.Now - _waitingSince[session.Report.Uid] > JoinTimeout))
        {
            _founder = (session.Node, sessions.Now + JoinTimeout);
            _waitingSince = _waitingSince.Keys.ToDictionary(uid => uid, _ => sessions.Now);
        }
        if (_founder?.Node == session.Node) return isOutside ? NodeStep.Found : NodeStep.Rejoin;
        if (youngest is null || _founder is not null) return NodeStep.Stay;
        if (isOutside) return NodeStep.Join;
        // A new member receives the list of its cluster's members only gradually.
        var knowsMembers = AgeOf(session) > sessions.Timeout && AgeOf(youngest) > sessions.Timeout;
        return knowsMembers && !IsWith(session, youngest) ? NodeStep.Rejoin : NodeStep.Stay;
    }

    private bool MustMove(BrokerSession session, BrokerSession youngest, MetadataImage image)
    {
        var pause = PauseTimeouts * sessions.Timeout;
        if (IsWith(session, youngest) || _waitingSince.Count > 0 || AgeOf(youngest) < pause || sessions.Now - _movedAt < pause)
            return false;
        if (session.Node != here && sessions.All.Any(s => s.Node == here && IsUp(s) && !IsWith(s, youngest))) return false;
        // While a replica is missing, a partition may need this broker to accept writes.
        if (image.Topics.Values.Any(topic => topic.Partitions.Any(p => p.Isr.Length < p.Replicas.Length))) return false;
        _movedAt = sessions.Now;
        return true;
    }

    private TimeSpan AgeOf(BrokerSession session) => session.Report!.Age + (sessions.Now - session.HeardAt);

    private static bool IsUp(BrokerSession session) => session.Report?.Status == NodeStatus.Up;

    private static bool IsWaiting(BrokerSession session) => session.Report?.Status is NodeStatus.Outside or NodeStatus.Joining;

    private static bool IsWith(BrokerSession session, BrokerSession member) => session.Report!.Members.Contains(member.Report!.Uid);

    private static LiveNode LiveNodeOf(BrokerSession session, MetadataImage image) => new(
        image.Brokers.GetValueOrDefault(session.Broker)?.Incarnation == session.Incarnation ? session.Broker : BrokerId.None,
        session.Node, session.Report?.Uid ?? 0);
}
