using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;
using CompressionType = Confluent.Kafka.CompressionType;

namespace ActorBroker.Tests.Benchmarks.Mirrors;

/// <summary>Copies a backlog from a running Kafka cluster to a temporary ActorBroker, alternating between a mirror and MirrorMaker 2. The
/// mirror's time includes its creation, while MirrorMaker's tasks are already running when their time starts.</summary>
internal sealed class AgainstMirrorMaker(string source, ServerProcess broker, AgainstMirrorMaker.Workload workload)
{
    /// <summary>Both programs compile their hot paths at run time. <see cref="Pairs"/> adds one more round.</summary>
    private const int WarmUpRounds = 3;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private readonly string _prefix = $"bench-{Guid.NewGuid():N}";
    private int _topics;

    private string Target => $"127.0.0.1:{broker.Port}";

    public static async Task RunAsync(TextWriter output, string kafkaHome, string source, int rounds)
    {
        Workload[] workloads =
        [
            new("1 KB records, uncompressed", RecordBytes: 1000, RecordsPerPartition: 300_000, CompressionType.None),
            new("100-byte records, LZ4", RecordBytes: 100, RecordsPerPartition: 500_000, CompressionType.Lz4),
        ];
        foreach (var workload in workloads)
        {
            using var broker = ServerProcess.Broker("mirror.allowed.hosts=*", "log.segment.delete.delay.ms=0");
            await new AgainstMirrorMaker(source, broker, workload).CompareAsync(new(output, rounds, other: "MirrorMaker"), kafkaHome);
        }
    }

    private async Task CompareAsync(Pairs pairs, string kafkaHome)
    {
        await using var client = await ActorBrokerClient.ConnectAsync(Target);
        using var maker = new MirrorMaker(kafkaHome, source, Target, $"{_prefix}-maker-.*", $"{workload.Codec}".ToLowerInvariant());
        for (var round = 0; round < WarmUpRounds; round++)
        {
            await MirrorAsync(client.Admin);
            await MakeAsync(client.Admin, maker);
        }
        await pairs.RunAsync(
            workload.Name, "MB/s before compression", aim: 3, () => MirrorAsync(client.Admin), () => MakeAsync(client.Admin, maker));
    }

    private async Task<Sample> MirrorAsync(AdminClient admin)
    {
        await using var backlog = await Backlog.CreateAsync(source, $"{_prefix}-mirror-{_topics++}", workload.Codec);
        await FillAsync(backlog);
        var started = Stopwatch.GetTimestamp();
        await admin.CreateMirrorAsync("bench", new() { ["bootstrap.servers"] = source, ["topics"] = backlog.Topic });
        // The mirror also copies the two commit markers.
        await WaitForCopyAsync(admin, backlog.Topic, endOffset: workload.RecordsPerPartition + 3);
        var sample = SampleSince(started);
        await admin.PauseMirrorAsync("bench");
        await admin.DeleteTopicAsync(backlog.Topic);
        await admin.DeleteMirrorAsync("bench");
        return sample;
    }

    private async Task<Sample> MakeAsync(AdminClient admin, MirrorMaker maker)
    {
        await using var backlog = await Backlog.CreateAsync(source, $"{_prefix}-maker-{_topics++}", workload.Codec);
        await WaitForCopyAsync(admin, backlog.Topic, endOffset: 1, maker);
        await FillAsync(backlog);
        var started = Stopwatch.GetTimestamp();
        await WaitForCopyAsync(admin, backlog.Topic, endOffset: workload.RecordsPerPartition + 1, maker);
        var sample = SampleSince(started);
        await admin.DeleteTopicAsync(backlog.Topic);
        return sample;
    }

    /// <summary>Flushes the page cache, so that a source on this machine isn't still writing the backlog during the measurement.</summary>
    private async Task FillAsync(Backlog backlog)
    {
        backlog.Write(workload.RecordsPerPartition, workload.RecordBytes);
        using var sync = Process.Start("sync");
        await sync.WaitForExitAsync();
        backlog.Commit();
    }

    private async Task WaitForCopyAsync(AdminClient admin, string topic, long endOffset, MirrorMaker? maker = null)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        await using var client = new KafkaClient(new(new ClientSettings { ["bootstrap.servers"] = Target }));
        var latest = Enumerable.Range(0, Backlog.Partitions)
            .ToDictionary(partition => new TopicPartition(topic, partition), _ => OffsetQueries.Latest);
        while (!await IsCopiedAsync())
        {
            maker?.ThrowIfExited();
            await Task.Delay(10, timeout.Token);
        }

        async Task<bool> IsCopiedAsync() => (await admin.ListTopicsAsync()).Contains(topic)
            && (await OffsetQueries.ListAsync(client, latest, timeout.Token)).Values.All(end => end.Value >= endOffset);
    }

    private Sample SampleSince(long started)
    {
        var megabytes = 1e-6 * Backlog.Partitions * workload.RecordsPerPartition * workload.RecordBytes;
        return new(megabytes / Stopwatch.GetElapsedTime(started).TotalSeconds);
    }

    internal sealed record Workload(string Name, int RecordBytes, int RecordsPerPartition, CompressionType Codec);
}
