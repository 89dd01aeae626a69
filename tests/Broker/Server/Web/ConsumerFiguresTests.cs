using System.Text.Json.Nodes;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Shares;
using ActorBroker.Protocol;
using ActorBroker.Streams;
using ActorBroker.Tests.Broker.Server.Support;
using ActorBroker.Tests.Broker.Server.Web.Metrics;
using Akka.Actor;

namespace ActorBroker.Tests.Broker.Server.Web;

/// <summary>For each kind of consumer and a known workload, the dashboard, the commands, the metrics and the problems report the same
/// figures. All waiting records are ten minutes old.</summary>
[Trait("Category", "Slow")]
public sealed class ConsumerFiguresTests(WebFixture web) : IClassFixture<WebFixture>
{
    private const int AgeSeconds = 600;

    [Fact]
    public async Task A_group_has_a_range_until_it_has_committed_in_every_partition()
    {
        await FillAsync("g-topic", partitions: 2, each: 100);
        await CommitAsync(new("g-topic", 0), 35);
        var row = await RowAsync("g", bounds => (long?)bounds["atMost"] == 165);
        Assert.Equal((null, 65), ((long?)row["lag"], (long)row["bounds"]!["atLeast"]!));
        var state = (await web.QueryAsync("groups describe g --state"))[0]!;
        Assert.Equal((null, 65, 165), ((long?)state["lag"], (long)state["lagAtLeast"]!, (long)state["lagAtMost"]!));
        await AssertMetricAsync("""kafka_consumergroup_lag_sum{consumergroup="g",topic="g-topic"}""", 65);
        await AssertMetricAsync("""actorbroker_consumergroup_uncommitted_records{consumergroup="g",topic="g-topic"}""", 100);

        await CommitAsync(new("g-topic", 1), 90);
        await AssertGroupAsync("g", "group", "g-topic", lag: 75);

        Task CommitAsync(TopicPartition partition, long offset) => GroupOffsets.CommitAsync(
            new(web.Client, "g"), Committer.NoMember, new Dictionary<TopicPartition, Offset> { [partition] = new(offset) }, default);
    }

    /// <summary>The page's key is "group:sink:odd", and a group with that ID does not exist.</summary>
    [Fact]
    public async Task A_group_whose_ID_looks_like_a_sink_has_its_own_page()
    {
        await FillAsync("odd-topic", partitions: 1, each: 3);
        await web.RunAsync("", "groups", "reset-offsets", "sink:odd", "--topic", "odd-topic", "--to-earliest", "--execute");
        var page = await web.Http.UntilPageAsync("group?name=group:sink:odd", data => (long?)data["group"]!["lag"] == 3);
        Assert.Equal("sink:odd", (string?)page["group"]!["label"]);
    }

    [Fact]
    public async Task A_share_group_does_not_count_the_records_that_it_finished_out_of_order()
    {
        await FillAsync("s-topic", partitions: 1, each: 20);
        await web.RunAsync("", "groups", "alter", "s", "--config", "share.auto.offset.reset=earliest");
        await using (var reader = new ShareReader(web.Client, new() { GroupId = "s" }, ["s-topic"]))
        {
            var acquired = await reader.ReceiveAsync(20, default);
            Assert.Equal(20, acquired.Count);
            foreach (var (index, record) in acquired.Index())
                record.Answer = index < 5 ? Protocol.Kafka.AcknowledgeType.Release : Protocol.Kafka.AcknowledgeType.Accept;
            await reader.AcknowledgeAsync(default);
        }
        await AssertGroupAsync("s", "share group", "s-topic", lag: 5);
    }

    [Fact]
    public async Task A_stream_step_has_the_lag_of_its_group()
    {
        await FillAsync("clicks", partitions: 1, each: 1);
        var topology = new Topology("shop");
        var counts = topology.Stream<string>("clicks").Count("counts");
        var folder = Directory.CreateTempSubdirectory("streams-");
        var system = ActorSystem.Create(
            "shop", $"akka.loglevel = OFF, actorbroker.client.bootstrap.servers = \"{web.Broker.BootstrapServers}\"");
        try
        {
            await using var running = await topology.StartAsync(system, new(folder.FullName));
            await UntilAsync(async () => await running.AskAsync(counts, "k") == 1);
        }
        finally
        {
            await system.Terminate();
            folder.Delete(recursive: true);
        }
        await ProduceAsync("clicks", partitions: 1, each: 12);
        await AssertGroupAsync("shop-counts", "stream step", "clicks", lag: 12);
        Assert.Equal(12, (long)(await web.QueryAsync("streams describe shop"))[0]!["lag"]!);
        Assert.DoesNotContain("shop-counts", await web.Http.GetStringAsync("/api/dashboard/topics-to-search")); // Its changelog.
    }

    [Fact]
    public async Task A_queue_without_consumers_has_its_length_and_the_age_of_its_first_message()
    {
        await web.RunAsync("", "queues", "declare", "mails");
        await ProduceAsync("mails", partitions: 1, each: 500);
        await AssertRowAsync("queue:mails", "queue", lag: 500);
        var row = (await web.Http.UntilPageAsync("queues?filter=mails", _ => true))["rows"]![0]!;
        var listed = (await web.QueryAsync("queues describe mails"))["summary"]!;
        Assert.Equal((500, 500), ((long)row["ready"]!, (long)listed["ready"]!));
        AssertAge(row["oldestSeconds"], listed["oldestSeconds"]);
        await AssertMetricAsync("""actorbroker_queue_messages_ready{vhost="/",queue="mails"}""", 500);
    }

    [Fact]
    public async Task A_sink_whose_server_is_down_has_all_records_as_its_lag()
    {
        await FillAsync("k-topic", partitions: 1, each: 30);
        await web.RunAsync("", "sinks", "create", "archive", "--topic", "k-topic", "--url", WebFixture.DeadServer);
        await AssertOwnerAsync("sink", "archive", "k-topic", lag: 30);
        Assert.Equal(30, (long)(await web.QueryAsync("sinks list"))[0]!["lag"]!);
    }

    /// <summary>The queue has memory for one of the records.</summary>
    [Fact]
    public async Task An_exchange_whose_queue_is_full_has_the_waiting_records_as_its_lag()
    {
        await web.RunAsync("", "queues", "declare", "narrow", "--transient");
        await web.RunAsync("", "exchanges", "create", "events", "--type", "fanout", "--partitions", "1");
        await web.RunAsync("", "exchanges", "bind", "events", "queue:narrow");
        await ProduceAsync("events", partitions: 1, each: 8, value: new('v', 600_000));
        await AssertOwnerAsync("exchange", "events", "events", lag: 7);
    }

    private static void AssertAge(params JsonNode?[] seconds) =>
        Assert.All(seconds, each => Assert.InRange((double)each!, AgeSeconds - 1, AgeSeconds + 290));

    private async Task FillAsync(string topic, int partitions, int each)
    {
        await web.RunAsync("", "topics", "create", topic, "--partitions", $"{partitions}");
        await ProduceAsync(topic, partitions, each);
    }

    private Task ProduceAsync(string topic, int partitions, int each, string value = "v")
    {
        var timeMs = DateTimeOffset.UtcNow.AddSeconds(-AgeSeconds).ToUnixTimeMilliseconds();
        var lines = Enumerable.Range(0, partitions * each)
            .Select(i => $$"""{"key":"k","value":"{{value}}","partition":{{i % partitions}},"timestamp":{{timeMs}}}""");
        return web.RunAsync(string.Join('\n', lines), "produce", topic, "--input-format", "json");
    }

    private async Task AssertGroupAsync(string group, string kind, string topic, long lag)
    {
        await AssertRowAsync(group, kind, lag);
        var state = (await web.QueryAsync($"groups describe {group} --state"))[0]!;
        var top = (await web.QueryAsync("top --interval 0.1"))["groups"]!.AsArray().Single(each => (string?)each!["group"] == group)!;
        Assert.Equal((lag, lag), ((long)state["lag"]!, (long)top["lag"]!));
        var labels = $"consumergroup=\"{group}\",topic=\"{topic}\"";
        await AssertMetricAsync($"kafka_consumergroup_lag_sum{{{labels}}}", lag);
        var age = $"actorbroker_consumergroup_lag_seconds{{{labels},partition=\"0\"}}";
        AssertAge(state["lagSeconds"], (await Scrape.ReadAsync(web.Http, age))[age]);
    }

    private async Task AssertOwnerAsync(string kind, string name, string topic, long lag)
    {
        await AssertRowAsync($"{kind}:{name}", kind, lag);
        var position = Assert.Single((await web.QueryAsync($"positions list --topic {topic}")).AsArray())!;
        Assert.Equal(lag, (long)position["lag"]!);
        AssertAge(position["lagSeconds"]);
        await AssertMetricAsync($$"""actorbroker_position_lag{kind="{{kind}}",owner="{{name}}",topic="{{topic}}",partition="0"}""", lag);
    }

    /// <summary>Checks the dashboard's row, and that the overview and the command report the same problem.</summary>
    private async Task AssertRowAsync(string key, string kind, long lag)
    {
        var row = await RowAsync(key, bounds => (long?)bounds["atMost"] == lag && (bool)bounds["isAgeExact"]!);
        Assert.Equal((kind, lag), ((string?)row["kind"], (long)row["lag"]!));
        AssertAge(row["bounds"]!["atLeastSeconds"]);

        var (exit, io) = await TestIo.RunAsync("", "cluster", "problems", "--json", "-b", web.Broker.BootstrapServers);
        Assert.Equal(1, exit);
        var problem = JsonNode.Parse(io.Out)!.AsArray().Single(each => (string?)each!["id"] == $"consumer-lag:{key}")!;
        Assert.Contains($"behind, with {lag} ", (string?)problem["text"]);
        Assert.Equal((string?)row["page"], (string?)problem["page"]);
        await web.Http.UntilPageAsync("overview", page => page["problemPages"]!.AsArray().Any(each => $"{each}" == $"{row["page"]}"));
    }

    private async Task<JsonNode> RowAsync(string key, Func<JsonNode, bool> condition)
    {
        return Find(await web.Http.UntilPageAsync("groups", page => Find(page) is { } row && condition(row["bounds"]!)))!;

        JsonNode? Find(JsonNode page) => page["rows"]!.AsArray().FirstOrDefault(row => (string?)row!["name"] == key);
    }

    private async Task AssertMetricAsync(string series, long value) =>
        Assert.Equal(value, (await Scrape.ReadAsync(web.Http, series))[series]);
}
