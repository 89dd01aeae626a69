using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

/// <summary>Starts of a broker whose files are damaged: it keeps all valid batches before the damage, and logs what it truncates.</summary>
public class DamagedDataTests
{
    private const string Log = "00000000000000000000.log";
    private const int Records = 100;

    [SkippableFact]
    public async Task After_a_crash_the_records_before_the_damage_are_there()
    {
        using var folder = new TempFolder();
        (string File, int Lost)[] damages =
        [
            (Log, 1), (Log + " bit", 1), ("00000000000000000000.frames", 0), ("manifest.1", 0), ("manifest.2", 0),
        ];
        var topics = damages.Select((_, i) => $"damaged{i}").ToArray();
        await using var broker = await FilledAsync(folder, topics);
        await broker.KillAsync();
        foreach (var (topic, (file, _)) in topics.Zip(damages)) Damage(Path.Combine(broker.Data, topic + "-0"), file);

        await broker.StartAgainAsync();

        foreach (var (topic, (_, lost)) in topics.Zip(damages))
        {
            var seen = await ExternalClient.Confluent.ConsumeAsync(broker.Bootstrap, topic, Records - lost);
            Assert.Equal(Values(Records - lost), seen.Select(record => record.Value));
        }
        await UntilAsync(() => broker.Log.Contains($"{topics[0]}-0", StringComparison.Ordinal),
            () => "The log does not mention the truncation:\n" + broker.Log);
        await ExternalClient.Kcat.ProduceAsync(broker.Bootstrap, topics[0], [new SentRecord("k", "again", 0)]);
        var last = (await ExternalClient.Confluent.ConsumeAsync(broker.Bootstrap, topics[0], Records, group: "second"))[^1];
        Assert.Equal(("again", Records - 1), (last.Value, last.Offset));
    }

    [SkippableFact]
    public async Task No_record_is_lost_if_the_superblock_of_the_data_directory_is_damaged()
    {
        using var folder = new TempFolder();
        await using var broker = await FilledAsync(folder, ["damaged"]);
        foreach (var copies in new[] { "1", "2", "12" })
        {
            Assert.Equal(0, await broker.StopAsync());
            foreach (var copy in copies) await File.WriteAllTextAsync(Path.Combine(broker.Data, $"superblock.{copy}"), "rubbish");
            await broker.StartAgainAsync();
            var seen = await ExternalClient.Confluent.ConsumeAsync(broker.Bootstrap, "damaged", Records, group: copies);
            Assert.Equal(Values(Records), seen.Select(record => record.Value));
        }
    }

    private static void Damage(string partition, string file)
    {
        var log = new FileInfo(Path.Combine(partition, Log));
        if (file == Log)
        {
            using var incomplete = log.OpenWrite();
            incomplete.SetLength(log.Length - 7);
        }
        else if (file.StartsWith(Log, StringComparison.Ordinal)) Flip(log.FullName, fromEnd: 20);
        else
        {
            var path = Path.Combine(partition, file);
            Assert.True(File.Exists(path), $"{path} is not there");
            File.WriteAllBytes(path, [.. Enumerable.Range(0, 37).Select(n => (byte)(n * 41))]);
        }
    }

    private static async Task<BrokerProcess> FilledAsync(TempFolder folder, string[] topics)
    {
        ExternalClient.Kcat.OrSkip();
        ExternalClient.Confluent.OrSkip();
        var broker = await BrokerProcess.StartAsync(folder["data"]);
        try
        {
            await Task.WhenAll(topics.Select(topic => FillAsync(broker, topic)));
            return broker;
        }
        catch
        {
            await broker.DisposeAsync();
            throw;
        }
    }

    private static async Task FillAsync(BrokerProcess broker, string topic)
    {
        // Each record becomes a batch.
        await using var kcat = ChildProcess.Start(
            "kcat", ["-P", "-b", broker.Bootstrap, "-t", topic, "-p", "0", "-X", "linger.ms=0", "-X", "batch.num.messages=1"]);
        await kcat.WriteAsync(Values(Records));
        Assert.True(await kcat.ExitAsync() == 0, kcat.Errors);
    }

    private static IEnumerable<string> Values(int count) => Enumerable.Range(0, count).Select(n => $"value {n}");

    private static void Flip(string path, int fromEnd)
    {
        using var file = File.Open(path, FileMode.Open);
        file.Seek(-fromEnd, SeekOrigin.End);
        var value = file.ReadByte();
        file.Seek(-1, SeekOrigin.Current);
        file.WriteByte((byte)(value ^ 4));
    }
}
