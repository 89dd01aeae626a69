using ActorBroker.Streams;
using Akka.Actor;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

[Trait("Category", "Slow")]
public sealed class StreamsCommandsTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Fact]
    public async Task An_application_is_listed_described_and_reset()
    {
        await broker.RunAsync("topics create orders --partitions 1");
        await broker.RunAsync("produce orders --key-separator :", "ada:1\n");
        var topology = new Topology("shop");
        var updates = topology.Stream<string>("orders").Count("counts").Count("updates");
        var folder = Directory.CreateTempSubdirectory("streams-");
        var system = ActorSystem.Create("shop", $"akka.loglevel = OFF, actorbroker.client.bootstrap.servers = \"{broker.Servers}\"");
        try
        {
            await using var running = await topology.StartAsync(system, new(folder.FullName));
            await UntilAsync(async () => await running.AskAsync(updates, "ada") == 1);
            Assert.StartsWith("shop        running 2", (await broker.RunAsync("streams list")).Lines[1]);
            Assert.Contains("is running", await broker.FailAsync("streams reset shop --execute"));
        }
        finally
        {
            await system.Terminate();
            folder.Delete(recursive: true);
        }
        await broker.RunAsync("produce orders --key-separator :", "ada:2\nada:3\n");
        var counts = (await broker.RunAsync("streams describe shop --json")).Json[0];
        Assert.Equal("stopped", counts.GetProperty("state").GetString());
        Assert.Equal(2, counts.GetProperty("lag").GetInt64());
        Assert.Equal("shop-counts-changelog", counts.GetProperty("internalTopics")[0].GetString());
        Assert.Contains("steps are: counts, updates", await broker.FailAsync("streams reset shop --step count"));
        Assert.Contains("does not exist", await broker.FailAsync("streams describe other"));

        Assert.Contains("delete-topic shop-updates-changelog", (await broker.RunAsync("streams reset shop --step counts")).Lines);
        Assert.Contains("shop-updates-changelog", (await broker.RunAsync("topics list")).Out);
        await broker.RunAsync("streams reset shop --step updates --execute");
        var topics = (await broker.RunAsync("topics list")).Out;
        Assert.Contains("shop-counts-changelog", topics);
        Assert.DoesNotContain("shop-updates-changelog", topics);
        Assert.StartsWith("updates reset", (await broker.RunAsync("streams describe shop")).Lines[2]);
    }
}
