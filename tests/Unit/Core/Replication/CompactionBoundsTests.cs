using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Tests.Unit.Core.Replication.TestPartition;

namespace ActorBroker.Tests.Unit.Core.Replication;

/// <summary>The replicas agree on the offset below which tombstones and markers may be removed.</summary>
public sealed class CompactionBoundsTests
{
    [Fact]
    public void The_leader_waits_for_replicas_that_are_out_of_sync_or_added_but_not_for_removed_ones()
    {
        var leader = LeaderOf(Two, Three);
        leader.Appended(new(100), bytes: 1);
        Report(Two, 60);
        leader.ChangeIsr(One, Two);
        Assert.Equal(Offset.Zero, leader.CleanedByOthers);
        Report(Three, 40);
        Assert.Equal(new Offset(40), leader.CleanedByOthers);
        SetReplicas(One, Two);
        Assert.Equal(new Offset(60), leader.CleanedByOthers);
        SetReplicas(One, Two, Three);
        Assert.Equal(Offset.Zero, leader.CleanedByOthers);
        SetReplicas(One);
        Assert.Equal(new Offset(long.MaxValue), leader.CleanedByOthers);

        void Report(BrokerId follower, long cleaned)
        {
            leader.FollowerFetched(follower, new(100), Offset.Zero, TimeSpan.Zero);
            leader.FollowerCleaned(follower, new(cleaned));
        }

        void SetReplicas(params BrokerId[] all) =>
            leader.Update(Image(all) with { PartitionEpoch = leader.PartitionEpoch + 1 }, TimeSpan.Zero);
    }

    [Theory]
    [InlineData(0, 0, false, false)] // An empty log misses nothing.
    [InlineData(49, 0, false, true)]
    [InlineData(50, 0, true, false)]
    [InlineData(49, 50, false, false)] // The log was copied without the tombstones.
    [InlineData(49, 50, true, true)]
    public void A_follower_copies_its_log_again_if_the_leader_may_have_removed_what_it_needs(
        long logEnd, long ownRemovedBelow, bool hasOpenTransaction, bool misses)
    {
        var follower = (FollowerState)Opened(logEnd: logEnd).ChangeRole(Image(One, Two).LedBy(Two), new(logEnd), 1, TimeSpan.Zero);
        var bounds = new CompactionBounds(RemovableBelow: new(10), RemovedBelow: new(50));
        Assert.Equal(misses, follower.MissesRemovals(bounds, new(ownRemovedBelow), hasOpenTransaction));
        follower.Accept(bounds);
        Assert.False(follower.MissesRemovals(bounds, new(ownRemovedBelow), hasOpenTransaction));
        Assert.Equal(new Offset(10), follower.CleanedByOthers);
    }

    [Fact]
    public void A_fetch_session_names_an_idle_partition_after_its_compaction()
    {
        var partitions = new FollowedPartitions(TimeSpan.FromSeconds(1));
        partitions.Add(new FollowedPartition(new(7), 0, KnownEpoch, new(9), KnownEpoch));
        Assert.Equal(1, Changed());
        Assert.Equal(0, Changed());
        partitions.SetCleaned(new(7), 0, Offset.Zero, new(5));
        Assert.Equal(1, Changed());

        int Changed()
        {
            partitions.StartRequest(TimeSpan.Zero);
            var changed = partitions.Session.Changed.Count;
            partitions.Session.Responded(id: 1);
            return changed;
        }
    }
}
