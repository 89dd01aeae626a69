using System.Text;
using Confluent.Kafka;
using RabbitMQ.Client;

namespace ActorBroker.Tests.Interop.Amqp;

/// <summary>RabbitMQ.Client and Confluent.Kafka read each other's messages.</summary>
public sealed class BothProtocolsTests(AmqpBroker broker) : ClientTest(broker)
{
    [SkippableFact]
    public async Task A_Kafka_consumer_reads_a_durable_queue_as_a_topic_and_leaves_the_message_there()
    {
        var queue = await DurableQueueAsync();
        await Sender.PublishAsync("", queue, "from AMQP", new() { Headers = new Dictionary<string, object?> { ["city"] = "Köln" } });

        var record = Assert.Single(await ReadAsync(queue, 1));
        Assert.Equal((queue, "from AMQP"), (record.Key, record.Value));
        Assert.Equal("Köln", Encoding.UTF8.GetString(record.Headers.GetLastBytes("city")));
        await (await Receiver.ConsumeAsync(queue)).ExpectAsync("from AMQP");
    }

    [SkippableTheory]
    [InlineData(CompressionType.None)]
    [InlineData(CompressionType.Zstd)]
    public async Task A_Kafka_producer_writes_to_a_durable_queue(CompressionType codec)
    {
        var queue = await DurableQueueAsync();
        var body = new string('k', 1000);
        var deliveries = await Receiver.ConsumeAsync(queue);
        await ProduceAsync(queue, new() { Key = "key", Value = body, Headers = [new Header("city", "Köln"u8.ToArray())] }, codec);

        var message = await deliveries.NextAsync();
        Assert.Equal(("key", body, "Köln"), (message.Key, message.Body, message.Header("city")));
    }

    [SkippableFact]
    public async Task An_exchange_of_the_command_line_routes_from_both_protocols_to_both()
    {
        await RunAsync("topics", "create", "invoices", "--partitions", "1");
        await RunAsync("exchanges", "create", "sales", "--type", "topic");
        await RunAsync("exchanges", "bind", "sales", "invoices", "--key", "*.paid");
        await Sender.ExchangeDeclareAsync("sales", ExchangeType.Topic, durable: true);
        string[] queues = [await DurableQueueAsync(), await Receiver.QueueDeclareAsync()];
        foreach (var queue in queues) await Receiver.QueueBindAsync(queue, "sales", "book.*");

        var channel = await ConnectAsync(confirms: true);
        await channel.PublishAsync("sales", "pen.ordered", "unrouted");
        await channel.PublishAsync("sales", "book.paid", "from AMQP");
        await ProduceAsync("sales", new() { Key = "book.paid", Value = "from Kafka" });

        foreach (var queue in queues) await (await Receiver.ConsumeAsync(queue)).ExpectAsync("from AMQP", "from Kafka");
        Assert.Equal(["from AMQP", "from Kafka"], (await ReadAsync("invoices", 2)).Select(record => record.Value));
    }

    private async Task RunAsync(params string[] command) =>
        await ChildProcess.RunAsync(Repository.Broker, [.. command, "--bootstrap-server", Broker.Process.Bootstrap]);

    private async Task ProduceAsync(string topic, Message<string, string> message, CompressionType codec = CompressionType.None)
    {
        var config = new ProducerConfig { BootstrapServers = Broker.Process.Bootstrap, CompressionType = codec };
        using var producer = new ProducerBuilder<string, string>(config).Build();
        await producer.ProduceAsync(topic, message);
    }

    private Task<List<Message<string, string>>> ReadAsync(string topic, int count) => Task.Run(() =>
    {
        var config = new ConsumerConfig { BootstrapServers = Broker.Process.Bootstrap, GroupId = "readers" };
        using var consumer = new ConsumerBuilder<string, string>(config).Build();
        consumer.Assign(new TopicPartitionOffset(topic, 0, Offset.Beginning));
        using var timeout = new CancellationTokenSource(ChildProcess.MaxWait);
        return Enumerable.Range(0, count).Select(_ => consumer.Consume(timeout.Token).Message).ToList();
    });
}
