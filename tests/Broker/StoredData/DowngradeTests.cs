using ActorBroker.Server.Commands;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.StoredData;

/// <summary><c>Interop/UpgradeTests</c> also starts the earlier release on what <c>log downgrade</c> leaves.</summary>
public sealed class DowngradeTests
{
    [Theory]
    [InlineData("9-single")]
    [InlineData("9-cluster")]
    public async Task Converted_directories_go_back_to_the_old_format_and_forward_again(string archive)
    {
        await using var cluster = new StoredCluster(archive);
        await cluster.StartAsync();
        await cluster.StopAsync();

        foreach (var directory in Directory.GetDirectories(cluster.PathOf(), "broker-*"))
        {
            Assert.StartsWith("Downgraded", await RunAsync(ExitCode.Ok, directory), StringComparison.Ordinal);
            Assert.Empty(Directory.GetFiles(directory, "*.1", SearchOption.AllDirectories));
            Assert.StartsWith("Nothing was changed", await RunAsync(ExitCode.Ok, directory), StringComparison.Ordinal);
        }

        await cluster.StartAsync();
        var data = new ExpectedData(cluster);
        await data.CheckSettingsAsync();
        await data.CheckRecordsAsync();
    }

    [Fact]
    public async Task A_running_broker_a_finalized_upgrade_and_another_kind_of_folder_are_rejected()
    {
        await using var cluster = new StoredCluster("9-single");
        var directory = cluster.PathOf("broker-1");
        await cluster.StartAsync();
        Assert.Contains("in use", await RunAsync(ExitCode.Failed, directory), StringComparison.Ordinal);
        await cluster.Cli.RunAsync("cluster upgrade");
        await cluster.StopAsync();

        Assert.Contains("metadata.version 10", await RunAsync(ExitCode.Failed, directory), StringComparison.Ordinal);
        Assert.Contains("not a data directory", await RunAsync(ExitCode.Failed, cluster.PathOf("sinks")), StringComparison.Ordinal);
    }

    private static async Task<string> RunAsync(int expected, string directory)
    {
        var (exit, io) = await TestIo.RunAsync("", ["log", "downgrade", "--data", directory]);
        Assert.True(exit == expected, io.Error);
        return io.Out + io.Error;
    }
}
