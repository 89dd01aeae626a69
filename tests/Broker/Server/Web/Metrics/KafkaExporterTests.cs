namespace ActorBroker.Tests.Broker.Server.Web.Metrics;

/// <summary>Dashboards and alert rules for kafka_exporter work with <c>/metrics</c>.</summary>
public sealed class KafkaExporterTests(WebFixture web) : IClassFixture<WebFixture>
{
    [Fact]
    public async Task Metrics_have_the_names_labels_and_values_of_kafka_exporter()
    {
        await web.RunAsync("", "topics", "create", "orders", "--partitions", "2");
        await web.RunAsync("a\nb\nc\n", "produce", "orders", "--partition", "1");
        await web.RunAsync("", "consume", "orders", "--group", "billing", "--from-beginning", "--max-messages", "1");

        const string Lag = """kafka_consumergroup_lag{consumergroup="billing",topic="orders",partition="1"}""";
        var scrape = await Scrape.ReadAsync(web.Http, Lag);
        Assert.Equal(1, scrape["kafka_brokers"]);
        Assert.Equal(1, scrape[$$"""kafka_broker_info{id="0",address="{{web.Broker.BootstrapServers}}"}"""]);
        Assert.Equal(2, scrape["""kafka_topic_partitions{topic="orders"}"""]);
        foreach (var (name, expected) in new[]
        {
            ("kafka_topic_partition_current_offset", 3),
            ("kafka_topic_partition_oldest_offset", 0),
            ("kafka_topic_partition_in_sync_replica", 1),
            ("kafka_topic_partition_leader", 0),
            ("kafka_topic_partition_leader_is_preferred", 1),
            ("kafka_topic_partition_replicas", 1),
            ("kafka_topic_partition_under_replicated_partition", 0),
        }) Assert.Equal(expected, scrape[name + """{topic="orders",partition="1"}"""]);
        Assert.Equal(1, scrape["""kafka_consumergroup_current_offset{consumergroup="billing",topic="orders",partition="1"}"""]);
        Assert.Equal(2, scrape[Lag]);
        Assert.Equal(1, scrape["""kafka_consumergroup_current_offset_sum{consumergroup="billing",topic="orders"}"""]);
        Assert.Equal(2, scrape["""kafka_consumergroup_lag_sum{consumergroup="billing",topic="orders"}"""]);
        Assert.Equal(0, scrape["""kafka_consumergroup_members{consumergroup="billing"}"""]);
    }
}
