using System.Collections.Immutable;
using ActorBroker.Core.Membership;
using ActorBroker.Membership;
using ActorBroker.Protocol;
using Akka.Actor;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Controller;

/// <summary>The cluster that a <see cref="ControllerNode"/> belongs to.</summary>
/// <param name="Voters">The nodes of the voters, as far as this broker knows them now.</param>
/// <param name="Seeds">All other nodes that this broker asks for the controller, including those of the voters.</param>
/// <param name="Timeout">How long the controller may be silent.</param>
/// <param name="Member">Starts a <see cref="ClusterMember"/>.</param>
/// <param name="Ports">Starts a <see cref="PortWatch"/>.</param>
/// <param name="NodeAt">Returns the controller node at an address.</param>
/// <param name="Id">The cluster's id. It is empty until this broker has registered. Until then the broker follows any controller, so that
/// its start can fail with the reason.</param>
internal sealed record ControllerCluster(
    Address Here, Func<ImmutableSortedDictionary<BrokerId, Address>> Voters, Func<ImmutableArray<Address>> Seeds, BrokerNodes Nodes,
    TimeSpan Timeout, TimeSpan ElectionTimeout, Props Member, Props Ports, Func<Address, ICanTell> NodeAt, Func<string> Id)
{
    /// <summary>True if the configuration names the port of this node.</summary>
    public bool HasFixedPort { get; init; } = true;
}

/// <summary>Finds the controller, and runs <see cref="PreVote"/> while there is none.</summary>
internal sealed partial class ControllerNode
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    /// <summary>The state of the search, or null if the broker runs without a cluster.</summary>
    private readonly Search? _search;
    private BrokerId _controllerBroker = BrokerId.None;

    /// <summary>The controller's node, which sends the <see cref="NodeOrders"/>, or null until one is known.</summary>
    private Address? _ordersFrom;
    private (ClusterMember.Changed State, TimeSpan Since)? _member;
    private ControllerActor.Elected? _elected;
    private TimeSpan _seeksSince;
    private TimeSpan _warnAt;
    private TimeSpan _warnOfForeignAt;

    private sealed record Search(ControllerCluster Cluster, PreVote PreVote, IActorRef Member)
    {
        /// <summary>The nodes that recently asked for the controller. This node notifies them at once if it wins an election.</summary>
        public Dictionary<Address, TimeSpan> Seekers { get; } = [];

        public IReadOnlyCollection<BrokerId> Voters => [.. Cluster.Voters().Keys];
    }

    private sealed record Tick;

    private ControllerVisibility Sight =>
        !_controller.IsNobody() ? ControllerVisibility.Follows
            : _own.IsNobody() ? ControllerVisibility.Seeks : ControllerVisibility.Campaigns;

    private Search StartSearch(ControllerCluster cluster)
    {
        Context.ActorOf(cluster.Ports, "ports");
        var search = new Search(
            cluster, new PreVote(_parts.Self, cluster.Timeout, cluster.ElectionTimeout), Context.ActorOf(cluster.Member, "member"));
        Receive<Tick>(_ => Check(search));
        Receive<ControllerElected>(elected =>
        {
            if (IsForeign(search, elected.ClusterId)) return;
            if (!_controller.Equals(Sender)) _ordersFrom = Sender.Path.Address;
            Use(Sender, elected.Epoch, elected.Broker);
        });
        Receive<BrokerHeartbeatResponse>(
            response =>
            {
                search.PreVote.ControllerAnswered(Now);
                if (response.Orders is { } orders) search.Member.Tell(orders);
            },
            _ => Sender.Equals(_controller));
        Receive<FindController>(find => Answer(search, find));
        Receive<FoundController>(found => Heard(search, found));
        Receive<PortWatch.Ended>(ended => Ended(search, ended));
        Receive<ClusterMember.Changed>(state =>
        {
            var isNew = state.Status != _member?.State.Status;
            _member = (state, isNew ? Now : _member!.Value.Since);
            if (isNew) SendHeartbeat();
        });
        return search;
    }

    private NodeReport? Report() =>
        _member is var (state, since) ? new(state.Uid, state.Status, Now - since, state.Members, _search!.Cluster.HasFixedPort) : null;

    private bool MayCampaign()
    {
        if (_search is not { } search) return true;
        // A second process with the id of a voter is not a voter. In a cluster with one voter, it would start a cluster of its own.
        if (search.Cluster.Voters().GetValueOrDefault(_parts.Self) != search.Cluster.Here) return false;
        // The disk may be a backup from the time when this broker was the only voter. Then the other nodes have a controller.
        if (search.Voters.Count == 1 && !search.Cluster.Seeds().IsEmpty && Now < search.Cluster.Timeout) return false;
        return search.PreVote.MayCampaign(search.Voters, Now);
    }

    private void Check(Search search)
    {
        foreach (var (node, at) in search.Seekers)
            if (Now - at > search.Cluster.Timeout) search.Seekers.Remove(node);
        if (_controller.IsNobody()) Seek();
        else if (!IsController && search.PreVote.IsControllerSilent(Now))
        {
            Log.ControllerIsSilent(_parts.Log, _controllerBroker, search.Cluster.Timeout);
            search.PreVote.Gone(_controllerBroker);
            LoseController();
        }
    }

    private void Seek()
    {
        CampaignIfAllowed();
        if (_search is not { } search) return;
        foreach (var node in search.Cluster.Seeds())
            search.Cluster.NodeAt(node).Tell(new FindController(_parts.Self, Sight, search.Cluster.Id()), Self);
        if (search.PreVote.HasMajority(search.Voters, Now)) return;
        StopOwn();
        if (Now - _seeksSince < 2 * search.Cluster.Timeout) return;
        search.Member.Tell(ClusterMember.LacksController.Instance);
        if (Now < _warnAt) return;
        _warnAt = Now + WarningInterval;
        if (search.PreVote.Silent(search.Voters, Now) is [_, ..] silent) Log.HasNoController(_parts.Log, string.Join(", ", silent));
        else Log.VotersHaveNoController(_parts.Log, string.Join(", ", search.Voters));
    }

    private void Answer(Search search, FindController find)
    {
        if (find.ClusterId.Length > 0 && IsForeign(search, find.ClusterId)) return;
        var node = Sender.Path.Address;
        search.Seekers[node] = Now;
        search.PreVote.Heard(find.Broker, find.Sight, Now);
        // Messages from one node keep their order, so that node's controller has stopped since it was announced.
        if (IsFollowing(node)) LoseController();
        else CampaignIfAllowed();
        if (IsController) Sender.Tell(Announcement(search), _own);
        else Sender.Tell(
            new FoundController(_parts.Self, Sight, _controller.IsNobody() ? null : _ordersFrom?.ToString(), search.Cluster.Id()));
    }

    private void Heard(Search search, FoundController found)
    {
        if (!_controller.IsNobody() || (found.ClusterId.Length > 0 && IsForeign(search, found.ClusterId))) return;
        search.PreVote.Heard(found.Broker, found.Sight, Now);
        search.Member.Tell(ClusterMember.OrdersWillCome.Instance);
        // The controller may be on a broker that this broker does not know, such as a new voter.
        if (found.Controller is { } text && Address.Parse(text) is var node && !search.Cluster.Seeds().Contains(node))
            search.Cluster.NodeAt(node).Tell(new FindController(_parts.Self, Sight, search.Cluster.Id()), Self);
        CampaignIfAllowed();
    }

    private void Ended(Search search, PortWatch.Ended ended)
    {
        var wasFollowed = IsFollowing(ended.Node);
        var broker = wasFollowed ? _controllerBroker : BrokerAt(search, ended.Node);
        search.PreVote.Gone(broker);
        if (IsController) _own.Tell(new ControllerActor.Absent([broker], ended.Node));
        if (!wasFollowed) return;
        Log.ControllerHasEnded(_parts.Log, _controllerBroker);
        LoseController();
    }

    private void Announce(ControllerActor.Elected elected)
    {
        _elected = elected;
        if (_search is not { } search) return;
        _own.Tell(new ControllerActor.Absent(search.PreVote.Absent(search.Voters, Now)));
        foreach (var node in search.Cluster.Seeds().Union(search.Seekers.Keys))
            search.Cluster.NodeAt(node).Tell(Announcement(search), _own);
    }

    private ControllerElected Announcement(Search search) => new(_elected!.Epoch)
    {
        Broker = _parts.Self,
        ClusterId = _elected.ClusterId.Length > 0 ? _elected.ClusterId : search.Cluster.Id(),
    };

    /// <summary>An address that a configuration still names may belong to another cluster now. With that cluster's metadata, this broker
    /// would delete its replicas.</summary>
    private bool IsForeign(Search search, string clusterId)
    {
        if (search.Cluster.Id() is var own && (own.Length == 0 || own == clusterId)) return false;
        if (Now < _warnOfForeignAt) return true;
        _warnOfForeignAt = Now + WarningInterval;
        Log.ForeignBroker(_parts.Log, Sender.Path.Address, clusterId, own);
        return true;
    }

    private bool IsFollowing(Address node) => !_controller.IsNobody() && !IsController && _controller.Path.Address == node;

    private static BrokerId BrokerAt(Search search, Address node) =>
        search.Cluster.Voters().Where(voter => voter.Value == node).Select(voter => (BrokerId?)voter.Key).FirstOrDefault()
        ?? search.Cluster.Nodes.At(node) ?? BrokerId.None;
}
