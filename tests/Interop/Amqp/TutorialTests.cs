using RabbitMQ.Client;

namespace ActorBroker.Tests.Interop.Amqp;

/// <summary>The scenarios of RabbitMQ's six tutorials, in their order.</summary>
public sealed class TutorialTests(AmqpBroker broker) : ClientTest(broker)
{
    [Theory]
    [InlineData(false, "classic")]
    [InlineData(true, "quorum")]
    public async Task A_message_waits_in_a_queue_after_its_sender_has_left(bool durable, string type)
    {
        var queue = AmqpBroker.NewName("hello");
        var arguments = new Dictionary<string, object?> { ["x-queue-type"] = type };
        await Sender.QueueDeclareAsync(queue, durable, exclusive: false, autoDelete: false, arguments);
        await Sender.PublishAsync("", queue, "good morning");
        await Sender.CloseAsync();

        await Receiver.QueueDeclareAsync(queue, durable, exclusive: false, autoDelete: false, arguments);
        await (await Receiver.ConsumeAsync(queue)).ExpectAsync("good morning");
    }

    [Fact]
    public async Task Workers_get_tasks_in_turn()
    {
        var queue = await DurableQueueAsync();
        var first = await Receiver.ConsumeAsync(queue);
        var second = await (await ConnectAsync()).ConsumeAsync(queue);
        for (var task = 1; task <= 6; task++) await Sender.PublishAsync("", queue, $"{task}", new() { Persistent = true });

        await first.ExpectAsync("1", "3", "5");
        await second.ExpectAsync("2", "4", "6");
    }

    [Fact]
    public async Task A_busy_worker_gets_no_more_tasks_and_another_worker_gets_its_task_when_it_leaves()
    {
        var queue = await DurableQueueAsync();
        var busy = await ConnectAsync();
        for (var task = 1; task <= 3; task++) await Sender.PublishAsync("", queue, $"{task}", new() { Persistent = true });
        await busy.BasicQosAsync(0, prefetchCount: 1, global: false);
        await (await busy.ConsumeAsync(queue, autoAck: false)).ExpectAsync("1");

        var tasks = await Receiver.ConsumeAsync(queue, autoAck: false);
        await tasks.ExpectAsync("2", "3");
        await busy.AbortAsync();
        Assert.True(await tasks.NextAsync() is { Body: "1", IsRedelivered: true });
    }

    [Fact]
    public async Task Each_subscriber_of_a_fanout_exchange_gets_each_message()
    {
        var exchange = await ExchangeAsync(ExchangeType.Fanout);
        var screen = await SubscribeAsync(exchange, "");
        var file = await SubscribeAsync(exchange, "");
        await PublishKeysAsync(exchange, "started", "stopped");

        await screen.ExpectAsync("started", "stopped");
        await file.ExpectAsync("started", "stopped");
    }

    [Fact]
    public async Task A_direct_exchange_routes_by_the_whole_key()
    {
        var exchange = await ExchangeAsync(ExchangeType.Direct);
        var pager = await SubscribeAsync(exchange, "error");
        var file = await SubscribeAsync(exchange, "warning", "error");
        await PublishKeysAsync(exchange, "debug", "warning", "error");

        await pager.ExpectAsync("error");
        await file.ExpectAsync("warning", "error");
    }

    [Fact]
    public async Task A_topic_exchange_routes_by_patterns_and_to_each_queue_once()
    {
        var exchange = await ExchangeAsync(ExchangeType.Topic);
        var disks = await SubscribeAsync(exchange, "*.disk.*");
        var urgent = await SubscribeAsync(exchange, "*.*.full", "db.#");
        await PublishKeysAsync(exchange, "disk", "db.disk.full", "web.disk.slow", "web.disk.full.again", "db", "web.disk.full");

        await disks.ExpectAsync("db.disk.full", "web.disk.slow", "web.disk.full");
        await urgent.ExpectAsync("db.disk.full", "db", "web.disk.full");
    }

    [Theory]
    [InlineData(null)]
    [InlineData("amq.rabbitmq.reply-to")]
    public async Task A_server_answers_to_the_queue_that_the_request_names(string? replyTo)
    {
        var queue = await DurableQueueAsync();
        replyTo ??= await Sender.QueueDeclareAsync();
        var answers = await Sender.ConsumeAsync(replyTo);
        await Sender.PublishAsync("", queue, "shout", new() { ReplyTo = replyTo, CorrelationId = "7" });

        var (body, _, tag, _, request) = await (await Receiver.ConsumeAsync(queue, autoAck: false)).NextAsync();
        await Receiver.PublishAsync("", request.ReplyTo!, body.ToUpperInvariant(), new() { CorrelationId = request.CorrelationId });
        await Receiver.BasicAckAsync(tag, multiple: false);
        Assert.True(await answers.NextAsync() is { Body: "SHOUT", Properties.CorrelationId: "7" });
    }

    private async Task<Inbox<Received>> SubscribeAsync(string exchange, params string[] keys)
    {
        var channel = await ConnectAsync();
        string queue = await channel.QueueDeclareAsync();
        foreach (var key in keys) await channel.QueueBindAsync(queue, exchange, key);
        return await channel.ConsumeAsync(queue);
    }

    private async Task PublishKeysAsync(string exchange, params string[] keys)
    {
        foreach (var key in keys) await Sender.PublishAsync(exchange, key, body: key);
    }
}
