using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Web;
using ActorBroker.Server.Web.Metrics;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Amqp.Listener;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Queues;
using ActorBroker.Tests.Broker.Server.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary><c>connections</c>. <c>ListedPeerTests</c> covers Akka.Remote.</summary>
[Trait("Category", "Slow")]
public sealed class ConnectionCommandsTests
{
    [Fact]
    public async Task A_kafka_client_is_listed_with_its_software_rates_and_throttling_and_can_be_closed()
    {
        await using var broker = await RawAmqp.StartAsync();
        using var client = await TestKafkaClient.ConnectAsync(broker);
        await client.AskAsync(new ApiVersionsRequest("shop-lib", "1.2"));
        await client.CreateAsync("t", 1);
        await RunAsync(broker, "quotas", "alter", "--client-defaults", "--add", "producer_byte_rate=1");
        await client.ProduceAsync("t", 0, new string('x', 10_000));

        var listed = await FindAsync(broker, "kafka", each => (string?)each["software"] == "shop-lib 1.2"
            && (string?)each["state"] == "throttled" && (long?)each["bytesInPerSecond"] > 0 && (long?)each["bytesOutPerSecond"] > 0);
        Assert.Equal(
            [
                "name", "broker", "protocol", "listener", "user", "client", "software", "vhost", "channels", "state", "ageSeconds",
                "bytesInPerSecond", "bytesOutPerSecond", "throttledMs", "isBroker",
            ],
            listed.AsObject().Select(field => field.Key));
        Assert.Equal("PLAINTEXT ANONYMOUS false", $"{listed["listener"]} {listed["user"]} {listed["isBroker"]}");
        Assert.Null(listed["vhost"] ?? listed["channels"]);
        Assert.True((long)listed["throttledMs"]! > 0);
        Assert.Empty(await ListAsync(broker, "--user", "alice"));

        var name = (string)listed["name"]!;
        await using var amqpOnly = await ActorBrokerClient.ConnectAsync(broker.BootstrapServers);
        Assert.Empty(await amqpOnly.Admin.ListConnectionsAsync());
        Assert.False(await amqpOnly.Admin.CloseConnectionAsync(name));
        await RunAsync(broker, "connections", "close", name);
        await Assert.ThrowsAnyAsync<Exception>(() => client.DescribeAsync("t"));
        await UntilAsync(async () => !(await ListAsync(broker)).Exists(each => (string?)each["name"] == name));
    }

    [Fact]
    public async Task An_amqp_client_is_listed_with_its_product_and_throttling()
    {
        await using var broker = await RawAmqp.StartAsync();
        await using var user = await QueueUser.ConnectAsync(broker, confirms: false);
        await user.DeclareAsync("q");
        await RunAsync(broker, "quotas", "alter", "--user-defaults", "--add", "producer_byte_rate=100");
        await user.PublishAsync("q", new string('x', 1300));

        var listed = await FindAsync(broker, "amqp", each => (long?)each["throttledMs"] > 0);
        Assert.Equal("guest / 1", $"{listed["user"]} {listed["vhost"]} {listed["channels"]}");
        Assert.Matches(@"^RabbitMQ \d", (string?)listed["software"]);
        Assert.Single(await ListAsync(broker, "--user", "guest", "--vhost", "/"));
    }

    [Fact]
    public async Task An_http_client_is_listed_with_its_user_and_can_be_closed()
    {
        await using var broker = await RawAmqp.StartAsync(
            "listener.security.protocol.map=HTTP:SASL_PLAINTEXT", "sasl.users.alice=secret");
        await using var groups = new GroupMetrics(broker, NullLoggerFactory.Instance);
        await using var server = WebServer.Start(broker, groups, new HostAndPort("127.0.0.1", 0), NullLoggerFactory.Instance);
        using var http = new HttpClient { BaseAddress = new((await server.UrlAsync())!) };
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("alice:secret"u8));
        http.DefaultRequestHeaders.UserAgent.Add(new("probe", "7"));
        Assert.Equal("[]", await http.GetStringAsync("api/connections"));

        var listed = await FindAsync(broker, "http", each => (long?)each["bytesInPerSecond"] > 0 && (long?)each["bytesOutPerSecond"] > 0);
        Assert.Equal("alice probe/7", $"{listed["user"]} {listed["software"]}");
        Assert.Null(listed["throttledMs"]);
        await RunAsync(broker, "connections", "close", (string)listed["name"]!);
        await UntilAsync(async () => await ListAsync(broker, "--protocol", "http") is []);
    }

    [Fact]
    public async Task Other_brokers_are_marked_and_one_that_is_down_causes_only_a_warning()
    {
        await using var cluster = await BrokerCluster.StartAsync(3);
        await cluster.UntilAsync(image => ThreeBrokers.Ids.All(id => image.IsServing(new(id))));
        await RunAsync(cluster[1], "topics", "create", "t", "--partitions", "3", "--replication-factor", "3");
        var follower = await FindAsync(cluster[1], "kafka", each => (bool)each["isBroker"]! && (int)each["broker"]! == 2);
        Assert.Matches("^broker-[13]-", (string?)follower["client"]);

        await cluster.StopAsync(3);
        var listed = await RunAsync(cluster[1], "connections", "list", "--json");
        Assert.Contains("warning: Could not retrieve connections from broker 3", listed.Error, StringComparison.Ordinal);
        Assert.Equal([1, 2], listed.Json.EnumerateArray().Select(each => each.GetProperty("broker").GetInt32()).Distinct().Order());
    }

    private static async Task<JsonNode> FindAsync(EmbeddedBroker broker, string protocol, Predicate<JsonNode> isWanted)
    {
        JsonNode? found = null;
        await UntilAsync(async () =>
        {
            found = (await ListAsync(broker, "--protocol", protocol)).Find(isWanted);
            return found is not null;
        });
        return found!;
    }

    private static async Task<List<JsonNode>> ListAsync(EmbeddedBroker broker, params string[] flags) =>
        [.. JsonNode.Parse((await RunAsync(broker, ["connections", "list", "--json", .. flags])).Out)!.AsArray().OfType<JsonNode>()];

    private static async Task<TestIo> RunAsync(EmbeddedBroker broker, params string[] arguments)
    {
        var (exit, io) = await TestIo.RunAsync("", [.. arguments, "--bootstrap-server", broker.BootstrapServers]);
        Assert.True(exit == 0, io.Error);
        return io;
    }
}
