using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Core.Controller;

namespace ActorBroker.Tests.Unit.Core.Replication;

/// <summary>Broker 0 leads, and brokers 1 and 2 follow.</summary>
public sealed class ReachabilityRulesTests
{
    private const int Limit = 13;

    private readonly Clusters _cluster = LeaderElectionTests.With("2");
    private readonly BrokerContact[] _contacts = new BrokerContact[3];

    private ReachabilityRules Rules => new(new BrokerId(0), Limit, broker => _contacts[broker.Value]);

    [Fact]
    public void One_silent_follower_is_dropped_while_the_other_fetches()
    {
        Pass(Limit - 1, broker: 1);
        Assert.Equal(SilenceResponse.Wait, Decide());
        Pass(1, broker: 1);
        Assert.Equal(SilenceResponse.ShrinkIsr, Decide());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_leader_that_no_follower_reaches_reports_itself_before_it_drops_any(int minInSync)
    {
        Pass(Limit, broker: 1);
        Pass(Limit - 1, broker: 2);
        Assert.Equal(SilenceResponse.Wait, Decide(minInSync));
        Pass(1, broker: 2);
        Assert.Equal(SilenceResponse.ReportUnreachable, Decide(minInSync));
    }

    [Fact]
    public void With_one_follower_the_leader_reports_itself_only_if_writes_need_that_follower()
    {
        _cluster.Change(2, BrokerChange.Fence);
        Pass(Limit, broker: 1);
        Assert.Equal(SilenceResponse.ShrinkIsr, Decide(minInSync: 1));
        Assert.Equal(SilenceResponse.ReportUnreachable, Decide(minInSync: 2));
    }

    [Fact]
    public void Followers_that_probe_but_do_not_fetch_are_dropped_unless_all_disks_are_slow()
    {
        Pass(Limit, broker: 1, probes: true);
        Pass(Limit, broker: 2, probes: true);
        Assert.Equal(SilenceResponse.ShrinkIsr, Decide());
        for (var broker = 0; broker < 3; broker++) ProgressRulesTests.Report(_cluster, broker, ReplicaFaultKind.Slow);
        Assert.Equal(SilenceResponse.Wait, Decide());
    }

    [Fact]
    public void A_leader_without_a_successor_drops_its_followers_and_recovers_with_their_first_request()
    {
        foreach (var broker in new[] { 1, 2, 0 }) ProgressRulesTests.Report(_cluster, broker, ReplicaFaultKind.Unreachable);
        Pass(Limit, broker: 1);
        Pass(Limit, broker: 2);
        Assert.Equal(SilenceResponse.ShrinkIsr, Decide());
        Assert.False(IsReachableAgain());
        Pass(1, broker: 2, probes: true);
        Assert.True(IsReachableAgain());
    }

    [Fact]
    public void A_former_leader_recovers_only_when_probes_arrive_steadily()
    {
        ProgressRulesTests.Report(_cluster, 0, ReplicaFaultKind.Unreachable);
        Pass(19, broker: 1, probes: true);
        Pass(3, broker: 1);
        Pass(19, broker: 1, probes: true);
        Assert.False(IsReachableAgain());
        Pass(1, broker: 1, probes: true);
        Assert.True(IsReachableAgain());
    }

    [Fact]
    public void The_peers_of_a_broker_follow_the_metadata()
    {
        var peers = new ReplicationPeers(new BrokerId(0));
        peers.Update(_cluster.Image);
        Assert.Equal(("[1,2]", "[]", 0), Show());
        ProgressRulesTests.Report(_cluster, 0, ReplicaFaultKind.Unreachable);
        peers.Update(_cluster.Image);
        Assert.Equal(("[]", "[1]", 1), Show());
        Assert.False(peers.Update(_cluster.Image));
        _cluster.Delete("t");
        peers.Update(_cluster.Image);
        Assert.Equal(("[]", "[]", 0), Show());

        (string, string, int) Show() => (Clusters.Ids(peers.Followers), Clusters.Ids(peers.Leaders), peers.Faulty.Count());
    }

    private void Pass(int checks, int broker, bool probes = false)
    {
        for (var i = 0; i < checks; i++) _contacts[broker] = _contacts[broker].Next(hasFetched: false, probes);
    }

    private SilenceResponse Decide(int minInSync = 2) => Rules.Decide(_cluster.Image, _cluster.Partition("t"), minInSync);

    private bool IsReachableAgain() => Rules.IsReachableAgain(_cluster.Image, _cluster.Partition("t"));
}
