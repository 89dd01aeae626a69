using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

/// <summary>Command lines of Kafka tutorials, word for word, with the scripts in <c>ops/bin</c>. Only the addresses are others.</summary>
public sealed class KafkaScriptsTests : IAsyncLifetime
{
    private readonly TempFolder _folder = new();
    private readonly string _broker = $"127.0.0.1:{Ports.Free()}";

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(_folder["server.properties"], $"""
            broker.id=0
            listeners=PLAINTEXT://{_broker}
            log.dirs={_folder["data"]}
            num.network.threads=3
            zookeeper.connect=localhost:2181
            group.initial.rebalance.delay.ms=0
            """);
        Assert.StartsWith(
            $"ActorBroker ready: kafka://{_broker}",
            Assert.Single(await RunAsync($"kafka-server-start.sh -daemon {_folder["server.properties"]}")), StringComparison.Ordinal);
    }

    public async Task DisposeAsync()
    {
        await RunAsync("kafka-server-stop.sh");
        _folder.Dispose();
    }

    [Fact]
    public async Task Command_lines_of_tutorials_work_unchanged()
    {
        Assert.Matches("^[a-zA-Z0-9_][a-zA-Z0-9_-]{21}$", Assert.Single(await RunAsync("kafka-storage.sh random-uuid")));
        await RunAsync("kafka-storage.sh format --standalone -t x -c config/server.properties");
        Assert.NotEmpty(await RunAsync("zookeeper-server-start.sh config/zookeeper.properties"));
        Assert.NotEmpty(await RunAsync("kafka-topics.sh --version"));
        Assert.Equal(["Created topic test."], await RunAsync($"kafka-topics.sh --create --topic test --bootstrap-server {_broker}"));
        await RunAsync("kafka-topics.sh --create --zookeeper host:2181 --partitions 2 --topic test1");
        await RunAsync("kafka-topics.sh --alter --partitions 3 --topic test1 --zookeeper host:2181");
        var described = await RunAsync("kafka-topics.sh --describe --zookeeper localhost:2181 --topic test1");
        Assert.Contains("Topic: test1\t", described[0], StringComparison.Ordinal);
        Assert.Contains("\tPartitionCount: 3\tReplicationFactor: 1\t", described[0], StringComparison.Ordinal);
        Assert.Contains("\tTopic: test1\tPartition: 2\tLeader: 0\tReplicas: 0\tIsr: 0", described[3], StringComparison.Ordinal);
        Assert.Equal(["[0]"], await RunAsync("zookeeper-shell.sh localhost:2181 ls /brokers/ids"));

        await RunAsync($"kafka-console-producer.sh --broker-list {_broker} --topic test", "old");
        await using (var onlyNew = Start($"kafka-console-consumer.sh --bootstrap-server {_broker} --topic test"))
        {
            var first = onlyNew.NextLineAsync();
            while (!first.IsCompleted) await RunAsync($"kafka-console-producer.sh --broker-list {_broker} --topic test", "new");
            Assert.Equal("new", await first);
        }
        Assert.Equal(
            "old",
            (await RunAsync($"kafka-console-consumer.sh --bootstrap-server {_broker} --from-beginning --topic test --max-messages 1"))[0]);

        await using var member = Start(
            $"kafka-console-consumer.sh --bootstrap-server {_broker} --consumer-property group.id=testGroup --from-beginning --topic test");
        Assert.Equal("old", await member.NextLineAsync());
        Assert.Equal(["testGroup"], await RunAsync($"kafka-consumer-groups.sh --bootstrap-server {_broker} --list"));
        var group = await RunAsync("kafka-consumer-groups.sh --describe --group testGroup");
        Assert.Matches("CURRENT-OFFSET +LOG-END-OFFSET +LAG +CONSUMER-ID +HOST", group[0]);
        Assert.Contains("127.0.0.1", group[1], StringComparison.Ordinal);

        Assert.StartsWith(
            "TransactionalId Coordinator", (await RunAsync($"kafka-transactions.sh --bootstrap-server {_broker} list"))[0],
            StringComparison.Ordinal);

        await RunAsync($"kafka-configs.sh --bootstrap-server {_broker} --alter --entity-type topics --entity-name test "
            + "--add-config retention.ms=70000,cleanup.policy=[compact,delete]");
        Assert.Equal(
            ["  cleanup.policy=compact,delete", "  retention.ms=70000"],
            (await RunAsync($"kafka-configs.sh --bootstrap-server {_broker} --describe --topic test"))[1..].Select(
                l => l.Split(" sensitive")[0]));
    }

    private Dictionary<string, string> Environment => new()
    {
        ["ACTORBROKER_SERVER"] = Repository.Broker,
        ["ACTORBROKER_BOOTSTRAP_SERVERS"] = _broker, // Instead of port 9092, which another broker may use.
        ["LOG_DIR"] = _folder["logs"],
    };

    private ChildProcess Start(string line) => ChildProcess.Start(Repository.Script(line.Split(' ')[0]), line.Split(' ')[1..], Environment);

    private async Task<string[]> RunAsync(string line, params string[] input) =>
        [.. await ChildProcess.RunAsync(Repository.Script(line.Split(' ')[0]), line.Split(' ')[1..], input, Environment)];
}
