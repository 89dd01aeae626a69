using ActorBroker.Protocol;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;

namespace ActorBroker.Tests.Broker.Sinks;

public sealed class SinkClusterTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task After_a_crash_of_the_leader_the_server_has_each_record_and_the_files_have_it_once()
    {
        var root = Directory.CreateTempSubdirectory("actorbroker-");
        await using var server = await TestServer.StartAsync();
        List<string> sent = [.. Enumerable.Range(0, 300).Select(i => $"{i}")];
        await using (var cluster = await BrokerCluster.StartAsync(
            3, ("offsets.topic.num.partitions", "3"), ("transaction.state.log.num.partitions", "3"),
            ("sinks.files.dir", root.FullName), ("sinks.http.allowed.origins", server.Origin)))
        {
            await cluster.UntilAsync(image => ThreeBrokers.Ids.All(id => image.IsServing(new(id))));
            using (var client = await TestKafkaClient.ConnectAsync(cluster[3]))
            {
                var created = await client.TryCreateAsync(new() { Name = "t", Assignments = [new(0, [new(3), new(2), new(1)])] });
                Assert.Equal(ErrorCode.None, created.ErrorCode);
                await client.ProduceAsync("t", 0, [.. sent]);
                // The server holds one request until the leader has crashed, so the crash is in the middle of the records.
                var asked = new TaskCompletionSource();
                server.Answer = (context, values) => values.Contains("100") && asked.TrySetResult()
                    ? Task.Delay(Timeout.Infinite, context.RequestAborted)
                    : Task.CompletedTask;
                await client.CreateSinkAsync("files", "t", new("format", "jsonl"), new("batch.records", "3"));
                await client.CreateSinkAsync("web", "t", new("url", server.Origin), new("batch.records", "10"));
                await asked.Task.WaitAsync(BrokerCluster.MaxWait);
            }
            await cluster.CrashAsync(3);
            await UntilAsync(() => server.Values.Contains("299"));
            await UntilAsync(() => root.GetFiles("part-*297.jsonl", SearchOption.AllDirectories).Length == 1);
        }
        Assert.Equal(sent, server.Values.Distinct());
        Assert.Equal(sent, Directory.GetFiles(root.FullName, "part-*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .SelectMany(FileSinkTests.ValuesIn));
        root.Delete(recursive: true);
    }
}
