using ActorBroker.Amqp.Wire;
using Microsoft.Extensions.Logging;
using static ActorBroker.Amqp.Wire.Method;
using static ActorBroker.Tests.Broker.Amqp.Listener.RawAmqp;

namespace ActorBroker.Tests.Broker.Amqp.Listener;

[Trait("Category", "Slow")]
public sealed class BadInputTests
{
    [Fact]
    public async Task Each_fault_gets_its_reply_code()
    {
        await using var broker = await StartAsync("queue.max.message.bytes=2000");
        using var owner = await OpenAsync(broker);
        await owner.DeclareAsync("q");
        await owner.CallAsync<QueueDeclareOk>(new QueueDeclare("own", Exclusive: true));
        var publish = new BasicPublish("", "q");
        (int Code, byte[] Bytes)[] faults =
        [
            (501, [9, 0, 0, 0, 0, 0, 0, 0xCE]), (501, [1, 0, 1, 0xFF, 0xFF, 0xFF, 0xFF]), (501, [8, 0, 0, 0, 0, 0, 0, 0]),
            (501, [1, 0, 1, 0, 0, 0, 0, 0xCE]), (501, Message(publish, properties: [0x80, 0])),
            (505, [3, 0, 1, 0, 0, 0, 0, 0xCE]), (505, Encode(publish)), (503, Encode(new BasicQosOk())),
            (504, Encode(new ChannelOpen())), (504, Encode(new BasicGet("q"), 2)), (530, Encode(new ChannelOpen(), 2048)),
            (530, [.. Encode(new BasicConsume("q", "c")), .. Encode(new BasicConsume("q", "c"))]),
            (406, [.. Encode(new TxSelect()), .. Encode(new ConfirmSelect())]), (540, Message(publish with { Immediate = true })),
            (403, Encode(new QueueDeclare("amq.q"))), (403, Encode(new QueueBind("q", "", "k"))), (405, Encode(new BasicGet("own"))),
            (404, Encode(new BasicGet(""))), (404, Message(new("missing", ""))),
            (406, Encode(new BasicAck(1))), (406, Encode(new QueueDeclare("q"))), (406, Message(publish, new('m', 2001))),
            (406, Message(publish, properties: [0, 0x10, 3, .. "bob"u8])), (406, Message(publish, properties: [1, 0, 2, .. "-1"u8])),
            (406, Encode(new QueueDeclare("s", Durable: true, Arguments: FieldTable.Of(("x-queue-type", "stream"))))),
            (406, Encode(new QueueDeclare("s", Arguments: FieldTable.Of(("x-max-length-bytes", -1))))),
            (200, Message(publish, new('m', 2000), [0, 0x10, 5, .. "guest"u8])),
        ];
        foreach (var (index, (code, bytes)) in faults.Index())
        {
            using var client = await OpenAsync(broker);
            await client.SendAsync(bytes);
            Assert.Equal((index, code), (index, await client.OutcomeAsync()));
        }
    }

    [Fact]
    public async Task Before_its_login_a_client_gets_no_channel_and_only_small_frames()
    {
        await using var broker = await StartAsync();
        using var http = await ConnectAsync(broker, [.. "GET / HTTP/1.1\r\n"u8]);
        Assert.Equal(Frame.Greeting.ToArray(), await http.ReadAsync(8));
        (int, byte[])[] faults =
            [(501, [1, 0, 0, 0, 0, 0x20, 1]), (505, Encode(new ChannelOpen())), (504, Encode(new ConnectionOpen("/"), 0))];
        foreach (var (code, bytes) in faults)
        {
            using var client = await ConnectAsync(broker, [.. Frame.Greeting, .. bytes]);
            Assert.Equal(code, (await client.SkipToAsync<ConnectionClose>()).Code);
        }
    }

    [Fact]
    public async Task A_client_without_a_login_is_disconnected()
    {
        await using var broker = await StartAsync("authentication.timeout.ms=100");
        using var client = await ConnectAsync(broker, []);
        await Assert.ThrowsAnyAsync<IOException>(client.NextAsync<Method>);
    }

    [Fact]
    public async Task A_silent_client_gets_heartbeats_and_then_loses_its_connection_and_its_queue()
    {
        await using var broker = await StartAsync();
        using var client = await OpenAsync(broker, [.. Opening(heartbeat: 1), .. Encode(new QueueDeclare("", Exclusive: true))]);
        await Assert.ThrowsAnyAsync<IOException>(client.SkipToAsync<ConnectionClose>);
        Assert.True(client.Heartbeats > 0);
        await UntilAsync(() => Metric(broker, Connections) == 0);
        Assert.Empty(broker.Host.Metadata.Current.Queues);
    }

    [Fact]
    public async Task Channels_and_consumers_have_limits_and_end_with_their_connection()
    {
        await using var broker = await StartAsync();
        using var client = await OpenAsync(broker);
        await client.SendAsync(Enumerable.Range(2, 2046).SelectMany(number => Encode(new ChannelOpen(), (ushort)number)).ToArray());
        await client.SendAsync([new QueueDeclare("q"), .. Enumerable.Repeat(new BasicConsume("q", NoWait: true), 4096)]);
        Assert.Equal(200, await client.OutcomeAsync());
        await UntilAsync(() => Metric(broker, "listener_channels") == 2047 && Metric(broker, "listener_consumers") == 4096);
        Assert.Equal(530, (await client.CallAsync<ConnectionClose>(new BasicConsume("q"), channel: 2)).Code);
        await UntilAsync(() => Metric(broker, "listener_channels") + Metric(broker, "listener_consumers") == 0);
    }

    [Fact]
    public async Task Damaged_conversations_cause_no_failure_and_leave_nothing()
    {
        var options = Options("connection.failed.authentication.delay.ms=0");
        var log = new Errors();
        var random = new Random(1);
        options.Logging = log;
        await using var broker = await EmbeddedBroker.StartAsync(options);
        var rules = FieldTable.Of(("x-max-length", 2), ("x-dead-letter-exchange", "e"), ("x-message-ttl", 5), ("x-delivery-limit", 1));
        Method[] methods =
        [
            new QueueDeclare("", Exclusive: true, Arguments: rules), new ExchangeDeclare("e", "headers"), new QueueBind("", "e", "k"),
            new ExchangeBind("e", "e", "k", Arguments: rules), new ConfirmSelect(), new BasicQos(0, 1, Global: true), new BasicGet(""),
            new BasicConsume("", "c"), new BasicConsume("", NoAck: true), new BasicCancel("c"), new BasicNack(0, Multiple: true),
            new BasicRecover(true), new QueuePurge(""), new QueueDelete(""), new QueueUnbind("", "e", "k"),
        ];
        var message = Message(new("e", "k", Mandatory: true), properties: Headers(("CC", new object[] { "a" }), ("t", rules)));
        byte[][] parts = [.. methods.Select(method => Encode(method)), .. Enumerable.Repeat(message, 8)];
        for (var round = 0; round < 400; round++)
        {
            byte[] bytes = [.. Opening(), .. parts[..3].Concat(random.GetItems(parts, 15)).SelectMany(part => part)];
            for (var left = random.Next(3); left > 0; left--) bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
            using var client = await ConnectAsync(broker, [.. bytes, .. Encode(new ConnectionClose(), 0)]);
            await client.FinishAsync();
        }

        await UntilAsync(() => Metric(broker, Connections) + Metric(broker, "listener_channels") == 0);
        Assert.True(log.Lines.IsEmpty, string.Join('\n', log.Lines));
        Assert.True(Metric(broker, "listener_messages_total", "delivered") > 0);
        Assert.DoesNotContain(broker.Host.Metadata.Current.Queues.Values, queue => queue.Owner.Length > 0);
    }

    private sealed class Errors : ILoggerFactory, ILogger
    {
        public System.Collections.Concurrent.ConcurrentQueue<string> Lines { get; } = [];

        public void Log<T>(LogLevel logLevel, EventId eventId, T state, Exception? exception, Func<T, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel)) Lines.Enqueue($"{formatter(state, exception)} {exception}");
        }

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

        public IDisposable? BeginScope<T>(T state) where T : notnull => null;

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose() => Lines.Clear();
    }
}
