using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;

namespace ActorBroker.Tests.Broker.Retention;

public sealed class ConsumedRecordsFailoverTests
{
    /// <summary>The offsets topic has a partition on each broker, and the topic's leader asks all three.</summary>
    [Fact]
    public async Task The_next_leader_goes_on_deleting_consumed_records()
    {
        await using var cluster = await BrokerCluster.StartAsync(
            3, ("log.retention.check.interval.ms", "200"), ("offsets.topic.num.partitions", "3"));
        await cluster.UntilAsync(image => ThreeBrokers.Ids.All(id => image.IsServing(new(id))));
        using (var client = await TestKafkaClient.ConnectAsync(cluster[1]))
            await client.TryCreateAsync(
                new() { Name = "t", NumPartitions = 1, ReplicationFactor = 3, Configs = [new("retention.consumed", "true")] });
        await cluster.UntilAsync(image => image.Topic("t")?.Partitions[0].Isr.Length == 3);
        var first = LeaderOf(cluster);
        using (var leader = await TestKafkaClient.ConnectAsync(cluster[first])) await leader.ProduceAsync("t", 0, "0", "1", "2", "3");
        await CommitAsync(cluster, 2);
        await UntilStartsAsync(cluster, 2);
        await cluster.UntilAsync(image => image.Topic("__consumer_offsets")!.Partitions.All(partition => partition.Isr.Length == 3));

        await cluster.CrashAsync(first);
        await cluster.UntilAsync(image => image.Topic("t")!.Partitions[0].Leader is { IsNone: false } leader && leader.Value != first);
        await CommitAsync(cluster, 3);
        await UntilStartsAsync(cluster, 3);
    }

    private static int LeaderOf(BrokerCluster cluster) =>
        cluster.Running.First().Host.Metadata.Current.Topic("t")!.Partitions[0].Leader.Value;

    private static async Task CommitAsync(BrokerCluster cluster, long offset) => await UntilAsync(async () =>
    {
        using var any = await TestKafkaClient.ConnectAsync(cluster.Running.First());
        var found = (await any.AskAsync(new FindCoordinatorRequest(CoordinatorType.Group, ["g"]))).Coordinators[0];
        if (found.ErrorCode is not ErrorCode.None || cluster.Running.All(broker => broker.Host.Id != found.NodeId)) return false;
        using var coordinator = await TestKafkaClient.ConnectAsync(cluster[found.NodeId.Value]);
        return await coordinator.CommitAsync("g", "t", 0, offset) is ErrorCode.None;
    });

    /// <summary>Waits until all replicas have deleted the records before.</summary>
    private static Task UntilStartsAsync(BrokerCluster cluster, long offset) => UntilAsync(
        () => cluster.Running.All(broker => broker.Host.Replicas.TryFind("t", 0, out var replica) && replica.LogStart.Value == offset));
}
