using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace ActorBroker.Tests.Interop.Amqp;

/// <summary>What programs build by hand on RabbitMQ.Client. <see cref="TutorialTests"/> has requests and answers.</summary>
public sealed class RabbitClientTests(AmqpBroker broker) : ClientTest(broker)
{
    [Fact]
    public async Task Confirmed_messages_of_any_size_arrive_in_order()
    {
        var queue = await DurableQueueAsync();
        var channel = await ConnectAsync(confirms: true);
        string[] bodies = ["", "small", new('x', 5_000_000), "last"];
        foreach (var body in bodies) await channel.PublishAsync("", queue, body);
        await (await Receiver.ConsumeAsync(queue)).ExpectAsync(bodies);
    }

    [Fact]
    public async Task A_mandatory_message_without_a_queue_is_returned()
    {
        var channel = await ConnectAsync(confirms: true);
        await Assert.ThrowsAsync<PublishReturnException>(
            async () => await channel.BasicPublishAsync("amq.direct", "nowhere", mandatory: true, new byte[1]));
    }

    [Fact]
    public async Task A_rejected_message_is_retried_through_a_queue_in_which_it_expires()
    {
        var retries = await ExchangeAsync(ExchangeType.Fanout);
        var work = await DurableQueueAsync(new() { ["x-dead-letter-exchange"] = retries });
        var waiting = await DurableQueueAsync(new() { ["x-dead-letter-exchange"] = "", ["x-message-ttl"] = 100 });
        await Sender.QueueBindAsync(waiting, retries, "");
        await Sender.PublishAsync("", work, "again");

        var deliveries = await Receiver.ConsumeAsync(work, autoAck: false);
        for (var attempt = 0; attempt < 3; attempt++) await Receiver.BasicRejectAsync((await deliveries.NextAsync()).Tag, requeue: false);
        var deaths = (List<object>)(await deliveries.NextAsync()).Properties.Headers!["x-death"]!;
        Assert.Equal([3L, 3L], deaths.Select(death => ((IDictionary<string, object>)death)["count"]));
    }

    [Fact]
    public async Task A_message_goes_to_the_error_queue_at_its_delivery_limit()
    {
        var errors = await DurableQueueAsync();
        var work = await DurableQueueAsync(new()
        {
            ["x-queue-type"] = "quorum",
            ["x-delivery-limit"] = 2,
            ["x-dead-letter-exchange"] = "",
            ["x-dead-letter-routing-key"] = errors,
        });
        await Sender.PublishAsync("", work, "poison");

        var deliveries = await Receiver.ConsumeAsync(work, autoAck: false);
        for (var attempt = 0; attempt < 3; attempt++) await Receiver.BasicRejectAsync((await deliveries.NextAsync()).Tag, requeue: true);
        var dead = await Broker.TakeAsync(errors);
        Assert.Equal(("poison", "delivery_limit"), (dead.Body, dead.Header("x-first-death-reason")));
    }

    [Fact]
    public async Task A_delayed_message_arrives_after_its_delay()
    {
        var exchange = await ExchangeAsync("x-delayed-message", new() { ["x-delayed-type"] = "direct" });
        var queue = await DurableQueueAsync();
        await Sender.QueueBindAsync(queue, exchange, "key");
        var deliveries = await Receiver.ConsumeAsync(queue);

        await Delays.AssertAsync(async delay =>
        {
            var headers = new Dictionary<string, object?> { ["x-delay"] = (int)delay.TotalMilliseconds };
            await Sender.PublishAsync(exchange, "key", "later", new() { Headers = headers });
            await deliveries.ExpectAsync("later");
        });
    }

    [SkippableFact]
    public async Task After_a_kill_of_the_broker_the_client_recovers_its_queues_and_consumers()
    {
        var durable = await DurableQueueAsync();
        var exchange = await ExchangeAsync(ExchangeType.Fanout);
        await (await ConnectAsync(confirms: true)).PublishAsync("", durable, "kept");
        await using var connection = await Broker.ConnectAsync();
        var channel = await connection.CreateChannelAsync();
        var recovered = new Inbox<bool>();
        connection.RecoverySucceededAsync += (_, _) => recovered.AddAsync(true);
        await channel.ExchangeDeclareAsync(exchange, ExchangeType.Fanout);
        string exclusive = await channel.QueueDeclareAsync(AmqpBroker.NewName("exclusive"));
        await channel.QueueBindAsync(exclusive, exchange, "");
        var news = await channel.ConsumeAsync(exclusive);
        var work = await channel.ConsumeAsync(durable, autoAck: false);
        await work.ExpectAsync("kept");

        await Broker.Process.KillAsync();
        await Broker.Process.StartAgainAsync();
        await recovered.NextAsync();
        await channel.PublishAsync(exchange, "", "back");
        await news.ExpectAsync("back");
        Assert.True(await work.NextAsync() is { Body: "kept", IsRedelivered: true });
    }
}
