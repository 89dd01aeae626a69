using ActorBroker.Tests.Broker.Hosting;

namespace ActorBroker.Tests.Broker.Server.Mirrors;

public sealed class MirrorCommandsTests
{
    [Fact]
    public async Task A_mirror_on_two_brokers_is_paused_updated_and_promoted_in_steps()
    {
        await using var broker = await Site.StartAsync();
        await using var cluster = await BrokerCluster.StartAsync(2, voters: 1, [BrokerCluster.NoBrokerCrashes, .. Site.Configs]);
        var source = new Site(broker.BootstrapServers);
        var target = new Site(cluster[1].BootstrapServers);
        await source.RunAsync("topics create orders --partitions 2");
        await source.RunAsync("topics create payments --partitions 1");
        await source.RunAsync("produce orders --partition 0", "a\n");
        await source.RunAsync("produce orders --partition 1", "b\nc\n");
        Assert.Empty((await target.QueryAsync("mirror status")).AsArray());

        await target.RunAsync($"mirror create m --from {source.Servers} --topics .* --throttle 1000000 --refresh-interval-ms 100");
        await target.UntilAsync("m", status => (int)status["summary"]!["topics"]! == 2);
        await target.UntilCopiedAsync("m", offsets: 3);
        Assert.Contains("read-only topics", await target.FailAsync("mirror delete m"), StringComparison.Ordinal);

        await target.RunAsync("mirror pause m");
        await target.UntilAsync("m", status => $"{status["summary"]!["state"]}" == "paused"
            && status["partitions"]!.AsArray().All(partition => partition!["lag"] is null));
        Assert.Null((await target.QueryAsync("mirror status"))[0]!["lag"]);
        await source.RunAsync("produce payments", "d\n");
        var verified = await target.RunAsync("mirror verify m");
        Assert.Contains("No differences in 3 partitions.", verified, StringComparison.Ordinal);
        Assert.Contains("The source is 1 offset ahead", verified, StringComparison.Ordinal);

        // The source can't be idle for an hour, so this promotion keeps waiting.
        await target.RunAsync("mirror update m --refresh-interval-ms 3600000 --reset throttle.bytes.per.second");
        await target.RunAsync("mirror resume m");
        var timedOut = await target.FailAsync("mirror promote m --timeout 0");
        Assert.Contains("continues in the background. To cancel it, run: actorbroker mirror resume m", timedOut, StringComparison.Ordinal);
        await target.UntilAsync("m", status => $"{status["promotionBlocker"]}" == "Checking that the source is idle.");
        await target.RunAsync("mirror resume m");
        await target.RunAsync("mirror update m --refresh-interval-ms 100");

        await target.RunAsync("mirror promote m --topic orders");
        var after = await target.QueryAsync("mirror status m");
        Assert.Equal(["promoted", "promoted", "mirroring"], after["partitions"]!.AsArray().Select(each => $"{each!["phase"]}"));
        Assert.False(after["options"]!.AsObject().ContainsKey("throttle.bytes.per.second"));
        await target.RunAsync("produce orders", "e\n");

        await target.RunAsync("mirror promote m");
        await target.RunAsync("mirror delete m");
        Assert.Equal("0=d", await target.RecordsAsync("payments"));
        Assert.Contains("Mirror 'other' does not exist", await target.FailAsync("mirror delete other"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("mirror create m --topics orders", "Missing --from")]
    [InlineData("mirror create m --from a:1", "Missing --topics")]
    [InlineData("mirror update m", "at least one option")]
    [InlineData("mirror update m --groups a --reset groups", "both set and reset")]
    [InlineData("mirror promote m --timeout -1", "Expected at least 0")]
    public async Task Invalid_flags_are_rejected_without_a_broker(string line, string error) =>
        Assert.Contains(error, await new Site("127.0.0.1:1").FailAsync(line), StringComparison.Ordinal);
}
