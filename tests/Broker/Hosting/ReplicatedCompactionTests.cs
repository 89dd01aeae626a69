using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>A key that was deleted while a broker was down does not return with that broker.</summary>
public sealed class ReplicatedCompactionTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)] // The leader does not wait for a replica that was moved away, so the replica must copy its log again.
    [Trait("Category", "Slow")]
    public async Task A_deleted_key_leaves_all_replicas(bool isMovedAwayAndBack)
    {
        await using var cluster = await BrokerCluster.StartAsync(3, ("log.cleaner.backoff.ms", "50"), ("replica.fetch.wait.max.ms", "50"));
        await cluster.UntilAsync(image => image.Brokers.Values.Count(broker => broker.IsActive) == 3);
        using var client = await TestKafkaClient.ConnectAsync(cluster[1]);
        await client.TryCreateAsync(new()
        {
            Name = "t",
            NumPartitions = -1,
            ReplicationFactor = -1,
            Assignments = [new(0, [new(1), new(2), new(3)])],
            Configs = [new("cleanup.policy", "compact"), new("max.compaction.lag.ms", "100"), new("delete.retention.ms", "0")],
        });
        await client.ProduceAsync("t", 0, TestBatch.Keyed("deleted", "old"));
        await cluster.StopAsync(3);
        await client.ProduceAsync("t", 0, TestBatch.Keyed("deleted", null));
        for (var i = 0; i < 3; i++)
        {
            // Each value needs another compaction to replace the one before it.
            await client.ProduceAsync("t", 0, TestBatch.Keyed("kept", $"{i}"));
            await UntilAsync(async () => (await client.ReadValuesAsync("t", 0)).SequenceEqual([null, $"{i}"]));
        }
        if (isMovedAwayAndBack)
        {
            await MoveAsync(1, 2);
            await UntilAsync(async () => await client.ReadValuesAsync("t", 0) is ["2"]);
            await MoveAsync(1, 2, 3);
        }

        await cluster.StartOneAsync(3).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => image.Topic("t")?.Partitions[0].Isr.Length == 3);
        await UntilAsync(async () => await client.ReadValuesAsync("t", 0) is ["2"]);
        await MoveAsync(3);
        await cluster.UntilAsync(image => image.Topic("t")!.Partitions[0].Leader.Value == 3);
        using var returned = await TestKafkaClient.ConnectAsync(cluster[3]);
        await UntilAsync(async () => await returned.ReadValuesAsync("t", 0) is ["2"]);

        async Task MoveAsync(params int[] brokers)
        {
            BrokerId[] replicas = [.. brokers.Select(id => new BrokerId(id))];
            var moved = await client.AskAsync(new AlterPartitionReassignmentsRequest([new("t", [new(0, replicas)])], TimeoutMs: 30_000));
            Assert.Equal(ErrorCode.None, moved.Topics[0].Partitions[0].ErrorCode);
        }
    }
}
