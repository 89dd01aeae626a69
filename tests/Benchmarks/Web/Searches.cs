using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Benchmarks.Cluster;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Web;

/// <summary>How fast the dashboard searches, and what that does to the latency of a producer beside it.</summary>
internal static class Searches
{
    private const int Partitions = 3;
    private const int Batches = 30_000;
    private const int Samples = 5_000;

    /// <summary>No record matches, so each search reads everything.</summary>
    private static readonly (string Name, string Query)[] Kinds =
    [
        ("text", "text=missing"), ("JSON path", "text=missing&match=equals&path=$.customer.id"), ("regex", "text=miss(ing|ed)&match=regex"),
    ];

    public static async Task RunAsync(TextWriter output, int rounds)
    {
        var port = LocalCluster.FreePorts(1);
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

        output.WriteLine("a search of 1 KB JSON records, beside a producer that sends one record each millisecond");
        foreach (var (name, query) in Kinds)
        {
            await WithSearchAsync(query); // The first search compiles its code.
            var ratios = new double[rounds];
            var rates = new double[rounds];
            var before = P99Microseconds();
            for (var i = 0; i < rounds; i++)
            {
                (var beside, rates[i]) = await WithSearchAsync(query);
                var after = P99Microseconds();
                // Compared with the runs before and after it, because the speed of a shared machine changes.
                ratios[i] = beside * 2 / (before + after);
                output.WriteLine(Text($"  {name}: {rates[i]:0} MB/s, p99 {beside:0} us; without a search {before:0} and {after:0} us"));
                before = after;
            }
            output.WriteLine(Text($"{name}: {new Spread(rates)} MB/s, ratio of the p99 {new Spread(ratios)}, aim 1.2"));
        }

        async Task<(double P99, double Megabytes)> WithSearchAsync(string query)
        {
            using var closing = new CancellationTokenSource();
            var started = Stopwatch.GetTimestamp();
            var searching = browser.SearchAsync($"topic=orders&{query}", closing.Token);
            var p99 = P99Microseconds();
            await closing.CancelAsync();
            return (p99, await searching / 1e6 / Stopwatch.GetElapsedTime(started).TotalSeconds);
        }

        double P99Microseconds()
        {
            var times = new double[Samples];
            for (var i = 0; i < Samples; i++)
            {
                Thread.Sleep(1); // This sets the producer's rate.
                var sent = Stopwatch.GetTimestamp();
                socket.Send(probe);
                socket.Receive();
                times[i] = Stopwatch.GetElapsedTime(sent).TotalMicroseconds;
            }
            Array.Sort(times);
            return times[Samples * 99 / 100];
        }
    }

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
