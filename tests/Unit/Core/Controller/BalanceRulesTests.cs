using System.Collections.Immutable;
using ActorBroker.Core.Balancing;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Core.Controller;

/// <summary>The moves that the controller starts by itself.</summary>
public class BalanceRulesTests
{
    private const string Internal = TopicImage.TransactionState;

    private static readonly ControllerPolicy Policy = Clusters.DefaultPolicy with
    {
        Balance = new(TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(30), BytesPerSecond: 1000),
        InternalTopics = [new(Internal, Replicas: 3, MinInSync: 2)],
    };

    [Fact]
    public void A_broker_that_joins_gets_throttled_replicas_and_another_controller_finishes_the_moves()
    {
        var cluster = Clusters.Of(3) with { Policy = Policy };
        cluster.Create("t", 12, 2);
        Assert.Empty(Balance(cluster));
        cluster.Register(3);
        Assert.Equal(6, Balance(cluster).Sum(move => move.Added.Length));
        Assert.Equal("1000", cluster.Image.ConfigsOf(ConfigResource.Broker(new(3)))[ThrottledReplicas.FollowerRate]);
        Assert.Empty(Balance(cluster));

        // A new controller has nothing but the snapshot.
        var state = ClusterSnapshot.Of(cluster.State).Restore();
        foreach (var command in CatchUp(state.Image, "t"))
            state = state.Handle(command, Policy).Events.Aggregate(state, (s, e) => s.Apply(e));
        Assert.Equal([6, 6, 6, 6], state.Image.Topic("t")!.Partitions.SelectMany(p => p.Replicas).CountBy(r => r).Select(c => c.Value));
        Assert.Empty(state.Image.Configs);
    }

    [Fact]
    public void No_replica_moves_while_another_one_is_not_in_sync()
    {
        var cluster = Clusters.Of(3) with { Policy = Policy };
        cluster.Create("t", 12, 2);
        cluster.Register(3);
        cluster.Change(0, BrokerChange.Fence);
        Assert.Empty(Balance(cluster));
    }

    [Fact]
    public void The_replicas_of_a_dead_broker_move_unless_no_other_broker_has_their_records()
    {
        var cluster = Clusters.Of(3) with { Policy = Policy };
        cluster.Create("t", 3, 2);
        cluster.CreateOn("single", 0);
        Assert.Empty(Balance(cluster, dead: 0)); // The broker has returned.
        cluster.Change(0, BrokerChange.Fence);
        Balance(cluster, dead: 0);
        Assert.DoesNotContain(cluster.Image.Topic("t")!.Partitions, p => p.Target.Contains(new(0)));
        Assert.False(cluster.Partition("single").IsMoving);
    }

    [Fact]
    public void A_dead_target_is_replaced_even_if_it_is_an_eligible_leader_replica()
    {
        var cluster = Clusters.Of(6) with { Policy = Policy };
        cluster.CreateOn("t", 0, 1);
        cluster.Configure(ConfigResource.Topic("t"), false, new ConfigEdit("min.insync.replicas", ConfigOperation.Set, "2"));
        cluster.Move("t", 3, 4);
        cluster.Alter("t", 0, 3);
        cluster.Change(3, BrokerChange.Fence);
        cluster.Change(4, BrokerChange.Fence);
        Assert.Equal("[3]", Clusters.Ids(cluster.Partition("t").Elr));

        Balance(cluster, dead: [3, 4]);

        Assert.DoesNotContain(new(3), cluster.Partition("t").Target);
    }

    [Fact]
    public void A_move_to_a_broker_that_dies_gets_another_target()
    {
        var cluster = Clusters.Of(3) with { Policy = Policy };
        cluster.CreateOn("t", 0, 1);
        cluster.Move("t", 0, 2);
        cluster.Change(2, BrokerChange.Fence);
        Balance(cluster, dead: 2);
        Assert.Equal("[0,1]", Clusters.Ids(cluster.Partition("t").Replicas));
    }

    [Fact]
    public void An_internal_topic_grows_with_the_cluster_up_to_its_configured_replicas()
    {
        var cluster = Clusters.Of(1) with { Policy = Policy };
        cluster.Create(Internal, 4, 1, new KeyValuePair<string, string?>("min.insync.replicas", "1"));
        cluster.Create("t", 1, 1);
        for (var id = 1; id < 4; id++)
        {
            cluster.Register(id);
            Assert.All(cluster.Image.Topic(Internal)!.Partitions, p => Assert.Equal(Math.Min(id + 1, 3), p.Target.Length));
        }
        Assert.DoesNotContain(cluster.Image.Topic(Internal)!.Partitions, p => p.IsUnwritable);
        foreach (var command in CatchUp(cluster.Image, Internal)) cluster.Do(command);
        Assert.All(cluster.Image.Topic(Internal)!.Partitions, p => Assert.Equal((3, false), (p.Isr.Length, p.IsMoving)));
        Assert.Equal("2", cluster.Image.ConfigsOf(ConfigResource.Topic(Internal))["min.insync.replicas"]);
        Assert.Single(cluster.Partition("t").Replicas);
    }

    /// <summary>The next controller unfences the broker again only if the journal lacks that event.</summary>
    [Fact]
    public void The_growth_of_an_internal_topic_is_stored_before_the_change_of_the_broker_that_allows_it()
    {
        var cluster = Clusters.Of(2) with { Policy = Policy };
        cluster.Change(1, BrokerChange.Fence);
        cluster.Create(Internal, 1, 1);
        Assert.Single(cluster.Partition(Internal).Target);

        cluster.Change(1, BrokerChange.Unfence);

        Assert.Equal(2, cluster.Partition(Internal).Target.Length);
        Assert.True(cluster.Events.FindLastIndex(e => e is MetadataEvent.PartitionsChanged)
            < cluster.Events.FindLastIndex(e => e is MetadataEvent.BrokerChanged));
    }

    [Fact]
    public void An_internal_topic_grows_at_once_if_its_creator_knew_too_few_brokers()
    {
        var cluster = Clusters.Of(3) with { Policy = Policy };
        cluster.Create(Internal, 1, 1);
        Assert.Equal(3, cluster.Partition(Internal).Target.Length);
    }

    [Fact]
    public void A_voter_can_not_be_unregistered()
    {
        var cluster = Clusters.Of(3) with { Policy = Policy with { Voters = [new(0), new(1), new(2)] } };
        cluster.Change(2, BrokerChange.Fence);
        var answer = (ControllerCommand.UnregisterBroker.Answer)cluster.Do(new ControllerCommand.UnregisterBroker(new(2)));
        Assert.Contains("is a voter", answer.Result.Message, StringComparison.Ordinal);
    }

    private static ImmutableArray<ReplicaMove> Balance(Clusters cluster, params int[] dead) =>
        ((ControllerCommand.Balance.Answer)cluster.Do(new ControllerCommand.Balance(
            [.. dead.Select(id => new BrokerId(id))], ImmutableDictionary<(TopicId, int), long>.Empty))).Moves;

    /// <summary>The leaders report that all replicas of the moving partitions are in sync.</summary>
    private static IEnumerable<ControllerCommand> CatchUp(MetadataImage image, string topic) =>
        image.Topic(topic)!.Partitions.Where(p => p.IsMoving).Select(p => new ControllerCommand.AlterPartition(
            p.Leader, image.Brokers[p.Leader].Epoch,
            [new(
                image.Topic(topic)!.Id, p.Index, p.LeaderEpoch, p.PartitionEpoch, [.. p.Replicas.Select(r => new InSyncReplica(r, -1))])]));
}
