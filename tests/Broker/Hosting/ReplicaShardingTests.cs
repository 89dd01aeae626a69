using ActorBroker.Client;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;
using Akka.Actor;
using Akka.Cluster.Sharding;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>In a cluster, the replicas of a broker are entities of its shard.</summary>
public sealed class ReplicaShardingTests
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(90);

    [Fact]
    public async Task The_replicas_of_a_broker_are_entities_of_its_shard_until_their_topic_is_deleted()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, BrokerCluster.NoBrokerCrashes);
        using var client = await TestKafkaClient.ConnectAsync(cluster[1]);
        await client.TryCreateAsync(new()
        {
            Name = "t",
            Assignments = [new(0, [new(1), new(2)]), new(1, [new(3), new(2)])],
        });
        await cluster.UntilAsync(image => image.Topic("t") is not null);
        var id = cluster[1].Host.Metadata.Current.Topic("t")!.Id;
        Assert.Equal($"1: {id}-0", await ShardOfAsync(cluster, 1));
        Assert.Equal($"2: {id}-0 {id}-1", await ShardOfAsync(cluster, 2));
        Assert.Equal($"3: {id}-1", await ShardOfAsync(cluster, 3));
        await client.AskAsync(new DeleteTopicsRequest([new("t")], 30_000));
        await cluster.UntilAsync(image => image.Topic("t") is null);
        using var timeout = new CancellationTokenSource(MaxWait);
        foreach (var broker in ThreeBrokers.Ids)
            while (await ShardOfAsync(cluster, broker) != $"{broker}: ") timeout.Token.ThrowIfCancellationRequested();
    }

    /// <summary>Akka stops the shard region of a downed node at once, with all replicas.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_broker_that_is_downed_joins_again_by_itself_and_its_clients_go_on()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, BrokerCluster.NoBrokerCrashes);
        using (var client = await TestKafkaClient.ConnectAsync(cluster[1]))
        {
            await client.TryCreateAsync(new() { Name = "t", NumPartitions = 1, ReplicationFactor = 3 });
            await cluster.UntilAsync(image => image.Topic("t") is not null);
        }
        var downed = cluster[3];
        var before = cluster[3].System;
        await using var local = await ActorBrokerClient.ConnectAsync(downed.Gateway);
        Akka.Cluster.Cluster.Get(cluster[1].System).Down(Akka.Cluster.Cluster.Get(before).SelfAddress);
        await cluster.UntilAsync(
            image => image.Brokers[new(3)] is { Epoch: 2, IsActive: true } && image.Topic("t")!.Partitions[0].Isr.Length == 3, 1);
        await cluster.LogOf(3).UntilAsync("is rejoining the cluster");
        using var timeout = new CancellationTokenSource(MaxWait);
        while (downed.System == before) await Task.Delay(10, timeout.Token);
        Assert.False(downed.Stopped.IsCompleted);
        Assert.False(cluster.LogOf(3).Has("not closed cleanly"));
        await local.CreateProducer<string>().SendAsync(new("new", null, "after"), timeout.Token);
    }

    /// <returns>The shard and its entities.</returns>
    private static async Task<string> ShardOfAsync(BrokerCluster cluster, int broker)
    {
        var region = ClusterSharding.Get(cluster[broker].System).ShardRegion($"replica-{broker}");
        var state = await region.Ask<CurrentShardRegionState>(GetShardRegionState.Instance, MaxWait);
        var shard = Assert.Single(state.Shards);
        return $"{broker}: {string.Join(' ', shard.EntityIds.Order(StringComparer.Ordinal))}";
    }
}
