using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;
using RabbitMQ.Client;
using static ActorBroker.Tests.Broker.Queues.QueueUser;

namespace ActorBroker.Tests.Broker.Queues;

/// <summary>An unfinished message does not keep the later ones on disk.</summary>
[Trait("Category", "Slow")]
public sealed class QueueCompactionTests
{
    private const int BodyBytes = 100_000;

    private static readonly string[] Large = Array.ConvertAll(Numbers(20), number => number.PadRight(BodyBytes));

    [Fact]
    public async Task All_replicas_free_the_disk_behind_a_held_message_which_survives_a_failover_and_a_restart()
    {
        await using var cluster = await StartAsync(3);
        await using var holder = await ConnectAsync(cluster[1]);
        await holder.DeclareAsync("q");
        await cluster.UntilAsync(image => image.Topic("q") is not null);
        await holder.PublishAsync("q", ["held", .. Large]);
        await holder.Channel.BasicGetAsync("q", autoAck: false);
        Assert.Equal(Large, await holder.DrainAsync("q"));
        await UntilAsync(() => ThreeBrokers.Ids.All(id => BytesOf(cluster, id, "q") < BodyBytes));

        await holder.DropAsync();
        var leader = cluster[1].Host.Metadata.Current.Partition(new("q", 0))!.Leader.Value;
        await cluster.CrashAsync(leader);
        await using (var next = await ConnectAsync(cluster[(leader % 3) + 1]))
        {
            await next.ConsumeAsync("q");
            await next.PublishAsync("q", "new");
            Assert.Equal(["held", "new"], (await next.ReceiveAsync(2)).Select(each => each.Body));
        }

        foreach (var id in ThreeBrokers.Ids.Where(id => id != leader)) await cluster.CrashAsync(id);
        await Task.WhenAll(ThreeBrokers.Ids.Select(cluster.StartOneAsync));
        await using var user = await ConnectAsync(cluster[leader]);
        await user.PublishAsync("q", "last");
        Assert.Equal(3u, await user.Channel.MessageCountAsync("q"));
        Assert.Equal(["held", "new", "last"], await user.DrainAsync("q"));
    }

    [Fact]
    public async Task Waiting_messages_of_a_low_priority_stay_and_still_count_for_the_byte_limit()
    {
        await using var cluster = await StartAsync(1);
        await using (var first = await ConnectAsync(cluster[1]))
        {
            await first.DeclareAsync("q", ("x-max-priority", 5), ("x-max-length-bytes", BodyBytes + 6), ("x-overflow", "reject-publish"));
            await ConfigureAsync(cluster, "segment.bytes", "500000");
            for (var i = 0; i < Large.Length; i++)
            {
                if (i % 10 == 0) await first.PublishAsync("q", "low", priority: 1);
                await first.PublishAsync("q", Large[i], priority: 4);
                Assert.Equal(BodyBytes, (await first.Channel.BasicGetAsync("q", autoAck: true))!.Body.Length);
            }

            await UntilAsync(() => BytesOf(cluster, 1, "q") < 6 * BodyBytes);
        }

        await cluster.StopAsync(1);
        await using var user = await ConnectAsync(await cluster.StartOneAsync(1));
        Assert.Equal(2u, await user.Channel.MessageCountAsync("q"));
        await user.PublishAsync("q", Large[0], priority: 4);
        await Assert.ThrowsAsync<RabbitMQ.Client.Exceptions.PublishException>(() => user.PublishAsync("q", "too much"));
        Assert.Equal([Large[0], "low", "low"], await user.DrainAsync("q"));
    }

    [Fact]
    public async Task A_Kafka_group_keeps_the_records_from_its_offset_on()
    {
        await using var cluster = await StartAsync(1);
        await using var user = await ConnectAsync(cluster[1]);
        await user.DeclareAsync("q");
        await user.PublishAsync("q", ["held", .. Large]);
        using var kafka = await TestKafkaClient.ConnectAsync(cluster[1]);
        await kafka.FindCoordinatorAsync("g");
        Assert.Equal(ErrorCode.None, await kafka.CommitAsync("g", "q", 0, 16));
        await user.Channel.BasicGetAsync("q", autoAck: false);
        await user.DrainAsync("q");

        await UntilAsync(() => BytesOf(cluster, 1, "q") < 11 * BodyBytes);
        Assert.InRange(BytesOf(cluster, 1, "q"), 5 * BodyBytes, 11 * BodyBytes);
        Assert.Equal(ErrorCode.None, await kafka.CommitAsync("g", "q", 0, 21));
        await UntilAsync(() => BytesOf(cluster, 1, "q") < BodyBytes);
    }

    private static async Task ConfigureAsync(BrokerCluster cluster, string key, string value)
    {
        using var kafka = await TestKafkaClient.ConnectAsync(cluster[1]);
        var request = new IncrementalAlterConfigsRequest([new(ConfigResourceType.Topic, "q", [new(key, ConfigOperation.Set, value)])]);
        Assert.Equal(ErrorCode.None, (await kafka.AskAsync(request)).Responses[0].ErrorCode);
    }

    private static long BytesOf(BrokerCluster cluster, int id, string queue) =>
        cluster.DiskOf(id).List(Path.Combine(cluster[id].Host.Options.Logs.Directories[0], $"{queue}-0")).Sum(file => file.LengthBytes);

    private static async Task<BrokerCluster> StartAsync(int brokers)
    {
        var cluster = await BrokerCluster.StartAsync(
            brokers, ("listeners", "PLAINTEXT://127.0.0.1:0,AMQP://127.0.0.1:0"), ("share.coordinator.state.topic.num.partitions", "3"),
            ("transaction.state.log.num.partitions", "3"), ("offsets.topic.num.partitions", "3"),
            ("queue.retention.check.interval.ms", "200"), ("log.cleaner.backoff.ms", "100"));
        await cluster.UntilAsync(image => Enumerable.Range(1, brokers).All(id => image.IsServing(new(id))));
        return cluster;
    }
}
