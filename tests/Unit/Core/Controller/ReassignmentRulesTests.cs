using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Tests.Unit.Core.Controller.LeaderElectionTests;

namespace ActorBroker.Tests.Unit.Core.Controller;

public class ReassignmentRulesTests
{
    [Fact]
    public void A_move_away_from_a_dead_broker_is_done_when_its_target_is_elected_uncleanly()
    {
        var cluster = Clusters.Of(2);
        cluster.CreateOn("t", 0);
        cluster.Change(0, BrokerChange.Fence);
        cluster.Move("t", 1);
        Assert.Equal(ErrorCode.None, cluster.Elect(ElectionType.Unclean, "t"));
        Assert.Equal(("[1]", false), (Clusters.Ids(cluster.Partition("t").Replicas), cluster.Partition("t").IsMoving));
    }

    [Fact]
    public void A_reassignment_is_complete_when_all_added_replicas_are_in_sync()
    {
        var cluster = On(5, 0, 1);
        Assert.Equal(ErrorCode.None, cluster.Move("t", 2, 3));
        Expect(cluster, "[2,3,0,1] isr [0,1] elr [] leader 0 epoch 0");
        Assert.Equal(ErrorCode.None, cluster.Alter("t", 0, 1, 2));
        Assert.True(cluster.Partition("t").IsMoving);
        Assert.Equal(ErrorCode.NewLeaderElected, cluster.Alter("t", 0, 1, 2, 3));
        Expect(cluster, "[2,3] isr [2,3] elr [] leader 2 epoch 1");
        Assert.False(cluster.Partition("t").IsMoving);
    }

    [Fact]
    public void The_leader_stays_if_the_target_contains_it()
    {
        var cluster = On(3, 0, 1);
        cluster.Move("t", 0, 2);
        Assert.Equal(ErrorCode.None, cluster.Alter("t", 0, 1, 2));
        Expect(cluster, "[0,2] isr [0,2] elr [] leader 0 epoch 1");
    }

    [Fact]
    public void A_cancelled_reassignment_restores_the_replicas()
    {
        var cluster = On(4, 0, 1);
        cluster.Move("t", 2, 3);
        cluster.Alter("t", 0, 1, 2);
        Assert.Equal(ErrorCode.None, cluster.Move("t"));
        Expect(cluster, "[0,1] isr [0,1] elr [] leader 0 epoch 1");
        Assert.Equal(ErrorCode.NoReassignmentInProgress, cluster.Move("t"));
    }

    [Fact]
    public void A_reassignment_can_not_be_cancelled_when_only_added_replicas_have_all_records()
    {
        var cluster = On(3, 0);
        cluster.Move("t", 1, 2);
        cluster.Alter("t", 0, 1);
        cluster.Change(0, BrokerChange.Fence);
        Expect(cluster, "[1,2,0] isr [1] elr [] leader 1 epoch 1");
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, cluster.Move("t"));
    }

    /// <summary>Found by <see cref="Replication.ReplicationProperties"/>: the eligible replica had crashed, so the partition never had a
    /// leader again.</summary>
    [Fact]
    public void A_reassignment_can_not_be_cancelled_when_the_old_replicas_are_only_eligible()
    {
        var cluster = On(4, 0, 3);
        cluster.Configure(ConfigResource.Topic("t"), false, new ConfigEdit("min.insync.replicas", ConfigOperation.Set, "2"));
        cluster.Move("t", 1, 2);
        cluster.Alter("t", 0, 1);
        cluster.Change(0, BrokerChange.Fence);
        Expect(cluster, "[1,2,0,3] isr [1] elr [0] leader 1 epoch 1");
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, cluster.Move("t"));
        cluster.Change(1, BrokerChange.Fence);
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, cluster.Move("t")); // Both are eligible, but either may have lost records.
    }

    /// <summary>Found by <see cref="Replication.ReplicationProperties"/>: the leader had just lost power, and the cancellation deleted the
    /// only other copy of acknowledged records.</summary>
    [Fact]
    public void A_reassignment_can_not_be_cancelled_while_min_insync_replicas_depends_on_an_added_replica()
    {
        var cluster = On(5, 0, 1);
        cluster.Configure(ConfigResource.Topic("t"), false, new ConfigEdit("min.insync.replicas", ConfigOperation.Set, "2"));
        cluster.Move("t", 2, 3);
        cluster.Alter("t", 0, 2);

        Assert.Equal(ErrorCode.InvalidReplicaAssignment, cluster.Move("t"));
        cluster.Alter("t", 0); // Broker 2 is now an eligible replica.
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, cluster.Move("t"));
        cluster.Alter("t", 0, 1, 2);
        Assert.Equal(ErrorCode.None, cluster.Move("t"));
        Expect(cluster, "[0,1] isr [0,1] elr [] leader 0 epoch 1");
    }

    [Fact]
    public void An_added_replica_that_the_partition_depends_on_stays_until_the_new_target_is_in_sync()
    {
        var cluster = On(5, 0, 1);
        cluster.Configure(ConfigResource.Topic("t"), false, new ConfigEdit("min.insync.replicas", ConfigOperation.Set, "2"));
        cluster.Move("t", 3, 4);
        cluster.Alter("t", 0, 3);

        Assert.Equal(ErrorCode.None, cluster.Move("t", 2, 4));

        Expect(cluster, "[2,4,0,1,3] isr [3,0] elr [] leader 0 epoch 0");
        cluster.Alter("t", 0, 2, 3, 4);
        Expect(cluster, "[2,4] isr [2,4] elr [] leader 2 epoch 1");
    }

    [Fact]
    public void A_decommission_moves_an_added_replica_that_is_the_only_one_in_sync()
    {
        var cluster = On(5, 0, 1);
        cluster.Move("t", 3, 4);
        cluster.Alter("t", 0, 3);
        cluster.Change(0, BrokerChange.Fence);

        cluster.Do(new ControllerCommand.DecommissionBroker(new(3)));

        Assert.Equal("[3]", Clusters.Ids(cluster.Partition("t").Isr));
        Assert.Contains(new(3), cluster.Partition("t").Removing);
    }

    [Fact]
    public void A_new_target_replaces_the_current_one()
    {
        var cluster = On(5, 0, 1);
        cluster.Move("t", 2, 3);
        cluster.Alter("t", 0, 1, 2);
        cluster.Move("t", 3, 4);
        Expect(cluster, "[3,4,0,1] isr [0,1] elr [] leader 0 epoch 1");
        cluster.Alter("t", 0, 1, 3, 4);
        Expect(cluster, "[3,4] isr [3,4] elr [] leader 3 epoch 2");
    }

    [Fact]
    public void Fewer_replicas_or_another_order_take_effect_at_once()
    {
        var cluster = On(3, 0, 1, 2);
        cluster.Move("t", 1, 0, 2);
        Expect(cluster, "[1,0,2] isr [0,1,2] elr [] leader 0 epoch 0");
        cluster.Move("t", 1);
        Expect(cluster, "[1] isr [1] elr [] leader 1 epoch 1");
    }

    [Fact]
    public void An_impossible_target_is_refused()
    {
        var cluster = On(4, 0, 1);
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, cluster.Move("t", 0, 9));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, cluster.Move("t", 0, 0));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, cluster.Move("unknown", 0));
        var answer = (ControllerCommand.AlterReassignments.Answer)cluster.Do(new ControllerCommand.AlterReassignments(
            [new Reassignment(new TopicPartition("t", 0), [new(0), new(1), new(2)])], AllowReplicationFactorChange: false));
        Assert.Equal(ErrorCode.InvalidReplicationFactor, Assert.Single(answer.Partitions).Result.Error);
    }

    [Fact]
    public void A_reassignment_to_a_fenced_broker_waits_for_the_broker_and_can_be_cancelled()
    {
        var cluster = On(4, 0, 1);
        cluster.Change(3, BrokerChange.Fence);
        Assert.Equal(ErrorCode.None, cluster.Move("t", 3));
        Expect(cluster, "[3,0,1] isr [0,1] elr [] leader 0 epoch 0");
        Assert.Equal(ErrorCode.None, cluster.Move("t"));
        Expect(cluster, "[0,1] isr [0,1] elr [] leader 0 epoch 1");
        cluster.Move("t", 3);
        cluster.Change(3, BrokerChange.Unfence);
        cluster.Alter("t", 0, 1, 3);
        Expect(cluster, "[3] isr [3] elr [] leader 3 epoch 2");
    }

    [Fact]
    public void A_decommissioned_broker_loses_its_replicas_and_gets_no_new_ones()
    {
        var cluster = Clusters.Of(4);
        cluster.Create("t", 12, 2);
        var answer = (ControllerCommand.DecommissionBroker.Answer)cluster.Do(new ControllerCommand.DecommissionBroker(new(3)));
        Assert.Equal((ErrorCode.None, 6), (answer.Result.Error, answer.Moving));
        foreach (var p in cluster.Image.Topic("t")!.Partitions.Where(p => p.IsMoving))
            cluster.Alter(p.Leader.Value, new IsrChange(
                cluster.Image.Topic("t")!.Id, p.Index, p.LeaderEpoch, p.PartitionEpoch,
                [.. p.Replicas.Select(r => new InSyncReplica(r, -1))]));
        var counts = cluster.Image.Topic("t")!.Partitions.SelectMany(p => p.Replicas).CountBy(r => r.Value).ToDictionary();
        Assert.Equal([8, 8, 8], counts.OrderBy(c => c.Key).Select(c => c.Value));
        Assert.DoesNotContain(cluster.Create("u", 4, 1).Topic!.Partitions, p => p.Leader.Value == 3);
        Assert.Equal(ErrorCode.InvalidReplicationFactor, cluster.Create("v", 1, 4).Result.Error);

        Assert.Equal(ErrorCode.InvalidRequest, Unregister(3));
        cluster.Change(3, BrokerChange.Fence);
        Assert.Equal(ErrorCode.None, Unregister(3));
        Assert.Equal(ErrorCode.BrokerIdNotRegistered, Unregister(3));

        ErrorCode Unregister(int id) =>
            ((ControllerCommand.UnregisterBroker.Answer)cluster.Do(new ControllerCommand.UnregisterBroker(new(id)))).Result.Error;
    }

    [Fact]
    public void To_cancel_a_decommission_cancels_the_reassignments_away_from_the_broker()
    {
        var cluster = Clusters.Of(4);
        cluster.Create("t", 12, 2);
        var before = cluster.Image.Topic("t")!.Partitions.Select(p => p.Replicas.Order()).ToList();
        cluster.Do(new ControllerCommand.DecommissionBroker(new(3)));
        Assert.Contains(cluster.Image.Topic("t")!.Partitions, p => p.IsMoving);
        cluster.Change(3, BrokerChange.Undrain);
        Assert.False(cluster.Image.Brokers[new(3)].IsDraining);
        Assert.DoesNotContain(cluster.Image.Topic("t")!.Partitions, p => p.IsMoving);
        Assert.Equal(before, cluster.Image.Topic("t")!.Partitions.Select(p => p.Replicas.Order()));
    }

    [Fact]
    public void To_cancel_a_decommission_that_never_started_keeps_reassignments()
    {
        var cluster = On(3, 0);
        cluster.Move("t", 1);
        cluster.Change(0, BrokerChange.Undrain);
        Assert.True(cluster.Image.Topic("t")!.Partitions[0].IsMoving);
    }

    [Fact]
    public void A_draining_broker_that_registers_again_is_draining_only_while_it_has_replicas()
    {
        var cluster = Clusters.Of(3);
        cluster.CreateOn("t", 2);
        foreach (var broker in new[] { 1, 2 })
        {
            cluster.Do(new ControllerCommand.DecommissionBroker(new(broker)));
            cluster.Register(broker);
        }
        Assert.Equal((false, true), (cluster.Image.Brokers[new(1)].IsDraining, cluster.Image.Brokers[new(2)].IsDraining));
    }

    [Fact]
    public void A_broker_can_not_be_decommissioned_if_partitions_need_all_brokers()
    {
        var cluster = Clusters.Of(3);
        cluster.Create("t", 2, 3);
        var answer = (ControllerCommand.DecommissionBroker.Answer)cluster.Do(new ControllerCommand.DecommissionBroker(new(1)));
        Assert.Equal(ErrorCode.InvalidReplicationFactor, answer.Result.Error);
        Assert.False(cluster.Image.Brokers[new(1)].IsDraining);
    }

    [Fact]
    public void A_voter_can_not_be_decommissioned()
    {
        var cluster = Clusters.Of(4) with { Policy = Clusters.DefaultPolicy with { Voters = [new(0), new(1), new(2)] } };
        var answer = (ControllerCommand.DecommissionBroker.Answer)cluster.Do(new ControllerCommand.DecommissionBroker(new(1)));
        Assert.Equal(ErrorCode.InvalidRequest, answer.Result.Error);
        Assert.Contains("cluster remove-voter 1", answer.Result.Message, StringComparison.Ordinal);
        Assert.False(cluster.Image.Brokers[new(1)].IsDraining);
        var other = (ControllerCommand.DecommissionBroker.Answer)cluster.Do(new ControllerCommand.DecommissionBroker(new(3)));
        Assert.Equal(ErrorCode.None, other.Result.Error);
    }

    [Fact]
    public void Refusals_are_listed_for_the_log()
    {
        var cluster = On(2, 0, 1);
        var answer = cluster.Do(new ControllerCommand.AlterReassignments(
            [new(new("t", 0), [new(1), new(9)]), new(new("t", 0), default), new(new("none", 0), [new(1)])]));
        Assert.Equal(
            ["reassignment of t-0 InvalidRequest", "reassignment of t-0 InvalidRequest",
                "reassignment of none-0 UnknownTopicOrPartition"],
            Rejections.Of(answer).Select(r => $"{r.What} {r.Result.Error}"));
    }

    private static Clusters On(int brokers, params int[] replicas)
    {
        var cluster = Clusters.Of(brokers);
        cluster.CreateOn("t", replicas);
        return cluster;
    }
}
