using ActorBroker.Journal.Files;

namespace ActorBroker.Tests.Broker.StoredData;

/// <summary>The power fails during a migration, which then runs again.</summary>
public sealed class InterruptedMigrationTests
{
    [Theory]
    [InlineData("1-single")]
    [InlineData("4-single")]
    public Task A_few_interruptions_lose_nothing(string archive) => InterruptAsync(archive, points: 2);

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("1-single")]
    [InlineData("4-single")]
    public Task Interruptions_throughout_lose_nothing(string archive) => InterruptAsync(archive, points: 16);

    /// <summary>The steps of a migration are writes to the controller's journal and to the coordinators' logs.</summary>
    private static bool IsStep(FileCall call) => call.Kind is FileCallKind.Write or FileCallKind.Flush
        && (call.Path.EndsWith(".log", StringComparison.Ordinal) || call.Path.Contains("quorum-", StringComparison.Ordinal))
        && call.Path.Contains($"{Path.DirectorySeparatorChar}__", StringComparison.Ordinal);

    /// <summary>The last entry of a migration restores the operator's flush setting.</summary>
    private static bool EndsMigration(FaultyFileSystem disk, string path) =>
        path.Contains("entries-0", StringComparison.Ordinal) && disk.ReadAll(path).AsSpan().IndexOf("migration.saved."u8) >= 0;

    private static async Task InterruptAsync(string archive, int points)
    {
        var steps = await RunAsync(archive, failAt: int.MaxValue);
        Assert.InRange(steps, points, int.MaxValue);
        for (var point = 1; point <= points; point++) await RunAsync(archive, failAt: steps * point / (points + 1));
    }

    /// <param name="failAt">The step at which the power fails. Without such a step, it fails right after the last one.</param>
    /// <returns>The number of steps.</returns>
    private static async Task<int> RunAsync(string archive, int failAt)
    {
        await using var cluster = new StoredCluster(archive);
        var data = new ExpectedData(cluster);
        var disk = Load(cluster.PathOf("broker-1"));
        cluster.Files = disk;
        cluster.Age = TimeSpan.FromDays(10); // The old offsets are past their retention.
        cluster.Configs["offsets.retention.check.interval.ms"] = "1";
        var steps = 0;
        var isCommitted = false;
        var isComplete = false;
        disk.Watch = call =>
        {
            if (isComplete || !IsStep(call)) return;
            Interlocked.Increment(ref steps);
            isComplete = isCommitted && call.Kind is FileCallKind.Write;
            isCommitted = isCommitted || (call.Kind is FileCallKind.Flush && EndsMigration(disk, call.Path));
        };
        disk.PowerFails = () => Volatile.Read(ref steps) >= failAt || isComplete;
        await cluster.StartAsync();
        await cluster.Log.UntilAsync("Migration from the earlier release is complete");
        disk.Watch = null;
        disk.PowerFails = () => true;
        await cluster.StopAsync();

        disk.CutPower();
        if (cluster.Level >= 4) Directory.Delete(cluster.PathOf("sinks", "archive"), recursive: true);
        await cluster.StartAsync();
        await data.CheckMigratedAsync();
        await data.CheckExchangesAsync();
        if (cluster.Level >= 4) await Task.WhenAll(new ExpectedQueues(cluster).CheckAsync(), data.CheckSinksAsync());
        return steps;
    }

    /// <summary>Copies a data directory to a simulated disk, under the same path.</summary>
    private static FaultyFileSystem Load(string root)
    {
        var disk = new FaultyFileSystem(TimeProvider.System);
        disk.CreateDirectory(root);
        var folders = Directory.GetDirectories(root, "*", SearchOption.AllDirectories);
        foreach (var folder in folders) disk.CreateDirectory(folder);
        foreach (var path in Directory.GetFiles(root, "*", SearchOption.AllDirectories))
            WholeFile.Write(disk, path, File.ReadAllBytes(path), durable: true);
        foreach (var folder in folders) disk.FlushDirectory(folder);
        for (var folder = root; folder is not null; folder = Path.GetDirectoryName(folder)) disk.FlushDirectory(folder);
        return disk;
    }
}
