using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>What Kafka's tool for configs expects of a running broker.</summary>
public sealed class RuntimeConfigTests : AcceptanceTest
{
    public RuntimeConfigTests() => Configs["log.cleaner.backoff.ms"] = "3600000";

    [Fact]
    public async Task A_configured_group_without_members_is_listed()
    {
        await Client.CreateAsync("t", 1);
        await RunAsync("configs alter group idle --add consumer.session.timeout.ms=50000");
        var described = await RunAsync("kafka-configs.sh --describe --entity-type groups");
        Assert.Contains("Dynamic configs for group idle are:", described.Lines);

        var all = await Client.AskAsync(new ListConfigResourcesRequest([]));
        Assert.Equal(
            ["Topic t", "Broker 0", "BrokerLogger 0", "Group idle"],
            all.ConfigResources.Select(each => $"{each.ResourceType} {each.ResourceName}"));
        Assert.Empty((await Client.AskAsync(new ListConfigResourcesRequest([]), version: 0)).ConfigResources);
        var unknown = await Client.AskAsync(new ListConfigResourcesRequest([ConfigResourceType.ClientQuota]));
        Assert.Equal(ErrorCode.UnsupportedVersion, unknown.ErrorCode);
    }

    [Fact]
    public async Task A_logger_of_kafka_changes_the_loggers_below_its_counterpart()
    {
        await RunAsync("configs alter broker-logger 0 --add root=ERROR");
        Assert.Equal("ERROR", await LevelAsync("kafka.request.logger")); // Kafka's tool changes only the loggers that it finds.
        await RunAsync("kafka-configs.sh --alter --broker-logger 0 --add-config kafka=WARN,kafka.request.logger=DEBUG");
        Assert.Equal("DEBUG", await LevelAsync("ActorBroker.Kafka.KafkaListener"));
        Assert.Equal("WARN", await LevelAsync("ActorBroker.Logs.LogManager"));

        await RunAsync("configs alter broker-logger 0 --delete ActorBroker.Kafka");
        Assert.Equal("WARN", await LevelAsync("kafka.request.logger"));
    }

    [Fact]
    public async Task A_new_backoff_applies_to_the_waiting_cleaner()
    {
        await RunAsync("topics create t --config cleanup.policy=compact --config max.compaction.lag.ms=1");
        await RunAsync("produce t --property parse.key=true --property key.separator=:", "k:old\nk:new\n");
        await RunAsync($"configs alter broker 0 --add log.cleaner.backoff.ms={long.MaxValue}");
        await RunAsync("configs alter broker 0 --add log.cleaner.backoff.ms=10");
        await UntilAsync(async () => await Client.ReadValuesAsync("t", 0) is ["new"]);
    }

    private async Task<string?> LevelAsync(string logger) => (await Client.ConfigAsync(ConfigResourceType.BrokerLogger, "0", logger)).Value;

    private async Task<TestIo> RunAsync(string line, string input = "")
    {
        var (exit, io) = await TestIo.RunAsync(input, [.. TestIo.Split(line), "--bootstrap-server", Broker.BootstrapServers]);
        Assert.True(exit == 0, $"{line}: {io.Error}");
        return io;
    }
}
