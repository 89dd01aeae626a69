using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace Pipelines;

/// <summary>Follows the log of module A through a cluster and its files, to the modules B and C.</summary>
internal static class JsonLog
{
    private const string Topic = "logs";
    private const int Lines = 3000;
    private const int Partitions = 2;
    private const int SegmentBytes = 4096;
    private static readonly DateTimeOffset Start = new(DateTime.UtcNow.Date.AddDays(-1));

    public static async Task RunAsync(string folder)
    {
        await using var cluster = await ThreeBrokers.StartAsync(folder);
        await using var client = await ActorBrokerClient.ConnectAsync(
            cluster.BootstrapServers, new() { ["compression.type"] = "zstd", ["linger.ms"] = "5000" });
        await client.Admin.CreateTopicAsync(Topic, new()
        {
            Partitions = Partitions,
            ReplicationFactor = 3,
            // With three replicas in sync, an acknowledged record is in the files of all brokers.
            Configs = { ["min.insync.replicas"] = "3", ["segment.bytes"] = $"{SegmentBytes}" },
        });

        var jsonBytes = await WriteAsync(client);
        ShowSegments(cluster, jsonBytes);
        await ShowIndexesAsync(client, cluster);
        var ofModuleB = await ReadInTwoRunsAsync(client);

        await using var moduleC = client.CreateConsumer<Entry>("module C");
        moduleC.Subscribe(Topic);
        var same = await moduleC.ReadAsync().Take(Lines).CountAsync(record => ofModuleB[record.Key!.Text] == record.Value);
        Console.WriteLine($"  7. module C has its own offsets, and read the same {same} entries");
    }

    /// <returns>The size of all values before compression.</returns>
    private static async Task<long> WriteAsync(ActorBrokerClient client)
    {
        var producer = client.CreateProducer<string>();
        var records = Enumerable.Range(0, Lines).Select(number =>
        {
            var line = number % 100 == 99 ? $"ERROR order {number} has no address" : $"INFO order {number} was shipped";
            var parts = line.Split(' ', 2);
            var json = JsonSerializer.Serialize(new Entry(Level: parts[0], Text: parts[1]), JsonSerializerOptions.Web);
            return new Record<string>(Topic, $"a-{number}", json) { Timestamp = Start.AddSeconds(number) };
        }).ToList();

        // The producer compresses whole batches, so it collects a hundred records before it sends them.
        foreach (var chunk in records.Chunk(100))
        {
            var stored = chunk.Select(record => producer.SendAsync(record)).ToList();
            await producer.FlushAsync();
            await Task.WhenAll(stored);
        }
        Console.WriteLine($"  1. module A wrote {records.Count} lines as JSON, such as {records[0].Key}: {records[0].Value}");
        return records.Sum(record => record.Value!.Length);
    }

    private static void ShowSegments(ThreeBrokers cluster, long jsonBytes)
    {
        var copies = cluster.DataDirectories.Select(data => Files(data, "*.log").SelectMany(Read).ToArray()).ToList();
        var segments = Files(cluster.DataDirectories[0], "*.log").ToList();
        Console.WriteLine($"  2. {copies.Count(copy => copy.SequenceEqual(copies[0]))} brokers store identical bytes, "
            + $"{(copies[0].Length < jsonBytes / 2 ? "less" : "more")} than half the size of the JSON, "
            + $"in {(segments.Count > Partitions ? "several segments" : "one segment")} per partition");
    }

    private static async Task ShowIndexesAsync(ActorBrokerClient client, ThreeBrokers cluster)
    {
        var data = cluster.DataDirectories[0];
        var withoutIndex = Files(data, "*.log").Count(segment => !File.Exists(Path.ChangeExtension(segment, ".frames")));

        await using var consumer = client.CreateConsumer<Entry>(group: null);
        await consumer.AssignAsync([new TopicPartition(Topic, 0)]);
        await consumer.SeekAsync(Start.AddMinutes(30));
        var found = await consumer.ReadAsync().FirstAsync();
        Console.WriteLine($"  3. {(withoutIndex == 0 ? "each" : "not each")} segment has indexes, "
            + $"which locate {found.Key} from {found.Timestamp:HH:mm:ss} at offset {found.Offset} of partition 0");
    }

    /// <summary>Module B stops after a third of the log, and starts again.</summary>
    private static async Task<Dictionary<string, Entry>> ReadInTwoRunsAsync(ActorBrokerClient client)
    {
        // Add throws for a key that the dictionary has, so a repeated record would end the sample.
        var entries = new Dictionary<string, Entry>();
        var partitions = new SortedSet<int?>();
        async Task ReadAsync(int count)
        {
            await using var consumer = client.CreateConsumer<Entry>("module B", options => options with { AutoCommit = false });
            consumer.Subscribe(Topic);
            await foreach (var record in consumer.ReadAsync().Take(count))
            {
                entries.Add(record.Key!.Text, record.Value!);
                partitions.Add(record.Partition);
                if (entries.Count % 500 == 0) await consumer.CommitAsync();
            }
        }

        await ReadAsync(Lines / 3);
        var committed = (await client.Admin.ListGroupOffsetsAsync("module B")).Values.Sum();
        await ReadAsync(Lines - (int)committed);

        var errors = entries.Values.Count(entry => entry.Level == "ERROR");
        Console.WriteLine($"  4. module B fetched partitions {string.Join(" and ", partitions)}");
        Console.WriteLine($"  5. it parsed {entries.Count} entries and found {errors} errors, such as a-99: {entries["a-99"].Text}");
        Console.WriteLine($"  6. it stopped partway, and resumed after the {committed} entries that it had committed");
        return entries;
    }

    private static IEnumerable<string> Files(string data, string pattern) =>
        Enumerable.Range(0, Partitions).SelectMany(number => Directory.GetFiles(Path.Combine(data, $"{Topic}-{number}"), pattern).Order());

    /// <summary>The broker has the last segment open for writing, which <c>File.ReadAllBytes</c> does not allow.</summary>
    private static byte[] Read(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    private sealed record Entry(string Level, string Text);
}
