using System.Text;
using ActorBroker.Protocol;
using RabbitMQ.Client;

namespace ActorBroker.Tests.Broker.StoredData;

/// <summary>What <c>tests/StoredData/Writer</c> has stored through AMQP. The checks consume the queues, so each runs once.</summary>
internal sealed class ExpectedQueues(StoredCluster cluster)
{
    public async Task CheckAsync()
    {
        await using var connection = await cluster.ConnectAmqpAsync();
        await using var channel = await connection.CreateChannelAsync(new(true, true));
        await DeclareAsync(channel, "jobs", ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", "failed-jobs"));
        await DeclareAsync(channel, "urgent", ("x-max-priority", 5));
        await DeclareAsync(channel, "quorum", ("x-queue-type", "quorum"), ("x-delivery-limit", 3));
        await channel.ExchangeDeclareAsync("work", "direct", durable: true);
        Assert.Equal(TopicKind.Queue, cluster.First.Host.Metadata.Current.RoleOf("jobs").Kind);

        await channel.BasicPublishAsync("events", "job", "10"u8.ToArray());
        var jobs = await GetAsync(channel, "jobs", "3", "6", "8", "9", "10");
        Assert.True(jobs[0].Redelivered);
        Assert.Equal(("job-3", 1L), (jobs[0].BasicProperties.MessageId, jobs[0].BasicProperties.Headers!["attempt"]));
        await GetAsync(channel, "urgent", "high", "low");
        await GetAsync(channel, "quorum", "high", "low");

        var deadLetter = Assert.Single(await GetAsync(channel, "failed-jobs", "5"));
        var death = (IDictionary<string, object>)Assert.Single((List<object>)deadLetter.BasicProperties.Headers!["x-death"]!);
        Assert.Equal(["jobs", "rejected", "work"], new[] { "queue", "reason", "exchange" }.Select(field => TextOf((byte[])death[field])));

        // The exchange routes in order, so a repetition of the delivered message would come first.
        var delayed = new BasicProperties { Headers = new Dictionary<string, object?> { ["x-delay"] = 1 } };
        await channel.BasicPublishAsync("later", "", mandatory: false, delayed, "new"u8.ToArray());
        await GetAsync(channel, "alarms", "new");

        await using var other = await cluster.ConnectAmqpAsync("shop");
        await using var ofOther = await other.CreateChannelAsync();
        await GetAsync(ofOther, "new orders", "in a virtual host");
    }

    /// <summary>Requires that the delay has passed.</summary>
    public async Task CheckDelayedAsync()
    {
        await using var connection = await cluster.ConnectAmqpAsync();
        await using var channel = await connection.CreateChannelAsync();
        BasicGetResult? message = null;
        // The acknowledgement of the previous check may have been lost when the brokers stopped.
        await UntilAsync(async () => (message = await channel.BasicGetAsync("alarms", autoAck: true)) is { } got && BodyOf(got) != "new");
        Assert.Equal("pending", BodyOf(message!));
    }

    private static string TextOf(byte[] bytes) => Encoding.UTF8.GetString(bytes);

    private static string BodyOf(BasicGetResult message) => TextOf(message.Body.ToArray());

    private static Task<QueueDeclareOk> DeclareAsync(IChannel channel, string queue, params (string, object?)[] arguments) =>
        channel.QueueDeclareAsync(queue, durable: true, exclusive: false, autoDelete: false, arguments.ToDictionary());

    /// <summary>Empties a queue, which must contain exactly these messages.</summary>
    private static async Task<List<BasicGetResult>> GetAsync(IChannel channel, string queue, params string[] bodies)
    {
        List<BasicGetResult> messages = [];
        await UntilAsync(async () =>
        {
            while (await channel.BasicGetAsync(queue, autoAck: true) is { } message) messages.Add(message);
            return messages.Count >= bodies.Length;
        }, $"{queue} has {bodies.Length} messages");
        Assert.Equal(bodies, messages.Select(BodyOf));
        return messages;
    }
}
