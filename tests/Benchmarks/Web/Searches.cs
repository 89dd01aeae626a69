using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Benchmarks.Cluster;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;
using Confluent.Kafka;

namespace ActorBroker.Tests.Benchmarks.Web;

/// <summary>How fast the dashboard searches, and what that does to the latency of a producer beside it.</summary>
internal static class Searches
{
    private const int Partitions = 3;
    private const int Batches = 30_000;
    private const int Samples = 3_000;

    /// <summary>No record matches, so each search reads everything.</summary>
    private static readonly (string Name, string Query)[] Kinds =
    [
        ("text", "text=missing"), ("JSON path", "text=missing&match=equals&path=$.customer.id"), ("regex", "text=miss(ing|ed)&match=regex"),
    ];

    public static async Task RunAsync(TextWriter output, int rounds)
    {
        var port = Ports.Free(1);
        using var broker = ServerProcess.WithDashboard(port);
        using var socket = new FrameSocket(broker.Port);
        KafkaFrames.CreateTopic(socket, "orders", Partitions);
        KafkaFrames.CreateTopic(socket, "live", 1);
        byte[][] frames = [.. Enumerable.Range(0, Partitions).Select(partition => KafkaFrames.Produce("orders", partition, Orders()))];
        await PipelinedLoad.RunAsync(broker.Port, frames, Batches / Partitions, window: 5, ProduceAgainstSocketToFile.Check);
        using (var sync = Process.Start("sync")) await sync.WaitForExitAsync(); // The writeback would disturb the first rounds.
        using var browser = new Browser(port);
        await browser.WaitAsync();
        var probe = KafkaFrames.Produce("live", 0, batchBytes: 1_000);
        using var stock = new ProducerBuilder<Null, byte[]>(new ProducerConfig { BootstrapServers = $"127.0.0.1:{broker.Port}" }).Build();
        (string Name, Func<double> P99)[] producers =
            [("Confluent.Kafka with default settings", () => P99Of(stock)), ("a raw socket", () => P99Of(socket, probe))];

        output.WriteLine("a search of 1 KB JSON records, beside a producer that sends one record each millisecond");
        foreach (var (producer, p99) in producers)
            foreach (var (name, query) in Kinds)
            {
                await WithSearchAsync(query, p99); // The first search compiles its code.
                var ratios = new double[rounds];
                var rates = new double[rounds];
                var before = p99();
                for (var i = 0; i < rounds; i++)
                {
                    (var beside, rates[i]) = await WithSearchAsync(query, p99);
                    var after = p99();
                    // Compared with the runs before and after it, because the speed of a shared machine changes.
                    ratios[i] = beside * 2 / (before + after);
                    output.WriteLine(Text($"  {rates[i]:0} MB/s, p99 {beside:0} us; without a search {before:0} and {after:0} us"));
                    before = after;
                }
                output.WriteLine(Text($"{name}, {producer}: {new Spread(rates)} MB/s, ratio of the p99 {new Spread(ratios)}, aim 1.2"));
            }

        async Task<(double P99, double Megabytes)> WithSearchAsync(string query, Func<double> measure)
        {
            using var closing = new CancellationTokenSource();
            var started = Stopwatch.GetTimestamp();
            var searching = browser.SearchAsync($"topic=orders&{query}", closing.Token);
            var p99 = measure();
            await closing.CancelAsync();
            return (p99, await searching / 1e6 / Stopwatch.GetElapsedTime(started).TotalSeconds);
        }
    }

    /// <summary>The worst case: no batching hides a delay, and the p99 is a fraction of a millisecond.</summary>
    private static double P99Of(FrameSocket socket, byte[] request)
    {
        var microseconds = new double[Samples];
        for (var i = 0; i < Samples; i++)
        {
            Thread.Sleep(1); // This sets the producer's rate.
            var sent = Stopwatch.GetTimestamp();
            socket.Send(request);
            socket.Receive();
            microseconds[i] = Stopwatch.GetElapsedTime(sent).TotalMicroseconds;
        }
        return P99Of(microseconds);
    }

    /// <summary>The times include the default <c>linger.ms</c> of 5 ms.</summary>
    private static double P99Of(IProducer<Null, byte[]> producer)
    {
        var microseconds = new double[Samples];
        var value = new byte[1_000];
        foreach (var i in Enumerable.Range(0, Samples))
        {
            Thread.Sleep(1); // This sets the producer's rate.
            var sent = Stopwatch.GetTimestamp();
            producer.Produce("live", new() { Value = value }, report =>
                microseconds[i] = report.Error.IsError ? double.PositiveInfinity : Stopwatch.GetElapsedTime(sent).TotalMicroseconds);
        }
        producer.Flush();
        return P99Of(microseconds);
    }

    private static double P99Of(double[] times) => times.Order().ElementAt(times.Length * 99 / 100);

    /// <summary>A batch of 16 KB, which is the default size of Kafka's producer.</summary>
    private static byte[] Orders()
    {
        using var batch = new RecordBatchBuilder();
        var lines = string.Join(',', Enumerable.Range(0, 18).Select(i => $$"""{"sku":"item-{{i:D6}}","quantity":{{i}},"price":"19.90"}"""));
        for (var i = 0; i < 16; i++)
        {
            var value = Encoding.UTF8.GetBytes($$"""{"id":{{i}},"lines":[{{lines}}],"customer":{"id":"c-{{i}}","country":"DE"} }""");
            batch.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), default, value);
        }
        return batch.Build();
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
