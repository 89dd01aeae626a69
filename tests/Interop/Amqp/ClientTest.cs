using System.Text;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;

namespace ActorBroker.Tests.Interop.Amqp;

/// <summary>A test with two connections of RabbitMQ.Client, each with a channel in its default settings.</summary>
public abstract class ClientTest(AmqpBroker broker) : IClassFixture<AmqpBroker>, IAsyncLifetime
{
    private readonly List<IConnection> _connections = [];

    protected AmqpBroker Broker => broker;

    protected IChannel Sender { get; private set; } = null!; // InitializeAsync sets it before each test.

    protected IChannel Receiver { get; private set; } = null!; // InitializeAsync sets it before each test.

    public async Task InitializeAsync() => (Sender, Receiver) = (await ConnectAsync(), await ConnectAsync());

    public async Task DisposeAsync()
    {
        foreach (var connection in _connections) await connection.DisposeAsync();
    }

    protected async Task<IChannel> ConnectAsync(bool confirms = false)
    {
        _connections.Add(await broker.ConnectAsync());
        return await _connections[^1].CreateChannelAsync(new(confirms, confirms));
    }

    protected async Task<string> DurableQueueAsync(Dictionary<string, object?>? arguments = null) =>
        await Sender.QueueDeclareAsync(AmqpBroker.NewName("queue"), durable: true, exclusive: false, autoDelete: false, arguments);

    protected async Task<string> ExchangeAsync(string type, Dictionary<string, object?>? arguments = null)
    {
        var name = AmqpBroker.NewName("exchange");
        await Sender.ExchangeDeclareAsync(name, type, arguments: arguments);
        return name;
    }
}

/// <summary>A delivery whose body is text.</summary>
internal sealed record Received(string Body, string Key, ulong Tag, bool IsRedelivered, IReadOnlyBasicProperties Properties)
{
    public string Header(string name) => Encoding.UTF8.GetString((byte[])Properties.Headers![name]!);
}

/// <summary>Short forms of the client's methods, for bodies that are text.</summary>
internal static class TextMessages
{
    public static async Task PublishAsync(this IChannel channel, string exchange, string key, string body, BasicProperties? with = null) =>
        await channel.BasicPublishAsync(exchange, key, mandatory: false, with ?? new(), Encoding.UTF8.GetBytes(body));

    public static async Task<Inbox<Received>> ConsumeAsync(this IChannel channel, string queue, bool autoAck = true)
    {
        var inbox = new Inbox<Received>();
        var consumer = new AsyncEventingBasicConsumer(channel);
        consumer.ReceivedAsync += (_, e) =>
            inbox.AddAsync(new(Encoding.UTF8.GetString(e.Body.Span), e.RoutingKey, e.DeliveryTag, e.Redelivered, e.BasicProperties));
        await channel.BasicConsumeAsync(queue, autoAck, consumer);
        return inbox;
    }

    public static async Task ExpectAsync(this Inbox<Received> inbox, params string[] bodies) =>
        Assert.Equal(bodies, (await inbox.NextAsync(bodies.Length)).Select(message => message.Body));

    public static async Task<bool> HasQueueAsync(this IConnection connection, string queue)
    {
        await using var channel = await connection.CreateChannelAsync();
        try
        {
            await channel.QueueDeclarePassiveAsync(queue);
            return true;
        }
        catch (OperationInterruptedException e) when (e.ShutdownReason?.ReplyCode == Constants.NotFound)
        {
            return false;
        }
    }
}
