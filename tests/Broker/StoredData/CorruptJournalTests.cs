using ActorBroker.Protocol.Records;
using ActorBroker.Server.Commands;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.StoredData;

public sealed class CorruptJournalTests
{
    /// <summary>The journals still have the earlier format, so their conversion must not hide the corruption.</summary>
    [Fact]
    public async Task Voters_that_are_upgraded_with_different_corrupt_entries_repair_each_other()
    {
        await using var cluster = new StoredCluster("9-cluster");
        for (var broker = 1; broker <= 3; broker++) Corrupt(cluster, broker, "quorum", fromEnd: 4 + broker);

        await cluster.StartAsync();

        var data = new ExpectedData(cluster);
        await data.CheckSettingsAsync();
        await data.CheckRecordsAsync();
        foreach (var broker in new[] { 1, 2, 3 })
            await cluster.Log.UntilAsync($"{cluster.PathOf($"broker-{broker}", "__cluster_metadata", "quorum")} has been repaired");
    }

    [Fact]
    public async Task A_standalone_broker_names_its_corrupt_entry_and_starts_after_a_recovery()
    {
        await using var cluster = new StoredCluster("9-single");
        await cluster.StartAsync();
        await cluster.Cli.RunAsync("topics create lost");
        await cluster.StopAsync();
        var offset = Corrupt(cluster, broker: 1, "journal", fromEnd: 2);

        var failure = await Assert.ThrowsAnyAsync<Exception>(cluster.StartAsync);
        Assert.Contains($"entries {offset} to {offset} are corrupt", failure.Message, StringComparison.Ordinal);

        var (exit, io) = await TestIo.RunAsync("", "cluster", "recover", "--data", cluster.PathOf("broker-1"), "--execute");
        Assert.True(exit == ExitCode.Ok, io.Error);
        Assert.Contains($"discards all changes from offset {offset} on", io.Out, StringComparison.Ordinal);
        await cluster.StartAsync();
        await new ExpectedData(cluster).CheckRecordsAsync();
    }

    /// <returns>The offset of the corrupt entry.</returns>
    private static long Corrupt(StoredCluster cluster, int broker, string journal, int fromEnd)
    {
        var segment = Directory.GetFiles(cluster.PathOf($"broker-{broker}", "__cluster_metadata", journal, "entries-0"), "*.log").Max()!;
        var bytes = File.ReadAllBytes(segment);
        List<(long Offset, int End)> entries = [];
        foreach (var batch in new RecordBatches(bytes))
            entries.Add((batch.Header.BaseOffset.Value, entries.LastOrDefault().End + batch.Bytes.Length));
        bytes[entries[^fromEnd].End - 1] ^= 1;
        File.WriteAllBytes(segment, bytes);
        return entries[^fromEnd].Offset;
    }
}
