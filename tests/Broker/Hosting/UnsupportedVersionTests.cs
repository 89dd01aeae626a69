using ActorBroker.Core.Metadata;
using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>A broker is started on data whose metadata.version its release doesn't support.</summary>
public sealed class UnsupportedVersionTests
{
    private readonly InMemoryFileSystem _files = new(TimeProvider.System);

    [Theory]
    [InlineData(-1, "Run the same release as the other brokers")]
    [InlineData(1, "Stop all brokers, and then start them with the new release")]
    public async Task The_start_fails_with_advice_and_leaves_the_data_intact(int levelsAhead, string advice)
    {
        await using (var original = await StartAsync(MetadataVersions.Supported))
        {
            using var producer = await TestKafkaClient.ConnectAsync(original);
            await producer.CreateAsync("t", 1);
            await producer.ProduceAsync("t", 0, "kept");
        }

        var level = MetadataVersions.Supported.Max + (short)levelsAhead;
        var failure = await Assert.ThrowsAsync<BrokerConfigException>(() => StartAsync(new(level, level)));
        Assert.Contains(advice, failure.Message, StringComparison.Ordinal);

        await using var restarted = await StartAsync(MetadataVersions.Supported);
        using var consumer = await TestKafkaClient.ConnectAsync(restarted);
        Assert.Equal(["kept"], await consumer.ReadValuesAsync("t", 0));
    }

    [Fact]
    public void The_journal_of_a_newer_release_is_rejected()
    {
        var raised = new MetadataEvent.MetadataVersionRaised(MetadataVersions.Supported.Max + 1);
        var failure = Assert.Throws<WireException>(() => raised.AfterRead(0));
        Assert.Contains($"this release supports {MetadataVersions.Supported}", failure.Message, StringComparison.Ordinal);
    }

    private Task<EmbeddedBroker> StartAsync(MetadataVersions supported) => EmbeddedBroker.StartAsync(
        OptionsLoader.Load(null, new Dictionary<string, string?> { ["listeners"] = "PLAINTEXT://127.0.0.1:0", ["log.dirs"] = "data" }),
        BrokerEnvironment.Real(_files) with { RegisteredVersions = supported });
}
