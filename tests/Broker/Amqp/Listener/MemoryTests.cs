using ActorBroker.Amqp;
using ActorBroker.Amqp.Channels;
using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Quotas;
using ActorBroker.Hosting;
using static ActorBroker.Amqp.Wire.Method;
using static ActorBroker.Tests.Broker.Amqp.Listener.RawAmqp;

namespace ActorBroker.Tests.Broker.Amqp.Listener;

public sealed class MemoryTests
{
    private static readonly string[] Users = ["sasl.users.alice=secret", "sasl.users.bob=secret"];

    [Fact]
    public async Task Incomplete_messages_block_only_large_messages_of_their_user_and_none_is_lost()
    {
        await using var broker = await StartAsync([.. Users, "queued.max.request.bytes=3000000"]);
        using var hog = await OpenAsAsync(broker, "alice");
        using var blocked = await OpenAsAsync(broker, "alice");
        using var small = await OpenAsAsync(broker, "alice");
        using var bob = await OpenAsAsync(broker, "bob");
        await bob.DeclareAsync("q");
        var message = Message(new("", "q"), new('m', 900_000));
        await hog.SendAsync(message[..1000]);
        await UntilAsync(() => Used(broker, "requests") > 800_000);

        var sending = blocked.SendAsync(message);
        await blocked.NextAsync<ConnectionBlocked>();
        Assert.True(Metric(broker, "memory_limit_reached_total", "requests") > 0);
        await small.PublishAsync("q");
        Assert.Equal(1, (await small.DeclareAsync("q")).Messages);
        await bob.PublishAsync("q", bytes: 500_000);
        Assert.Equal(2, (await bob.DeclareAsync("q")).Messages);

        await hog.SendAsync(message[1000..]);
        await blocked.NextAsync<ConnectionUnblocked>();
        await sending;
        await UntilAsync(async () => (await bob.DeclareAsync("q")).Messages == 4);
        await UntilAsync(() => Used(broker, "requests") == 0);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Channels_and_consumers_above_the_share_are_rejected_and_their_memory_returns(bool opensChannels)
    {
        await using var broker = await StartAsync([.. Users, "memory.budget.bytes=8388608"]);
        using (var alice = await OpenAsAsync(broker, "alice"))
        {
            await alice.DeclareAsync("q");
            await alice.SendAsync(Enumerable.Range(2, 500).SelectMany(
                i => opensChannels ? Encode(new ChannelOpen(), (ushort)i) : Encode(new BasicConsume("q"))).ToArray());
            var close = await alice.SkipToAsync<ConnectionClose>();
            Assert.Equal(506, close.Code);
            Assert.Contains("memory.budget.bytes", close.Text, StringComparison.Ordinal);
        }

        await UntilAsync(() => broker.Host.Handlers.Memory.Pools.All(pool => pool.UsedBytes == 0));
    }

    [Fact]
    public async Task A_user_without_memory_gets_no_connection_while_another_user_does()
    {
        await using var broker = await StartAsync(Users);
        var pool = broker.Host.Handlers.Memory[MemoryUse.Connections];
        using var hog = pool.Open("alice");
        hog.Reserve(pool.MaxBytes);
        using var alice = await ConnectAsync(broker, Opening(Login("alice", "secret")));
        Assert.Equal(506, await alice.OutcomeAsync());
        using var bob = await OpenAsAsync(broker, "bob");
        Assert.Equal(200, await bob.OutcomeAsync());
    }

    [Fact]
    public async Task A_user_can_still_connect_when_its_unacknowledged_deliveries_have_reached_the_limit()
    {
        await using var broker = await StartAsync([.. Users, "memory.budget.bytes=33554432"]);
        var pool = broker.Host.Handlers.Memory[MemoryUse.Connections];
        var accounts = Enumerable.Range(0, 50).Select(_ => pool.Open("alice")).ToList();
        foreach (var deliveries in accounts.Select(account => new DeliveryMemory(account)))
            while (deliveries.TryMakeRoom()) deliveries.Add();
        using var alice = await OpenAsAsync(broker, "alice");
        Assert.Equal(200, await alice.OutcomeAsync());
        accounts.ForEach(account => account.Dispose());
    }

    [Fact]
    public async Task Messages_larger_than_the_pools_pass_one_at_a_time()
    {
        await using var broker = await StartAsync("memory.budget.bytes=8388608", "queued.max.request.bytes=100000");
        using var client = await OpenAsync(broker);
        await client.DeclareAsync("q");
        await client.PublishAsync("q", 10, 1_000_000);
        await client.SendAsync(new BasicConsume("q", NoAck: true));
        for (var i = 0; i < 10; i++) await client.SkipToAsync<BasicDeliver>();
        await UntilAsync(() => Used(broker, "requests") + Used(broker, "responses") == 0);
    }

    [Fact]
    public async Task Publishers_that_fill_their_share_while_a_queue_blocks_them_do_not_stop_the_consumers_of_their_user()
    {
        await using var broker = await StartAsync([.. Users, "queued.max.request.bytes=1000000", "queue.memory.bytes=3000000"]);
        using var publisher = await OpenAsAsync(broker, "alice");
        await publisher.CallAsync<QueueDeclareOk>(new QueueDeclare("q"));
        var publishing = publisher.PublishAsync("q", 300, 10_000);
        await publisher.NextAsync<ConnectionBlocked>();
        await UntilAsync(() => Used(broker, "requests") > 300_000);

        using var consumer = await OpenAsAsync(broker, "alice");
        await consumer.SendAsync(new BasicQos(0, 1, false), new BasicConsume("q"));
        for (var tag = 1; tag <= 300; tag++)
        {
            await consumer.SkipToAsync<BasicDeliver>();
            await consumer.SendAsync(new BasicAck(tag, false));
        }

        await publishing;
    }

    [Fact]
    public async Task Direct_replies_wait_for_a_slow_client_and_count_for_its_user()
    {
        await using var broker = await StartAsync([.. Users, "socket.send.buffer.bytes=65536"]);
        using var client = await OpenAsAsync(broker, "alice");
        using var server = await OpenAsAsync(broker, "bob");
        var address = await ReplyAddressAsync(broker, client);

        await server.PublishAsync(address, 30, 1_000_000);
        await server.PublishAsync(address);
        await server.DeclareAsync("q");
        await UntilAsync(() => Metric(broker, "listener_messages_total", "delivered") + Dropped() > 30);
        Assert.Equal(0, Dropped());
        await UntilAsync(() => Used(broker, "responses") > 16 << 20);

        for (var i = 0; i <= 30; i++) await client.NextAsync<BasicDeliver>();
        Assert.Equal("m", client.Body);

        long Dropped() => Metric(broker, "listener_messages_total", "dropped");
    }

    [Fact]
    public async Task A_client_whose_unread_direct_replies_overdraw_the_memory_is_disconnected()
    {
        await using var broker = await StartAsync([.. Users, "memory.budget.bytes=8388608", "socket.send.buffer.bytes=65536"]);
        using var client = await OpenAsAsync(broker, "alice");
        using var server = await OpenAsAsync(broker, "bob");
        var address = await ReplyAddressAsync(broker, client);

        await server.PublishAsync(address, 200, 100_000);

        await UntilAsync(() => Metric(broker, Connections) == 1);
        Assert.Equal(200, await server.OutcomeAsync());
    }

    [Fact]
    public async Task A_declaration_counts_for_its_user_while_it_waits_for_the_controller()
    {
        using var works = new ManualResetEventSlim(true);
        var isWaiting = false;
        var disk = new FaultyFileSystem(TimeProvider.System)
        {
            FailFlush = _ =>
            {
                if (!works.IsSet) Volatile.Write(ref isWaiting, true);
                return !works.Wait(TimeSpan.FromMinutes(1));
            },
        };
        await using var broker = await EmbeddedBroker.StartAsync(
            Options().Load(), BrokerEnvironment.Real(disk) with { AmqpListener = AmqpListener.Bind });
        using var client = await OpenAsync(broker);
        works.Reset();
        await client.SendAsync(new QueueDeclare("q", Arguments: FieldTable.Of(("note", new string('x', 100_000)))));
        await UntilAsync(() => Volatile.Read(ref isWaiting));
        await client.SendAsync(Encode(new ChannelOpen(), channel: 2));
        await client.NextAsync<ChannelOpenOk>();
        var used = Used(broker, "requests");
        works.Set();

        Assert.InRange(used, 90_000, 210_000);
        await client.NextAsync<QueueDeclareOk>();
        await UntilAsync(() => Used(broker, "requests") == 0);
    }

    [Fact]
    public async Task Durable_queues_read_ahead_within_the_share_of_their_user_and_deliver_everything()
    {
        await using var broker = await StartAsync("memory.budget.bytes=40000000");
        using var client = await OpenAsync(broker);
        await client.CallAsync<ExchangeDeclareOk>(new ExchangeDeclare("e", "fanout"));
        var queues = Enumerable.Range(0, 30).Select(number => $"q{number}").ToList();
        foreach (var queue in queues)
        {
            await client.DeclareAsync(queue);
            await client.CallAsync<QueueBindOk>(new QueueBind(queue, "e", ""));
        }

        for (var i = 0; i < 40; i++) await client.SendAsync(Message(new("e", ""), new('m', 10_000)));
        await client.CallAsync<BasicQosOk>(new BasicQos(0, 1));
        foreach (var queue in queues) await client.SendAsync(new BasicConsume(queue));
        for (var tag = 1; tag <= 30 * 40; tag++)
        {
            await client.SkipToAsync<BasicDeliver>();
            // The backlogs have 12 MB, and the pool 2 MB. Queues that load at the same moment can each exceed the share once.
            if (tag == 300) Assert.InRange(Used(broker, "readahead"), 1, 6_000_000);
            await client.SendAsync(new BasicAck(tag));
        }

        foreach (var queue in queues) await client.SendAsync(new QueueDelete(queue));
        await UntilAsync(() => Used(broker, "readahead") == 0);
    }

    [Fact]
    public async Task The_metrics_show_the_size_the_usage_and_the_rejections_of_each_pool()
    {
        await using var broker = await StartAsync("memory.budget.bytes=100000000");
        (string Name, int Percent)[] pools =
        [
            ("authentication", 5), ("connections", 30), ("requests", 20), ("gateway", 5), ("responses", 15), ("queues", 20),
            ("readahead", 5),
        ];
        Assert.Equal(pools.Length, broker.Host.Handlers.Memory.Pools.Length);
        foreach (var ((name, percent), pool) in pools.Zip(broker.Host.Handlers.Memory.Pools))
        {
            Assert.Equal(percent * 1_000_000, Metric(broker, "actorbroker_memory_limit_bytes", name));
            using (var account = pool.Open("alice"))
            {
                Assert.True(account.TryReserve(1234));
                Assert.False(account.TryReserve(pool.MaxBytes));
                Assert.Equal(1234, Metric(broker, "actorbroker_memory_used_bytes", name));
                Assert.Equal(1, Metric(broker, "actorbroker_memory_limit_reached_total", name));
            }

            Assert.Equal(0, Used(broker, name));
        }
    }

    /// <summary>Makes the client a consumer of direct replies, and reads its address from a request in the queue "q".</summary>
    private static async Task<string> ReplyAddressAsync(EmbeddedBroker broker, RawAmqp client)
    {
        await client.DeclareAsync("q");
        await client.CallAsync<BasicConsumeOk>(new BasicConsume("amq.rabbitmq.reply-to", "r", NoAck: true));
        await client.SendAsync(Message(new("", "q"), properties: [2, 0, 21, .. "amq.rabbitmq.reply-to"u8]));
        await client.DeclareAsync("q");
        var factory = new RabbitMQ.Client.ConnectionFactory { Uri = broker.AmqpUri(), UserName = "bob", Password = "secret" };
        await using var connection = await factory.CreateConnectionAsync();
        await using var channel = await connection.CreateChannelAsync();
        return (await channel.BasicGetAsync("q", autoAck: true))!.BasicProperties.ReplyTo!;
    }

    private static long Used(EmbeddedBroker broker, string pool) => Metric(broker, "memory_used_bytes", pool);

    private static Task<RawAmqp> OpenAsAsync(EmbeddedBroker broker, string user) => OpenAsync(broker, Opening(Login(user, "secret")));
}
