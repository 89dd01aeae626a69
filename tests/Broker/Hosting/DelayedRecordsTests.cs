using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;

namespace ActorBroker.Tests.Broker.Hosting;

public sealed class DelayedRecordsTests
{
    private const string Topic = "t";

    /// <summary>The broker that gets the records, the one where they wait and a crashed one are three.</summary>
    [Fact]
    public async Task Records_that_wait_on_another_broker_are_delivered_once_although_it_crashes()
    {
        await using var cluster = await BrokerCluster.StartAsync(3);
        using (var any = await TestKafkaClient.ConnectAsync(cluster[1]))
        {
            var made = await any.TryCreateAsync(new()
            {
                Name = Topic,
                NumPartitions = 1,
                ReplicationFactor = 3,
                Configs = [new("delivery.delay.ms", "1000"), new("min.insync.replicas", "2")],
            });
            Assert.Equal((ErrorCode.None, null), (made.ErrorCode, made.ErrorMessage));
        }
        await cluster.UntilAsync(image => image.Topic(Topic) is not null);
        var leader = cluster[1].Host.Metadata.Current.Topic(Topic)!.Partitions[0].Leader;
        BrokerId[] others = [.. new[] { 1, 2, 3 }.Select(id => new BrokerId(id)).Where(id => id != leader)];
        using var client = await TestKafkaClient.ConnectAsync(cluster[leader.Value]);
        var moved = await client.AskAsync(new AlterPartitionReassignmentsRequest(
            [new(Waiting(cluster[1].Host.Metadata.Current).Name, [new(0, others)])], TimeoutMs: 30_000));
        Assert.Equal(ErrorCode.None, moved.Topics[0].Partitions[0].ErrorCode);
        await cluster.UntilAsync(image => Waiting(image).Partitions[0] is { IsMoving: false } p && others.Contains(p.Leader));

        List<string?> sent = [];
        for (var i = 0; i < 20; i++) await SendAsync($"{i}");
        await UntilAsync(async () => (await client.ReadValuesAsync(Topic, 0)).Count == sent.Count);
        Assert.Equal(sent, await client.ReadValuesAsync(Topic, 0));

        for (var i = 20; i < 40; i++) await SendAsync($"{i}");
        using (var any = await TestKafkaClient.ConnectAsync(cluster[leader.Value]))
            await any.AlterAsync(Topic, "min.insync.replicas", "1"); // Only one of its brokers is left.
        await cluster.CrashAsync(Waiting(cluster[leader.Value].Host.Metadata.Current).Partitions[0].Leader.Value);
        await UntilAsync(async () => (await client.ReadValuesAsync(Topic, 0)).Count == sent.Count);
        Assert.Equal(sent, await client.ReadValuesAsync(Topic, 0));

        async Task SendAsync(string value)
        {
            Assert.Equal(-1, await client.ProduceAsync(Topic, 0, value));
            sent.Add(value);
        }
    }

    private static TopicImage Waiting(MetadataImage image) => image.Topic(ScheduledTopic.NameOf(image.Topic(Topic)!.Id))!;
}
