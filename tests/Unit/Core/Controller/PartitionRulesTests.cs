using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Controller;

public class PartitionRulesTests
{
    [Fact]
    public void New_partitions_of_a_topic_do_not_change_the_existing_ones()
    {
        var cluster = Clusters.Of(3);
        var before = cluster.Create("t", 2, 2).Topic!;
        var after = cluster.Grow("t", 5).Topic!;
        Assert.Equal(5, after.Partitions.Length);
        Assert.Equal(before.Partitions, after.Partitions.Take(2));
        Assert.All(after.Partitions, p => Assert.Equal(2, p.Replicas.Length));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(2)]
    [InlineData(0)]
    [InlineData(int.MaxValue)]
    public void A_topic_can_not_get_fewer_or_too_many_partitions(int count)
    {
        var cluster = Clusters.Of(1);
        cluster.Create("t", 3);
        Assert.Equal(ErrorCode.InvalidPartitions, cluster.Grow("t", count).Result.Error);
        Assert.Equal(3, cluster.Image.Topic("t")!.Partitions.Length);
    }

    [Fact]
    public void New_partitions_may_be_assigned_by_hand()
    {
        var cluster = Clusters.Of(3);
        cluster.Create("t", 1, 2);
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, cluster.Grow("t", 3, [[new(0), new(1)]]).Result.Error);
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, cluster.Grow("t", 2, [[new(0)]]).Result.Error);
        Assert.Equal(new BrokerId(2), cluster.Grow("t", 2, [[new(2), new(1)]]).Topic!.Partitions[1].Leader);
    }

    [Fact]
    public void Internal_and_unknown_topics_get_no_new_partitions()
    {
        var cluster = Clusters.Of(1);
        cluster.Create(TopicImage.ConsumerOffsets, 50);
        Assert.Equal(ErrorCode.InvalidTopicException, cluster.Grow(TopicImage.ConsumerOffsets, 60).Result.Error);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, cluster.Grow("unknown", 2).Result.Error);
    }
}
