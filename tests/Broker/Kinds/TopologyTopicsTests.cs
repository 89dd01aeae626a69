using ActorBroker.Protocol;
using ActorBroker.Streams;
using Akka.Actor;

namespace ActorBroker.Tests.Broker.Kinds;

/// <summary>A topology does not start with a topic that it would damage, or that would lose its records.</summary>
public sealed class TopologyTopicsTests
{
    [Theory]
    [InlineData("counts", TopicKind.Changelog, "other")]
    [InlineData("counts", TopicKind.Snapshots, "")]
    [InlineData("shop-late", TopicKind.Repartition, "other")]
    [InlineData("shop-counts-changelog", TopicKind.Changelog, "other")]
    [InlineData("shop-counts-changelog", TopicKind.Snapshots, "")]
    [InlineData("shop-all-repartition", TopicKind.Repartition, "other")]
    public async Task A_step_does_not_write_to_the_topic_of_another_owner(string topic, TopicKind kind, string owner)
    {
        await using var broker = await KindsBroker.StartAsync();
        await broker.Kafka.TryCreateAsync(new() { Name = topic, Kind = kind, Owner = owner });
        Assert.Contains($"would write to topic '{topic}',", await RefusalAsync(broker), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_step_does_not_use_an_auto_created_repartition_topic_whose_records_expire()
    {
        await using var broker = await KindsBroker.StartAsync();
        await broker.Kafka.DescribeAsync(TopologyOwner.Repartition, create: true);
        await broker.Kafka.ProduceAsync(TopologyOwner.Repartition, 0, "early");
        Assert.Contains("retention.ms=-1", await RefusalAsync(broker), StringComparison.Ordinal);
    }

    private static async Task<string> RefusalAsync(KindsBroker broker)
    {
        await broker.Kafka.CreateAsync("views");
        var topology = new Topology("shop");
        topology.Stream<string>("views").Repartition("all", _ => "all").Count("counts");
        var system = ActorSystem.Create("shop", $"""
            akka.loglevel = OFF
            actorbroker.client.bootstrap.servers = "{broker.Broker.BootstrapServers}"
            """);
        try
        {
            return (await Assert.ThrowsAsync<TopologyException>(() => topology.StartAsync(system, new(broker.Folder("state"))))).Message;
        }
        finally
        {
            await system.Terminate();
        }
    }
}
