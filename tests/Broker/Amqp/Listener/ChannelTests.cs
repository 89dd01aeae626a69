using ActorBroker.Amqp;
using ActorBroker.Amqp.Wire;
using RabbitMQ.Client;
using static ActorBroker.Amqp.Wire.Method;
using static ActorBroker.Tests.Broker.Amqp.Listener.RawAmqp;

namespace ActorBroker.Tests.Broker.Amqp.Listener;

public sealed class ChannelTests : IAsyncLifetime
{
    private EmbeddedBroker _broker = null!; // InitializeAsync sets it before each test.
    private RawAmqp _client = null!; // InitializeAsync sets it before each test.

    public async Task InitializeAsync()
    {
        _client = await OpenAsync(_broker = await StartAsync());
        await _client.DeclareAsync("q");
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _broker.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Publishes_and_acks_before_the_end_of_a_connection_are_stored(bool isPolite)
    {
        await _client.PublishAsync("q", 2);
        await _client.CallAsync<BasicGetOk>(new BasicGet("q"));
        await _client.CallAsync<BasicGetOk>(new BasicGet("q"));
        await _client.PublishAsync("q", 1000);
        await _client.SendAsync(new BasicAck(2));
        if (isPolite) await _client.CallAsync<ConnectionCloseOk>(new ConnectionClose(), 0);
        _client.Dispose();
        if (!isPolite) await UntilAsync(() => Metric(_broker, Connections) == 0);

        using var next = await OpenAsync(_broker);
        Assert.Equal(new(1, Redelivered: true, "", "q", Messages: 1000), await next.CallAsync<BasicGetOk>(new BasicGet("q")));
        Assert.Equal(1002, Metric(_broker, "listener_messages_total", "published"));
        Assert.Equal(1, Metric(_broker, "listener_messages_total", "acknowledged"));
    }

    [Fact]
    public async Task An_exclusive_queue_is_gone_before_close_ok()
    {
        await _client.SendAsync(new QueueDeclare("own", Exclusive: true, NoWait: true));
        await _client.CallAsync<ConnectionCloseOk>(new ConnectionClose(), 0);
        Assert.Equal(["q"], _broker.Host.Metadata.Current.Queues.Keys);
    }

    [Fact]
    public async Task A_return_precedes_its_confirm_and_a_full_queue_refuses()
    {
        var full = FieldTable.Of(("x-max-length", 1), ("x-overflow", "reject-publish"));
        await _client.SendAsync(new QueueDeclare("full", NoWait: true, Arguments: full), new ConfirmSelect(NoWait: true));
        await _client.SendAsync(Message(new("amq.direct", "k", Mandatory: true), "lost"));
        Assert.Equal((new BasicReturn(312, "NO_ROUTE", "amq.direct", "k"), "lost"), (await _client.NextAsync<BasicReturn>(), _client.Body));
        Assert.Equal(new(1), await _client.NextAsync<BasicAck>());
        await _client.PublishAsync("full");
        Assert.Equal(new(2), await _client.NextAsync<BasicAck>());
        await _client.PublishAsync("full");
        Assert.Equal(new(3), await _client.NextAsync<BasicNack>());
    }

    [Theory]
    [InlineData("raw", true)]
    [InlineData("py-amqp", false)]
    public async Task The_limit_of_a_channel_covers_all_its_consumers_and_can_change(string product, bool global)
    {
        using var client = await OpenAsync(_broker, Opening(Login(product: product)));
        await client.CallAsync<BasicQosOk>(new BasicQos(0, 1, global));
        await client.SendAsync(new BasicConsume("q", "a", NoWait: true), new BasicConsume("q", "b", NoWait: true));
        await client.PublishAsync("q", 10);
        await client.NextAsync<BasicDeliver>();
        await client.DeclareAsync("q"); // A second delivery would precede the answer.
        await client.CallAsync<BasicQosOk>(new BasicQos(0, 2, global));
        await client.NextAsync<BasicDeliver>();
        await client.DeclareAsync("q");
        await client.CallAsync<BasicDeliver>(new BasicAck(1));
        await client.SendAsync(new BasicCancel("a", NoWait: true), new BasicCancel("b", NoWait: true));
        Assert.Equal(new("q", 7, 0), await client.DeclareAsync("q"));
    }

    [Fact]
    public async Task A_full_channel_leaves_the_messages_of_its_other_queues_to_other_consumers()
    {
        await _client.DeclareAsync("other");
        await _client.CallAsync<BasicQosOk>(new BasicQos(0, 1, Global: true));
        await _client.CallAsync<BasicConsumeOk>(new BasicConsume("q", "a"));
        await _client.CallAsync<BasicConsumeOk>(new BasicConsume("other", "b"));
        await _client.PublishAsync("q");
        await _client.NextAsync<BasicDeliver>();
        await _client.DeclareAsync("other"); // The queue has processed the channel's flow when it answers.

        await _client.PublishAsync("other");

        Assert.Equal(new("other", 1, 1), await _client.DeclareAsync("other"));
        Assert.Equal("b", (await _client.CallAsync<BasicDeliver>(new BasicAck(1))).Consumer);
    }

    [Fact]
    public async Task A_new_consumer_takes_only_what_the_deliveries_of_a_cancelled_one_leave_of_the_limit()
    {
        await _client.CallAsync<BasicQosOk>(new BasicQos(0, 2, Global: true));
        await _client.CallAsync<BasicConsumeOk>(new BasicConsume("q", "a"));
        await _client.PublishAsync("q");
        await _client.NextAsync<BasicDeliver>();
        await _client.CallAsync<BasicCancelOk>(new BasicCancel("a"));
        await _client.PublishAsync("q", 5);

        await _client.CallAsync<BasicConsumeOk>(new BasicConsume("q", "b"));
        await _client.NextAsync<BasicDeliver>();

        Assert.Equal(new("q", 4, 1), await _client.DeclareAsync("q"));
        await _client.CallAsync<BasicDeliver>(new BasicAck(1));
        Assert.Equal(new("q", 3, 1), await _client.DeclareAsync("q"));
    }

    [Fact]
    public async Task A_message_that_a_full_channel_requeues_is_delivered_before_the_waiting_ones()
    {
        await _client.PublishAsync("q", 2);
        await _client.DeclareAsync("q");
        await _client.CallAsync<BasicQosOk>(new BasicQos(0, 1, Global: true));
        await _client.CallAsync<BasicConsumeOk>(new BasicConsume("q", "a"));
        await _client.NextAsync<BasicDeliver>();

        Assert.True((await _client.CallAsync<BasicDeliver>(new BasicReject(1, Requeue: true))).Redelivered);
        Assert.True((await _client.CallAsync<BasicDeliver>(new BasicNack(2, Requeue: true))).Redelivered);
    }

    [Fact]
    public async Task A_channel_with_a_limit_starves_none_of_its_queues()
    {
        string[] queues = ["q", "second", "third"];
        foreach (var queue in queues) await _client.DeclareAsync(queue);
        foreach (var queue in queues) await _client.PublishAsync(queue, 100);
        await _client.CallAsync<BasicQosOk>(new BasicQos(0, 1, Global: true));
        await _client.SendAsync([.. queues.Select(queue => new BasicConsume(queue, queue, NoWait: true))]);

        // No queue runs empty, so a queue that always won would keep the others waiting until the timeout.
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var served = queues.ToDictionary(queue => queue, _ => 0);
        while (served.Values.Min() < 20)
        {
            Assert.False(timeout.IsCancellationRequested, string.Join(' ', served));
            var delivery = await _client.NextAsync<BasicDeliver>();
            served[delivery.Consumer]++;
            await _client.PublishAsync(delivery.Consumer);
            await _client.SendAsync(new BasicAck(delivery.Tag));
        }
    }

    [Fact]
    public async Task A_new_limit_reaches_the_queue_although_another_method_follows_at_once()
    {
        await _client.CallAsync<BasicConsumeOk>(new BasicConsume("q", "a"));
        await _client.SendAsync(new BasicQos(0, 1, Global: true), new QueueDeclare("q", Durable: true));
        await _client.SkipToAsync<Method.QueueDeclareOk>();

        await _client.PublishAsync("q", 5);
        await _client.NextAsync<BasicDeliver>();

        Assert.Equal(new("q", 4, 1), await _client.DeclareAsync("q"));
    }

    [Fact]
    public async Task A_delivery_without_an_acknowledgement_ends_its_channel_and_returns()
    {
        await _client.SendAsync(new QueueDeclare("t", Arguments: FieldTable.Of(("x-consumer-timeout", 1))), new BasicConsume("t"));
        await _client.PublishAsync("t");
        Assert.Equal(406, (await _client.SkipToAsync<ChannelClose>()).Code);
        await _client.CallAsync<ChannelOpenOk>(new ChannelOpen(), 2);
        Assert.True((await _client.CallAsync<BasicGetOk>(new BasicGet("t"), 2)).Redelivered);
    }

    [Fact]
    public async Task A_consumer_is_told_of_the_end_of_its_queue_and_of_its_broker()
    {
        await _client.SendAsync(new BasicConsume("q", "c"), new QueueDelete("q"));
        Assert.Equal("c", (await _client.SkipToAsync<BasicCancel>()).Consumer);
        await _broker.DisposeAsync();
        Assert.Equal(320, (await _client.SkipToAsync<ConnectionClose>()).Code);
    }

    [Fact]
    public async Task Repeated_declarations_do_not_change_the_metadata()
    {
        Method[] all = [new ExchangeDeclare("e", "topic"), new QueueBind("q", "e", "#"), new ExchangeBind("amq.fanout", "amq.topic", "a")];
        await _client.SendAsync(all);
        Assert.Equal(200, await _client.OutcomeAsync());
        var routes = _broker.Host.Metadata.Current.Routes;
        await _client.SendAsync(all);
        Assert.Equal(200, await _client.OutcomeAsync());
        Assert.Same(routes, _broker.Host.Metadata.Current.Routes);
    }

    [Fact]
    public async Task A_direct_reply_reaches_the_channel_that_has_asked()
    {
        await _client.CallAsync<BasicConsumeOk>(new BasicConsume("amq.rabbitmq.reply-to", "r", NoAck: true));
        await _client.SendAsync(Message(new("", "q"), properties: [2, 0, 21, .. "amq.rabbitmq.reply-to"u8]));
        await _client.DeclareAsync("q");
        await using var connection = await new ConnectionFactory { Uri = _broker.AmqpUri() }.CreateConnectionAsync();
        await using var server = await connection.CreateChannelAsync();
        await server.BasicPublishAsync("", (await server.BasicGetAsync("q", autoAck: true))!.BasicProperties.ReplyTo!, "42"u8.ToArray());
        Assert.Equal(("r", "42"), ((await _client.NextAsync<BasicDeliver>()).Consumer, _client.Body));
    }
}
