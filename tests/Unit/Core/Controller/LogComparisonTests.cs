using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Core.Controller;

public sealed class LogComparisonTests
{
    private readonly Clusters _cluster;

    public LogComparisonTests()
    {
        var settings = Clusters.DefaultPolicy.Settings;
        settings = settings with { Defaults = settings.Defaults.SetItem("min.insync.replicas", "2") };
        _cluster = Clusters.Of(3) with { Policy = Clusters.DefaultPolicy with { Settings = settings } };
        _cluster.CreateOn("t", 0, 1, 2);
    }

    private PartitionImage Partition => _cluster.Partition("t");

    [Fact]
    public void The_last_leader_with_an_empty_disk_loses_to_the_replicas_that_have_the_records()
    {
        CrashAll();
        _cluster.ReportFault(0, "t", ReplicaFaultKind.DiskReplaced, from: 0);
        _cluster.ReportPosition(0, "t", end: 0, highWatermark: 0);
        _cluster.ReportPosition(1, "t", end: 100, highWatermark: 90, (0, 0));
        _cluster.ReportPosition(2, "t", end: 99, highWatermark: 90, (0, 0));
        Assert.Equal(1, Partition.Leader.Value);
        Assert.Empty(Partition.Health.Losses);

        _cluster.Alter("t", 0, 1, 2);
        Assert.True(Partition.Health.IsHealthy);
    }

    /// <summary>Replicas 0 and 1 were last in sync, and the last unclean election began epoch 1.</summary>
    [Theory]
    [InlineData(0, 1, 50, 0)] // A power cut has taken the unflushed records of replica 1.
    [InlineData(0, 2, 100, 0)] // Replica 2 may have a divergent tail.
    [InlineData(0, 2, 101, 2)] // Replica 2 may have the only copy of a committed record.
    [InlineData(2, 0, 50, 0)] // The unclean election may have revoked the offsets of replica 2.
    public void A_drained_log_that_was_in_sync_wins_against_logs_without_later_records(int drained, int other, long otherEnd, int best)
    {
        CrashAll(returning: [drained, other]);
        _cluster.ReportPosition(drained, "t", end: 100, highWatermark: 100);
        _cluster.ReportPosition(other, "t", end: otherEnd, highWatermark: 40, (1, 0));
        var comparison = new LogComparison(Partition with { UncleanEpoch = new(1) });
        Assert.Equal($"[{best}]", Clusters.Ids(comparison.Best(static _ => true)));
    }

    [Fact]
    public void The_election_waits_for_replicas_that_were_last_in_sync_and_only_briefly_for_others()
    {
        CrashAll(returning: [0, 1]);
        _cluster.ReportPosition(0, "t", end: 100, highWatermark: 90, (0, 0));
        _cluster.Do(new ControllerCommand.EndLogComparisons());
        Assert.True(Partition.Leader.IsNone);
        Assert.Equal("[1]", Clusters.Ids(new LogComparison(Partition).Missing));

        _cluster.ReportPosition(1, "t", end: 100, highWatermark: 90, (0, 0));
        Assert.True(Partition.Leader.IsNone);
        _cluster.Do(new ControllerCommand.EndLogComparisons());
        Assert.Equal(0, Partition.Leader.Value);
    }

    [Fact]
    public void An_election_that_would_lose_records_waits_for_all_replicas()
    {
        CrashAll(returning: [0, 1]);
        for (var id = 0; id < 2; id++)
        {
            _cluster.ReportFault(id, "t", ReplicaFaultKind.UnflushedLost, from: 80, to: 90);
            _cluster.ReportPosition(id, "t", end: 80, highWatermark: 80, (0, 0));
        }
        _cluster.Do(new ControllerCommand.EndLogComparisons());
        Assert.True(Partition.Leader.IsNone);
        Assert.Equal("[2]", Clusters.Ids(new LogComparison(Partition).Missing));

        _cluster.Register(2);
        _cluster.ReportPosition(2, "t", end: 90, highWatermark: 85, (0, 0));
        Assert.Equal(2, Partition.Leader.Value);
        Assert.Empty(Partition.Health.Losses);
    }

    [Fact]
    public void If_all_replicas_that_were_in_sync_have_lost_their_disks_the_election_waits_for_the_others()
    {
        CrashAll(returning: [0, 1]);
        for (var id = 0; id < 2; id++)
        {
            _cluster.ReportFault(id, "t", ReplicaFaultKind.DiskReplaced, from: 0);
            _cluster.ReportPosition(id, "t", end: 0, highWatermark: 0);
        }
        _cluster.Do(new ControllerCommand.EndLogComparisons());
        Assert.Equal("[2]", Clusters.Ids(new LogComparison(Partition).Missing));

        _cluster.Register(2);
        _cluster.ReportPosition(2, "t", end: 70, highWatermark: 60, (0, 0));
        Assert.Equal(2, Partition.Leader.Value);
        Assert.Equal(new DataLoss(DataLossCause.AllReplicasIncomplete, new(70), Offset.None), Assert.Single(Partition.Health.Losses));
    }

    /// <summary>Broker 2 once led and wrote a record that nobody copied. The others then committed records of the older epoch.</summary>
    [Fact]
    public void A_stale_replica_does_not_win_by_a_higher_epoch()
    {
        CrashAll();
        _cluster.ReportPosition(2, "t", end: 11, highWatermark: 10, (0, 0), (1, 10));
        _cluster.ReportPosition(0, "t", end: 11, highWatermark: 10, (0, 0));
        _cluster.ReportPosition(1, "t", end: 11, highWatermark: 10, (0, 0));
        Assert.Equal(0, Partition.Leader.Value);
    }

    [Fact]
    public void A_replica_that_was_not_in_sync_wins_if_its_log_continues_the_others()
    {
        CrashAll();
        _cluster.ReportPosition(0, "t", end: 50, highWatermark: 40, (0, 0));
        _cluster.ReportPosition(1, "t", end: 45, highWatermark: 40, (0, 0));
        _cluster.ReportPosition(2, "t", end: 90, highWatermark: 40, (0, 0), (1, 60));
        Assert.Equal(2, Partition.Leader.Value);
    }

    [Fact]
    public void An_unclean_election_picks_the_best_available_log_and_counts_as_a_loss_until_it_is_accepted()
    {
        _cluster.Alter("t", 0, 1);
        foreach (var id in new[] { 1, 0 }) _cluster.Change(id, BrokerChange.Fence);
        _cluster.Register(1);
        _cluster.ReportPosition(1, "t", end: 10, highWatermark: 10, (0, 0));
        _cluster.ReportPosition(2, "t", end: 70, highWatermark: 60, (0, 0));
        Assert.Equal(ErrorCode.None, _cluster.Elect(ElectionType.Unclean, "t"));
        Assert.Equal(2, Partition.Leader.Value);
        Assert.Equal(new DataLoss(DataLossCause.UncleanElection, new(70), Offset.None), Assert.Single(Partition.Health.Losses));

        _cluster.Do(new ControllerCommand.AcceptDataLoss([new("t", 0)]));
        Assert.Empty(Partition.Health.Losses);
    }

    [Fact]
    public void Only_running_replicas_may_give_up_unrepairable_offsets()
    {
        foreach (var id in new[] { 0, 1 }) _cluster.ReportFault(id, "t", ReplicaFaultKind.Unrepairable, from: 20, to: 40);
        _cluster.Change(1, BrokerChange.Fence);
        _cluster.Do(new ControllerCommand.AcceptDataLoss([new("t", 0)]));
        Assert.Equal([(0, true), (1, false)], Partition.Health.Faults.Select(fault => (fault.Replica.Value, fault.IsAccepted)));
    }

    [Fact]
    public void A_leader_that_reports_a_truncated_log_leaves_the_ISR()
    {
        _cluster.ReportFault(0, "t", ReplicaFaultKind.Truncated, from: 50, to: 100);
        Assert.Equal(1, Partition.Leader.Value);
        Assert.Equal("[1,2]", Clusters.Ids(Partition.Isr));
    }

    [Fact]
    public void A_corrupt_replica_stays_in_sync_and_leads_only_if_all_are_corrupt()
    {
        _cluster.ReportFault(0, "t", ReplicaFaultKind.Corrupt, from: 5, to: 6);
        Assert.Equal(1, Partition.Leader.Value);
        Assert.Equal(ErrorCode.PreferredLeaderNotAvailable, _cluster.Elect(ElectionType.Preferred, "t"));
        _cluster.ReportFault(2, "t", ReplicaFaultKind.Corrupt, from: 7, to: 8);
        _cluster.ReportFault(1, "t", ReplicaFaultKind.Corrupt, from: 9, to: 10);
        Assert.Equal(1, Partition.Leader.Value);
        Assert.Equal("[0,1,2]", Clusters.Ids(Partition.Isr));
    }

    [Fact]
    public void A_follower_with_committed_records_that_the_leader_lacks_wins_a_new_comparison()
    {
        _cluster.ReportFault(2, "t", ReplicaFaultKind.Diverged, from: 50, to: 100);
        Assert.True(Partition.Leader.IsNone);
        _cluster.ReportPosition(0, "t", end: 52, highWatermark: 50, (0, 0), (1, 50));
        _cluster.ReportPosition(1, "t", end: 50, highWatermark: 50, (0, 0));
        _cluster.ReportPosition(2, "t", end: 100, highWatermark: 100, (0, 0));
        Assert.Equal(2, Partition.Leader.Value);
        Assert.Empty(Partition.Health.Faults);
    }

    [Theory]
    [InlineData(50, false)]
    [InlineData(60, true)]
    public void Electing_a_leader_that_lacks_the_records_of_a_diverged_replica_begins_the_epoch_of_a_loss(long highWatermark, bool isLoss)
    {
        _cluster.ReportFault(2, "t", ReplicaFaultKind.Diverged, from: 50, to: 100);
        for (var id = 0; id < 2; id++) _cluster.ReportPosition(id, "t", end: 60, highWatermark, (0, 0), (1, 50));
        _cluster.ReportPosition(2, "t", end: 100, highWatermark: 100, (0, 0));

        Assert.Equal((isLoss ? 0 : 2, isLoss ? Partition.LeaderEpoch : Epoch.None), (Partition.Leader.Value, Partition.LossEpoch));
    }

    /// <summary>Broker 1 is down meanwhile, and has the same records as the diverged broker 2.</summary>
    [Fact]
    public void Records_that_a_diverged_replica_has_given_up_stay_revoked()
    {
        _cluster.Change(1, BrokerChange.Fence);
        _cluster.ReportFault(2, "t", ReplicaFaultKind.Diverged, from: 50, to: 100);
        _cluster.ReportPosition(0, "t", end: 60, highWatermark: 60, (0, 0), (1, 50));
        _cluster.ReportPosition(2, "t", end: 100, highWatermark: 100, (0, 0));
        _cluster.Do(new ControllerCommand.EndLogComparisons());
        Assert.Equal(0, Partition.Leader.Value);
        _cluster.Do(new ControllerCommand.AcceptDataLoss([new("t", 0)]));
        Assert.False(Partition.MayHaveRevoked(Epoch.Zero)); // Until then, the replica may discard only the accepted offsets.

        _cluster.Alter("t", 0, 2);

        Assert.True(Partition.Health.IsHealthy);
        Assert.True(Partition.MayHaveRevoked(Epoch.Zero));
        Assert.False(Partition.MayHaveRevoked(Partition.LeaderEpoch));
    }

    [Fact]
    public void A_reassignment_removes_no_replica_while_all_that_stay_are_corrupt()
    {
        _cluster.ReportFault(0, "t", ReplicaFaultKind.Corrupt, from: 5, to: 6);
        Assert.Equal(ErrorCode.None, _cluster.Move("t", 0));
        Assert.Equal("[0,1,2]", Clusters.Ids(Partition.Replicas));

        _cluster.Do(_cluster.ReportOf(0) with { Faults = [new(_cluster.Image.Topic("t")!.Id, 0, ReplicaFaultKind.AnyCorruption, [])] });
        Assert.Equal("[0]", Clusters.Ids(Partition.Replicas));
    }

    [Fact]
    public void A_clean_stop_does_not_vouch_for_a_broker_that_has_lost_a_directory()
    {
        DirectoryImage[] both = [new(new(1), 1), new(new(2), 1)];
        Register(both);
        _cluster.Alter("t", 0, 1, 2);
        Register(both);
        Assert.Contains(new(2), Partition.Isr);
        Register(both[..1]);
        Assert.DoesNotContain(new(2), Partition.Isr);

        void Register(DirectoryImage[] directories) => _cluster.Do(
            new ControllerCommand.RegisterBroker(new(2), Clusters.Endpoints, null, "", PreviousEpoch: _cluster.Image.Brokers[new(2)].Epoch)
            {
                Directories = [.. directories],
            });
    }

    [Fact]
    public void The_health_of_a_partition_survives_a_snapshot()
    {
        CrashAll();
        _cluster.ReportFault(0, "t", ReplicaFaultKind.Truncated, from: 5, to: 9);
        _cluster.ReportPosition(0, "t", end: 5, highWatermark: 5, (0, 0));
        var reader = new WireReader(WireWriter.ToBytes(ClusterSnapshot.Of(_cluster.State).Write).AsSpan());
        Assert.Equal(Partition.Health, ClusterSnapshot.Read(ref reader).Restore().Image.Topic("t")!.Partitions[0].Health);
    }

    [Fact]
    public void The_epoch_of_an_accepted_loss_survives_a_snapshot()
    {
        CrashAll(returning: [2]);
        _cluster.ReportPosition(2, "t", end: 70, highWatermark: 60, (0, 0));
        Assert.Equal(ErrorCode.None, _cluster.Elect(ElectionType.Unclean, "t"));
        var election = Partition.LeaderEpoch;
        _cluster.Do(new ControllerCommand.AcceptDataLoss([new("t", 0)]));

        var reader = new WireReader(WireWriter.ToBytes(ClusterSnapshot.Of(_cluster.State).Write).AsSpan());

        Assert.Equal(election, ClusterSnapshot.Read(ref reader).Restore().Image.Topic("t")!.Partitions[0].LossEpoch);
    }

    [Fact]
    public void The_lost_tail_of_a_replica_that_was_behind_does_not_tell_where_a_loss_ends()
    {
        CrashAll();
        foreach (var id in new[] { 0, 1 })
        {
            _cluster.ReportFault(id, "t", ReplicaFaultKind.DiskReplaced, from: 0);
            _cluster.ReportPosition(id, "t", end: 0, highWatermark: 0);
        }
        _cluster.ReportFault(2, "t", ReplicaFaultKind.Truncated, from: 17, to: 29);
        _cluster.ReportPosition(2, "t", end: 17, highWatermark: 17, (0, 0));

        Assert.Equal(new DataLoss(DataLossCause.AllReplicasIncomplete, new(17), Offset.None), Assert.Single(Partition.Health.Losses));
    }

    [Fact]
    public void A_second_lost_tail_does_not_hide_the_first()
    {
        CrashAll();
        _cluster.ReportFault(1, "t", ReplicaFaultKind.DiskReplaced, from: 0);
        _cluster.ReportFault(0, "t", ReplicaFaultKind.Truncated, from: 80, to: 100);
        _cluster.ReportFault(0, "t", ReplicaFaultKind.Truncated, from: 70, to: 80);
        _cluster.ReportPosition(0, "t", end: 70, highWatermark: 70, (0, 0));
        _cluster.ReportPosition(1, "t", end: 0, highWatermark: 0);
        _cluster.ReportPosition(2, "t", end: 90, highWatermark: 85, (0, 0));
        Assert.Equal(new DataLoss(DataLossCause.AllReplicasIncomplete, new(90), new(100)), Assert.Single(Partition.Health.Losses));
    }

    [Fact]
    public void An_eligible_replica_does_not_bypass_the_comparison_with_a_diverged_follower()
    {
        _cluster.Alter("t", 0, 1);
        _cluster.Alter("t", 0);
        _cluster.ReportFault(2, "t", ReplicaFaultKind.Diverged, from: 50, to: 100);
        for (var id = 0; id < 2; id++) _cluster.ReportPosition(id, "t", end: 50, highWatermark: 50, (0, 0));
        _cluster.ReportPosition(2, "t", end: 100, highWatermark: 100, (0, 0));
        Assert.Equal(2, Partition.Leader.Value);
    }

    [Fact]
    public void A_reassignment_keeps_a_diverged_replica_until_its_loss_is_accepted()
    {
        _cluster.ReportFault(2, "t", ReplicaFaultKind.Diverged, from: 50, to: 100);
        for (var id = 0; id < 2; id++) _cluster.ReportPosition(id, "t", end: 60, highWatermark: 60, (0, 0), (1, 50));
        _cluster.ReportPosition(2, "t", end: 100, highWatermark: 100, (0, 0));
        _cluster.Alter("t", 0, 1);

        _cluster.Move("t", 0, 1);
        Assert.Equal((3, true), (Partition.Replicas.Length, Partition.Health.HasLoss));

        _cluster.Do(new ControllerCommand.AcceptDataLoss([new("t", 0)]));
        Assert.Equal((2, false), (Partition.Replicas.Length, Partition.Health.HasLoss));
    }

    [Fact]
    public void A_cancellation_does_not_remove_the_only_intact_copy()
    {
        _cluster.CreateOn("one", 0);
        _cluster.Move("one", 1, 2);
        _cluster.Alter("one", 0, 1);
        _cluster.ReportFault(0, "one", ReplicaFaultKind.Corrupt, from: 5, to: 6);
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, _cluster.Move("one"));
    }

    [Fact]
    public void A_recorded_loss_does_not_hold_up_the_next_election()
    {
        CrashAll();
        for (var id = 0; id < 3; id++) _cluster.ReportFault(id, "t", ReplicaFaultKind.UnflushedLost, from: 80, to: 100);
        for (var id = 0; id < 3; id++) _cluster.ReportPosition(id, "t", end: 80, highWatermark: 80, (0, 0));
        var epoch = Partition.LeaderEpoch.Value;
        _cluster.Alter("t", 0, 1);
        _cluster.Do(new ControllerCommand.AcceptDataLoss([new("t", 0)]));

        CrashAll(returning: [0, 1]);
        for (var id = 0; id < 2; id++) _cluster.ReportPosition(id, "t", end: 90, highWatermark: 90, (0, 0), (epoch, 80));
        _cluster.Do(new ControllerCommand.EndLogComparisons());

        Assert.Equal((0, 0), (Partition.Leader.Value, Partition.Health.Losses.Length));
    }

    [Fact]
    public void A_cancellation_keeps_a_diverged_replica()
    {
        _cluster.CreateOn("one", 0);
        _cluster.Move("one", 1, 2);
        _cluster.ReportFault(1, "one", ReplicaFaultKind.Diverged, from: 50, to: 100);
        _cluster.ReportPosition(0, "one", end: 60, highWatermark: 60, (0, 0), (1, 50));
        _cluster.ReportPosition(1, "one", end: 100, highWatermark: 100, (0, 0));
        _cluster.ReportPosition(2, "one", end: 0, highWatermark: 0);
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, _cluster.Move("one"));
    }

    /// <summary>Brokers 2, 1 and 0 die in this order, so 0 and 1 are the last eligible replicas.</summary>
    private void CrashAll(int[]? returning = null)
    {
        foreach (var id in new[] { 2, 1, 0 }) _cluster.Change(id, BrokerChange.Fence);
        foreach (var id in returning ?? [0, 1, 2]) _cluster.Register(id);
    }
}
