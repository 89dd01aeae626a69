using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Controller;

public class PlacementProperties
{
    [Fact]
    [Trait("Category", "Property")]
    public void With_racks_of_equal_size_replicas_and_leaders_spread_evenly_over_brokers_and_racks() =>
        Prop.ForAll(
            (from racks in Gen.Choose(1, 5)
             from size in Gen.Choose(1, 4)
             from factor in Gen.Choose(1, racks * size)
             from partitions in Gen.Choose(1, 50)
             from before in Gen.Choose(0, 7)
             select (racks, size, factor, partitions, before)).ToArbitrary(),
            c =>
            {
                var brokers = c.racks * c.size;
                var cluster = Clusters.Of(brokers, id => $"rack{id % c.racks}");
                if (c.before > 0) cluster.Create("before", c.before, 1);
                var topic = cluster.Create("t", c.partitions, c.factor).Topic!;
                foreach (var p in topic.Partitions)
                {
                    Assert.Equal(c.factor, p.Replicas.Distinct().Count());
                    var perRack = new int[c.racks];
                    foreach (var replica in p.Replicas) perRack[replica.Value % c.racks]++;
                    Assert.InRange(perRack.Max() - perRack.Min(), 0, 1);
                }
                Assert.InRange(Spread(brokers, topic.Partitions.SelectMany(p => p.Replicas)), 0, 1);
                Assert.InRange(Spread(brokers, topic.Partitions.Select(p => p.Leader)), 0, 1);
            }).Check(Runs.Of(300));

    [Fact]
    [Trait("Category", "Property")]
    public void With_racks_of_any_size_replicas_are_on_as_many_racks_as_possible() =>
        Prop.ForAll(
            (from racks in Gen.Choose(0, 4).NonEmptyListOf()
             from factor in Gen.Choose(1, 4)
             from partitions in Gen.Choose(1, 30)
             select (racks: racks.ToArray(), factor: Math.Min(factor, racks.Count), partitions)).ToArbitrary(),
            c =>
            {
                // 0: the broker has no rack.
                var cluster = Clusters.Of(c.racks.Length, id => c.racks[id] == 0 ? null : $"rack{c.racks[id]}");
                var racks = c.racks.Select((r, id) => r == 0 ? -1 - id : r).ToArray();
                foreach (var p in cluster.Create("t", c.partitions, c.factor).Topic!.Partitions)
                    Assert.Equal(
                        Math.Min(c.factor, racks.Distinct().Count()), p.Replicas.Select(r => racks[r.Value]).Distinct().Count());
            }).Check(Runs.Of(100));

    [Fact]
    [Trait("Category", "Property")]
    public void New_partitions_of_a_topic_restore_the_balance() =>
        Prop.ForAll(
            (from brokers in Gen.Choose(2, 6)
             from factor in Gen.Choose(1, brokers)
             from first in Gen.Choose(1, 10)
             from more in Gen.Choose(1, 20)
             select (brokers, factor, first, more)).ToArbitrary(),
            c =>
            {
                var cluster = Clusters.Of(c.brokers);
                cluster.Create("t", c.first, c.factor);
                var topic = cluster.Grow("t", c.first + c.more).Topic!;
                Assert.InRange(Spread(c.brokers, topic.Partitions.SelectMany(p => p.Replicas)), 0, 1);
                // The leaders of the old partitions stay, so a difference of two may remain.
                Assert.InRange(Spread(c.brokers, topic.Partitions.Select(p => p.Leader)), 0, 2);
            }).Check(Runs.Of(100));

    [Fact]
    public void Each_broker_shares_partitions_with_all_others()
    {
        var topic = Clusters.Of(4).Create("t", 12, 2).Topic!;
        Assert.Equal(
            [2, 2, 2, 2, 2, 2], topic.Partitions.CountBy(p => p.Replicas.Min().Value * 10 + p.Replicas.Max().Value)
                .Select(pair => pair.Value));
    }

    private static int Spread(int brokers, IEnumerable<BrokerId> ids)
    {
        var counts = new int[brokers];
        foreach (var id in ids) counts[id.Value]++;
        return counts.Max() - counts.Min();
    }
}
