using System.Diagnostics;
using ActorBroker.Tests.Benchmarks.Cluster;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace ActorBroker.Tests.Benchmarks.Clients;

/// <summary>A publisher and a consumer of RabbitMQ.Client at a durable queue, against a quorum queue of RabbitMQ. Each broker runs in its
/// default settings, on one node and on three, and flushes a message before it confirms it.</summary>
internal static class AgainstRabbit
{
    private const int Window = 2000, PerSecond = 1000, WarmUp = 1000, Measured = 5000;

    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(5);
    private static readonly BasicProperties _persistent = new() { Persistent = true };

    public static async Task RunAsync(TextWriter output, int rounds, int messages)
    {
        await OneNodeAsync(output, rounds, messages);
        await ThreeNodesAsync(output, rounds, messages);
    }

    private static async Task OneNodeAsync(TextWriter output, int rounds, int messages)
    {
        var ours = new Uri($"amqp://127.0.0.1:{Ports.Free(1)}");
        using var rabbit = await RabbitServer.StartAsync();
        using var broker = ServerProcess.Broker($"listeners=PLAINTEXT://127.0.0.1:0,AMQP://{ours.Authority}");
        output.WriteLine("One node");
        await CompareAsync(output, rounds, messages, ours, rabbit.Uri, aim: 5);
    }

    /// <summary>Each queue has three replicas, and the clients connect to the first node.</summary>
    private static async Task ThreeNodesAsync(TextWriter output, int rounds, int messages)
    {
        using var first = await RabbitServer.StartAsync();
        using var second = await first.AddNodeAsync();
        using var third = await first.AddNodeAsync();
        await using var cluster = await LocalCluster.StartAsync(3);
        output.WriteLine("Three nodes");
        await CompareAsync(output, rounds, messages, cluster.AmqpUri, first.Uri, aim: null);
    }

    private static async Task CompareAsync(TextWriter output, int rounds, int messages, Uri ours, Uri rabbit, double? aim)
    {
        foreach (var bytes in new[] { 100, 1000 })
        {
            await new Pairs(output, rounds, "RabbitMQ").RunAsync(
                $"messages of {bytes} B, confirmed and consumed", "messages/s", aim,
                () => RateAsync(ours, bytes, messages), () => RateAsync(rabbit, bytes, messages));
        }

        output.WriteLine($"from the planned sending to the consumer, at {PerSecond} messages/s of 1000 B");
        for (var round = 0; round < rounds; round++)
        {
            output.WriteLine($"  ActorBroker {await LatencyAsync(ours)}");
            output.WriteLine($"  RabbitMQ    {await LatencyAsync(rabbit)}");
        }
    }

    public static async Task<Sample> RateAsync(Uri broker, int bytes, int messages)
    {
        var elapsed = await TransferAsync(broker, bytes, new long[messages], ackEach: 100, async publish =>
        {
            for (var sent = 0; sent < messages; sent++) await publish();
        });
        return new(messages / elapsed.TotalSeconds);
    }

    public static async Task<Percentiles> LatencyAsync(Uri broker)
    {
        var due = new long[WarmUp + Measured];
        var arrived = new long[WarmUp + Measured];
        await TransferAsync(broker, 1000, arrived, ackEach: 1, publish =>
            Latency.OnThread(() => Latency.SendOnTime(due, PerSecond, _ => publish().Wait())));
        return new([.. due.Zip(arrived, Stopwatch.GetElapsedTime).Skip(WarmUp).Select(time => time.TotalMicroseconds)]);
    }

    /// <summary>Returns the time until all messages are confirmed and have arrived, through a new queue.</summary>
    /// <param name="arrived">Gets the time of each message's arrival.</param>
    /// <param name="send">Calls its argument once for each message.</param>
    private static async Task<TimeSpan> TransferAsync(Uri broker, int bytes, long[] arrived, int ackEach, Func<Func<Task>, Task> send)
    {
        var factory = new ConnectionFactory { Uri = broker };
        await using IConnection publishing = await factory.CreateConnectionAsync(), consuming = await factory.CreateConnectionAsync();
        var channel = await publishing.CreateChannelAsync(new(true, publisherConfirmationTrackingEnabled: false));
        var quorum = new Dictionary<string, object?> { ["x-queue-type"] = "quorum" };
        string queue = await channel.QueueDeclareAsync($"{Guid.NewGuid():N}", durable: true, exclusive: false, autoDelete: false, quorum);
        var consumed = await ConsumeAsync(await consuming.CreateChannelAsync(), queue, arrived, ackEach);

        // One queue confirms in order, so a counter replaces the client's tracking with its task for each message.
        using var room = new SemaphoreSlim(Window);
        var confirmed = 0UL;
        channel.BasicAcksAsync += (_, ack) =>
        {
            room.Release((int)(ack.DeliveryTag - confirmed));
            confirmed = ack.DeliveryTag;
            return Task.CompletedTask;
        };
        var body = new byte[bytes];
        var started = Stopwatch.GetTimestamp();
        await send(async () =>
        {
            await room.WaitAsync();
            await channel.BasicPublishAsync("", queue, mandatory: false, _persistent, body);
        }).WaitAsync(_timeout);
        await consumed.WaitAsync(_timeout);
        await UntilAsync(() => room.CurrentCount == Window);
        var elapsed = Stopwatch.GetElapsedTime(started);
        await channel.QueueDeleteAsync(queue);
        return elapsed;
    }

    /// <returns>A task that ends when all messages have arrived.</returns>
    private static async Task<Task> ConsumeAsync(IChannel channel, string queue, long[] arrived, int ackEach)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var consumer = new AsyncEventingBasicConsumer(channel);
        var count = 0;
        consumer.ReceivedAsync += async (_, delivery) =>
        {
            arrived[count++] = Stopwatch.GetTimestamp();
            if (count % ackEach == 0) await channel.BasicAckAsync(delivery.DeliveryTag, multiple: true);
            if (count == arrived.Length) done.SetResult();
        };
        await channel.BasicQosAsync(0, Window, global: false);
        await channel.BasicConsumeAsync(queue, autoAck: false, consumer);
        return done.Task;
    }
}
