using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Journal.Files;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Disks;

/// <summary>Compares a backup to a directory, and its restore, with a plain copy of the same files. Also measures a producer's latency
/// with and without a backup that keeps up with it.</summary>
internal static class BackupCosts
{
    private const string Topic = "bulk";
    private const int Partitions = 4;
    private const int Batches = 1000;

    /// <summary>About 10 MB/s for ten seconds.</summary>
    private const int SteadyBatchBytes = 10_000;
    private const int SteadyBatches = 10_000;

    public static async Task RunAsync(TextWriter output, int rounds)
    {
        var root = Directory.CreateTempSubdirectory("actorbroker-");
        try
        {
            var url = new Uri(root.FullName).AbsoluteUri;
            using var broker = ServerProcess.Broker($"backup.allowed.urls={url}", "log.segment.delete.delay.ms=0");
            await Neighbours.WriteAsync(broker.Port, Topic, Partitions, Batches);
            await using var client = await ActorBrokerClient.ConnectAsync($"127.0.0.1:{broker.Port}");
            string[] files = [.. Directory.GetDirectories(broker.Folder, $"{Topic}-*").SelectMany(log => Directory.GetFiles(log, "*.log"))];
            await CompareThroughputAsync(new(output, rounds, other: "plain copy"), client.Admin, files, root.FullName);
            await client.Admin.DeleteTopicAsync(Topic);
            await CompareLatencyAsync(output, rounds, client.Admin, broker.Port, $"{url}/latency");
        }
        finally
        {
            root.Delete(recursive: true);
        }
    }

    private static async Task CompareThroughputAsync(Pairs pairs, AdminClient admin, string[] files, string root)
    {
        var megabytes = files.Sum(file => new FileInfo(file).Length) / 1e6;
        var target = Path.Combine(root, "backup");
        var url = new Uri(target).AbsoluteUri;
        await pairs.RunAsync("backup", "MB/s", aim: 0.7, BackUpAsync, CopyAsync);
        await pairs.RunAsync("restore", "MB/s", aim: 0.7, RestoreAsync, CopyAsync);

        async Task<Sample> BackUpAsync()
        {
            if (Directory.Exists(target)) Directory.Delete(target, recursive: true);
            var started = Stopwatch.GetTimestamp();
            await admin.CreateBackupAsync("b", url);
            while ((await admin.DescribeBackupAsync("b")).Progress?.LastPoint is null) await Task.Delay(10);
            var sample = SampleSince(started);
            await admin.DeleteBackupAsync("b");
            return sample;
        }

        async Task<Sample> RestoreAsync()
        {
            var started = Stopwatch.GetTimestamp();
            await admin.StartRestoreAsync(url, new() { Topics = [Topic], NewName = "restored" });
            await admin.CompleteRestoreAsync();
            var sample = SampleSince(started);
            await admin.DeleteTopicAsync("restored");
            return sample;
        }

        // A backup is durable when it is reported, so the copy is flushed too.
        Task<Sample> CopyAsync()
        {
            var folder = Directory.CreateDirectory(Path.Combine(root, "copy"));
            var started = Stopwatch.GetTimestamp();
            foreach (var (index, path) in files.Index())
            {
                using var from = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
                using var to = File.Create(Path.Combine(folder.FullName, $"{index}.log"));
                from.CopyTo(to, bufferSize: 1 << 20);
                to.Flush();
                DiskFlush.FlushFile(to.SafeFileHandle, to.Name);
            }
            var sample = SampleSince(started);
            folder.Delete(recursive: true);
            return Task.FromResult(sample);
        }

        Sample SampleSince(long started) => new(megabytes / Stopwatch.GetElapsedTime(started).TotalSeconds);
    }

    /// <summary>The interval is a twentieth of the default, so that each round has several recovery points. The share of the time that is
    /// spent uploading doesn't depend on it.</summary>
    private static async Task CompareLatencyAsync(TextWriter output, int rounds, AdminClient admin, int port, string url)
    {
        var options = new BackupOptions { Interval = TimeSpan.FromSeconds(3), Retention = TimeSpan.FromHours(1) };
        await MeasureAsync("warm-up", isBackedUp: true);
        List<double> ratios = [];
        for (var round = 0; round < rounds; round++)
        {
            var without = await MeasureAsync($"without-{round}", isBackedUp: false);
            var with = await MeasureAsync($"with-{round}", isBackedUp: true);
            ratios.Add(with.At(0.99) / without.At(0.99));
            output.WriteLine($"no backup: {without}; backup: {with}");
        }
        output.WriteLine($"ratio of the producer's p99: {new Spread(ratios)}, aim at most 1.2");

        async Task<Percentiles> MeasureAsync(string topic, bool isBackedUp)
        {
            await Neighbours.WriteAsync(port, topic, Partitions, batches: Partitions);
            if (isBackedUp)
            {
                await admin.CreateBackupAsync("b", $"{url}/{topic}", options);
                await admin.WaitForBackupAsync("b");
            }
            var latency = await SteadyProducer.RunAsync(port, topic, Partitions, SteadyBatchBytes, SteadyBatches);
            await admin.DeleteBackupAsync("b");
            await admin.DeleteTopicAsync(topic);
            return latency;
        }
    }
}
