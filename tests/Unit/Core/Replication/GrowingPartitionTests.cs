using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Replication;

/// <summary>A leader whose partition gets more replicas, or whose follower can't write.</summary>
public class GrowingPartitionTests
{
    private static readonly BrokerId Self = TestPartition.One, Second = new(7), Third = new(8);

    private static readonly PartitionImage Alone = PartitionImage.New(0, [Self, Second, Third]) with { Isr = [Self] };

    [Fact]
    public void Replicas_that_are_being_added_do_not_count_for_min_insync_replicas()
    {
        var growing = Alone with { Adding = [Second, Third] };
        Assert.True(TestPartition.Leader(growing, minInSync: 2).HasMinInSync);
        Assert.False(TestPartition.Leader(Alone, minInSync: 2).HasMinInSync);
        Assert.False(TestPartition.Leader(growing with { Elr = [Second] }, minInSync: 2).HasMinInSync);
    }

    [Fact]
    public void An_offline_follower_is_not_proposed_although_it_has_caught_up()
    {
        var leader = TestPartition.Leader(Alone with { Offline = [Second] });
        foreach (var follower in new[] { Second, Third }) leader.FollowerFetched(follower, Offset.Zero, Offset.Zero, TimeSpan.Zero);
        Assert.Equal([Self, Third], leader.ProposeIsr(TimeSpan.Zero, TimeSpan.FromSeconds(1), _ => true)!.Isr.Select(r => r.Broker));
    }
}
