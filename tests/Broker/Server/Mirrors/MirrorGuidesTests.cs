using ActorBroker.Client;
using ActorBroker.Tests.Broker.Hosting;

namespace ActorBroker.Tests.Broker.Server.Mirrors;

/// <summary>Follows the guides to migration and disaster recovery.</summary>
public sealed class MirrorGuidesTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>A broker with authentication and ACLs stands in for Kafka.</summary>
    [Fact]
    public async Task A_team_migrates_from_kafka_and_goes_back()
    {
        await using var source = await Site.StartAsync(
            ("listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT"), ("sasl.enabled.mechanisms", "PLAIN"),
            ("sasl.users.admin", "secret"), ("sasl.users.mirror", "secret"), ("authorizer.class.name", "acls"),
            ("super.users", "User:admin"));
        await using var target = await Site.StartAsync();
        var kafka = new Site(source.BootstrapServers, await ConfigOfAsync("admin"));
        var ours = new Site(target.BootstrapServers);
        var guide = new Guide("migrate-from-kafka.md", new()
        {
            ["$B"] = ours.Servers,
            ["$KAFKA"] = kafka.Servers,
            ["$KAFKA_ADMIN"] = kafka.Config!,
            ["$SOURCE_CONFIG"] = await ConfigOfAsync("mirror"),
            ["$TIME"] = "2020-01-01T00:00:00",
        });
        await kafka.RunAsync("topics create orders --partitions 1");
        await kafka.RunAsync("produce orders", "a\nb\nc\n");
        await kafka.RunAsync("groups reset-offsets billing --topic orders --to-offset 2 --execute");
        await kafka.RunAsync("acls add --allow-principal User:shop --producer --topic orders");

        await guide.FollowAsync("## Prepare both clusters");
        Assert.Contains("would copy 1 topic.\n  orders\n", await guide.FollowAsync("## Start the mirror"), StringComparison.Ordinal);
        await ours.UntilCopiedAsync("kafka", offsets: 3);
        var checks = await guide.FollowAsync("## Check the copy");
        Assert.Contains("No differences in 1 partition.", checks, StringComparison.Ordinal);
        Assert.Matches(@"sasl\.password +\(hidden\)", checks);
        Assert.DoesNotContain("secret", checks + await ours.RunAsync("mirror status kafka --json"), StringComparison.Ordinal);

        Assert.Matches("billing +orders +0 +2 +4 ", await guide.FollowAsync("## Switch the applications"));
        await ours.RunAsync("produce orders", "d\n");
        Assert.Equal("0=a 1=b 2=c 4=d", await ours.RecordsAsync("orders"));

        await guide.FollowAsync("## Go back to Kafka");
        Assert.Equal("0=a 1=b 2=c 3=d", await kafka.RecordsAsync("orders"));

        // The mirror's user may describe the source cluster, but not its configs, so a health check must not ask for its mirrors.
        await (kafka with { Config = await ConfigOfAsync("mirror") }).RunAsync("cluster status");
        Assert.DoesNotMatch("DescribeConfigs +Cluster", await kafka.RunAsync("acls denials"));
    }

    [Fact]
    public async Task A_team_fails_over_and_back_and_saves_the_records_that_were_never_copied()
    {
        await using var first = await Site.StartAsync();
        await using var second = await Site.StartAsync();
        var primary = new Site(first.BootstrapServers);
        var standby = new Site(second.BootstrapServers);
        var guide = new Guide("disasters.md", new() { ["$PRIMARY"] = primary.Servers, ["$STANDBY"] = standby.Servers });
        foreach (var topic in (string[])["orders", "payments"])
        {
            await primary.RunAsync($"topics create {topic} --partitions 1");
            await primary.RunAsync($"produce {topic}", "a\n");
        }

        await guide.FollowAsync("## Keep a standby cluster");
        await standby.UntilCopiedAsync("dr", offsets: 2);
        await guide.FollowAsync("### Fail over");
        await primary.RunAsync("produce orders", "missed\n");
        await standby.RunAsync("produce orders", "b\n");
        await standby.RunAsync("produce payments", "b\n");

        await guide.FollowAsync("### Fail back");
        await primary.UntilAsync("failback", status => (bool)status["partitions"]![0]!["needsOperator"]!);
        foreach (var command in (string[])["cluster status", "cluster problems"])
            Assert.Contains(
                "Mirror 'failback' needs attention. Partition 'orders-0'", await primary.FailAsync(command), StringComparison.Ordinal);
        Assert.Contains("'orders-0' differs", await primary.FailAsync("mirror verify failback"), StringComparison.Ordinal);
        await using (var client = await ActorBrokerClient.ConnectAsync(primary.Servers))
            await Assert.ThrowsAsync<KafkaException>(() => client.Admin.PromoteMirrorAsync("failback"));

        await guide.FollowAsync("### If the primary has records that were never copied");
        Assert.Equal("0=a 1=missed", await primary.RecordsAsync("orders-saved"));
        await primary.UntilCopiedAsync("failback", offsets: 6);
        await guide.FollowAsync("### Switch back to the primary");
        await primary.RunAsync("produce orders", "c\n");
        await standby.UntilCopiedAsync("dr", offsets: 9);
        Assert.Equal("0=a 2=b 4=c", await standby.RecordsAsync("orders"));
        Assert.Contains("Mirrors: dr (running)", await standby.RunAsync("cluster status"), StringComparison.Ordinal);
    }

    private async Task<string> ConfigOfAsync(string user)
    {
        var file = Path.Combine(_folder.Path, $"{user}.properties");
        await File.WriteAllLinesAsync(
            file, ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN", $"sasl.username={user}", "sasl.password=secret"]);
        return file;
    }
}
