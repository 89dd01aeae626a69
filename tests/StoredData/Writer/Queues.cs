#if SINCE_4
using System.Text;
using RabbitMQ.Client;

namespace ActorBroker.Tests.StoredData.Writer;

/// <summary>Writes what AMQP clients store.</summary>
internal static class Queues
{
    public static async Task WriteAsync(Brokers brokers)
    {
        await using var connection = await ConnectAsync(brokers, "/");
        await using var channel = await connection.CreateChannelAsync(new(true, true));
        await channel.ExchangeDeclareAsync("work", "direct", durable: true);
        await DeclareAsync(channel, "failed-jobs");
        await DeclareAsync(channel, "jobs", ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", "failed-jobs"));
        await channel.QueueBindAsync("jobs", "work", "job");
        for (var job = 0; job < 10; job++)
            await PublishAsync(channel, "work", "job", $"{job}", new() { MessageId = $"job-{job}", Headers = Table(("attempt", 1L)) });
        for (var job = 0; job < 8; job++)
        {
            var tag = await GetAsync(channel, "jobs");
            if (job is 0 or 1 or 2 or 4 or 7) await channel.BasicAckAsync(tag, multiple: false);
            if (job is 5) await channel.BasicRejectAsync(tag, requeue: false);
        }
        await Brokers.UntilAsync(async () => await channel.MessageCountAsync("failed-jobs") == 1, "the dead letter");

        await DeclareAsync(channel, "urgent", ("x-max-priority", 5));
        await DeclareAsync(channel, "quorum", ("x-queue-type", "quorum"), ("x-delivery-limit", 3));
        foreach (var queue in new[] { "urgent", "quorum" })
        {
            await PublishAsync(channel, "", queue, "finished", new());
            await channel.BasicAckAsync(await GetAsync(channel, queue), multiple: false);
            await PublishAsync(channel, "", queue, "low", new() { Priority = 1 });
            await PublishAsync(channel, "", queue, "high", new() { Priority = 5 });
        }

        await channel.ExchangeDeclareAsync("later", "x-delayed-message", durable: true, arguments: Table(("x-delayed-type", "fanout")));
        await DeclareAsync(channel, "alarms");
        await channel.QueueBindAsync("alarms", "later", "");
        await PublishAsync(channel, "later", "", "rang", new() { Headers = Table(("x-delay", 100)) });
        await PublishAsync(channel, "later", "", "pending", new() { Headers = Table(("x-delay", (long)Topics.Delay.TotalMilliseconds)) });
        await channel.BasicAckAsync(await GetAsync(channel, "alarms"), multiple: false);

        await using var other = await ConnectAsync(brokers, "shop");
        await using var ofOther = await other.CreateChannelAsync(new(true, true));
        await DeclareAsync(ofOther, "new orders");
        await PublishAsync(ofOther, "", "new orders", "in a virtual host", new());
    }

    /// <summary>Mixes both kinds of exchange. Up to level 4, some of these bindings were events and others were topic configs.</summary>
    public static async Task WriteBindingsAsync(Brokers brokers)
    {
        await using var connection = await ConnectAsync(brokers, "/");
        await using var channel = await connection.CreateChannelAsync(new(true, true));
        await DeclareAsync(channel, "refunds");
        await DeclareAsync(channel, "doomed-queue");
        await channel.ExchangeDeclareAsync("events", "direct", durable: true);
        await channel.QueueBindAsync("doomed-queue", "events", "gone");
        await channel.QueueDeleteAsync("doomed-queue");
        await channel.ExchangeBindAsync("work", "events", "job");
        await brokers.RunAllAsync(
            "exchanges bind sales queue:refunds --key *.refunded",
            "exchanges bind events audit --key kept",
            "exchanges bind events audit --key unbound",
            "exchanges create events --type direct",
            "exchanges unbind events audit --key unbound");
    }

    private static Task<IConnection> ConnectAsync(Brokers brokers, string virtualHost) => new ConnectionFactory
    {
        HostName = "127.0.0.1",
        Port = brokers.Ports.Amqp,
        VirtualHost = virtualHost,
        UserName = "alice",
        Password = "wonderland",
    }.CreateConnectionAsync();

    private static Dictionary<string, object?> Table(params (string Name, object? Value)[] fields) => fields.ToDictionary();

    private static Task DeclareAsync(IChannel channel, string queue, params (string, object?)[] arguments) =>
        channel.QueueDeclareAsync(queue, durable: true, exclusive: false, autoDelete: false, Table(arguments));

    private static async Task PublishAsync(IChannel channel, string exchange, string key, string body, BasicProperties properties)
    {
        properties.Persistent = true;
        await channel.BasicPublishAsync(exchange, key, mandatory: false, properties, Encoding.UTF8.GetBytes(body));
    }

    private static async Task<ulong> GetAsync(IChannel channel, string queue)
    {
        BasicGetResult? message = null;
        await Brokers.UntilAsync(async () => (message = await channel.BasicGetAsync(queue, autoAck: false)) is not null, queue);
        return message!.DeliveryTag;
    }
}
#endif
