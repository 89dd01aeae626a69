using ActorBroker.Amqp;
using ActorBroker.Client;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Queues;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;
using RabbitMQ.Client;
using static ActorBroker.Tests.Broker.Queues.QueueUser;

namespace ActorBroker.Tests.Broker.Queues;

/// <summary>Any broker serves any queue.</summary>
[Trait("Category", "Slow")]
public sealed class QueueClusterTests
{
    [Fact]
    public async Task A_consumer_at_another_broker_gets_its_outstanding_deliveries_again_when_the_leader_dies()
    {
        await using var cluster = await StartAsync();
        await using (var admin = await ConnectAsync(cluster[1])) await admin.DeclareAsync("q");
        var leader = cluster[1].Host.Metadata.Current.Partition(new("q", 0))!.Leader.Value;
        await using var user = await ConnectAsync(cluster[(leader % 3) + 1]);
        await user.PublishAsync("q", Numbers(3));
        await user.ConsumeAsync("q");
        await user.ReceiveAsync(3);

        await cluster.CrashAsync(leader);
        await user.PublishAsync("q", "3");
        var again = await user.ReceiveAsync(4);
        Assert.Equal(Numbers(4), again.Select(each => each.Body));
        Assert.All(again[..3], each => Assert.True(each.IsRedelivered));
        await user.Channel.BasicAckAsync(again[^1].Tag, multiple: true);
        Assert.Equal(1u, await user.Channel.ConsumerCountAsync("q"));
    }

    [Fact]
    public async Task A_channel_that_closes_on_another_broker_returns_its_messages_in_order()
    {
        await using var cluster = await StartAsync();
        await using var next = await ConnectAsync(cluster[1]);
        await next.DeclareAsync("q");
        var leader = cluster[1].Host.Metadata.Current.Partition(new("q", 0))!.Leader.Value;
        await using var user = await ConnectAsync(cluster[(leader % 3) + 1]);
        await user.Channel.BasicQosAsync(0, 2, global: true);
        await user.ConsumeAsync("q");
        await user.ConsumeAsync("q");
        Assert.Equal(2u, await user.Channel.ConsumerCountAsync("q"));
        // Each consumer is offered the whole prefetch limit, so the channel receives the entire batch and has to hold back half of it.
        using (var kafka = await TestKafkaClient.ConnectAsync(cluster[leader])) await kafka.ProduceAsync("q", 0, Numbers(4));
        var seen = await user.ReceiveAsync(2);
        Assert.Equal(0u, await user.Channel.MessageCountAsync("q"));
        await next.ConsumeAsync("q");
        Assert.Equal(3u, await next.Channel.ConsumerCountAsync("q"));

        await user.Channel.CloseAsync();

        var returned = await next.ReceiveAsync(4);
        Assert.Equal(Numbers(4), returned.Select(each => each.Body));
        Assert.Equal(seen.Select(each => each.Body).Order(), returned.Where(each => each.IsRedelivered).Select(each => each.Body));
    }

    [Fact]
    public async Task Messages_that_are_rejected_together_are_dead_lettered_in_delivery_order_regardless_of_priority()
    {
        await using var cluster = await StartAsync();
        await using var user = await ConnectAsync(cluster[1]);
        await user.DeclareAsync("dead");
        await user.DeclareAsync("q", ("x-max-priority", 1), ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", "dead"));
        await user.ConsumeAsync("q");
        await user.PublishAsync("q", "low");
        await user.ReceiveAsync(1);
        await user.PublishAsync("q", "high", priority: 1);
        var last = Assert.Single(await user.ReceiveAsync(1));

        await user.Channel.BasicNackAsync(last.Tag, multiple: true, requeue: false);

        await user.ConsumeAsync("dead");
        Assert.Equal(["low", "high"], (await user.ReceiveAsync(2)).Select(each => each.Body));
    }

    [Fact]
    public async Task Deliveries_that_a_consumer_holds_when_the_leader_dies_do_not_count_for_the_delivery_limit()
    {
        await using var cluster = await StartAsync();
        await using (var admin = await ConnectAsync(cluster[1]))
            await admin.DeclareAsync("q", ("x-delivery-limit", 1), ("x-max-priority", 2));
        var leader = cluster[1].Host.Metadata.Current.Partition(new("q", 0))!.Leader.Value;
        await using var user = await ConnectAsync(cluster[(leader % 3) + 1]);
        await user.PublishAsync("q", "first time");
        await user.PublishAsync("q", "second time", priority: 1);
        await user.Channel.BasicRejectAsync((await user.Channel.BasicGetAsync("q", autoAck: false))!.DeliveryTag, requeue: true);
        await user.ConsumeAsync("q");
        await user.ReceiveAsync(2);
        await AwaitStoredAsync(user);

        await cluster.CrashAsync(leader);

        Assert.Equal(["second time", "first time"], (await user.ReceiveAsync(2)).Select(each => each.Body));
    }

    /// <summary>A broker that crashes in this process still detaches its consumers, so the test impersonates one that has died.</summary>
    [Fact]
    public async Task The_leader_logs_why_it_ends_the_session_of_a_consumer_whose_broker_is_gone()
    {
        await using var cluster = await BrokerCluster.StartAsync(1, ("listeners", "PLAINTEXT://127.0.0.1:0,AMQP://127.0.0.1:0"));
        await using var user = await ConnectAsync(cluster[1]);
        await user.DeclareAsync("q");
        Assert.Equal(0u, await user.Channel.ConsumerCountAsync("q"));
        var image = cluster[1].Host.Metadata.Current;
        var queue = QueuePlace.Of(image.Queue("q")!, image)!.Value.Address;

        var consume = new QueueMessage.Request(1, QueueOperation.Consume, Session: 1);
        cluster[1].System.ActorSelection("/user/broker/durable-queues").Tell(new QueueEnvelope(new(new(9), new(1)), queue, consume));

        await cluster.LogOf(1).UntilAsync("Queue traffic to broker 9 is stalled");
        await cluster.LogOf(1).UntilAsync("A client session with queue 'q' failed because broker 9 has stopped or been fenced");
        Assert.Equal(0u, await user.Channel.ConsumerCountAsync("q"));
    }

    [Fact]
    public async Task A_move_and_a_purge_during_a_failover_lose_no_confirmed_message()
    {
        await using var cluster = await StartAsync();
        string[] queues = ["a", "b", "c", "d", "to"];
        await using (var first = await ConnectAsync(cluster[1]))
            foreach (var queue in queues) await first.DeclareAsync(queue);
        // Two of four queues share one of the three brokers.
        var shared = queues[..4].GroupBy(queue => cluster[1].Host.Metadata.Current.Partition(new(queue, 0))!.Leader)
            .First(each => each.Count() > 1);
        var leader = shared.Key;
        var source = shared.First();
        var purged = shared.Last();
        var other = cluster[(leader.Value % 3) + 1];
        await using var user = await ConnectAsync(other);
        await using var client = await ActorBrokerClient.ConnectAsync(other.BootstrapServers);
        await Task.WhenAll(Numbers(2000).Select(body => user.PublishAsync(source, body)));
        await user.PublishAsync(purged, "before");
        await UntilAsync(async () => (await client.Admin.ListQueuesAsync()).Sum(queue => queue.Statistics?.Ready) == 2001);

        var move = client.Admin.MoveMessagesAsync(source, "to");
        await UntilAsync(async () => await user.Channel.MessageCountAsync("to") > 0);
        var crash = cluster.CrashAsync(leader.Value);
        await client.Admin.PurgeQueueAsync(purged);
        await user.PublishAsync(purged, "after");
        await Task.WhenAll(crash, move);

        Assert.Equal(["after"], (await user.DrainAsync(purged)).Distinct());
        await user.ConsumeAsync("to", autoAck: true);
        var missing = Numbers(2000).ToHashSet();
        while (missing.Count > 0) missing.Remove((await user.ReceiveAsync(1))[0].Body);
    }

    /// <summary>A message between brokers has at most 4 MiB.</summary>
    [Fact]
    public async Task Large_messages_and_replies_cross_brokers_and_a_temporary_queue_ends_with_its_broker()
    {
        await using var cluster = await StartAsync();
        await using var home = await ConnectAsync(cluster[3]);
        await using var client = await ConnectAsync(cluster[1]);
        await using var server = await ConnectAsync(cluster[2]);
        await home.Channel.QueueDeclareAsync("q", durable: false, exclusive: false, autoDelete: false);
        var consumer = await server.ConsumeAsync("q", autoAck: true);
        await client.ConsumeAsync("amq.rabbitmq.reply-to", autoAck: true);
        var properties = new BasicProperties { ReplyTo = "amq.rabbitmq.reply-to" };
        await client.Channel.BasicPublishAsync("", "q", mandatory: true, properties, new byte[5 << 20]);
        var request = (await server.ReceiveAsync(1))[0];
        await server.PublishAsync(request.ReplyTo!, request.Body);
        Assert.Equal(5 << 20, (await client.ReceiveAsync(1))[0].Body.Length);

        await cluster.CrashAsync(3);
        await UntilAsync(() => !consumer.IsRunning);
        await server.Channel.QueueDeclareAsync("q", durable: false, exclusive: true, autoDelete: false);
    }

    [Fact]
    public async Task A_queue_without_a_leader_keeps_no_exclusive_queue_of_its_publisher_and_can_be_deleted()
    {
        await using var cluster = await StartAsync(replicas: 1);
        await using (var first = await ConnectAsync(cluster[1])) await first.DeclareAsync("q");
        var leader = cluster[1].Host.Metadata.Current.Partition(new("q", 0))!.Leader.Value;
        await cluster.StopAsync(leader);
        await cluster.UntilAsync(image => image.Partition(new("q", 0))!.Leader.IsNone);
        var other = cluster[(leader % 3) + 1];
        await using var connection = await new ConnectionFactory { Uri = other.AmqpUri() }.CreateConnectionAsync();
        var channel = await connection.CreateChannelAsync();
        await channel.QueueDeclareAsync("mine");
        await channel.BasicPublishAsync("", "q", new byte[1]);

        var closing = connection.AbortAsync();
        await cluster.UntilAsync(image => image.Queue("mine") is null).WaitAsync(TimeSpan.FromSeconds(45));
        await using var admin = await ConnectAsync(other);
        await admin.Channel.QueueDeleteAsync("q");
        await closing;
    }

    /// <summary>The controller deletes the queue in the same way when it fences a broker that has only paused.</summary>
    [Fact]
    public async Task Clients_must_reconnect_when_their_broker_loses_a_temporary_queue()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new EmbeddedBrokerOptions { InMemory = true }.WithAmqp());
        await using var user = await ConnectAsync(broker);
        await user.ConsumeAsync(await user.Channel.QueueDeclareAsync("mine"));
        var deletion = new ControllerCommand.DeleteQueue("mine", broker.Host.Metadata.Current.Queue("mine")!.Id);
        await broker.Host.Controller.AskAsync(deletion, BrokerCluster.MaxWait);
        await UntilAsync(() => user.Channel.CloseReason?.ReplyCode == 320);
    }

    [Fact]
    public async Task A_bind_waits_for_a_broker_whose_disk_hangs()
    {
        await using var cluster = await StartAsync();
        await using var admin = await ConnectAsync(cluster[1]);
        await using var publisher = await ConnectAsync(cluster[3]);
        var queue = (await admin.Channel.QueueDeclareAsync("mine")).QueueName;
        var hanging = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var repaired = new TaskCompletionSource();
        cluster.FilesOf(3).Fault = path =>
        {
            if (!path.Contains("hangs-0", StringComparison.Ordinal)) return null;
            hanging.TrySetResult();
            repaired.Task.Wait();
            return null;
        };
        try
        {
            using var kafka = await TestKafkaClient.ConnectAsync(cluster[1]);
            await kafka.AskAsync(new CreateTopicsRequest([new() { Name = "hangs", ReplicationFactor = 3 }]));
            await hanging.Task.WaitAsync(BrokerCluster.MaxWait);

            await admin.Channel.QueueBindAsync(queue, "amq.direct", "key");
            await publisher.Channel.BasicPublishAsync("amq.direct", "key", "routed"u8.ToArray());

            Assert.Equal(["routed"], await admin.DrainAsync(queue));
        }
        finally
        {
            repaired.SetResult();
        }
    }

    /// <summary>A purge is answered when the position is stored. The queue is empty, so it removes nothing.</summary>
    internal static async Task AwaitStoredAsync(QueueUser user) => Assert.Equal(0u, await user.Channel.QueuePurgeAsync("q"));

    internal static async Task<BrokerCluster> StartAsync(int replicas = 3, long budgetBytes = -1)
    {
        var cluster = await BrokerCluster.StartAsync(
            3, ("listeners", "PLAINTEXT://127.0.0.1:0,AMQP://127.0.0.1:0"), ("share.coordinator.state.topic.num.partitions", "3"),
            ("queue.replication.factor", $"{replicas}"), ("memory.budget.bytes", $"{budgetBytes}"),
            // By default, a five-second stall resets the connections between brokers, and with them the sessions of remote consumers.
            ("akka.remote.transport-failure-detector.acceptable-heartbeat-pause", "20s"));
        await cluster.UntilAsync(image => ThreeBrokers.Ids.All(id => image.IsServing(new(id))));
        return cluster;
    }
}
