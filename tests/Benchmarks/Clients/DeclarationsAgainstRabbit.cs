using System.Diagnostics;
using ActorBroker.Tests.Benchmarks.Cluster;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;
using RabbitMQ.Client;

namespace ActorBroker.Tests.Benchmarks.Clients;

/// <summary>Declares and deletes queues, and restarts a broker that has many. Each broker is a single node in its default settings, so
/// RabbitMQ's queues are classic queues.</summary>
internal static class DeclarationsAgainstRabbit
{
    private const int Connections = 50;
    private const int QueuesPerConnection = 100;
    private const int Rounds = 3;

    public static async Task RunAsync(TextWriter output, int durableQueues)
    {
        // The durable queues come first, because ext4 creates files slowly for a while after the other part has deleted thousands.
        await CompareDurableAsync(output, durableQueues);
        await CompareExclusiveAsync(output);
    }

    private static async Task CompareDurableAsync(TextWriter output, int queues)
    {
        var ours = new Uri($"amqp://127.0.0.1:{Ports.Free(1)}");
        using var rabbit = await RabbitServer.StartAsync();
        using var broker = StartBroker(ours);
        output.WriteLine($"{queues} durable queues, from one connection");
        output.WriteLine($"  ActorBroker {await DurableAsync(ours, queues, broker.StopAsync, () => Task.Run(broker.Start))}");
        output.WriteLine($"  RabbitMQ    {await DurableAsync(rabbit.Uri, queues, rabbit.StopNodeAsync, rabbit.StartNodeAsync)}");
    }

    private static async Task CompareExclusiveAsync(TextWriter output)
    {
        var ours = new Uri($"amqp://127.0.0.1:{Ports.Free(1)}");
        using var rabbit = await RabbitServer.StartAsync();
        using var broker = StartBroker(ours);
        await new Pairs(output, Rounds, "RabbitMQ").RunAsync(
            $"exclusive queues, declared and deleted by {Connections} connections", "queues/s", aim: 1,
            () => ExclusiveAsync(ours), () => ExclusiveAsync(rabbit.Uri));
    }

    private static ServerProcess StartBroker(Uri amqp) =>
        ServerProcess.Broker($"listeners=PLAINTEXT://127.0.0.1:0,AMQP://{amqp.Authority}");

    private static async Task<Sample> ExclusiveAsync(Uri broker)
    {
        var elapsed = await TimeAsync(() =>
            Task.WhenAll(Enumerable.Range(0, Connections).Select(_ => WithChannelAsync(broker, ChurnAsync))));
        return new(Connections * QueuesPerConnection / elapsed);

        static async Task ChurnAsync(IChannel channel)
        {
            for (var i = 0; i < QueuesPerConnection; i++) await channel.QueueDeleteAsync(await channel.QueueDeclareAsync());
        }
    }

    /// <summary>A start ends when every queue has reported its length.</summary>
    private static async Task<string> DurableAsync(Uri broker, int queues, Func<Task> stop, Func<Task> start)
    {
        var declared = await TimeAsync(() => WithChannelAsync(broker, DeclareAllAsync));
        var stopped = await TimeAsync(stop);
        var started = await TimeAsync(start) + await TimeAsync(() => WithChannelAsync(broker, CountAllAsync));
        return FormattableString.Invariant($"declare {declared:0.0} s, stop {stopped:0.0} s, start {started:0.0} s");

        async Task DeclareAllAsync(IChannel channel)
        {
            for (var i = 0; i < queues; i++) await channel.QueueDeclareAsync($"q{i}", durable: true, exclusive: false, autoDelete: false);
        }

        async Task CountAllAsync(IChannel channel)
        {
            for (var i = 0; i < queues; i++) await channel.MessageCountAsync($"q{i}");
        }
    }

    private static async Task WithChannelAsync(Uri broker, Func<IChannel, Task> work)
    {
        // Automatic recovery would record each queue in the client.
        await using var connection = await new ConnectionFactory { Uri = broker, AutomaticRecoveryEnabled = false }.CreateConnectionAsync();
        await work(await connection.CreateChannelAsync());
        await connection.CloseAsync();
    }

    /// <returns>The duration in seconds.</returns>
    private static async Task<double> TimeAsync(Func<Task> work)
    {
        var started = Stopwatch.GetTimestamp();
        await work();
        return Stopwatch.GetElapsedTime(started).TotalSeconds;
    }
}
