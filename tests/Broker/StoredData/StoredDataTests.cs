using ActorBroker.Server.Monitoring;

namespace ActorBroker.Tests.Broker.StoredData;

/// <summary>Opens what each release has stored. See <c>tests/StoredData/README.md</c>.</summary>
public sealed class StoredDataTests
{
    public static TheoryData<string> Archives => [.. StoredCluster.Archives];

    public static TheoryData<string> Backups => [.. StoredCluster.Archives.Where(name => name is not ['1' or '4' or '7', '-', ..])];

    [Fact]
    public void Each_released_format_has_its_archives() => Assert.Superset(
        new[] { 1, 4, 7, 9 }.SelectMany(level => new[] { $"{level}-single", $"{level}-cluster" }).ToHashSet(),
        StoredCluster.Archives.ToHashSet());

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task Everything_opens(string archive)
    {
        await using var cluster = new StoredCluster(archive);
        var data = new ExpectedData(cluster);
        var applications = new ExpectedApplications(cluster);
        if (cluster.Level >= 4) Directory.Delete(cluster.PathOf("sinks", "archive"), recursive: true);
        await cluster.StartAsync();

        await data.CheckMigratedAsync();
        if (cluster.Level < 7) await data.CheckOldTransactionsAreFencedAsync();
        await data.CheckSettingsAsync();
        await data.CheckRecordsAsync();
        await Task.WhenAll(data.CheckGroupsAsync(), data.CheckExchangesAsync(), applications.CheckLocalStoreAsync());
        await data.CheckNoOldGroupsAsync();
        if (cluster.Level >= 4)
            await Task.WhenAll(new ExpectedQueues(cluster).CheckAsync(), data.CheckSinksAsync(), applications.CheckShopAsync("streams"));
        if (cluster.Level >= 7) CheckPolicyAndHistory(cluster);
        if (cluster.Level >= 9) await CheckCopiesAsync(cluster, data);

        await cluster.StopAsync();
        cluster.Age = TimeSpan.FromDays(21);
        await cluster.StartAsync();
        await data.UntilValuesAsync("reminders", "now", "later");
        if (cluster.Level >= 4) await new ExpectedQueues(cluster).CheckDelayedAsync();
    }

    [Theory]
    [MemberData(nameof(Backups))]
    public async Task The_backup_restores_everything(string archive)
    {
        await using var cluster = new StoredCluster(archive);
        foreach (var folder in Directory.GetDirectories(cluster.PathOf(), "broker-*")) Directory.Delete(folder, recursive: true);
        Directory.Delete(cluster.PathOf("sinks", "archive"), recursive: true);
        var url = new Uri(cluster.PathOf("backup")).AbsoluteUri;
        cluster.Configs["backup.allowed.urls"] = url;
        await cluster.StartAsync();

        await cluster.Cli.RunAsync($"backup verify {url}/main");
        await cluster.Cli.RunAsync($"backup restore {url}/main");

        var data = new ExpectedData(cluster);
        await data.CheckSettingsAsync();
        await data.CheckRecordsAsync();
        await Task.WhenAll(
            data.CheckGroupsAsync(), data.CheckExchangesAsync(), new ExpectedQueues(cluster).CheckAsync(), CheckSchemasAsync(cluster),
            new ExpectedApplications(cluster).CheckShopAsync("new-streams"));
    }

    private static void CheckPolicyAndHistory(StoredCluster cluster)
    {
        Assert.Equal(1000, cluster.First.Host.Metadata.Current.Queue("jobs")!.Settings.MaxLength);
        var history = new HistoryFiles(cluster.PathOf("broker-1"), maxBytes: 1 << 20, TimeSpan.FromSeconds(1));
        var chart = history.Read(SeriesName.ClusterRate, cluster.Written.AddMinutes(30).ToUnixTimeMilliseconds(), TimeSpan.FromHours(1));
        Assert.Contains(chart.Values, rate => rate > 0);
    }

    private static async Task CheckCopiesAsync(StoredCluster cluster, ExpectedData data)
    {
        await CheckSchemasAsync(cluster);
        await data.UntilValuesAsync("mirrored", "copied");
        var image = cluster.First.Host.Metadata.Current;
        Assert.Equal("standby", image.MirrorOf("mirrored"));
        Assert.Equal(["main"], image.Backups.Keys);
    }

    private static async Task CheckSchemasAsync(StoredCluster cluster)
    {
        Assert.Contains("price", await cluster.Cli.RunAsync("schemas get validated-value"), StringComparison.Ordinal);
        Assert.Contains("FULL", await cluster.Cli.RunAsync("schemas config validated-value"), StringComparison.Ordinal);
        await cluster.Cli.FailAsync("produce validated", "no schema ID");
    }
}
