using System.Collections.Immutable;
using ActorBroker.Core.Balancing;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Balancing;

public class ReplicaBalanceProperties
{
    private const long Megabyte = 1 << 20;

    /// <summary>Any placement: the last brokers may have just joined, and the first one may be leaving.</summary>
    private static Gen<ClusterLoad> Loads(int racks) =>
        from brokers in Gen.Choose(2, 7)
        from old in Gen.Choose(1, brokers)
        from isLeaving in Gen.Elements(false, false, true)
        from partitions in (
            from factor in Gen.Choose(1, Math.Min(old, 3))
            from order in Gen.Shuffle(Enumerable.Range(0, old).Select(id => new BrokerId(id)))
            from size in Gen.OneOf(Gen.Choose(0, 10), Gen.Choose(0, 2000))
            select (Replicas: order.Take(factor).ToImmutableArray(), Size: size * Megabyte)).ListOf()
        select new ClusterLoad(
            [.. Enumerable.Range(0, brokers).Select(id => new ClusterLoad.Broker(
                new(id), racks == 0 ? null : $"r{id % racks}", isLeaving && id == 0 ? BrokerUse.Leaving : BrokerUse.Usable))],
            [.. partitions.Select((p, i) => new ClusterLoad.Partition(new($"t{i % 3}", i), p.Replicas, p.Replicas, p.Size))]);

    private static Arbitrary<ClusterLoad> AnyLoad => Gen.Choose(0, 3).SelectMany(Loads).ToArbitrary();

    [Fact]
    [Trait("Category", "Property")]
    public void A_plan_keeps_the_number_of_replicas_empties_leaving_brokers_and_spreads_over_racks() => Prop.ForAll(AnyLoad, load =>
    {
        var usable = load.Brokers.Where(b => b.Use == BrokerUse.Usable).ToList();
        foreach (var (before, after) in load.Partitions.Zip(After(load, ReplicaBalance.Plan(load)).Partitions))
        {
            Assert.Equal(before.Replicas.Length, after.Replicas.Distinct().Count());
            if (before.Replicas.Length > usable.Count) continue;
            Assert.Empty(after.Replicas.Except(usable.Select(b => b.Id)));
            Assert.Equal(
                Math.Min(after.Replicas.Length, usable.DistinctBy(RackOf).Count()),
                usable.Where(b => after.Replicas.Contains(b.Id)).DistinctBy(RackOf).Count());
        }

        static string RackOf(ClusterLoad.Broker broker) => broker.Rack ?? $"{broker.Id}";
    }).Check(Runs.Of(300));

    [Fact]
    [Trait("Category", "Property")]
    public void Without_racks_the_numbers_of_replicas_differ_by_one_at_most() => Prop.ForAll(Loads(racks: 0).ToArbitrary(), load =>
    {
        var counts = Sums(After(load, ReplicaBalance.Plan(load)), _ => 1);
        Assert.InRange(counts.Max() - counts.Min(), 0, 1);
    }).Check(Runs.Of(300));

    [Fact]
    [Trait("Category", "Property")]
    public void A_second_plan_is_empty() =>
        Prop.ForAll(AnyLoad, load => Assert.Empty(ReplicaBalance.Plan(After(load, ReplicaBalance.Plan(load))))).Check(Runs.Of(300));

    [Fact]
    [Trait("Category", "Property")]
    public void The_order_of_the_partitions_does_not_change_the_plan() => Prop.ForAll(AnyLoad, load => Assert.Equal(
        Show(ReplicaBalance.Plan(load)), Show(ReplicaBalance.Plan(load with { Partitions = [.. load.Partitions.Reverse()] }))))
        .Check(Runs.Of(100));

    [Fact]
    [Trait("Category", "Property")]
    public void A_repair_moves_only_the_replicas_of_leaving_brokers() => Prop.ForAll(AnyLoad, load =>
    {
        var leaving = load.Brokers.Where(b => b.Use == BrokerUse.Leaving).Select(b => b.Id);
        Assert.All(ReplicaBalance.Repair(load), move => Assert.Equal(leaving, move.From.Except(move.To)));
    }).Check(Runs.Of(200));

    [Fact]
    [Trait("Category", "Property")]
    public void Partitions_of_one_size_move_only_to_the_brokers_that_lack_replicas() => Prop.ForAll(Loads(racks: 0).ToArbitrary(), load =>
    {
        load = new(
            [.. load.Brokers.Select(b => b with { Use = BrokerUse.Usable })], [.. load.Partitions.Select(p => p with { SizeBytes = 1 })]);
        var counts = Sums(load, _ => 1);
        var moves = ReplicaBalance.Plan(load);
        var fewest = counts.Sum() / counts.Length;
        var most = (counts.Sum() + counts.Length - 1) / counts.Length;
        var needed = Math.Max(counts.Sum(count => Math.Max(fewest - count, 0)), counts.Sum(count => Math.Max(count - most, 0)));
        Assert.Equal(needed, moves.Sum(move => move.CopiedBytes));
    }).Check(Runs.Of(300));

    [Fact]
    public void A_new_broker_gets_its_share_of_the_bytes_and_no_other_broker_copies()
    {
        var load = Of(4, Enumerable.Range(0, 120).Select(i => (i % 3, (1 + (i * 7 % 40)) * 100L)));
        var moves = ReplicaBalance.Plan(load);
        var bytes = Sums(After(load, moves), p => p.SizeBytes);
        Assert.InRange(bytes.Max() - bytes.Min(), 0, bytes.Average() / 5);
        Assert.Equal(bytes[3], moves.Sum(move => move.CopiedBytes));
    }

    [Fact]
    public void Brokers_with_equally_many_replicas_exchange_a_large_partition_for_a_small_one() => Assert.Equal(
        [500 * Megabyte, Megabyte],
        ReplicaBalance.Plan(Of(2, [(0, 500), (0, 500), (1, 1), (1, 2)])).Select(move => move.CopiedBytes));

    [Fact]
    public void If_the_bytes_are_even_the_smallest_partition_moves() => Assert.Equal(
        Megabyte, Assert.Single(ReplicaBalance.Plan(Of(2, [(0, 500), (0, 1), (0, 500), (1, 1000)]))).CopiedBytes);

    private static ClusterLoad Of(int brokers, IEnumerable<(int Broker, long Megabytes)> partitions) => new(
        [.. Enumerable.Range(0, brokers).Select(id => new ClusterLoad.Broker(new(id), null, BrokerUse.Usable))],
        [.. partitions.Select((p, i) => new ClusterLoad.Partition(new("t", i), [new(p.Broker)], [new(p.Broker)], p.Megabytes * Megabyte))]);

    private static ClusterLoad After(ClusterLoad load, ImmutableArray<ReplicaMove> moves) => load with
    {
        Partitions = [.. load.Partitions.Select(p =>
            moves.FirstOrDefault(m => m.Partition == p.Id) is { } move ? p with { Replicas = move.To, Isr = move.To } : p)],
    };

    private static long[] Sums(ClusterLoad load, Func<ClusterLoad.Partition, long> weight) =>
        [.. load.Brokers.Where(b => b.Use == BrokerUse.Usable)
            .Select(b => load.Partitions.Where(p => p.Replicas.Contains(b.Id)).Sum(weight))];

    private static string Show(ImmutableArray<ReplicaMove> moves) =>
        string.Join(' ', moves.Select(m => $"{m.Partition}:{string.Join(',', m.To)}"));
}
