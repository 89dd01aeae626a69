using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Benchmarks.Sockets;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Tests.Benchmarks.Disks;

/// <summary>The latency of a quiet topic while other clients keep the disk busy. It needs Linux and a real disk.</summary>
internal static partial class Neighbours
{
    public const int BatchBytes = 500_000;
    private const int Batches = 6000;
    private const int SpreadPartitions = 8;
    private const int DontNeed = 4;

    public static async Task RunAsync(TextWriter output)
    {
        using var broker = ServerProcess.Broker();
        await QuietTopic.BesideAsync(broker.Port, "warm-up", () => Task.Delay(TimeSpan.FromSeconds(5)));
        await MeasureAsync("alone", 0, () => Task.Delay(TimeSpan.FromSeconds(3)));
        await MeasureAsync("beside a bulk writer", Batches, () => WriteAsync(broker.Port, "bulk", partitions: 1));

        Evict(Path.Combine(broker.Folder, "bulk-0"));
        await MeasureAsync("beside a reader of cold segments", Batches, () => Latency.OnThread(() => Read(broker.Port, "bulk")));

        // No partition fills a segment, so the broker has no reason to flush these records.
        await WriteAsync(broker.Port, "spread", SpreadPartitions);
        await MeasureAsync("flushed, after a bulk load", 0, () => Task.Delay(TimeSpan.FromSeconds(8)), [new("flush.messages", "1")]);

        async Task MeasureAsync(string name, int batches, Func<Task> neighbour, params CreateTopicsRequest.Config[] configs)
        {
            var started = Stopwatch.GetTimestamp();
            var latency = await QuietTopic.BesideAsync(broker.Port, $"quiet-{started}", neighbour, configs);
            var rate = (double)batches * BatchBytes / 1e6 / Stopwatch.GetElapsedTime(started).TotalSeconds;
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"{name,-33} {latency}{(batches > 0 ? $"; neighbour {rate:0} MB/s" : "")}"));
        }
    }

    public static async Task WriteAsync(
        int port, string topic, int partitions, int batches = Batches, params CreateTopicsRequest.Config[] configs)
    {
        using (var socket = new FrameSocket(port)) KafkaFrames.CreateTopic(socket, topic, partitions, configs);
        await PipelinedLoad.RunAsync(
            port, [.. Enumerable.Range(0, partitions).Select(partition => KafkaFrames.Produce(topic, partition, BatchBytes))],
            batches / partitions, window: 5, ProduceAgainstSocketToFile.Check);
    }

    public static void Read(int port, string topic)
    {
        using var socket = new FrameSocket(port);
        for (long from = -1, next = 0; next > from;)
        {
            socket.Send(KafkaFrames.Fetch(topic, 0, new Offset(from = next), maxBytes: 4 << 20, maxWaitMs: 0));
            next = QuietTopic.EndOf(socket.Receive(), from);
        }
    }

    /// <summary>Removes the segments and their indexes from the page cache, which drops only pages that the disk has.</summary>
    public static void Evict(string folder)
    {
        foreach (var path in Directory.EnumerateFiles(folder))
        {
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            DiskFlush.FlushFile(file, path);
            if (Advise(file, 0, 0, DontNeed) != 0) throw new IOException($"{path} stays in the page cache.");
        }
    }

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long offset, long length, int advice);
}
