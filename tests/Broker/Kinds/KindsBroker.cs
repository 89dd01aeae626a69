using ActorBroker.Amqp;
using ActorBroker.Client;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Kafka;
using ActorBroker.SchemaRegistry;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Kinds;

/// <summary>A broker that can restart, with an administrator's clients.</summary>
internal sealed class KindsBroker : IAsyncDisposable
{
    private const string Witness = "retention-witness";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("actorbroker-kinds-");

    // StartAsync sets these properties.
    public EmbeddedBroker Broker { get; private set; } = null!;

    public TestKafkaClient Kafka { get; private set; } = null!;

    public ActorBrokerClient Client { get; private set; } = null!;

    public MetadataImage Image => Broker.Host.Metadata.Current;

    public static async Task<KindsBroker> StartAsync()
    {
        var broker = new KindsBroker();
        await broker.StartNowAsync();
        await broker.Kafka.CreateAsync(Witness, 1, ("retention.ms", "1"), ("cleanup.policy", "delete"));
        return broker;
    }

    public string Folder(string name) => _root.CreateSubdirectory(name).FullName;

    public async Task RestartAsync()
    {
        await StopAsync();
        await StartNowAsync();
    }

    public Task<(int Exit, TestIo Io)> RunAsync(string commandLine) =>
        TestIo.RunAsync("", [.. TestIo.Split(commandLine), "--bootstrap-server", Broker.BootstrapServers]);

    /// <summary>Returns when a whole retention check has run, so that a harmful config has taken effect.</summary>
    public async Task UntilRetentionHasRunAsync()
    {
        for (var check = 0; check < 2; check++)
        {
            var offset = await Kafka.ProduceAsync(Witness, 0, "expires");
            await UntilAsync(async () => await Kafka.OffsetAsync(Witness, 0, ListOffsetsRequest.EarliestTimestamp) > offset);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _root.Delete(recursive: true);
    }

    private async Task StartNowAsync()
    {
        var options = new EmbeddedBrokerOptions
        {
            DataDirectory = Folder("data"),
            Configs =
            {
                ["group.consumer.heartbeat.interval.ms"] = "100",
                ["group.consumer.min.heartbeat.interval.ms"] = "100",
                ["log.cleaner.backoff.ms"] = "50",
                ["log.retention.check.interval.ms"] = "50",
                ["num.partitions"] = "1",
                ["offsets.topic.num.partitions"] = "1",
                ["share.coordinator.state.topic.num.partitions"] = "1",
                ["sinks.files.dir"] = Folder("sinks"),
                ["sinks.http.allowed.origins"] = "http://127.0.0.1:1",
                ["transaction.state.log.num.partitions"] = "1",
            },
        };
        Broker = await EmbeddedBroker.StartAsync(options.WithAmqp().WithSchemaRegistry());
        Kafka = await TestKafkaClient.ConnectAsync(Broker);
        Client = await ActorBrokerClient.ConnectAsync(Broker.BootstrapServers);
    }

    private async Task StopAsync()
    {
        await Client.DisposeAsync();
        Kafka.Dispose();
        await Broker.DisposeAsync();
    }
}
