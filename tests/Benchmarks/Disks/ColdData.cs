using System.Diagnostics;
using System.Globalization;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Disks;

/// <summary>What it costs to read data that is not in the page cache, in pairs of runs. It needs Linux and a real disk.</summary>
internal static class ColdData
{
    private const string Topic = "bulk";
    private const int ReadBatches = 3000;
    private const int ScrubbedBatches = 64;

    /// <summary>In one window the scrubber reads 1.6 MB, and the consumer of the quiet topic much less than this.</summary>
    private const int MinScrubbedBytes = 800_000;

    private static readonly TimeSpan Window = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(15);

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

    /// <summary>Compares the latency of a quiet topic while the scrubber is idle, and while it runs at its default rate.</summary>
    /// <remarks>The machine's noise changes within seconds, and is larger than the effect. So one broker alternates between scrubbing and
    /// resting about every two seconds, and each record counts for the state in which it was sent.</remarks>
    public static async Task ScrubAsync(TextWriter output, int rounds)
    {
        using var broker = ServerProcess.Broker("log.scrub.interval.ms=3000");
        await Neighbours.WriteAsync(
            broker.Port, Topic, partitions: 1, ScrubbedBatches, new CreateTopicsRequest.Config("segment.bytes", "8000000"));
        var windowsOfRound = (int)(Round / Window);
        List<long> ends = [];
        List<bool> isBusy = [];
        var samples = await QuietTopic.SampleAsync(broker.Port, "quiet", () => Latency.OnThread(WatchScrubber));
        var groups = samples.Select(sample => (Window: WindowOf(sample.SentAt), sample.Micros))
            .ToLookup(sample => (sample.Window / windowsOfRound, isBusy[sample.Window]), sample => sample.Micros);
        for (var round = 1; round <= rounds; round++) // The first round warms up.
        {
            var idle = new Percentiles([.. groups[(round, false)]]);
            var busy = new Percentiles([.. groups[(round, true)]]);
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"idle: {idle}; scrubbing: {busy}; ratio of p99 {busy.At(0.99) / idle.At(0.99):0.00}"));
        }

        int WindowOf(long timestamp)
        {
            var found = ends.BinarySearch(timestamp);
            return Math.Min(found < 0 ? ~found : found, ends.Count - 1);
        }

        void WatchScrubber()
        {
            for (var before = broker.ReadBytes; ends.Count < (rounds + 1) * windowsOfRound;)
            {
                Thread.Sleep(Window); // This is the sampling interval, not a wait for a condition.
                var read = broker.ReadBytes;
                ends.Add(Stopwatch.GetTimestamp());
                isBusy.Add(read - before > MinScrubbedBytes);
                before = read;
            }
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
