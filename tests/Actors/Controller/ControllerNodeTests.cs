using System.Collections.Immutable;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Membership;
using ActorBroker.Hosting.Options;
using ActorBroker.Membership;
using ActorBroker.Protocol;
using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Tests.Actors.Controller;

/// <summary>Broker 1 decides whether it runs the controller, and where it sends requests. The test acts as the voters 2 and 3, and as the
/// controller.</summary>
public sealed class ControllerNodeTests : TestKit
{
    private static readonly BrokerId Self = new(1);

    /// <summary>After which requests are repeated.</summary>
    private static readonly TimeSpan Retry = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan Timeout = TimeSpan.FromHours(1);

    private readonly FakeTimeProvider _time = new();

    /// <summary>Gets what the node sends to the other voters.</summary>
    private readonly TestProbe _others;
    private readonly TestProbe _member;
    private volatile string _clusterId = "";

    public ControllerNodeTests() : base(
        ConfigurationFactory.ParseString("akka.test.single-expect-default = 30s").WithFallback(Reference.Document.Akka))
    {
        _others = CreateTestProbe();
        _member = CreateTestProbe();
    }

    [Fact]
    public void A_voter_campaigns_only_when_a_majority_has_no_controller()
    {
        var node = StartNode();
        Assert.Equal(new FindController(Self, ControllerVisibility.Seeks), _others.ExpectMsg<FindController>());
        node.Tell(new FoundController(new(2), ControllerVisibility.Follows, $"{NodeOf(3)}"), At(2));
        Assert.Equal(ControllerVisibility.Seeks, SightOf(node));
        node.Tell(new FoundController(new(2), ControllerVisibility.Seeks, null), At(2));
        ExpectMsg("started");
        Assert.Equal(ControllerVisibility.Campaigns, SightOf(node));
    }

    [Fact]
    public void A_candidate_stops_when_the_majority_is_lost_or_a_controller_announces_itself()
    {
        var node = StartCandidate();
        node.Tell(new PortWatch.Ended(NodeOf(2)));
        ExpectMsg("stopped");
        node.Tell(new FindController(new(3), ControllerVisibility.Seeks), At(3));
        ExpectMsg("started");
        node.Tell(Elected(3, by: 2), At(2));
        ExpectMsg("stopped");
        Assert.Equal(ControllerVisibility.Follows, SightOf(node));
    }

    [Fact]
    public void Brokers_of_another_cluster_are_neither_followed_nor_counted()
    {
        _clusterId = "ours";
        var node = StartNode();
        node.Tell(Elected(9, by: 2) with { ClusterId = "theirs" }, At(2));
        node.Tell(Elected(9, by: 2), At(2)); // Of a cluster that is just beginning.
        node.Tell(new FindController(new(2), ControllerVisibility.Seeks, "theirs"), At(2));
        node.Tell(new FoundController(new(3), ControllerVisibility.Seeks, null, "theirs"), At(3));
        Assert.Equal(ControllerVisibility.Seeks, SightOf(node));
        node.Tell(Elected(1, by: 3) with { ClusterId = "ours" }, At(3));
        Assert.Equal(ControllerVisibility.Follows, SightOf(node));
    }

    [Fact]
    public void The_only_voter_first_asks_the_other_nodes_of_its_configuration()
    {
        var node = StartNode(voterCount: 1);
        Assert.Equal(ControllerVisibility.Seeks, SightOf(node));
        _time.Advance(Timeout);
        ExpectMsg("started");
    }

    [Fact]
    public void A_controller_that_failed_is_started_again()
    {
        StartCandidate();
        LastSender.Tell("fail");
        ExpectMsg("stopped");
        ExpectMsg("started");
    }

    [Fact]
    public void A_broker_alone_runs_the_controller_from_the_start()
    {
        var controller = CreateTestProbe();
        var node = Sys.ActorOf(ControllerNode.Props(new ControllerNodeParts(
            Self, Props.Create(() => new ElectedController(controller, new Epoch(5))), TimeSpan.Zero, Cluster: null, Retry, static _ => { },
            TimeProvider.System, NullLogger.Instance)));
        node.Tell(Ask(1), TestActor);
        Assert.Equal(1, controller.ExpectMsg<Request>().Number);
    }

    [Fact]
    public void Requests_wait_for_a_controller_and_go_to_the_one_with_the_highest_epoch()
    {
        var node = StartNode();
        var first = CreateTestProbe();
        var second = CreateTestProbe();
        node.Tell(Heartbeat(1), TestActor);
        node.Tell(Ask(1), TestActor);
        node.Tell(Elected(3, by: 2), first);
        Assert.Equal(Heartbeat(1), first.ExpectMsg<BrokerHeartbeat>());
        Assert.Equal(1, first.ExpectMsg<Request>().Number);
        Assert.Equal(TestActor, first.LastSender);

        node.Tell(Elected(4, by: 3), second);
        Assert.Equal(Heartbeat(1), second.ExpectMsg<BrokerHeartbeat>());
        node.Tell(Elected(3, by: 2), first); // The replaced controller sends its old epoch again.
        node.Tell(Ask(2), TestActor);
        node.Tell(Heartbeat(2), TestActor);
        Assert.Equal(2, second.ExpectMsg<Request>().Number);
        Assert.Equal(Heartbeat(2), second.ExpectMsg<BrokerHeartbeat>());
    }

    [Fact]
    public void A_request_that_was_not_repeated_in_time_is_dropped()
    {
        var node = StartNode();
        var controller = CreateTestProbe();
        node.Tell(Ask(1), TestActor);
        SightOf(node); // The request has arrived.
        _time.Advance(Retry);
        node.Tell(Ask(2), TestActor);
        node.Tell(Elected(3, by: 2), controller);
        Assert.Equal(2, controller.ExpectMsg<Request>().Number);
    }

    [Theory]
    [InlineData("its process ends")]
    [InlineData("its node seeks")]
    [InlineData("it is silent")]
    public void A_controller_is_given_up_when(string what)
    {
        var node = StartNode();
        node.Tell(Elected(3, by: 2), At(2));
        node.Tell(new PortWatch.Ended(NodeOf(3)));
        Assert.Equal(ControllerVisibility.Follows, SightOf(node));
        if (what == "it is silent") _time.Advance(2 * Timeout);
        else node.Tell(
            what == "its node seeks" ? new FindController(new(2), ControllerVisibility.Seeks) : new PortWatch.Ended(NodeOf(2)), At(2));
        AwaitAssert(() => Assert.NotEqual(ControllerVisibility.Follows, SightOf(node)), TimeSpan.FromSeconds(30));
    }

    [Fact]
    public void The_member_gets_the_orders_of_the_controller_only_and_heartbeats_have_its_report()
    {
        var node = StartNode();
        var controller = CreateTestProbe();
        node.Tell(Elected(3, by: 2), controller);
        node.Tell(new BrokerHeartbeatResponse(1) { Orders = new(NodeStep.Rejoin, [], [], IsAnyoneWaiting: false) }, At(3));
        node.Tell(new BrokerHeartbeatResponse(1) { Orders = new(NodeStep.Found, [], [], IsAnyoneWaiting: true) }, controller);
        Assert.Equal(NodeStep.Found, _member.FishForMessage<NodeOrders>(_ => true).Step);
        node.Tell(Heartbeat(1), TestActor);
        controller.ExpectMsg<BrokerHeartbeat>();
        node.Tell(new ClusterMember.Changed(7, NodeStatus.Up, [7]));
        Assert.Equal(NodeStatus.Up, controller.ExpectMsg<BrokerHeartbeat>().Node!.Status); // At once, as it unfences the broker.
    }

    [Fact]
    public void An_elected_controller_is_announced_and_gets_the_requests_until_there_is_a_newer_one()
    {
        var controller = CreateTestProbe();
        var next = CreateTestProbe();
        var node = StartNode(Props.Create(() => new ElectedController(controller, new Epoch(5))));
        node.Tell(new PortWatch.Ended(NodeOf(3)));
        node.Tell(new FindController(new(2), ControllerVisibility.Seeks), At(2));
        Assert.Equal(Elected(5, by: 1), _others.FishForMessage(message => message is ControllerElected));
        Assert.Equal(new BrokerId(3), Assert.Single(controller.ExpectMsg<ControllerActor.Absent>().Brokers));
        node.Tell(Ask(1), TestActor);
        Assert.Equal(1, controller.ExpectMsg<Request>().Number);
        node.Tell(new FindController(new(3), ControllerVisibility.Seeks), At(3, TestActor));
        ExpectMsg(Elected(5, by: 1));

        node.Tell(Elected(6, by: 2), next);
        node.Tell(Ask(2), TestActor);
        Assert.Equal(2, next.ExpectMsg<Request>().Number);
        controller.ExpectNoMsg(TimeSpan.FromMilliseconds(20));
    }

    private IActorRef StartCandidate()
    {
        var node = StartNode();
        node.Tell(new FindController(new(2), ControllerVisibility.Seeks), At(2));
        ExpectMsg("started");
        return node;
    }

    private IActorRef StartNode(Props? controller = null, int voterCount = 3)
    {
        var voters = Enumerable.Range(1, voterCount).ToImmutableSortedDictionary(id => new BrokerId(id), NodeOf);
        var cluster = new ControllerCluster(
            NodeOf(1), () => voters, () => [NodeOf(2), NodeOf(3)], new BrokerNodes(), Timeout, TimeSpan.FromSeconds(1),
            Props.Create(() => new Forwarding(_member)), Props.Create(() => new Forwarding(ActorRefs.Nobody)), _ => _others.Ref,
            () => _clusterId);
        return Sys.ActorOf(ControllerNode.Props(new ControllerNodeParts(
            Self, controller ?? Props.Create(() => new Reporting(TestActor)), TimeSpan.FromMilliseconds(10), cluster, Retry, static _ =>
                { },
            _time, NullLogger.Instance)));
    }

    /// <summary>Asks as a broker that is no voter.</summary>
    private ControllerVisibility SightOf(IActorRef node)
    {
        var probe = CreateTestProbe();
        node.Tell(new FindController(new(4), ControllerVisibility.Seeks), At(4, probe));
        return probe.ExpectMsg<FoundController>().Sight;
    }

    private Elsewhere At(int broker, IActorRef? receiver = null) => new(NodeOf(broker), Sys, receiver);

    private static Address NodeOf(int broker) => new("akka.tcp", "s", "host", broker);

    private static ControllerElected Elected(int epoch, int by) => new(new Epoch(epoch)) { Broker = new(by) };

    private static BrokerHeartbeat Heartbeat(long version) => new(Self, 7, version, 0, HasGap: false);

    private static Request Ask(long number) => new(9, number, new ControllerCommand.DeleteTopics([]));

    private sealed class Reporting : ReceiveActor
    {
        private readonly IActorRef _test;

        public Reporting(IActorRef test)
        {
            _test = test;
            Receive<string>(_ => throw new InvalidOperationException("on purpose"));
        }

        protected override void PreStart() => _test.Tell("started");

        protected override void PostStop() => _test.Tell("stopped");
    }

    private sealed class Forwarding : ReceiveActor
    {
        public Forwarding(IActorRef to) => ReceiveAny(to.Forward);
    }

    private sealed class ElectedController : ReceiveActor
    {
        public ElectedController(IActorRef test, Epoch epoch)
        {
            Context.Parent.Tell(new ControllerActor.Elected(epoch));
            ReceiveAny(test.Forward);
        }
    }
}
