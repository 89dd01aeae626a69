using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;

namespace ActorBroker.Tests.Broker.Mirroring;

public sealed class MirrorClusterTests
{
    private const int Partitions = 3;

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_promotion_completes_when_the_broker_that_coordinates_it_crashes()
    {
        await using var source = await MirrorBroker.StartAsync();
        await using var cluster = await BrokerCluster.StartAsync(3, ("offsets.topic.num.partitions", "3"), ("mirror.allowed.hosts", "*"));
        await cluster.UntilAsync(image => ThreeBrokers.Ids.All(id => image.IsServing(new(id))));
        using var client = await TestKafkaClient.ConnectAsync(cluster[3]);
        await source.Client.CreateAsync("t", Partitions);
        string[] groups = ["g0", "g1", "g2"];
        await source.Client.FindCoordinatorAsync(groups[0]);
        MirrorOption[] options =
        [
            new("bootstrap.servers", source.Address), new("topics", "t"), new("replication.factor", "3"), new("refresh.interval.ms", "500"),
        ];
        await AlterAsync(new(MirrorOperation.Create, "m") { Options = options });
        await cluster.UntilAsync(image => image.Topic("t") is not null);
        List<string?> values = [.. Enumerable.Range(0, 100).Select(i => $"{i}")];
        foreach (var value in values)
            for (var partition = 0; partition < Partitions; partition++) await source.Client.ProduceAsync("t", partition, value!);
        foreach (var group in groups) await source.Client.CommitAsync(group, "t", 0, 42);

        await AlterAsync(new(MirrorOperation.Promote, "m"));
        await cluster.CrashAsync(1);

        await cluster.UntilAsync(image => image.Topic("t") is not null && image.MirrorOf("t") is null && !image.IsServing(new(1)));
        var image = cluster[3].Host.Metadata.Current;
        foreach (var partition in image.Topic("t")!.Partitions)
        {
            using var leader = await TestKafkaClient.ConnectAsync(cluster[partition.Leader.Value]);
            await leader.ProduceAsync("t", partition.Index, "own");
            Assert.Equal([.. values, "own"], await leader.ReadValuesAsync("t", partition.Index));
        }
        foreach (var group in groups)
        {
            var coordinator = image.Topic("__consumer_offsets")!.Partitions[JavaStringHash.PartitionOf(group, 3)].Leader;
            using var connection = await TestKafkaClient.ConnectAsync(cluster[coordinator.Value]);
            await connection.FindCoordinatorAsync(group);
            Assert.Equal(42, (await connection.CommittedAsync(group, "t", 0)).CommittedOffset.Value);
        }

        async Task AlterAsync(AlterMirrorRequest request)
        {
            var response = await client.AskAsync(request);
            Assert.Equal((ErrorCode.None, null), (response.ErrorCode, response.ErrorMessage));
        }
    }
}
