using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Controller;

public sealed class RemovedReplicasTests
{
    [Fact]
    public void A_snapshot_keeps_deletions_and_the_brokers_that_a_reassignment_has_removed()
    {
        var cluster = Clusters.Of(3);
        cluster.CreateOn("deleted", 1);
        cluster.CreateOn("moved", 1, 2);
        var deleted = cluster.Image.Topic("deleted")!.Id;
        var moved = cluster.Image.Topic("moved")!.Id;
        Assert.True(cluster.Delete("deleted").Result.IsOk);
        Assert.Equal(ErrorCode.None, cluster.Move("moved", 1));

        var removed = ClusterSnapshot.Of(cluster.State).Restore().Image.Removed;

        Assert.Equal([true, false], new[] { deleted, moved }.Select(topic => removed.Of(new(1))(topic, 0)));
        Assert.True(removed.Of(new(2))(moved, 0));
    }

    [Fact]
    public void A_cluster_that_can_still_be_rolled_back_remembers_nothing()
    {
        var cluster = Clusters.Of(1, versions: new(MetadataVersion.V7, MetadataVersion.V9));
        cluster.CreateOn("t", 0);

        Assert.True(cluster.Delete("t").Result.IsOk);

        Assert.Empty(cluster.Image.Removed.All);
    }

    [Fact]
    public void The_oldest_removal_is_forgotten_at_the_limit()
    {
        var removed = Enumerable.Range(0, RemovedReplicas.MaxCount + 1).Aggregate(
            RemovedReplicas.None, (all, i) => all.After(MetadataImage.Empty, new MetadataEvent.ReplicaRemoved(new(7), i, new(1))));

        Assert.Equal((RemovedReplicas.MaxCount, 1), (removed.All.Count, removed.All[0].Partition));
    }
}
