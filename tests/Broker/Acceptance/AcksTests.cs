using System.Net;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Kafka;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>What each value of <c>acks</c> promises; see docs/explanation/guarantees.md.</summary>
public sealed class AcksTests
{
    private const int Leader = 3;

    [Fact]
    public async Task A_leader_that_crashes_before_replication_loses_records_only_with_acks_0_and_1()
    {
        await using var cluster = await BrokerCluster.StartAsync(3);
        await CreateAsync(cluster);
        using var client = await TestKafkaClient.ConnectAsync(cluster[Leader]);
        await client.ProduceAsync("t", 0, TestBatch.Of("acks=all"), acks: -1);

        cluster.BlockedPort = cluster[Leader].Host.Endpoints[0].Port;
        // A fetch that was already waiting at the leader could still replicate a record.
        await UntilAsync(() => cluster.HasBlockedFetchOf(1) && cluster.HasBlockedFetchOf(2));
        await SendWithoutAcksAsync(cluster[Leader], "acks=0");
        Assert.Equal(2, await client.ProduceAsync("t", 0, TestBatch.Of("acks=1"), acks: 1));
        // The leader does not acknowledge this record, so its producer knows that it must retry.
        var unreplicated = TestKafkaClient.ToProduce("t", 0, TestBatch.Of("not acknowledged"), acks: -1) with { TimeoutMs = 100 };
        var response = await client.AskAsync(unreplicated, version: 9);
        Assert.Equal(ErrorCode.RequestTimedOut, response.Responses[0].PartitionResponses[0].ErrorCode);

        await cluster.CrashAsync(Leader);
        await cluster.UntilAsync(image => PartitionIn(image).Leader.Value is 1 or 2);
        using var next = await TestKafkaClient.ConnectAsync(cluster[PartitionIn(cluster[1].Host.Metadata.Current).Leader.Value]);
        Assert.Equal(1, await next.ProduceAsync("t", 0, "after the failover"));
        Assert.Equal(["acks=all", "after the failover"], await next.ReadValuesAsync("t", 0));
    }

    private static async Task CreateAsync(BrokerCluster cluster)
    {
        await cluster.UntilAsync(image => image.Brokers.Values.Count(broker => broker.IsActive) == 3);
        using var client = await TestKafkaClient.ConnectAsync(cluster[1]);
        var created = await client.TryCreateAsync(new()
        {
            Name = "t",
            NumPartitions = -1,
            ReplicationFactor = -1,
            Assignments = [new(0, [new(Leader), new(1), new(2)])],
            Configs = [new("min.insync.replicas", "2")],
        });
        Assert.Equal(ErrorCode.None, created.ErrorCode);
        await cluster.UntilAsync(image => image.Topic("t") is not null && PartitionIn(image).Isr.Length == 3);
    }

    /// <summary>Returns when the broker has handled the record, which the response to a second request shows.</summary>
    private static async Task SendWithoutAcksAsync(EmbeddedBroker broker, string value)
    {
        using var raw = await RawClient.ConnectAsync(IPEndPoint.Parse(broker.BootstrapServers));
        var produce = TestKafkaClient.ToProduce("t", 0, TestBatch.Of(value), acks: 0);
        await raw.SendAsync(RawClient.Request(ApiKey.Produce, 9, 1, produce), RawClient.ApiVersions(2));
        Assert.Equal(2, await raw.ReceiveCorrelationIdAsync());
    }

    private static PartitionImage PartitionIn(MetadataImage image) => image.Topic("t")!.Partitions[0];
}
