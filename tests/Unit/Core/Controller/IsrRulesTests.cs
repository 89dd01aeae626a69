using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Controller;

public class IsrRulesTests
{
    [Fact]
    public void A_leader_shrinks_and_expands_its_isr()
    {
        var cluster = LeaderElectionTests.With("1");
        Assert.Equal(ErrorCode.None, cluster.Alter("t", 2, 0));
        LeaderElectionTests.Expect(cluster, "[0,1,2] isr [0,2] elr [] leader 0 epoch 0");
        Assert.Equal(1, cluster.Partition("t").PartitionEpoch);
        Assert.Equal(ErrorCode.None, cluster.Alter("t", 0, 1, 2));
        Assert.Equal(2, cluster.Partition("t").PartitionEpoch);
    }

    [Theory]
    [InlineData(0, 5, 5, ErrorCode.NotController)]
    [InlineData(0, 1, 9, ErrorCode.NotController)]
    [InlineData(0, 0, 3, ErrorCode.FencedLeaderEpoch)]
    [InlineData(1, 1, 1, ErrorCode.InvalidUpdateVersion)]
    [InlineData(2, 1, 3, ErrorCode.InvalidRequest)]
    [InlineData(7, 1, 3, ErrorCode.StaleBrokerEpoch)]
    public void A_proposal_with_outdated_epochs_is_refused(int broker, int leaderEpoch, int partitionEpoch, ErrorCode expected)
    {
        var cluster = LeaderElectionTests.With("1");
        cluster.Alter("t", 0, 1);
        cluster.Change(0, BrokerChange.Fence);
        cluster.Change(0, BrokerChange.Unfence);
        cluster.Alter("t", 0, 1);
        Assert.Equal((1, 3), (cluster.Partition("t").LeaderEpoch.Value, cluster.Partition("t").PartitionEpoch));
        Assert.Equal(expected, cluster.Alter(broker, Change(cluster, leaderEpoch, partitionEpoch, At(1, -1))));
        Assert.Equal(3, cluster.Partition("t").PartitionEpoch);
    }

    [Fact]
    public void Members_must_be_active_replicas_with_the_broker_epoch_that_the_leader_knows()
    {
        var cluster = Clusters.Of(4);
        cluster.CreateOn("t", 0, 1, 2);
        cluster.Alter("t", 0);
        Assert.Equal(ErrorCode.InvalidRequest, cluster.Alter("t", 0, 3));
        Assert.Equal(ErrorCode.InvalidRequest, cluster.Alter("t", 1));
        Assert.Equal(ErrorCode.InvalidRequest, cluster.Alter("t", 0, 1, 1));
        cluster.Change(2, BrokerChange.Fence);
        Assert.Equal(ErrorCode.IneligibleReplica, cluster.Alter("t", 0, 2));
        cluster.Register(1);
        Assert.Equal(ErrorCode.IneligibleReplica, cluster.Alter(0, Change(cluster, 0, 2, At(0, 1), At(1, 1))));
        Assert.Equal(ErrorCode.None, cluster.Alter(0, Change(cluster, 0, 3, At(0, 1), At(1, 2))));
    }

    /// <summary>After the rejection, the leader commits records without the proposed replica.</summary>
    [Fact]
    public void A_late_copy_of_a_rejected_proposal_is_not_accepted()
    {
        var cluster = Clusters.Of(2);
        cluster.CreateOn("t", 0, 1);
        cluster.Alter("t", 0);
        var proposal = Change(cluster, 0, 1, At(0, 1), At(1, 1));
        cluster.Change(1, BrokerChange.Fence);
        Assert.Equal(ErrorCode.IneligibleReplica, cluster.Alter(0, proposal));
        cluster.Change(1, BrokerChange.Unfence);

        Assert.Equal(ErrorCode.InvalidUpdateVersion, cluster.Alter(0, proposal));
        Assert.Single(cluster.Partition("t").Isr);
    }

    [Fact]
    public void Unknown_topics_and_partitions_have_their_own_codes()
    {
        var cluster = LeaderElectionTests.With("1");
        var change = Change(cluster, 0, 0, At(0, 1));
        Assert.Equal(ErrorCode.UnknownTopicId, cluster.Alter(0, change with { Topic = new TopicId(77) }));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, cluster.Alter(0, change with { Partition = 1 }));
    }

    [Fact]
    public void The_proposals_for_a_topic_are_one_change()
    {
        var cluster = Clusters.Of(2);
        var topic = cluster.Create("t", 6, 2).Topic!;
        var led = topic.Partitions.Where(p => p.Leader.Value == 0).ToList();
        var events = cluster.Events.Count;
        var unknown = new IsrChange(topic.Id, 9, Epoch.Zero, 0, [At(0, 1)]);
        var answer = (ControllerCommand.AlterPartition.Answer)cluster.Do(new ControllerCommand.AlterPartition(
            new(0), 1, [unknown, .. led.Select(p => new IsrChange(topic.Id, p.Index, p.LeaderEpoch, p.PartitionEpoch, [At(0, 1)]))]));
        Assert.Equal((ErrorCode.UnknownTopicOrPartition, null), (answer.Partitions[0].Error, answer.Partitions[0].Now));
        Assert.All(answer.Partitions.Skip(1), result => Assert.Equal((ErrorCode.None, 1), (result.Error, result.Now!.Isr.Length)));
        Assert.Equal((3, events + 1), (led.Count, cluster.Events.Count));
    }

    private static InSyncReplica At(int broker, long epoch) => new(new BrokerId(broker), epoch);

    private static IsrChange Change(Clusters cluster, int leaderEpoch, int partitionEpoch, params InSyncReplica[] isr) =>
        new(cluster.Image.Topic("t")!.Id, 0, new Epoch(leaderEpoch), partitionEpoch, [.. isr]);
}
