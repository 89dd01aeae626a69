using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

/// <summary>A broker with two data directories, which are removed one after the other.</summary>
public sealed class FailedDirectoryTests
{
    private const int Partitions = 4;

    [SkippableFact]
    public async Task A_removed_directory_takes_only_its_partitions_offline_and_the_broker_stops_without_the_last_one()
    {
        ExternalClient.Kcat.OrSkip();
        using var folder = new TempFolder();
        await using var broker = await BrokerProcess.StartAsync(
            folder["unused"], $"log.dirs={folder["a"]},{folder["b"]}", $"num.partitions={Partitions}",
            "replica.high.watermark.checkpoint.interval.ms=200", "offsets.topic.num.partitions=1");
        await ExternalClient.Kcat.ProduceAsync(
            broker.Bootstrap, "t", Enumerable.Range(0, Partitions).Select(p => new SentRecord("k", $"{p}", p)));
        var lost = Directory.GetDirectories(folder["b"], "t-*").Select(d => int.Parse(Path.GetFileName(d)[2..])).ToHashSet();
        Assert.InRange(lost.Count, 1, Partitions - 1);

        // The second directory first, because the first one has the controller's journal.
        Remove(folder["b"]);
        var kept = Enumerable.Range(0, Partitions).First(p => !lost.Contains(p));
        // The broker notices it when it writes the next checkpoint.
        await UntilAsync(
            () =>
            {
                ExternalClient.Kcat.ProduceAsync(broker.Bootstrap, "t", [new SentRecord("k", "more", kept)]).Wait();
                return broker.Log.Contains("has failed", StringComparison.Ordinal);
            },
            () => broker.Log);
        await using (var describe = ChildProcess.Start(Repository.Broker, ["log-dirs", "describe", "-b", broker.Bootstrap]))
        {
            var line = await describe.LineAsync(l => l.Contains(folder["b"], StringComparison.Ordinal));
            Assert.Contains("KAFKA_STORAGE_ERROR", line, StringComparison.Ordinal);
            Assert.Equal(1, await describe.ExitAsync());
        }
        await ExternalClient.Kcat.ProduceAsync(broker.Bootstrap, "t", [new SentRecord("k", "after", kept)]);
        Assert.False(broker.HasExited, broker.Log);

        Remove(folder["a"]);
        await UntilAsync(
            () => broker.HasExited && broker.Log.Contains("All data directories have failed", StringComparison.Ordinal), () => broker.Log);
    }

    /// <summary>Renames the directory. Deleting it file by file fails if the broker writes a checkpoint meanwhile.</summary>
    private static void Remove(string folder) => Directory.Move(folder, folder + "-is-gone");
}
