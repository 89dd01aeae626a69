using System.Diagnostics;
using System.Globalization;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Disks;

/// <summary>What it costs to read data that is not in the page cache, in pairs of runs. It needs Linux and a real disk.</summary>
internal static class ColdData
{
    private const string Topic = "bulk";
    private const int ReadBatches = 3000;
    private const int ScrubbedBatches = 600;

    /// <summary>Compares a consumer with a plain sequential read of the same files.</summary>
    public static async Task ReadAsync(TextWriter output, int pairs)
    {
        using var broker = ServerProcess.Broker();
        await Neighbours.WriteAsync(broker.Port, Topic, partitions: 1, ReadBatches);
        var folder = Path.Combine(broker.Folder, $"{Topic}-0");
        for (var pair = 0; pair < pairs; pair++)
        {
            var plain = MegabytesPerSecond(() => ReadFiles(folder));
            var consumer = MegabytesPerSecond(() => Neighbours.Read(broker.Port, Topic));
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"plain read {plain:0} MB/s, consumer {consumer:0} MB/s, ratio {consumer / plain:0.00}"));
        }

        double MegabytesPerSecond(Action read)
        {
            Neighbours.Evict(folder);
            var started = Stopwatch.GetTimestamp();
            read();
            return (double)ReadBatches * Neighbours.BatchBytes / 1e6 / Stopwatch.GetElapsedTime(started).TotalSeconds;
        }
    }

    /// <summary>Compares the latency of a quiet topic while the scrubber is idle, and while it runs all the time at its default
    /// rate.</summary>
    public static async Task ScrubAsync(TextWriter output, int pairs)
    {
        for (var pair = 0; pair < pairs; pair++)
        {
            await MeasureAsync("scrubber idle");
            await MeasureAsync("scrubber busy", "log.scrub.interval.ms=1000");
        }

        async Task MeasureAsync(string name, params string[] settings)
        {
            using var broker = ServerProcess.Broker(settings);
            await Neighbours.WriteAsync(broker.Port, Topic, partitions: 1, ScrubbedBatches);
            Neighbours.Evict(Path.Combine(broker.Folder, $"{Topic}-0"));
            await QuietTopic.BesideAsync(broker.Port, "warm-up", () => Task.Delay(TimeSpan.FromSeconds(4)));
            var latency = await QuietTopic.BesideAsync(broker.Port, "quiet", () => Task.Delay(TimeSpan.FromSeconds(8)));
            output.WriteLine($"{name}: {latency}");
        }
    }

    private static void ReadFiles(string folder)
    {
        var buffer = new byte[1 << 20];
        foreach (var path in Directory.EnumerateFiles(folder, "*.log").Order(StringComparer.Ordinal))
        {
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            var position = 0L;
            while (RandomAccess.Read(file, buffer, position) is > 0 and var count) position += count;
        }
    }
}
