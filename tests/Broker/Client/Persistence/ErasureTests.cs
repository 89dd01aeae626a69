using System.Diagnostics;
using System.Text;
using ActorBroker.Persistence;
using Akka.Persistence;

namespace ActorBroker.Tests.Broker.Client.Persistence;

/// <summary>Deleted events and snapshots leave every file of the broker's data directory by the configured deadline.</summary>
[Trait("Category", "Process")]
public sealed class ErasureTests(PersistenceBroker broker) : PersistenceTest(broker)
{
    private const string Secret = "date-of-birth-1815-12-10";
    private const string Kept = "someone-else";

    /// <summary>The settings add up to two seconds. The rest is for a slow machine, and is still far below the five minutes between two
    /// retention checks, for which erasure must not wait.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(45);

    private const string Erasure = """
        "max.compaction.lag.ms=1000", "file.delete.delay.ms=500"
        """;

    [Theory]
    [InlineData("idle")]
    [InlineData("busy")]
    [InlineData("small segments")]
    [InlineData("deadline added later")]
    [InlineData("broker restarted")]
    public async Task No_file_contains_the_data_of_an_erased_entity(string scenario)
    {
        var folder = Directory.CreateTempSubdirectory("actorbroker-");
        var options = new EmbeddedBrokerOptions { DataDirectory = folder.FullName, Port = Ports.Free() };
        options.Configs["log.cleaner.backoff.ms"] = "100";
        var onDisk = await EmbeddedBroker.StartAsync(options);
        try
        {
            var configs = scenario switch
            {
                "deadline added later" => "",
                "small segments" => $"{Erasure}, \"segment.bytes=2000\"",
                _ => Erasure,
            };
            var node = Start(Settings(options.Port, configs));
            var other = await FillAndEraseAsync(node, folder);
            if (scenario == "deadline added later") await Start(Settings(options.Port, Erasure)).EntityAsync("other");
            if (scenario == "broker restarted")
            {
                await onDisk.DisposeAsync();
                onDisk = await EmbeddedBroker.StartAsync(options);
            }

            var waited = Stopwatch.StartNew();
            List<string> files = [];
            await UntilAsync(async () =>
            {
                if (scenario == "busy") Assert.Empty(await other.PersistAsync("more"));
                files = FilesWith(folder, Secret);
                return files.Count == 0 || waited.Elapsed > Deadline;
            });
            Assert.Empty(files); // A broker also removes deleted files when it stops, so this is checked while it runs.
            await AssertOthersSurviveAsync(node);
            await node.System.Terminate();
        }
        finally
        {
            await onDisk.DisposeAsync();
        }
        Assert.Empty(FilesWith(folder, Secret));
        folder.Delete(recursive: true);
    }

    private static string Settings(int port, string configs) => $"""
        actorbroker.client.bootstrap.servers = "127.0.0.1:{port}"
        {ActorBrokerPersistence.JournalId}.topic-configs = [{configs}]
        {ActorBrokerPersistence.SnapshotStoreId}.topic-configs = [{configs}]
        """;

    /// <returns>The entity that is not erased.</returns>
    private static async Task<Entity> FillAndEraseAsync(Node node, DirectoryInfo folder)
    {
        var erased = await node.EntityAsync("erased");
        var other = await node.EntityAsync("other");
        for (var i = 0; i < 5; i++)
        {
            Assert.Empty(await erased.PersistAsync($"tag-{Secret}:{Secret}", new object[] { Secret, Secret }));
            Assert.Empty(await other.PersistAsync(Kept));
            Assert.IsType<SaveSnapshotSuccess>(await erased.DoAsync(actor => actor.SaveSnapshot(Secret + new string('x', 3000) + Secret)));
        }
        Assert.IsType<SaveSnapshotSuccess>(await other.DoAsync(actor => actor.SaveSnapshot(Kept)));
        await UntilAsync(() => FilesWith(folder, Secret).Select(Path.GetDirectoryName).Distinct().Count() == 2);
        Assert.IsType<DeleteSnapshotsSuccess>(await erased.DoAsync(actor => actor.DeleteSnapshots(SnapshotSelectionCriteria.Latest)));
        Assert.IsType<DeleteMessagesSuccess>(await erased.DoAsync(actor => actor.DeleteMessages(long.MaxValue)));
        return other;
    }

    private static async Task AssertOthersSurviveAsync(Node node)
    {
        var erased = (await node.EntityAsync("erased")).Recovered;
        Assert.Null(erased.Snapshot);
        Assert.Empty(erased.Events);
        Assert.Equal(15, erased.LastSequenceNr);
        Assert.Equal(Kept, (await node.EntityAsync("other")).Recovered.Snapshot?.Snapshot);
        Assert.Equal(Enumerable.Repeat(Kept, 5), await node.EventsAsync(node.Queries.CurrentEventsByPersistenceId("other", 1, 5)));
    }

    /// <summary>Searches segments, indexes, checkpoints and leftovers alike. A file that is renamed meanwhile counts as a hit.</summary>
    private static List<string> FilesWith(DirectoryInfo folder, string text)
    {
        var wanted = Encoding.UTF8.GetBytes(text);
        return [.. Directory.GetFiles(folder.FullName, "*", SearchOption.AllDirectories).Where(Contains)];

        bool Contains(string path)
        {
            try
            {
                if (new FileInfo(path).Length == 0) return false; // The broker locks an empty file.
                using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
                using var bytes = new MemoryStream();
                file.CopyTo(bytes);
                return bytes.GetBuffer().AsSpan().IndexOf(wanted) >= 0;
            }
            catch (FileNotFoundException)
            {
                return true;
            }
        }
    }
}
