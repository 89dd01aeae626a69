using ActorBroker.Core.Balancing;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Balancing;

public sealed class ReplicaResizeProperties
{
    private const int Brokers = 6;
    private const int Racks = 3;

    [Fact]
    [Trait("Category", "Property")]
    public void A_new_replication_factor_keeps_leaders_and_replicas_and_uses_as_many_racks_as_it_can() => Prop.ForAll<int>(seed =>
    {
        var random = new Random(seed);
        var factor = random.Next(1, Brokers + 1);
        var partitions = Enumerable.Range(0, 12).Select(index =>
        {
            var replicas = Enumerable.Range(0, Brokers).OrderBy(_ => random.Next()).Take(random.Next(1, Brokers + 1)).ToArray();
            return PartitionOn(index % 3 == 0 ? "other" : "t", index, replicas) with { Leader = new(random.GetItems(replicas, 1)[0]) };
        }).ToList();

        var moves = ReplicaBalance.Resize(LoadOf(partitions), "t", factor);

        var changing = partitions.FindAll(p => p.Id.Topic == "t" && p.Replicas.Length != factor);
        Assert.Equal(changing.Select(p => p.Id), moves.Select(move => move.Partition));
        foreach (var (before, move) in changing.Zip(moves))
        {
            Assert.Equal(factor, move.To.Distinct().Count());
            Assert.Contains(before.Leader, move.To);
            Assert.Equal(Math.Min(factor, move.From.Length), move.To.Intersect(move.From).Count());
            var possibleRacks = Math.Min(Math.Min(RacksOf(move.From) + move.Added.Length, Racks), factor);
            Assert.Equal(possibleRacks, RacksOf(move.To));
        }

        static int RacksOf(IEnumerable<BrokerId> replicas) => replicas.DistinctBy(broker => broker.Value % Racks).Count();
    }).Check(Runs.Of(200));

    [Fact]
    public void A_replica_that_is_out_of_sync_is_removed_first()
    {
        var partition = PartitionOn("t", 0, [0, 1, 4]) with { Isr = [new(1), new(4)], Leader = new(1) };
        Assert.Equal([1, 4], Assert.Single(ReplicaBalance.Resize(LoadOf([partition]), "t", 2)).To.Select(broker => broker.Value));
    }

    private static ClusterLoad.Partition PartitionOn(string topic, int index, int[] brokers)
    {
        var replicas = Array.ConvertAll(brokers, id => new BrokerId(id));
        return new(new(topic, index), [.. replicas], [.. replicas], SizeBytes: 0);
    }

    private static ClusterLoad LoadOf(List<ClusterLoad.Partition> partitions) => new(
        [.. Enumerable.Range(0, Brokers).Select(id => new ClusterLoad.Broker(new(id), $"rack-{id % Racks}", BrokerUse.Usable))],
        [.. partitions]);
}
