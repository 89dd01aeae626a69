using ActorBroker.Core.Membership;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Membership;

/// <summary>The controller is on node 1. The uid of a node is its number, unless a test gives another one.</summary>
public class NodeRulesTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1), Long = TimeSpan.FromHours(1);

    private readonly BrokerSessions _sessions = new(Timeout);
    private readonly NodeRules _rules;
    private MetadataImage _image = MetadataImage.Empty;

    public NodeRulesTests() => _rules = new NodeRules(_sessions, "1");

    [Fact]
    public void One_node_founds_the_cluster_and_the_others_join_it()
    {
        Assert.Equal([NodeStep.Found, NodeStep.Stay, NodeStep.Found], [Outside(2).Step, Outside(1).Step, Outside(2).Step]);
        Up(2, TimeSpan.Zero, 2);
        Assert.Equal(["2"], Outside(1).JoinAt.ToArray());
        Assert.True(Up(2, TimeSpan.Zero, 2).IsAnyoneWaiting);
        Assert.False(Up(1, TimeSpan.Zero, 1, 2).IsAnyoneWaiting);
        Up(2, Timeout, 1, 2);
        Assert.Equal(["1", "2"], Outside(3).JoinAt.ToArray());
    }

    [Fact]
    public void No_cluster_is_founded_while_a_broker_that_may_be_a_member_is_awaited()
    {
        _image = _image.Apply(new MetadataEvent.BrokerRegistered(new BrokerImage(new(2), 1, [], null)));
        Assert.Equal(NodeStep.Stay, Outside(1).Step);
        _sessions.Absent([new(2)]);
        Assert.Equal(NodeStep.Found, Outside(1).Step);
    }

    [Fact]
    public void A_node_that_is_not_admitted_founds_a_cluster_and_the_others_follow_one_at_a_time()
    {
        for (var i = 0; i <= NodeRules.JoinTimeoutSessions; i++, _sessions.Advance(Timeout))
            Assert.Equal(
                [NodeStep.Stay, NodeStep.Stay, NodeStep.Stay], [Up(1, Long, 1, 2).Step, Up(2, Long, 1, 2).Step, Joining(3, 1, 2, 3).Step]);
        Assert.Equal(NodeStep.Rejoin, Joining(3, 1, 2, 3).Step);
        Assert.Equal(NodeStep.Found, Report(3, new(30, NodeStatus.Outside, TimeSpan.Zero, [])).Step);

        List<int> moved = [];
        for (var age = TimeSpan.Zero; age < 1.5 * NodeRules.PauseTimeouts * Timeout; age += Timeout, _sessions.Advance(Timeout))
        {
            Assert.Equal(NodeStep.Stay, Report(3, new(30, NodeStatus.Up, age, [30])).Step);
            if (Up(2, Long, 1, 2).Step == NodeStep.Rejoin) moved.Add(2);
            if (Up(1, Long, 1, 2).Step == NodeStep.Rejoin) moved.Add(1);
        }
        Assert.Equal([1], moved);
    }

    [Fact]
    public void A_node_that_is_joining_another_cluster_starts_anew_but_not_before_it_knows_its_members()
    {
        Up(1, Long, 1);
        Assert.Equal(NodeStep.Stay, Joining(2, 2).Step);
        Assert.Equal(NodeStep.Rejoin, Report(2, new(2, NodeStatus.Joining, 2 * Timeout, [2, 3])).Step);
    }

    [Fact]
    public void Only_the_registered_process_of_a_broker_is_named_as_that_broker()
    {
        _image = _image.Apply(new MetadataEvent.BrokerRegistered(new BrokerImage(new(2), 1, [], null) { Incarnation = 2 }));
        _sessions.Heard("rival", new(2), incarnation: 9, null);
        Assert.Equal([new LiveNode(new(2), "2", 2), new LiveNode(BrokerId.None, "rival", 0)], Outside(2).Alive.ToArray());
    }

    private NodeOrders Outside(int node) => Report(node, new(node, NodeStatus.Outside, TimeSpan.Zero, []));

    private NodeOrders Joining(int node, params long[] members) => Report(node, new(node, NodeStatus.Joining, TimeSpan.Zero, [.. members]));

    private NodeOrders Up(int node, TimeSpan age, params long[] members) => Report(node, new(node, NodeStatus.Up, age, [.. members]));

    private NodeOrders Report(int node, NodeReport report) =>
        _rules.OrdersFor(_sessions.Heard(FormattableString.Invariant($"{node}"), new(node), (UInt128)node, report), _image);
}
