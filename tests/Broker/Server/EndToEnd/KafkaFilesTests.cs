using ActorBroker.Configuration;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using ActorBroker.Server.Serving;
using ActorBroker.Server.Web;
using ActorBroker.Server.Web.Metrics;
using ActorBroker.Tests.Broker.Server.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary>Brokers with the variables and keys by which Kafka forms a cluster.</summary>
public sealed class KafkaFilesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kraft").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Three_voters_and_a_broker_without_a_controller_listener_are_one_cluster()
    {
        int[] ports = [Ports.Free(), Ports.Free(), Ports.Free()];
        var brokers = await Task.WhenAll(Enumerable.Range(0, 4).Select(id => EmbeddedBroker.StartAsync(OptionsLoader.Load(
            variables: new Dictionary<string, string>
            {
                ["CLUSTER_ID"] = "4L6g3nShT-eMCtK--X86sw",
                ["KAFKA_NODE_ID"] = $"{id}",
                ["KAFKA_PROCESS_ROLES"] = id < 3 ? "broker,controller" : "broker",
                ["KAFKA_CONTROLLER_QUORUM_VOTERS"] = string.Join(',', ports.Select((port, voter) => $"{voter}@localhost:{port}")),
                ["KAFKA_CONTROLLER_LISTENER_NAMES"] = "CONTROLLER",
                ["KAFKA_LISTENERS"] = "PLAINTEXT://:0" + (id < 3 ? $",CONTROLLER://:{ports[id]}" : ""),
                ["KAFKA_LOG_DIRS"] = Path.Combine(_folder, $"{id}"),
            })))).WaitAsync(TimeSpan.FromSeconds(120));
        try
        {
            await RunAsync("topics", "create", "t", "--replication-factor", "4", "-b", brokers[3].BootstrapServers);
            foreach (var broker in brokers)
            {
                var status = (await TestIo.RunAsync("", "cluster", "status", "--json", "-b", broker.BootstrapServers)).Io.Json;
                Assert.Equal(
                    ("4L6g3nShT-eMCtK--X86sw", 4), (status.GetProperty("clusterId").GetString(), status.GetProperty("brokers").GetInt32()));
            }
        }
        finally
        {
            await Task.WhenAll(brokers.Select(broker => broker.DisposeAsync().AsTask()));
        }
    }

    /// <summary>Kafka's isolated mode, as in the compose files of its images.</summary>
    [Fact]
    [Trait("Category", "Process")]
    public async Task Nodes_that_are_only_controllers_vote_but_have_no_replicas_and_no_clients()
    {
        int[] ports = [Ports.Free(), Ports.Free(), Ports.Free()];
        var nodes = await Task.WhenAll(Enumerable.Range(0, 5).Select(id => EmbeddedBroker.StartAsync(OptionsLoader.Load(
            variables: new Dictionary<string, string>
            {
                ["KAFKA_NODE_ID"] = $"{id}",
                ["KAFKA_PROCESS_ROLES"] = id < 3 ? "controller" : "broker",
                ["KAFKA_CONTROLLER_QUORUM_VOTERS"] = string.Join(',', ports.Select((port, voter) => $"{voter}@localhost:{port}")),
                ["KAFKA_CONTROLLER_LISTENER_NAMES"] = "CONTROLLER",
                ["KAFKA_INTER_BROKER_LISTENER_NAME"] = "PLAINTEXT",
                ["KAFKA_LISTENERS"] = id < 3 ? $"CONTROLLER://:{ports[id]}" : "PLAINTEXT://:0",
                [id < 3 ? "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS" : "KAFKA_NUM_PARTITIONS"] = "5",
                ["KAFKA_LOG_DIRS"] = Path.Combine(_folder, $"{id}"),
            })))).WaitAsync(TimeSpan.FromSeconds(120));
        try
        {
            string[] at = ["-b", nodes[3].BootstrapServers];
            await RunAsync(["topics", "create", "t", "--replication-factor", "2", .. at]);
            Assert.False(await SucceedsAsync("topics", "create", "u", "--replication-factor", "3"));
            Assert.False(await SucceedsAsync("topics", "create", "u", "--replica-assignment", "0:3"));
            await UntilAsync(() => SucceedsAsync("cluster", "status"));
            var status = (await TestIo.RunAsync("", ["cluster", "status", "--json", .. at])).Io.Json;
            Assert.Equal((2, 5), (status.GetProperty("brokers").GetInt32(), status.GetProperty("partitions").GetInt32()));
            var controller = status.GetProperty("controller").GetInt32();
            Assert.InRange(controller, 0, 2);

            Assert.True(await SucceedsAsync("cluster", "status", "--can-stop", $"{controller}"));
            await CheckHealthAsync(nodes[controller]);
            await nodes[controller].DisposeAsync();
            await RunAsync(["topics", "create", "u", "--replication-factor", "2", .. at]);
            await UntilAsync(async () => !await SucceedsAsync("cluster", "status", "--can-stop", $"{(controller + 1) % 3}"));
            Assert.Equal(0, (await TestIo.RunAsync("x\n", ["produce", "u", .. at])).Exit);

            async Task<bool> SucceedsAsync(params string[] args) => (await TestIo.RunAsync("", [.. args, .. at])).Exit == 0;
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        }
    }

    [Fact]
    [Trait("Category", "Process")]
    public async Task Brokers_with_one_seed_node_and_no_voters_are_one_cluster()
    {
        int[] ports = [Ports.Free(), Ports.Free(), Ports.Free()];
        var brokers = await Task.WhenAll(
            ports.Select((port, id) => EmbeddedBroker.StartAsync(OptionsLoader.Load(null, new Dictionary<string, string?>
            {
                ["broker.id"] = $"{id}",
                ["listeners"] = "PLAINTEXT://127.0.0.1:0",
                ["log.dirs"] = Path.Combine(_folder, $"{id}"),
                ["akka.cluster.seed-nodes"] = $"[\"akka.tcp://actorbroker@127.0.0.1:{ports[0]}\"]",
                ["akka.remote.dot-netty.tcp.hostname"] = "127.0.0.1",
                ["akka.remote.dot-netty.tcp.port"] = $"{port}",
            })))).WaitAsync(TimeSpan.FromSeconds(120));
        try
        {
            await RunAsync("topics", "create", "t", "--replication-factor", "3", "-b", brokers[2].BootstrapServers);
        }
        finally
        {
            await Task.WhenAll(brokers.Select(broker => broker.DisposeAsync().AsTask()));
        }
    }

    [Fact]
    public void A_second_broker_with_one_zookeeper_address_is_refused_with_the_line_that_makes_a_cluster()
    {
        var address = $"localhost:2181/{Path.GetFileName(_folder)}";
        using (ZooKeeperAddress.Claim(Options(2, address)))
        {
            var line = Assert.Throws<BrokerConfigException>(() => ZooKeeperAddress.Claim(Options(1, address))).Problems[2].Trim()
                .Split('=');
            var mended = Options(1, address, new KeyValuePair<string, string?>(line[0], line[1]));
            Assert.Equal([0, 1, 2], mended.Cluster.Voters.Select(voter => voter.Id.Value));
            Assert.Null(ZooKeeperAddress.Claim(mended));
        }
        var next = ZooKeeperAddress.Claim(Options(1, address));
        next!.Dispose();
        File.Delete(next.Name);
    }

    [Theory]
    [InlineData(2, "1")]
    [InlineData(1, "3")]
    public void With_zookeeper_on_another_machine_a_broker_that_looks_like_one_of_several_is_refused(int id, string replicas) =>
        Assert.Throws<BrokerConfigException>(() => ZooKeeperAddress.Claim(
            Options(id, "zookeeper:2181", new KeyValuePair<string, string?>("offsets.topic.replication.factor", replicas))));

    [Fact]
    [Trait("Category", "Process")]
    public async Task A_broker_does_not_set_its_partitions_aside_after_the_only_controller_has_lost_its_disk()
    {
        var port = Ports.Free();
        await using (var controller = await StartAsync(0))
        await using (var broker = await StartAsync(1))
        {
            await RunAsync("topics", "create", "t", "-b", broker.BootstrapServers);
            Assert.Equal(0, (await TestIo.RunAsync("x\n", "produce", "t", "-b", broker.BootstrapServers)).Exit);
        }
        Directory.Delete(Path.Combine(_folder, "0"), recursive: true);
        await using var empty = await StartAsync(0);
        var refusal = await Assert.ThrowsAsync<LogStorageException>(() => StartAsync(1));
        Assert.Contains("has no record of this broker", refusal.Message, StringComparison.Ordinal);

        Task<EmbeddedBroker> StartAsync(int id) => EmbeddedBroker.StartAsync(OptionsLoader.Load(null, new Dictionary<string, string?>
        {
            ["cluster.id"] = "same",
            ["node.id"] = $"{id}",
            ["process.roles"] = id == 0 ? "controller" : "broker",
            ["controller.quorum.voters"] = $"0@localhost:{port}",
            ["controller.listener.names"] = "CONTROLLER",
            ["listeners"] = id == 0 ? $"CONTROLLER://:{port}" : "PLAINTEXT://:0",
            ["log.dirs"] = Path.Combine(_folder, $"{id}"),
        })).WaitAsync(TimeSpan.FromSeconds(120));
    }

    private static async Task CheckHealthAsync(EmbeddedBroker node)
    {
        var port = Ports.Free();
        await using var groups = new GroupMetrics(node, NullLoggerFactory.Instance);
        await using var web = WebServer.Start(node, groups, new("127.0.0.1", port), NullLoggerFactory.Instance);
        using var http = new HttpClient { BaseAddress = new($"http://127.0.0.1:{port}") };
        foreach (var path in (string[])["healthz/ready", "healthz/can-stop", "healthz/can-continue", "metrics"])
            await UntilAsync(async () =>
            {
                try
                {
                    return (await http.GetAsync(new Uri(path, UriKind.Relative))).IsSuccessStatusCode;
                }
                catch (HttpRequestException)
                {
                    return false; // The server starts in the background.
                }
            });
    }

    private static BrokerOptions Options(int id, string zookeeper, params KeyValuePair<string, string?>[] more) =>
        OptionsLoader.Load(null, [new("broker.id", $"{id}"), new("zookeeper.connect", zookeeper), .. more]);

    private static async Task RunAsync(params string[] args)
    {
        var (exit, io) = await TestIo.RunAsync("", args);
        Assert.True(exit == 0, io.Error);
    }
}
