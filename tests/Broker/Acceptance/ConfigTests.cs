using ActorBroker.Hosting.Options;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>Configs of a single broker and of its topics.</summary>
public sealed class ConfigTests : AcceptanceTest
{
    [Theory]
    [InlineData("broker.id", "0")]
    [InlineData("log.retention.hours", "168")]
    [InlineData("num.partitions", "1")]
    [InlineData("default.replication.factor", "1")]
    [InlineData("min.insync.replicas", "1")]
    [InlineData("delete.topic.enable", "true")]
    [InlineData("log.index.interval.bytes", "4096")]
    [InlineData("log.segment.bytes", "1073741824")]
    [InlineData("auto.create.topics.enable", "true")]
    [InlineData("unclean.leader.election.enable", "false")]
    public async Task DescribeConfigs_returns_the_value_of_a_config(string key, string value)
    {
        var config = await Client.ConfigAsync(ConfigResourceType.Broker, "0", key);
        Assert.Equal((value, ConfigSource.DefaultConfig), (config.Value, config.ConfigSource));
    }

    [Fact]
    public async Task Each_listener_serves_clients_and_returns_its_own_address()
    {
        var ports = new[] { Ports.Free(), Ports.Free() };
        var options = OptionsLoader.Load(null, new Dictionary<string, string?>
        {
            ["listeners"] = $"ONE://127.0.0.1:{ports[0]},TWO://127.0.0.1:{ports[1]}",
            ["listener.security.protocol.map"] = "ONE:PLAINTEXT,TWO:PLAINTEXT",
            ["log.dirs"] = Folder,
        });
        await using var broker = await EmbeddedBroker.StartAsync(options);
        foreach (var port in ports)
        {
            using var client = await TestKafkaClient.ConnectAsync($"127.0.0.1:{port}");
            Assert.Equal(port, (await client.AskAsync(new DescribeClusterRequest())).Brokers.Single().Port);
        }
    }

    /// <summary><c>log.dirs</c> is not set.</summary>
    [Fact]
    public async Task The_data_are_in_log_dir()
    {
        var folder = Path.Combine(Folder, "here");
        var configs = new Dictionary<string, string?> { ["listeners"] = "PLAINTEXT://127.0.0.1:0", ["log.dir"] = folder };
        await using var broker = await EmbeddedBroker.StartAsync(OptionsLoader.Load(null, configs));
        using var client = await TestKafkaClient.ConnectAsync(broker);
        await client.CreateAsync("t", 1);
        await client.ProduceAsync("t", 0, "first");
        Assert.True(Directory.Exists(Path.Combine(folder, "t-0")));
    }

    /// <summary>The broker accepts keys of Kafka that it does not use.</summary>
    [Theory]
    [InlineData("zookeeper.connect", "localhost:2181")]
    [InlineData("inter.broker.protocol.version", "3.9")]
    public void A_key_without_effect_causes_a_warning(string key, string value)
    {
        var options = OptionsLoader.Load(null, new Dictionary<string, string?> { [key] = value });
        Assert.Contains(key, Assert.Single(options.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task With_fewer_replicas_than_min_insync_replicas_acks_all_is_accepted()
    {
        await RestartAsync(("min.insync.replicas", "2"));
        await Client.CreateAsync("t", 1);
        Assert.Equal("2", (await Client.ConfigAsync(ConfigResourceType.Topic, "t", "min.insync.replicas")).Value);
        Assert.Equal(0, await Client.ProduceAsync("t", 0, TestBatch.Of("a"), acks: -1));
    }

    [Fact]
    public async Task The_number_of_partitions_of_the_offsets_topic_is_configurable()
    {
        await Client.FindCoordinatorAsync("g");
        Assert.Equal(3, (await Client.DescribeAsync("__consumer_offsets")).Partitions.Length);
    }

    [Theory]
    [InlineData("retention.ms", "soon")]
    [InlineData("cleanup.policy", "burn")]
    [InlineData("segment.bytes", "1")]
    [InlineData("min.insync.replicas", "0")]
    [InlineData("no.such.key", "1")]
    public async Task An_invalid_config_of_a_topic_is_refused_and_named(string key, string value)
    {
        var refused = await Client.TryCreateAsync(new() { Name = "t", NumPartitions = 1, Configs = [new(key, value)] });
        Assert.Equal(ErrorCode.InvalidConfig, refused.ErrorCode);
        Assert.Contains(key, refused.ErrorMessage, StringComparison.Ordinal);
    }
}
