using ActorBroker.Tests.Broker.Server.Mirrors;

namespace ActorBroker.Tests.Broker.Backups;

public sealed class BackupGuideTests : BackupTest
{
    [Fact]
    public async Task An_operator_backs_up_undoes_a_mistake_and_replaces_a_lost_cluster()
    {
        Dictionary<string, string> variables = new()
        {
            ["$B"] = Source.Address,
            ["$NEW"] = Target.Address,
            ["$URL"] = Url,
            ["$NEW_URL"] = $"{RootUrl}/prod-2",
        };
        var guide = new Guide("backup.md", variables);
        await AtSource.RunAsync("topics create orders --partitions 1");
        await AtSource.RunAsync("produce orders", "a\nb\n");

        await guide.FollowAsync("## Start a backup");
        var checks = await guide.FollowAsync("## Check the backup");
        Assert.Matches("orders +plain +1 +2", checks);
        Assert.Contains("is intact: 1 object", checks, StringComparison.Ordinal);

        variables["$TIME"] = $"{(await AtSource.QueryAsync("backup status main"))[0]!["lastPoint"]}";
        await AtSource.RunAsync("produce orders", "mistake\n");
        await guide.FollowAsync("## Look at a topic as it was");
        Assert.Equal("0=a 1=b", await AtSource.RecordsAsync("orders-before"));

        await AtSource.RunAsync("topics delete orders");
        await guide.FollowAsync("## Restore a deleted topic");
        Assert.Equal("0=a 1=b", await AtSource.RecordsAsync("orders"));

        await AtSource.RunAsync("backup status main --wait");
        await Source.DisposeAsync();
        await guide.FollowAsync("## Restore a whole cluster");
        Assert.Equal("0=a 1=b", await AtTarget.RecordsAsync("orders"));
        Assert.Contains("Backup 'main'", await AtTarget.RunAsync("cluster status"), StringComparison.Ordinal);
    }
}
