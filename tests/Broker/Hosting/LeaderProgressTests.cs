using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>Leadership follows progress: broker 3 leads and sends heartbeats, but can't commit records.</summary>
[Trait("Category", "Slow")]
public sealed class LeaderProgressTests
{
    private static readonly BrokerId Three = new(3);

    [Theory]
    [InlineData("Flush")]
    [InlineData("Write")]
    public async Task A_leader_whose_disk_hangs_is_replaced_and_rejoins_when_the_disk_works_again(string call)
    {
        await using var cluster = await StartAsync(minInSync: 2);
        using var client = await TestKafkaClient.ConnectAsync(cluster[3]);
        var repaired = new TaskCompletionSource();
        // A write that is not the first of its epoch runs on the connection's thread, so this one must be the first.
        if (call == "Flush") await client.ProduceAsync("t", 0, "before");
        Hang(cluster, 3, Enum.Parse<FileCallKind>(call), repaired.Task);
        try
        {
            var waiting = client.ErrorOfProduceAsync("t", 0, TestBatch.Of("stuck"));
            await cluster.UntilAsync(image => PartitionIn(image) is var p && p.Leader != Three && !p.Isr.Contains(Three), 1, 2);
            await ProduceAsync(cluster, "during");
            Assert.True(cluster[3].Host.HasStalledDisk);
            Assert.False(cluster[1].Host.HasStalledDisk);
            Assert.Equal(1, Measured.Of(cluster[3]).Single(each => each.Name == "actorbroker_disk_stalled").Value);
            Assert.Contains(
                Measured.Of(cluster[cluster.ControllerId()]).Where(each => each is { Name: "actorbroker_faulty_replicas", Value: 1 }),
                each => each.Tags["broker_id"] is "3" && each.Tags["fault"] is "stalled");
            await AssertStatusAsync(cluster, "The disk on broker 3 has stalled (");
            if (call == "Flush") Assert.Equal(ErrorCode.NotLeaderOrFollower, await waiting);
        }
        finally
        {
            repaired.SetResult();
        }
        await cluster.UntilAsync(image => PartitionIn(image) is { Health.IsHealthy: true, Isr.Length: 3, LeaderEpoch.Value: 1 });
        Assert.False(cluster[3].Host.HasStalledDisk);
    }

    [Fact]
    public async Task The_leader_stays_if_every_disk_hangs()
    {
        await using var cluster = await StartAsync(minInSync: 1);
        await ProduceAsync(cluster, "before");
        var repaired = new TaskCompletionSource();
        for (var id = 1; id <= 3; id++) Hang(cluster, id, FileCallKind.Flush, repaired.Task);
        var waiting = ProduceAsync(cluster, "slow");
        try
        {
            await cluster.UntilAsync(image => PartitionIn(image).Health.Faults.Count(f => f.Kind == ReplicaFaultKind.Stalled) == 3);
        }
        finally
        {
            repaired.SetResult();
        }
        await waiting;
        await cluster.UntilAsync(image => PartitionIn(image).Health.IsHealthy);
        Assert.True(PartitionIn(cluster[1].Host.Metadata.Current) is { LeaderEpoch.Value: 0, Isr.Length: 3 });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_leader_that_no_follower_reaches_is_replaced_and_recovers_when_probes_reach_it(int minInSync)
    {
        await using var cluster = await StartAsync(minInSync, ("broker.session.timeout.ms", "6000"));
        await ProduceAsync(cluster, "before");
        cluster.BlockedPort = cluster[3].Host.Endpoints[0].Port;
        await cluster.UntilAsync(image => PartitionIn(image).Leader != Three);
        await ProduceAsync(cluster, "during");
        await cluster.UntilAsync(image => PartitionIn(image).Isr.Length == 3);
        Assert.True(PartitionIn(cluster[1].Host.Metadata.Current).Health.Has(Three, ReplicaFaultKind.Unreachable));
        await AssertStatusAsync(cluster, "Followers can't reach broker 3");

        cluster.BlockedPort = 0;
        await cluster.UntilAsync(image => PartitionIn(image).Health.IsHealthy);
        using var client = await LeaderAsync(cluster);
        Assert.Equal(["before", "during"], await client.ReadValuesAsync("t", 0));
    }

    private static async Task AssertStatusAsync(BrokerCluster cluster, string problem)
    {
        var (exit, io) = await TestIo.RunAsync("", "cluster", "status", "-b", cluster[1].BootstrapServers);
        Assert.Contains(problem, io.Out, StringComparison.Ordinal);
        Assert.Equal(1, exit);
    }

    private static PartitionImage PartitionIn(MetadataImage image) => image.Topic("t")!.Partitions[0];

    /// <summary>The controller's journal keeps working, as it does on a disk of its own.</summary>
    private static void Hang(BrokerCluster cluster, int id, FileCallKind kind, Task until) => cluster.FilesOf(id).Watch = call =>
    {
        if (call.Kind == kind && !call.Path.Contains("__cluster_metadata", StringComparison.Ordinal)) until.Wait();
    };

    private static async Task<BrokerCluster> StartAsync(int minInSync, params (string Key, string Value)[] configs)
    {
        var cluster = await BrokerCluster.StartAsync(3, configs);
        await cluster.UntilAsync(image => image.Brokers.Values.Count(broker => broker.IsActive) == 3);
        using var client = await TestKafkaClient.ConnectAsync(cluster[1]);
        var created = await client.TryCreateAsync(new CreateTopicsRequest.Topic
        {
            Name = "t",
            Assignments = [new(0, [Three, new(1), new(2)])],
            Configs = [new("min.insync.replicas", $"{minInSync}"), new("flush.messages", "1")],
        });
        Assert.Equal(ErrorCode.None, created.ErrorCode);
        await cluster.UntilAsync(image => image.Topic("t") is not null);
        return cluster;
    }

    private static Task<TestKafkaClient> LeaderAsync(BrokerCluster cluster) =>
        TestKafkaClient.ConnectAsync(cluster[PartitionIn(cluster[1].Host.Metadata.Current).Leader.Value]);

    private static async Task ProduceAsync(BrokerCluster cluster, string value)
    {
        using var client = await LeaderAsync(cluster);
        await client.ProduceAsync("t", 0, value);
    }
}
