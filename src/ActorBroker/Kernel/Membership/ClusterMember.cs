using System.Collections.Immutable;
using ActorBroker.Core.Membership;
using ActorBroker.Protocol;
using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Membership;

/// <summary>The dependencies of a <see cref="ClusterMember"/>.</summary>
/// <param name="Seeds">The nodes of the voters and <c>akka.cluster.seed-nodes</c>, without this node.</param>
/// <param name="Rejoin">Is called with the reason when the broker needs a new actor system.</param>
internal sealed record ClusterMemberParts(
    BrokerId Self, BrokerNodes Nodes, Func<ImmutableArray<Address>> Seeds, Action<string> Rejoin, ILogger Log);

/// <summary>Makes Akka.Cluster follow the controller: executes <see cref="NodeOrders"/>, and sends its parent a <see cref="Changed"/> when
/// this node's cluster has changed. It decides nothing about brokers itself.</summary>
/// <remarks>Akka admits a node only while all members agree on which nodes are reachable. So the controller's report that a node is alive
/// counts as a heartbeat of that node, and a bad link between two brokers blocks nothing. A member that is still unreachable is downed only
/// when it keeps another node from joining or leaving. Until then it can return as it is, however long it was away.</remarks>
internal sealed class ClusterMember : ReceiveActor, IWithTimers
{
    /// <summary>This actor retries joins itself, because Akka's retry uses the time of day, and stops if the clock is set back.</summary>
    private static readonly TimeSpan JoinInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>A node sends this many requests to one member before it tries the next. Requests to several members at once could be
    /// admitted twice.</summary>
    private const int AttemptsPerMember = 10;

    /// <summary>After this many intervals without hearing from any broker, the node tries to join through the seed nodes.</summary>
    private const int IntervalsUntilSeeds = 8;

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly ClusterMemberParts _parts;
    private readonly Dictionary<UniqueAddress, Member> _members = [];

    /// <summary>The nodes whose messages Akka drops because this cluster has removed them, until a newer node has their address.</summary>
    private readonly Dictionary<Address, long> _quarantined = [];
    private ImmutableArray<Address> _joinAt = [];
    private bool _hasFounded;
    private int _attempts;
    private int _intervalsWithoutOrders;

    /// <summary>Reports this node's status and the uids of the members to the parent.</summary>
    public sealed record Changed(long Uid, NodeStatus Status, ImmutableArray<long> Members);

    /// <summary>The parent reports a response from another broker, so a controller will send orders.</summary>
    public sealed record OrdersWillCome
    {
        public static readonly OrdersWillCome Instance = new();
    }

    /// <summary>The parent reports that this broker has had no controller for longer than an election takes.</summary>
    public sealed record LacksController
    {
        public static readonly LacksController Instance = new();
    }

    private sealed record Tick;

    public static Props Props(ClusterMemberParts parts) => Akka.Actor.Props.Create(() => new ClusterMember(parts));

    public ClusterMember(ClusterMemberParts parts)
    {
        _parts = parts;
        Receive<NodeOrders>(Follow);
        Receive<OrdersWillCome>(_ => _intervalsWithoutOrders = 0);
        Receive<Tick>(_ =>
        {
            if (++_intervalsWithoutOrders > IntervalsUntilSeeds) _joinAt = parts.Seeds();
            Join();
        });
        Receive<ClusterEvent.IMemberEvent>(changed =>
        {
            // Akka quarantines a downed member at its removal, but publishes the quarantine only if it has a connection to that member.
            if (changed is ClusterEvent.MemberRemoved { PreviousStatus: MemberStatus.Down, Member.UniqueAddress: var node })
                _quarantined[node.Address] = node.Uid;
            Update(changed.Member);
        });
        // Akka drops all messages between a node and a cluster that has removed it. The node receives only this event.
        Receive<ThisActorSystemQuarantinedEvent>(by => parts.Rejoin($"{by.RemoteAddress} has removed it from the cluster"));
        Receive<QuarantinedEvent>(removed => _quarantined[removed.Address] = removed.Uid);
        // Two nodes that have removed each other get no event, and can never elect a controller together.
        Receive<LacksController>(_ =>
        {
            if (_quarantined.Count > 0) parts.Rejoin(
                $"it can't reach a controller and has quarantined {string.Join(", ", _quarantined.Keys)}");
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private NodeStatus Status => _members.GetValueOrDefault(_cluster.SelfUniqueAddress)?.Status switch
    {
        null => NodeStatus.Outside,
        MemberStatus.Joining or MemberStatus.WeaklyUp => NodeStatus.Joining,
        MemberStatus.Up => NodeStatus.Up,
        _ => NodeStatus.Leaving,
    };

    protected override void PreStart()
    {
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(QuarantinedEvent));
        Timers.StartPeriodicTimer(new Tick(), new Tick(), JoinInterval);
        Report();
    }

    protected override void PostStop()
    {
        _cluster.Unsubscribe(Self);
        Context.System.EventStream.Unsubscribe(Self);
    }

    private void Update(Member member)
    {
        var isSelf = member.UniqueAddress == _cluster.SelfUniqueAddress;
        if (member.Status == MemberStatus.Removed && !isSelf) _members.Remove(member.UniqueAddress);
        else _members[member.UniqueAddress] = member;
        if (isSelf) Timers.Cancel(new Tick());
        // Akka may end a downed node's membership before it has published that status. Then only the node's removal arrives.
        if (isSelf && (member.Status == MemberStatus.Down || _cluster.IsTerminated)) _parts.Rejoin("the cluster marked it as down");
        if (member.Status == MemberStatus.Up && BrokerRole.Of(member) is { } broker) Remember(broker, member.Address);
        Report();
    }

    private void Report() => Context.Parent.Tell(new Changed(
        _cluster.SelfUniqueAddress.Uid, Status, [.. _members.Keys.Select(member => (long)member.Uid)]));

    private void Follow(NodeOrders orders)
    {
        _intervalsWithoutOrders = 0;
        var alive = orders.Alive.Select(node => (node.Broker, Address: Address.Parse(node.Address), node.Uid)).ToList();
        foreach (var node in alive)
        {
            Remember(node.Broker, node.Address);
            if (_quarantined.TryGetValue(node.Address, out var uid) && uid != node.Uid) _quarantined.Remove(node.Address);
        }
        var isBlocking = orders.IsAnyoneWaiting || _members.Values.Any(member => member.Status is MemberStatus.Leaving);
        foreach (var member in _members.Values.Where(m => m.UniqueAddress != _cluster.SelfUniqueAddress && m.Status != MemberStatus.Down))
        {
            if (alive.Exists(node => node.Address == member.Address && (node.Uid == 0 || node.Uid == member.UniqueAddress.Uid)))
                _cluster.FailureDetector.Heartbeat(member.Address);
            // An earlier process of this broker has the shard coordinator that this process needs.
            else if (isBlocking || BrokerRole.Of(member) == _parts.Self) DownIfUnreachable(member);
        }
        var hadTargets = !_joinAt.IsEmpty;
        _joinAt = [.. orders.JoinAt.Select(Address.Parse)];
        switch (orders.Step)
        {
            case NodeStep.Join when !hadTargets: Join(); break;
            case NodeStep.Found when Status == NodeStatus.Outside && !_hasFounded:
                _hasFounded = true;
                Log.FoundsCluster(_parts.Log, _parts.Self);
                _cluster.Join(_cluster.SelfAddress);
                break;
            case NodeStep.Rejoin:
                _parts.Rejoin(
                    "it is not in the same Akka cluster as the other brokers, or its metadata is newer than the controller journal");
                break;
        }
    }

    private void Join()
    {
        if (Status == NodeStatus.Outside && !_joinAt.IsEmpty) _cluster.Join(_joinAt[_attempts++ / AttemptsPerMember % _joinAt.Length]);
    }

    /// <summary>If the program has configured another <c>akka.cluster.downing-provider-class</c>, that provider downs members. A member
    /// that is not a broker is never downed here, because the controller knows nothing about it.</summary>
    private void DownIfUnreachable(Member member)
    {
        if (_cluster.DowningProvider is NoDowning && BrokerRole.Of(member) is not null && _cluster.State.Unreachable.Contains(member))
            _cluster.Down(member.Address);
    }

    private void Remember(BrokerId broker, Address address)
    {
        if (!broker.IsNone && broker != _parts.Self) _parts.Nodes.Set(broker, address);
    }
}
