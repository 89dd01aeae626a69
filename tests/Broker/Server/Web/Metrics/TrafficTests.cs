using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.Web.Metrics;

public sealed class TrafficTests(WebFixture web) : IClassFixture<WebFixture>
{
    [Fact]
    public async Task Requests_records_and_errors_are_counted()
    {
        await web.RunAsync("a\nb\nc\n", "produce", "traffic", "--partition", "0");
        await web.RunAsync("", "consume", "traffic", "--group", "traffic", "--from-beginning", "--max-messages", "2");
        var (exit, _) = await TestIo.RunAsync("", "topics", "create", "traffic", "--bootstrap-server", web.Broker.BootstrapServers);
        Assert.NotEqual(0, exit);

        const string Committed = """kafka_consumergroup_current_offset{consumergroup="traffic",topic="traffic",partition="0"}""";
        var scrape = await Scrape.ReadAsync(web.Http, Committed);
        Assert.Equal(2, scrape[Committed]);
        const string Partition = """{topic="traffic",partition="0"}""";
        Assert.Equal(3, scrape["kafka_server_brokertopicmetrics_messagesin_total" + Partition]);
        Assert.True(scrape["kafka_server_brokertopicmetrics_bytesin_total" + Partition] > 60);
        Assert.True(scrape["kafka_server_brokertopicmetrics_bytesout_total" + Partition] > 60);
        Assert.InRange(scrape["actorbroker_records_out_total" + Partition], 2, 3); // The consumer prefetches.
        Assert.InRange(scrape["actorbroker_append_seconds_count" + Partition], 1, 3);
        Assert.InRange(scrape["actorbroker_append_seconds_sum" + Partition], double.Epsilon, 180);
        Assert.True(scrape["""kafka_network_requestmetrics_requests_total{request="Produce"}"""] >= 1);
        Assert.Equal(
            scrape["""kafka_network_requestmetrics_requests_total{request="Produce"}"""],
            scrape["""actorbroker_request_seconds_bucket{request="Produce",le="+Inf"}"""]);
        Assert.Equal(1, scrape["""kafka_network_requestmetrics_errors_total{request="CreateTopics",error="TOPIC_ALREADY_EXISTS"}"""]);
    }

    [Fact]
    public async Task Measuring_a_lag_is_not_counted_as_consumption()
    {
        await web.RunAsync("a\nb\n", "produce", "unread", "--partition", "0");
        await web.RunAsync("", "groups", "reset-offsets", "idle", "--topic", "unread", "--to-earliest", "--execute");
        const string Lag = """actorbroker_consumergroup_lag_seconds{consumergroup="idle",topic="unread",partition="0"}""";

        var scrape = await Scrape.ReadAsync(web.Http, Lag);

        const string Partition = """{topic="unread",partition="0"}""";
        Assert.Equal(2, scrape["kafka_server_brokertopicmetrics_messagesin_total" + Partition]);
        Assert.Equal(double.NaN, scrape["actorbroker_records_out_total" + Partition]); // A partition's counter is omitted while it is 0.
    }

    [Fact]
    public async Task Lag_in_seconds_is_the_age_of_the_first_unread_record()
    {
        await web.RunAsync("a\nb\n", "produce", "late", "--partition", "0");
        await web.RunAsync("", "consume", "late", "--group", "late", "--from-beginning", "--max-messages", "1");
        const string Lag = """actorbroker_consumergroup_lag_seconds{consumergroup="late",topic="late",partition="0"}""";
        var first = double.NaN;
        // A busy broker omits groups that take too long.
        await UntilAsync(async () => !double.IsNaN(first = (await Scrape.ReadAsync(web.Http))[Lag]));
        Assert.InRange(first, 0, 180);
        await UntilAsync(async () => (await Scrape.ReadAsync(web.Http))[Lag] > first);

        await web.RunAsync("", "consume", "late", "--group", "late", "--max-messages", "1");
        await UntilAsync(async () => (await Scrape.ReadAsync(web.Http))[Lag] == 0);
    }
}
