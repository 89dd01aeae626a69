using System.Diagnostics;
using System.Globalization;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Clients;

/// <summary>Our client over each transport against Confluent.Kafka, in turn: the same records to the same broker, with acks=all and
/// idempotence. Only the embedded broker is another one, in this process.</summary>
internal static class Producers
{
    private const int PerSecond = 5000;
    private const int Timed = 15_000;
    private const int WarmUp = 5000;

    /// <summary>Keeps the disk free.</summary>
    internal static readonly string[] Retention =
        ["log.retention.check.interval.ms=1000", "log.retention.bytes=536870912", "log.segment.delete.delay.ms=0"];

    public static async Task RunAsync(TextWriter output, int rounds)
    {
        using var broker = ServerProcess.Broker(Retention);
        var folder = Directory.CreateTempSubdirectory("actorbroker-bench-");
        try
        {
            await using var embedded = await EmbeddedBroker.StartAsync(new()
            {
                DataDirectory = folder.FullName,
                Configs = Retention.Select(line => line.Split('=')).ToDictionary(pair => pair[0], pair => (string?)pair[1]),
            });
            await RunAsync(output, rounds, broker, embedded);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task RunAsync(TextWriter output, int rounds, ServerProcess broker, EmbeddedBroker embedded)
    {
        await using var tcp = OurProducer.OverTcp(broker.Port);
        await using var inProcess = OurProducer.InProcess(embedded);
        using var confluent = new ConfluentProducer(broker.Port);
        IProducer[] producers = [confluent, tcp, inProcess];

        // First, while the logs are small, so that the broker deletes no segments meanwhile.
        output.WriteLine($"{PerSecond} records/s of 100 B, open loop: microseconds until the acknowledgement, p50 and p99");
        await CompareAsync(output, rounds, producers, async producer =>
        {
            var latency = await LatencyAsync(producer);
            return [latency.At(0.5), latency.At(0.99)];
        });
        foreach (var (bytes, records) in new[] { (100, 3_000_000), (1000, 1_000_000) })
        {
            output.WriteLine(
                $"records of {bytes} B: thousands in a second; processor seconds for a million, of the client and of the broker");
            await CompareAsync(output, rounds, producers, async producer =>
            {
                var cpu = Environment.CpuUsage.TotalTime;
                var brokerCpu = broker.CpuSeconds;
                var started = Stopwatch.GetTimestamp();
                await producer.SendAllAsync(new byte[bytes], records);
                var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
                return [
                    records / seconds / 1000,
                    (Environment.CpuUsage.TotalTime - cpu).TotalSeconds * 1e6 / records,
                    (broker.CpuSeconds - brokerCpu) * 1e6 / records,
                ];
            });
        }
    }

    private static async Task CompareAsync(TextWriter output, int rounds, IProducer[] producers, Func<IProducer, Task<double[]>> measure)
    {
        var results = producers.ToDictionary(producer => producer, _ => new List<double[]>());
        foreach (var producer in producers) await measure(producer);
        for (var round = 0; round < rounds; round++)
            foreach (var producer in producers) results[producer].Add(await measure(producer));
        foreach (var (producer, measured) in results)
        {
            var columns = Enumerable.Range(0, measured[0].Length).Select(n => new Spread(measured.Select(values => values[n])).ToString());
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"  {producer,-30} {string.Join("   ", columns)}"));
        }
    }

    private static async Task<Percentiles> LatencyAsync(IProducer producer)
    {
        var value = new byte[100];
        var due = new long[Timed + WarmUp];
        var done = new Task<long>[due.Length];
        await Latency.OnThread(() => Latency.SendOnTime(due, PerSecond, i => done[i] = TimedAsync(producer, value)));
        var arrived = await Task.WhenAll(done);
        return new([.. Enumerable.Zip(due, arrived).Skip(WarmUp).Select(pair => (pair.Second - pair.First) * 1e6 / Stopwatch.Frequency)]);
    }

    private static async Task<long> TimedAsync(IProducer producer, byte[] value)
    {
        await producer.SendAsync(value);
        return Stopwatch.GetTimestamp();
    }
}

/// <summary>A producer under test.</summary>
internal interface IProducer
{
    /// <summary>Sends as fast as possible, and returns when all records are acknowledged.</summary>
    Task SendAllAsync(byte[] value, int records);

    /// <summary>Sends a record and returns when it is acknowledged.</summary>
    Task SendAsync(byte[] value);
}
