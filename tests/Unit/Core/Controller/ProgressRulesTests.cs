using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using static ActorBroker.Tests.Unit.Core.Controller.LeaderElectionTests;

namespace ActorBroker.Tests.Unit.Core.Controller;

/// <summary>A broker sends heartbeats, but its disk has stalled or its followers can't reach it.</summary>
public sealed class ProgressRulesTests
{
    private const ReplicaFaultKind Slow = ReplicaFaultKind.Slow;
    private const ReplicaFaultKind Stalled = ReplicaFaultKind.Stalled;
    private const ReplicaFaultKind Unreachable = ReplicaFaultKind.Unreachable;
    private const ReplicaFaultKind None = ReplicaFaultKind.None;

    [Fact]
    public void A_stalled_leader_is_replaced_and_leaves_the_ISR()
    {
        var cluster = With("2");
        Report(cluster, 0, Slow);
        Expect(cluster, "[0,1,2] isr [0,1,2] elr [] leader 0 epoch 0");
        Report(cluster, 0, Stalled);
        Expect(cluster, "[0,1,2] isr [1,2] elr [] leader 1 epoch 1");
        Assert.Equal(ErrorCode.IneligibleReplica, cluster.Alter("t", 0, 1, 2));
    }

    [Fact]
    public void Stalled_followers_leave_the_ISR_only_as_far_as_min_insync_replicas_allows()
    {
        var cluster = With("2");
        Report(cluster, 1, Stalled);
        Report(cluster, 2, Stalled);
        Expect(cluster, "[0,1,2] isr [0,2] elr [] leader 0 epoch 0");
        cluster.Change(2, BrokerChange.Fence);
        Assert.Equal(ErrorCode.None, cluster.Alter("t", 0, 1));
        Expect(cluster, "[0,1,2] isr [0,1] elr [] leader 0 epoch 0");
    }

    [Fact]
    public void Nothing_moves_while_all_disks_become_slow_and_recover()
    {
        var cluster = With("1");
        foreach (var fault in new[] { Slow, Stalled, Slow, None })
        {
            // The leader is the first to suffer, and the last to recover.
            int[] order = cluster.Partition("t").Health.Has(new(1), Stalled) || fault == None ? [2, 1, 0] : [0, 1, 2];
            foreach (var broker in order) Report(cluster, broker, fault);
            Expect(cluster, "[0,1,2] isr [0,1,2] elr [] leader 0 epoch 0");
        }
    }

    [Fact]
    public void The_replica_with_the_fast_disk_takes_over()
    {
        var cluster = With("2");
        Report(cluster, 1, Slow);
        Report(cluster, 0, Stalled);
        Expect(cluster, "[0,1,2] isr [1,2] elr [] leader 2 epoch 1");
    }

    [Fact]
    public void A_slow_replica_is_elected_before_a_stalled_one_when_the_leader_dies()
    {
        var cluster = With("3");
        Report(cluster, 1, Stalled);
        Report(cluster, 2, Slow);
        cluster.Change(0, BrokerChange.Fence);
        Expect(cluster, "[0,1,2] isr [1,2] elr [0] leader 2 epoch 1");
    }

    [Theory]
    [InlineData((short)Stalled, (short)Slow)]
    [InlineData((short)Unreachable, (short)Unreachable)]
    public void The_preferred_leader_returns_only_after_it_has_recovered(short fault, short recovering)
    {
        var cluster = With("2");
        Report(cluster, 0, (ReplicaFaultKind)fault);
        Report(cluster, 0, (ReplicaFaultKind)recovering);
        Assert.Equal(ErrorCode.None, cluster.Alter("t", 0, 1, 2));
        Assert.Equal(ErrorCode.PreferredLeaderNotAvailable, cluster.Elect(ElectionType.Preferred, "t"));
        Report(cluster, 0, None);
        Expect(cluster, "[0,1,2] isr [0,1,2] elr [] leader 1 epoch 1");
        Assert.Equal(ErrorCode.None, cluster.Elect(ElectionType.Preferred, "t"));
    }

    [Theory]
    [InlineData("1", "[1,2]")]
    [InlineData("2", "[1,2]")]
    [InlineData("3", "[0,1,2]")]
    public void An_unreachable_leader_is_replaced_and_does_not_hold_up_its_successor(string minInSync, string isr)
    {
        var cluster = With(minInSync);
        Report(cluster, 0, Unreachable);
        Expect(cluster, $"[0,1,2] isr {isr} elr [] leader 1 epoch 1");
    }

    [Theory]
    [InlineData((short)Stalled)]
    [InlineData((short)Unreachable)]
    public void A_leader_that_may_have_committed_alone_keeps_leading(short fault)
    {
        var cluster = With("1");
        cluster.Alter("t", 0);
        Report(cluster, 0, (ReplicaFaultKind)fault);
        Expect(cluster, "[0,1,2] isr [0] elr [] leader 0 epoch 0");
    }

    [Fact]
    public void An_eligible_replica_replaces_an_unreachable_leader_which_stays_eligible()
    {
        var cluster = With("2");
        cluster.Alter("t", 0, 2);
        cluster.Alter("t", 0);
        Report(cluster, 0, Unreachable);
        Expect(cluster, "[0,1,2] isr [2] elr [0] leader 2 epoch 1");
    }

    [Fact]
    public void Leadership_moves_only_once_if_a_link_is_cut_in_both_directions()
    {
        var cluster = With("2");
        cluster.Change(2, BrokerChange.Fence);
        Report(cluster, 0, Unreachable);
        Report(cluster, 1, Unreachable);
        cluster.Alter("t", 1);
        Expect(cluster, "[0,1,2] isr [1] elr [0] leader 1 epoch 1");
    }

    [Fact]
    public void A_restart_clears_the_faults_of_the_process()
    {
        var cluster = With("2");
        Report(cluster, 2, Slow);
        cluster.RegisterClean(2);
        Assert.Empty(cluster.Partition("t").Health.Faults);
    }

    internal static void Report(Clusters cluster, int broker, ReplicaFaultKind fault)
    {
        var id = new BrokerId(broker);
        cluster.Do(new ControllerCommand.ReportReplicas(id, cluster.Image.Brokers[id].Epoch, [], [])
        {
            Faults = [FaultReport.Of(cluster.Image.Topic("t")!.Id, 0, id, ReplicaFaultKind.OfProcess, fault)],
        });
    }
}
