using System.Diagnostics;
using ActorBroker.Messages;
using ActorBroker.Tests.Benchmarks.Cluster;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker.Tests.Benchmarks.Clients;

/// <summary>Records of 100 B through the gateway, from and to a program with stock Akka.Remote in its default settings.</summary>
internal static class ThroughGateway
{
    private const int Single = 200_000, Batched = 2_000_000, Asks = 5000;
    private const int PerBatch = 500, Credit = 2000;

    private static readonly NewRecord Record = new(null, new byte[100]);
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(5);

    public static async Task RunAsync(TextWriter output, int rounds)
    {
        var port = Ports.Free(1);
        using var broker = ServerProcess.Broker(
            "num.partitions=1", "group.share.auto.offset.reset=earliest", $"listeners=PLAINTEXT://127.0.0.1:0,AKKA://127.0.0.1:{port}");
        using var system = ActorSystem.Create("bench", ConfigurationFactory.ParseString(
            "akka { loglevel = OFF, stdout-loglevel = OFF, "
            + "actor.provider = remote, remote.dot-netty.tcp { hostname = localhost, port = 0 } }")
            .WithFallback(GatewaySerializer.Config));
        var gateway = await system.ActorSelection($"akka.tcp://actorbroker@127.0.0.1:{port}/user/gateway").ResolveOne(MaxWait);
        var batch = Enumerable.Repeat(Record, PerBatch).ToArray();
        (string Name, int Records, Func<int, Task> Run)[] ways =
        [
            ("Produce, one record, one Ask at a time", Asks, round => ProduceAsync(gateway, $"ask-{round}", [Record], Asks, window: 1)),
            ("Produce, one record, 1,000 Asks at a time", Single, round => ProduceAsync(gateway, $"one-{round}", [Record], Single, 1000)),
            ($"Produce, {PerBatch} records, 8 Asks at a time", Batched,
                round => ProduceAsync(gateway, $"many-{round}", batch, Batched / PerBatch, window: 8)),
            ("Fetch", Batched, round => FetchAsync(gateway, $"many-{round}")),
            ("Subscribe, each record confirmed", Single,
                round => ReadAsync(
                    system, gateway, new Subscribe($"one-{round}", $"g-{round}") { Credit = Credit, StartAt = StartAt.Earliest })),
            ("SubscribeShared, each record confirmed", Single,
                round => ReadAsync(system, gateway, new SubscribeShared($"one-{round}", $"s-{round}") { Credit = Credit })),
        ];
        output.WriteLine("records of 100 B through the gateway: thousands in a second; the broker's processor seconds for a million");
        foreach (var (name, records, run) in ways)
        {
            var results = new List<(double Rate, double Cpu)>();
            for (var round = 0; round <= rounds; round++) // The first round warms up.
            {
                var cpu = broker.CpuSeconds;
                var started = Stopwatch.GetTimestamp();
                await run(round);
                if (round > 0)
                    results.Add((records / Stopwatch.GetElapsedTime(started).TotalMilliseconds, (broker.CpuSeconds - cpu) * 1e6 / records));
            }
            output.WriteLine(
                $"  {name,-45} {new Spread(results.Select(each => each.Rate))}   {new Spread(results.Select(each => each.Cpu))}");
        }
    }

    private static Task ProduceAsync(IActorRef gateway, string topic, NewRecord[] records, int requests, int window) => Task.WhenAll(
        Enumerable.Range(0, window).Select(async _ =>
        {
            for (var i = 0; i < requests / window; i++) await gateway.Ask<Produced>(new Produce(topic, records), MaxWait);
        }));

    private static async Task FetchAsync(IActorRef gateway, string topic)
    {
        for (var next = 0L; next < Batched;) next = (await gateway.Ask<Fetched>(new Fetch(topic, 0, next), MaxWait)).NextOffset;
    }

    private static async Task ReadAsync(ActorSystem system, IActorRef gateway, SubscribeRequest request)
    {
        var done = new TaskCompletionSource<Guid>(TaskCreationOptions.RunContinuationsAsynchronously);
        gateway.Tell(request, system.ActorOf(Props.Create(() => new Reader(done))));
        await gateway.Ask<Committed>(new Commit(await done.Task.WaitAsync(MaxWait)), MaxWait);
        gateway.Tell(new Unsubscribe(await done.Task));
    }

    private sealed class Reader : ReceiveActor
    {
        public Reader(TaskCompletionSource<Guid> done)
        {
            Receive<Delivery>(delivery =>
            {
                Sender.Tell(delivery.Confirm());
                if (delivery.Number == Single - 1) done.SetResult(delivery.Subscription);
            });
            Receive<Response>(_ => { });
            ReceiveAny(other => done.TrySetException(new InvalidOperationException($"{other}")));
        }
    }
}
