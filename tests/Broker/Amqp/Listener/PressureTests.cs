using System.Diagnostics;
using ActorBroker.Amqp;
using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Quotas;
using ActorBroker.Hosting;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Hosting;
using Confluent.Kafka;
using static ActorBroker.Amqp.Wire.Method;
using static ActorBroker.Tests.Broker.Amqp.Listener.RawAmqp;

namespace ActorBroker.Tests.Broker.Amqp.Listener;

public sealed class PressureTests
{
    [Fact]
    public async Task A_publisher_is_blocked_while_the_disk_hangs_and_loses_no_message()
    {
        using var works = new ManualResetEventSlim(true);
        var disk = new FaultyFileSystem(TimeProvider.System) { FailFlush = _ => !works.Wait(TimeSpan.FromMinutes(1)) };
        await using var broker = await EmbeddedBroker.StartAsync(
            Options().Load(), BrokerEnvironment.Real(disk) with { AmqpListener = AmqpListener.Bind });
        using var client = await OpenAsync(broker);
        await client.DeclareAsync("q");
        works.Reset();
        var publishing = client.PublishAsync("q", 200, 100_000);
        await client.NextAsync<ConnectionBlocked>();
        Assert.InRange(Metric(broker, "listener_messages_total", "published"), 0, 50);
        Assert.Equal(1, Metric(broker, "listener_blocked_connections"));

        works.Set();
        await client.NextAsync<ConnectionUnblocked>();
        await publishing;
        await client.SendAsync(new QueueDeclare("q", Passive: true));
        Assert.Equal(200, (await client.SkipToAsync<QueueDeclareOk>()).Messages);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_client_that_does_not_read_gets_few_messages_and_is_disconnected(bool consumes)
    {
        await using var broker = await StartAsync("connections.max.idle.ms=1000", "socket.send.buffer.bytes=65536");
        using var client = await OpenAsync(broker);
        await client.DeclareAsync("q");
        await client.PublishAsync("q", 200, 100_000);
        Method[] reads = consumes ? [new BasicConsume("q", NoAck: true)] : [.. Enumerable.Repeat(new BasicGet("q", NoAck: true), 200)];
        await client.SendAsync(reads);
        await UntilAsync(() => Metric(broker, Connections) == 0);
        using var next = await OpenAsync(broker);
        Assert.InRange((await next.DeclareAsync("q")).Messages, 100, 199);
    }

    [Theory]
    [InlineData("producer_byte_rate", 100_000)]
    [InlineData("consumer_byte_rate", 100_000)]
    [InlineData("controller_mutation_rate", 10)]
    [Trait("Category", "Slow")]
    public async Task A_quota_slows_a_channel(string key, int rate)
    {
        await using var broker = await StartAsync();
        using var admin = await BrokerClient.ConnectAsync(broker);
        await admin.AskAsync(new AlterClientQuotasRequest([new([new("user", "ANONYMOUS")], [new(key, rate, Remove: false)])]));
        using var client = await OpenAsync(broker);
        var watch = Stopwatch.StartNew();
        var count = 10 * (3 + (int)ActorBroker.Security.Quotas.ClientQuotas.Burst.TotalSeconds);
        await client.SendAsync([.. Enumerable.Range(0, count).Select(i => new QueueDeclare($"q{i}")), new BasicConsume("q0")]);
        await client.PublishAsync("q0", count, 10_000);
        for (var i = 0; i < count; i++) await client.SkipToAsync<BasicDeliver>();
        Assert.True(watch.Elapsed.TotalSeconds > 2.5, $"{watch.Elapsed}");
    }

    [Theory]
    [InlineData("fan-out")]
    [InlineData("dead letters")]
    [InlineData("delay")]
    [InlineData("topic")]
    public async Task Each_stored_copy_counts_for_the_produce_quota(string path)
    {
        await using var broker = await StartAsync();
        using var admin = await BrokerClient.ConnectAsync(broker);
        await admin.AskAsync(new AlterClientQuotasRequest([new([new("user", "ANONYMOUS")], [new(QuotaConfigs.Producer, 100, false)])]));
        using var client = await OpenAsync(broker);
        var delayed = new ExchangeDeclare("e", "x-delayed-message", Arguments: FieldTable.Of(("x-delayed-type", "fanout")));
        if (path == "topic") await admin.AskAsync(new CreateExchangeRequest(new() { Name = "e" }, ExchangeType.Fanout, null, []));
        else await client.CallAsync<ExchangeDeclareOk>(path == "delay" ? delayed : new ExchangeDeclare("e", "fanout"));
        for (var i = 0; i < 10; i++) await client.SendAsync(new QueueDeclare($"q{i}"), new QueueBind($"q{i}", "e", ""));
        var expiring = FieldTable.Of(("x-message-ttl", 0), ("x-dead-letter-exchange", "e"));
        await client.SendAsync(new QueueDeclare("source", Arguments: expiring));
        Assert.Equal(200, await client.OutcomeAsync());

        // One copy is within the burst of 1,000 bytes. Ten copies exceed it by about a minute.
        var body = new string('m', 700);
        if (path == "topic") await ProduceAsync(broker, "e", body);
        else if (path == "dead letters") await client.SendAsync(Message(new("", "source"), body));
        else await client.SendAsync(Message(new("e", ""), body, path == "delay" ? Headers(("x-delay", 1)) : null));
        var quotas = broker.Host.Handlers.Quotas!;
        await UntilAsync(() => quotas.Find(QuotaConfigs.Producer, "ANONYMOUS", "")!.WaitAt(quotas.Now) > TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task Connections_have_the_limit_of_other_listeners()
    {
        await using var broker = await StartAsync("max.connections.per.ip=1");
        using var first = await OpenAsync(broker);
        await Assert.ThrowsAnyAsync<IOException>(() => OpenAsync(broker));
    }

    private static async Task ProduceAsync(EmbeddedBroker broker, string topic, string value)
    {
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = broker.BootstrapServers }).Build();
        await producer.ProduceAsync(topic, new() { Value = value });
    }
}
