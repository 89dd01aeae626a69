using ActorBroker.Tests.Interop.Chaos;
using ActorBroker.Tests.Interop.Processes;
using Confluent.SchemaRegistry;

namespace ActorBroker.Tests.Interop;

/// <summary><c>ops/local-cluster.sh</c>, and commands of the executable with the cluster that it starts.</summary>
[Collection(Alone.Name)]
public sealed class LocalClusterTests(LocalClusterTests.LocalCluster cluster) : IClassFixture<LocalClusterTests.LocalCluster>
{
    [Fact]
    public async Task No_record_is_lost_when_a_broker_is_killed_and_restarted()
    {
        string[] lines = [.. Enumerable.Range(0, 1000).Select(n => $"line {n}")];
        await VerbAsync("topics", "create", "--topic", "t", "--partitions", "3", "--replication-factor", "3",
            "--config", "min.insync.replicas=2");
        await ProduceAsync(lines[..500]);
        await cluster.ScriptAsync("kill", "1");
        Assert.Contains("broker 1  stopped", await cluster.ScriptAsync(["status"], expectedCode: 1));
        await ProduceAsync(lines[500..]);
        await cluster.ScriptAsync("restart", "1");
        Assert.Equal(
            lines.Order(StringComparer.Ordinal),
            (await VerbAsync("consume", "--topic", "t", "--from-beginning", "--max-messages", "1000")).Order(StringComparer.Ordinal));
        using var timeout = new CancellationTokenSource(ChildProcess.MaxWait);
        while (await VerbAsync("topics", "describe", "--under-replicated-partitions") is { Count: > 0 } behind)
            Assert.False(timeout.IsCancellationRequested, string.Join('\n', behind));
        Assert.Contains(await cluster.ScriptAsync("status"), line => line.StartsWith("broker 1  pid", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_schema_that_is_registered_on_one_broker_is_served_by_another()
    {
        using var first = new CachedSchemaRegistryClient(new SchemaRegistryConfig { Url = cluster.RegistryUrl(1) });
        using var third = new CachedSchemaRegistryClient(new SchemaRegistryConfig { Url = cluster.RegistryUrl(3) });
        var id = await first.RegisterSchemaAsync("counts-value", new Schema("\"long\"", SchemaType.Avro));
        Assert.Equal("\"long\"", (await third.GetSchemaAsync(id)).SchemaString);
    }

    [Fact]
    public async Task An_exchange_loses_and_repeats_no_record_when_its_leaders_are_killed()
    {
        string[] lines = [.. Enumerable.Range(0, 50_000).Select(n => $"{n}")], topics = ["a", "b"];
        string[] copies = ["--partitions", "3", "--replication-factor", "3", "--config", "min.insync.replicas=2"];
        foreach (var topic in topics) await VerbAsync(["topics", "create", topic, .. copies]);
        await VerbAsync(["exchanges", "create", "x", "--type", "fanout", .. copies]);
        foreach (var topic in topics) await VerbAsync("exchanges", "bind", "x", topic);

        await using var producer = ChildProcess.Start(
            Repository.Broker,
            ["produce", "x", "--acks", "all", "--producer-property", "enable.idempotence=true", "-b", cluster.Bootstrap]);
        var producing = WriteSlowlyAsync(producer, lines);
        foreach (var broker in (string[])["1", "2"]) // Each leads a partition.
        {
            await VerbAsync(
                "consume", "a", "--from-beginning", "--isolation-level", "read_committed", "--max-messages", $"{lines.Length / 10}");
            await cluster.ScriptAsync("kill", broker);
            await cluster.ScriptAsync("restart", broker);
        }
        await producing;
        Assert.Equal(0, await producer.ExitAsync());
        foreach (var topic in topics)
        {
            await VerbAsync(
                "consume", topic, "--from-beginning", "--isolation-level", "read_committed", "--max-messages", $"{lines.Length}");
            var stored = await ChildProcess.RunAsync("kcat", ["-C", "-e", "-q", "-o", "beginning", "-b", cluster.Bootstrap, "-t", topic]);
            Assert.Equal(lines.Order(StringComparer.Ordinal), stored.Order(StringComparer.Ordinal)); // None is repeated.
        }
    }

    [Fact]
    public async Task Kafkas_scripts_work_with_three_brokers()
    {
        await KafkaAsync("kafka-topics.sh --create --replication-factor 3 --partitions 2 --topic my-replicated-topic");
        await KafkaAsync($"kafka-console-producer.sh --broker-list {cluster.Bootstrap} --topic my-replicated-topic", "hello");
        Assert.Equal(
            ["hello"], await KafkaAsync("kafka-console-consumer.sh --from-beginning --max-messages 1 --topic my-replicated-topic"));
        Assert.Equal(["[1, 2, 3]"], await KafkaAsync("zookeeper-shell.sh localhost:2181 ls /brokers/ids"));
        var moved = await VerbAsync("topics", "reassign", "my-replicated-topic", "--replica-assignment", "3:1,1:2", "--wait");
        Assert.Equal("All replicas for 'my-replicated-topic' are in sync.", moved[^1]);
    }

    /// <summary>Takes longer than the failures of a test.</summary>
    private static async Task WriteSlowlyAsync(ChildProcess program, string[] lines)
    {
        foreach (var some in lines.Chunk(100))
        {
            await program.Input.WriteAsync(string.Join('\n', some) + "\n");
            await program.Input.FlushAsync();
            await Task.Delay(20);
        }
        program.Input.Close();
    }

    private Task<IReadOnlyList<string>> KafkaAsync(string line, params string[] input) => ChildProcess.RunAsync(
        Repository.Script(line.Split(' ')[0]), line.Split(' ')[1..], input, new Dictionary<string, string>
        {
            ["ACTORBROKER_SERVER"] = Repository.Broker,
            ["ACTORBROKER_BOOTSTRAP_SERVERS"] = cluster.Bootstrap,
        });

    private Task<IReadOnlyList<string>> ProduceAsync(IEnumerable<string> lines) => ChildProcess.RunAsync(
        Repository.Broker,
        ["produce", "--topic", "t", "--acks", "all", "--producer-property", "enable.idempotence=true", "-b", cluster.Bootstrap], lines);

    private Task<IReadOnlyList<string>> VerbAsync(params string[] arguments) =>
        ChildProcess.RunAsync(Repository.Broker, [.. arguments, "-b", cluster.Bootstrap]);

    /// <summary>Three brokers. Each test uses its own topics, and restarts the brokers that it kills.</summary>
    public sealed class LocalCluster : IAsyncLifetime
    {
        private const int Count = 3;
        private readonly TempFolder _folder = new();
        private readonly int _port = Ports.Free(3 * Count);

        internal string Bootstrap => string.Join(',', Enumerable.Range(_port, Count).Select(port => $"127.0.0.1:{port}"));

        internal string RegistryUrl(int broker) => $"http://127.0.0.1:{_port + (2 * Count) + broker - 1}";

        public async Task InitializeAsync()
        {
            try
            {
                await ScriptAsync("start", $"{Count}");
            }
            catch // xunit does not call DisposeAsync after an exception here, but some brokers may run.
            {
                await DisposeAsync();
                throw;
            }
        }

        public async Task DisposeAsync()
        {
            await ScriptAsync("stop");
            _folder.Dispose();
        }

        internal Task<IReadOnlyList<string>> ScriptAsync(params string[] arguments) => ScriptAsync(arguments, expectedCode: 0);

        internal Task<IReadOnlyList<string>> ScriptAsync(string[] arguments, int expectedCode) => ChildProcess.RunAsync(
            Repository.LocalCluster, arguments, expectedCode: expectedCode, environment: new Dictionary<string, string>
            {
                ["ACTORBROKER_CLUSTER_DIR"] = _folder["cluster"],
                ["ACTORBROKER_CLUSTER_KAFKA_PORT"] = $"{_port}",
                ["ACTORBROKER_CLUSTER_REMOTE_PORT"] = $"{_port + Count}",
                ["ACTORBROKER_CLUSTER_REGISTRY_PORT"] = $"{_port + (2 * Count)}",
                ["ACTORBROKER_CLUSTER_WAIT_SECONDS"] = "150",
                // On a busy machine, heartbeats may be late.
                ["ACTORBROKER_CLUSTER_ARGS"] = "--set broker.session.timeout.ms=8000",
                ["ACTORBROKER_SERVER"] = Repository.Broker,
            });
    }
}
