using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Tests.Benchmarks.Sockets;
using ActorBroker.Tests.Support.StreamsProgram;

namespace ActorBroker.Tests.Benchmarks.Streams;

/// <summary>ActorBroker.Streams against Streamiz. The engines read the same partition of one broker in turn, exactly once and with
/// RocksDB, and each result is compared with a count of the input.</summary>
internal sealed class AgainstStreamiz(TextWriter output, ActorBrokerClient client, string servers)
{
    private const int WindowMs = 60_000;

    /// <summary>An engine stops after this time, because a slow engine would need many minutes for the input of a fast engine.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private static readonly string[] Engines = [EngineProcess.Streamiz, EngineProcess.StreamizWithCache, EngineProcess.Ours];

    public static async Task RunAsync(TextWriter output, int records, int keys)
    {
        using var broker = ServerProcess.Broker("group.initial.rebalance.delay.ms=0");
        var servers = $"127.0.0.1:{broker.Port}";
        await using var client = await ActorBrokerClient.ConnectAsync(servers);
        var benchmark = new AgainstStreamiz(output, client, servers);
        if (records > 0) await benchmark.CountInWindowsAsync(records);
        if (keys > 0) await benchmark.TakeOverAsync(keys);
    }

    /// <summary>The records have 10,000 keys, are a millisecond apart, and are out of order by up to five seconds.</summary>
    private async Task CountInWindowsAsync(int records)
    {
        const string Topic = "tumbling";
        var random = new Random(1);
        var startMs = new DateTimeOffset(DateTime.UtcNow.Date.AddDays(-1)).ToUnixTimeMilliseconds();
        var windows = new List<(string, long)>();
        await SendAsync(Topic, Enumerable.Range(0, records).Select(number =>
        {
            var key = $"user-{random.Next(10_000)}";
            var timeMs = startMs + number + random.Next(5000);
            windows.Add((key, timeMs / WindowMs * WindowMs));
            return new Record<string>(Topic, key, "/products/apples") { Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(timeMs) };
        }));

        // Both engines commit each 100 ms by default. A longer interval lets their caches combine more updates.
        foreach (var commitMs in new[] { 100, 1000 })
        {
            output.WriteLine($"count of {records:N0} records in windows of a minute, a commit each {commitMs} ms");
            var rates = new Dictionary<string, double>();
            foreach (var engine in Engines)
            {
                var application = $"{engine}-{commitMs}";
                await using var process = await StartAsync(engine, Topic, application, commitMs);
                // The time begins with the first commit, so that the start of the engine does not count.
                var first = await process.CommittedAsync(Topic, 1);
                var started = Stopwatch.GetTimestamp();
                if (first == records) throw new InvalidOperationException($"{engine} needs more records than its first commit has");
                var last = first;
                while (last < records && Stopwatch.GetElapsedTime(started) < Limit) last = await process.CommittedAsync(Topic, last + 1);
                rates[engine] = (last - first) / Stopwatch.GetElapsedTime(started).TotalSeconds;
                var (megabytes, cpu) = process.Usage;

                await process.StopAsync();
                var expected = windows.Take((int)await process.CommittedAsync(Topic, last)).CountBy(window => window).ToDictionary();
                var result = Check(expected, await process.NumbersAsync(Topic, isWindowed: true));
                output.WriteLine($"  {engine,-15}{rates[engine],10:N0} records/s, peak {megabytes:F0} MB, "
                    + $"CPU {cpu:F1} s for the start and {last:N0} records, {result}");
            }
            var rival = Math.Max(rates[EngineProcess.Streamiz], rates[EngineProcess.StreamizWithCache]);
            output.WriteLine($"  against the faster row of Streamiz: {rates[EngineProcess.Ours] / rival:F1} (aim: 5)");
        }
    }

    /// <summary>A first process counts each key once and stops. A second process has no files, and gets one more record.</summary>
    private async Task TakeOverAsync(int keys)
    {
        const string Topic = "count";
        string[] engines = [EngineProcess.Streamiz, EngineProcess.Ours];
        var expected = Enumerable.Range(0, keys).ToDictionary(number => ($"user-{number}", 0L), _ => 1);
        await SendAsync(Topic, expected.Keys.Select(key => new Record<string>(Topic, key.Item1, "/products/apples")));
        foreach (var engine in engines)
        {
            await using var process = await StartAsync(engine, Topic, engine, commitMs: 5000);
            await process.CommittedAsync(Topic, keys);
        }

        // The count of the last key is only right if the engine has restored the end of its state.
        await SendAsync(Topic, [new(Topic, $"user-{keys - 1}", "/products/pears")]);
        expected[($"user-{keys - 1}", 0)]++;
        output.WriteLine($"takeover of a partition with {keys:N0} keys, from the start of the engine to its first commit");
        foreach (var engine in engines)
        {
            await using var process = await StartAsync(engine, Topic, engine, commitMs: 100);
            var started = Stopwatch.GetTimestamp();
            await process.CommittedAsync(Topic, keys + 1);
            var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
            var (megabytes, cpu) = process.Usage;
            var result = Check(expected, await process.NumbersAsync(Topic, isWindowed: false));
            output.WriteLine($"  {engine,-15}{seconds,10:F1} s, peak {megabytes:F0} MB, CPU {cpu:F1} s, {result}");
        }
    }

    private async Task<EngineProcess> StartAsync(string engine, string name, string application, int commitMs)
    {
        // Streamiz does not create the topics of its results.
        if (engine != EngineProcess.Ours) await client.Admin.CreateTopicAsync($"{application}-{name}");
        return new(client, servers, engine, name, application, commitMs);
    }

    private async Task SendAsync(string topic, IEnumerable<Record<string>> records)
    {
        await client.Admin.CreateTopicAsync(topic);
        var producer = client.CreateProducer<string>();
        foreach (var record in records) await producer.EnqueueAsync(record);
        await producer.FlushAsync();
    }

    private static string Check(Dictionary<(string, long), int> expected, Dictionary<(string, long), long> actual)
    {
        var wrong = expected.Keys.Union(actual.Keys).Count(key => actual.GetValueOrDefault(key) != expected.GetValueOrDefault(key));
        return wrong == 0 ? "all counts are right" : $"{wrong:N0} of {expected.Count:N0} counts are WRONG";
    }
}
