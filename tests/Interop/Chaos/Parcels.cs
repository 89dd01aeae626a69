using System.Collections.Concurrent;
using System.Net;
using System.Text;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;

namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>An AMQP client at each broker publishes with confirms to an exchange with two durable queues, and consumes, during all faults.
/// Each confirmed message must arrive from both queues.</summary>
/// <remarks>The clients accept the messages of one queue at once, or reject them and accept the dead letters. The other queue has no
/// consumer until the end, so its messages must survive all later faults.</remarks>
internal sealed class Parcels : IAsyncDisposable
{
    private const string Exchange = "parcels", Live = "parcels-live", Rejected = "parcels-rejected", Stored = "parcels-stored";
    private const int Burst = 3;

    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(200);

    private readonly IPEndPoint[] _brokers;
    private readonly CancellationTokenSource _ends = new();
    private readonly ConcurrentDictionary<string, bool> _confirmed = [], _live = [], _stored = [];
    private readonly Task _work;
    private int _sent;

    private Parcels(IPEndPoint[] brokers)
    {
        _brokers = brokers;
        _work = Task.WhenAll(brokers.Select(WorkAsync));
    }

    public static async Task<Parcels> StartAsync(IPEndPoint[] brokers)
    {
        await using var connection = await ConnectAsync(brokers[0]);
        var channel = await connection.CreateChannelAsync();
        var deadLetters = new Dictionary<string, object?> { ["x-dead-letter-exchange"] = "", ["x-dead-letter-routing-key"] = Rejected };
        await channel.ExchangeDeclareAsync(Exchange, ExchangeType.Fanout, durable: true);
        foreach (var queue in new[] { Live, Rejected, Stored })
        {
            await channel.QueueDeclareAsync(queue, durable: true, exclusive: false, autoDelete: false, queue == Live ? deadLetters : null);
            if (queue != Rejected) await channel.QueueBindAsync(queue, Exchange, "");
        }
        return new(brokers);
    }

    /// <summary>Checks that the clients still work, ends them, and reads the stored messages. All brokers must run.</summary>
    /// <returns>The number of confirmed messages.</returns>
    public async Task<int> CheckAsync()
    {
        var before = _confirmed.Keys.ToHashSet();
        foreach (var broker in _brokers)
            await UntilAsync(() => _confirmed.Keys.Except(before).Any(parcel => parcel.StartsWith($"{broker} ", StringComparison.Ordinal)));
        var confirmed = _confirmed.Keys;
        await UntilArrivedAsync(confirmed, _live, Live);
        await DisposeAsync();

        await using var connection = await ConnectAsync(_brokers[0]);
        await ConsumeAsync(await connection.CreateChannelAsync(), Stored, _stored);
        await UntilArrivedAsync(confirmed, _stored, Stored);
        return confirmed.Count;
    }

    public async ValueTask DisposeAsync()
    {
        await _ends.CancelAsync();
        await _work;
    }

    private async Task WorkAsync(IPEndPoint broker)
    {
        while (!_ends.IsCancellationRequested)
        {
            try
            {
                await using var connection = await ConnectAsync(broker);
                var channel = await connection.CreateChannelAsync(new(true, publisherConfirmationTrackingEnabled: true));
                await ConsumeAsync(channel, Live, _live);
                await ConsumeAsync(channel, Rejected, _live);
                while (true)
                {
                    await Task.WhenAll(Enumerable.Range(0, Burst).Select(_ => PublishAsync(channel, broker)));
                    await Task.Delay(_interval, _ends.Token);
                }
            }
            catch (Exception e) when (e is RabbitMQClientException or IOException or OperationCanceledException or ObjectDisposedException)
            {
                await Task.Delay(_interval);
            }
        }
    }

    private async Task PublishAsync(IChannel channel, IPEndPoint broker)
    {
        var parcel = $"{broker} {Interlocked.Increment(ref _sent)}";
        await channel.BasicPublishAsync(Exchange, "", Encoding.UTF8.GetBytes(parcel), _ends.Token);
        _confirmed[parcel] = true;
    }

    private static async Task ConsumeAsync(IChannel channel, string queue, ConcurrentDictionary<string, bool> accepted)
    {
        var consumer = new AsyncEventingBasicConsumer(channel);
        consumer.ReceivedAsync += (_, delivery) =>
        {
            var parcel = Encoding.UTF8.GetString(delivery.Body.Span);
            var tag = delivery.DeliveryTag;
            if (queue == Live && tag % 5 == 0) return channel.BasicRejectAsync(tag, requeue: tag % 10 == 0).AsTask();
            accepted[parcel] = true;
            return channel.BasicAckAsync(tag, multiple: false).AsTask();
        };
        await channel.BasicQosAsync(0, prefetchCount: 50, global: false);
        await channel.BasicConsumeAsync(queue, autoAck: false, consumer);
    }

    private static Task UntilArrivedAsync(ICollection<string> confirmed, ConcurrentDictionary<string, bool> accepted, string queue) =>
        UntilAsync(
            () => confirmed.All(accepted.ContainsKey),
            () => $"{queue} has not delivered these confirmed messages: {string.Join(", ", confirmed.Except(accepted.Keys).Take(20))}");

    private static Task<IConnection> ConnectAsync(IPEndPoint broker) =>
        new ConnectionFactory { Uri = new($"amqp://{broker}"), AutomaticRecoveryEnabled = false }.CreateConnectionAsync();
}
