using System.Text;
using System.Threading.Channels;
using ActorBroker.Amqp;
using ActorBroker.Tests.Broker.Hosting;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace ActorBroker.Tests.Broker.Queues;

/// <summary>One channel of RabbitMQ's client, by default with confirms. It does not reconnect, so a test notices a closed
/// connection.</summary>
internal sealed class QueueUser(IConnection connection, IChannel channel) : IAsyncDisposable
{
    private readonly Channel<Received> _received = System.Threading.Channels.Channel.CreateUnbounded<Received>();
    private volatile bool _isBlocked;

    public sealed record Received(string Body, ulong Tag, bool IsRedelivered, string? ReplyTo);

    public IChannel Channel => channel;

    public bool IsBlocked => _isBlocked;

    public static async Task<QueueUser> ConnectAsync(EmbeddedBroker broker, bool confirms = true)
    {
        var connection = await new ConnectionFactory
        {
            Uri = broker.AmqpUri(),
            AutomaticRecoveryEnabled = false,
            ContinuationTimeout = BrokerCluster.MaxWait,
        }.CreateConnectionAsync();
        var user = new QueueUser(connection, await connection.CreateChannelAsync(new(confirms, confirms)));
        connection.ConnectionBlockedAsync += (_, _) => Task.FromResult(user._isBlocked = true);
        connection.ConnectionUnblockedAsync += (_, _) => Task.FromResult(user._isBlocked = false);
        return user;
    }

    public static string[] Numbers(int count) => [.. Enumerable.Range(0, count).Select(number => $"{number}")];

    public Task DeclareAsync(string queue, params (string Key, object? Value)[] arguments) =>
        channel.QueueDeclareAsync(queue, durable: true, exclusive: false, autoDelete: false, arguments.ToDictionary());

    public async Task PublishAsync(string queue, params string[] bodies)
    {
        foreach (var body in bodies)
            await channel.BasicPublishAsync("", queue, mandatory: true, Encoding.UTF8.GetBytes(body)).AsTask()
                .WaitAsync(BrokerCluster.MaxWait);
    }

    public Task PublishAsync(string queue, string body, byte priority) =>
        channel.BasicPublishAsync("", queue, mandatory: true, new BasicProperties { Priority = priority }, Encoding.UTF8.GetBytes(body))
            .AsTask().WaitAsync(BrokerCluster.MaxWait);

    /// <summary>Ends the connection without closing the channel first.</summary>
    public Task DropAsync() => connection.AbortAsync();

    public async Task<AsyncEventingBasicConsumer> ConsumeAsync(string queue, bool autoAck = false)
    {
        var consumer = new AsyncEventingBasicConsumer(channel);
        consumer.ReceivedAsync += (_, e) => _received.Writer
            .WriteAsync(new(Encoding.UTF8.GetString(e.Body.Span), e.DeliveryTag, e.Redelivered, e.BasicProperties.ReplyTo)).AsTask();
        await channel.BasicConsumeAsync(queue, autoAck, consumer);
        return consumer;
    }

    public async Task<List<Received>> ReceiveAsync(int count)
    {
        using var timeout = new CancellationTokenSource(BrokerCluster.MaxWait);
        List<Received> all = [];
        while (all.Count < count) all.Add(await _received.Reader.ReadAsync(timeout.Token));
        return all;
    }

    /// <summary>Takes all messages that the queue has now.</summary>
    public async Task<string[]> DrainAsync(string queue)
    {
        List<string> bodies = [];
        while (await channel.BasicGetAsync(queue, autoAck: true) is { } got) bodies.Add(Encoding.UTF8.GetString(got.Body.Span));
        return [.. bodies];
    }

    public async ValueTask DisposeAsync()
    {
        await channel.AbortAsync();
        await connection.DisposeAsync();
    }
}
