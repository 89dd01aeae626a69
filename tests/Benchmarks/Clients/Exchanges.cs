using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Clients;

/// <summary>A fanout exchange with three topics: how many records it copies, and how long a single one needs from the producer to a
/// consumer.</summary>
internal static class Exchanges
{
    private const int Records = 1_000_000;
    private const int Pings = 1000;

    /// <summary>That of <see cref="OurProducer.OverTcp"/>.</summary>
    private const string Exchange = "tcp";

    private static readonly string[] Bound = ["a", "b", "c"];

    public static async Task RunAsync(TextWriter output, int rounds)
    {
        using var broker = ServerProcess.Broker("num.partitions=1");
        await using var client = await ActorBrokerClient.ConnectAsync($"kafka://127.0.0.1:{broker.Port}");
        foreach (var topic in (string[])["direct", .. Bound]) await PingAsync(client, topic, topic, 1);
        await using var producer = OurProducer.OverTcp(broker.Port);
        await producer.SendAllAsync(new byte[100], Records);

        output.WriteLine($"{Records} records of 100 B to {Bound.Length} topics, each with a consumer");
        var first = await RouteAsync(broker, client, Records + 1, () => BindAsync(broker.Port));
        output.WriteLine($"  a new broker, a backlog: {first.Rate:N0} records/s, {first.CpuSeconds:F1} s CPU");
        var later = new Sample[rounds];
        for (var round = 0; round < rounds; round++)
            later[round] = await RouteAsync(broker, client, Records, () => producer.SendAllAsync(new byte[100], Records));
        output.WriteLine(
            $"  then, with the producer: {new Spread(later.Select(each => each.Rate))} records/s, "
            + $"{new Spread(later.Select(each => each.CpuSeconds))} s CPU");

        output.WriteLine($"producer to consumer without an exchange: {await PingAsync(client, "direct", "direct", Pings)}");
        output.WriteLine($"producer to consumer by the exchange:     {await PingAsync(client, Exchange, Bound[2], Pings)}");
    }

    private static async Task BindAsync(int port)
    {
        await using var admin = new KafkaClient(new([new("127.0.0.1", port)]));
        // The producer has auto-created the topic, which the exchange adopts with its backlog.
        await new ExchangeAdmin(admin).CreateAsync(
            new(new() { Name = Exchange }, ExchangeType.Fanout, Alternate: null, [.. Bound.Select(topic => new Binding(topic))]),
            CancellationToken.None);
    }

    /// <summary>Measures until each bound topic's consumer has read this many records after its committed offset.</summary>
    private static async Task<Sample> RouteAsync(ServerProcess broker, ActorBrokerClient client, int count, Func<Task> cause)
    {
        var cpu = broker.CpuSeconds;
        var started = Stopwatch.GetTimestamp();
        await Task.WhenAll([Task.Run(cause), .. Bound.Select(topic => ReadAsync(client, topic, count))]);
        return new(Records / Stopwatch.GetElapsedTime(started).TotalSeconds, broker.CpuSeconds - cpu);
    }

    private static async Task ReadAsync(ActorBrokerClient client, string topic, int count)
    {
        await using var consumer = client.CreateConsumer<byte[]>($"all-{topic}", options => options with
        {
            OffsetReset = OffsetReset.Earliest,
            IsolationLevel = IsolationLevel.ReadCommitted,
        });
        consumer.Subscribe(topic);
        await foreach (var batch in consumer.ReadBatchesAsync())
            if ((count -= batch.Count) <= 0) break;
        await consumer.CommitAsync();
    }

    /// <returns>Median, 99th percentile and highest time.</returns>
    private static async Task<string> PingAsync(ActorBrokerClient client, string to, string from, int count)
    {
        var producer = client.CreateProducer<byte[]>();
        await using var consumer = client.CreateConsumer<byte[]>($"pings-{to}-{from}-{count}", options => options with
        {
            OffsetReset = OffsetReset.Earliest,
            IsolationLevel = IsolationLevel.ReadCommitted,
        });
        var id = Guid.NewGuid().ToByteArray();
        await producer.SendAsync(new(to, null, id));
        consumer.Subscribe(from);
        var times = new List<double>();
        var started = 0L;
        await foreach (var record in consumer.ReadAsync())
        {
            if (!record.Value!.AsSpan().SequenceEqual(id)) continue;
            if (started != 0) times.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
            if (times.Count == count) break;
            started = Stopwatch.GetTimestamp();
            await producer.SendAsync(new(to, null, id));
        }
        times.Sort();
        return $"{times[count / 2]:F1} ms, p99 {times[count * 99 / 100]:F1} ms, highest {times[^1]:F1} ms";
    }
}
