using System.Text.Json;
using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using ActorBroker.ObjectStorage;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Server.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Broker.Sinks;

/// <summary>A broker with the topic t, which allows sinks to post to one server and to write into one directory.</summary>
public abstract class SinkTest : IAsyncLifetime
{
    // xUnit calls InitializeAsync, which sets these properties, before each test.
    internal EmbeddedBroker Broker { get; private set; } = null!;

    internal TestKafkaClient Client { get; private set; } = null!;

    internal TestServer Server { get; private set; } = null!;

    internal LogLines Log { get; } = new(1);

    internal FaultyFileSystem Disk { get; set; } = new(PhysicalFileSystem.Instance);

    internal FaultyFileSystem LogDisk { get; } = new(new InMemoryFileSystem(TimeProvider.System));

    /// <summary>The program's actor system for the next start, or null if the broker has its own.</summary>
    internal ActorSystem? SharedSystem { get; set; }

    /// <summary>The object storage package for the next start, or null if the broker lacks it.</summary>
    internal CreateBuckets? CreateBuckets { get; set; } = Buckets.Create;

    internal string Root { get; } = Directory.CreateTempSubdirectory("actorbroker-").FullName;

    internal Dictionary<string, string?> Configs { get; } = new()
    {
        ["listeners"] = "PLAINTEXT://127.0.0.1:0",
        ["log.dirs"] = "data",
        ["log.retention.ms"] = "-1",
        ["offsets.topic.num.partitions"] = "1",
        ["transaction.state.log.num.partitions"] = "1",
    };

    public async Task InitializeAsync()
    {
        Server = await TestServer.StartAsync();
        Configs["sinks.files.dir"] = Root;
        Configs["sinks.http.allowed.origins"] = $"{Server.Origin}, http://127.0.0.1:1";
        Configs["sinks.http.authorization"] = $"{Server.Origin}=Bearer c2VjcmV0==";
        await StartAsync();
        await Client.CreateAsync("t", 1, ("message.timestamp.after.max.ms", $"{long.MaxValue}"));
    }

    public async Task DisposeAsync()
    {
        Client.Dispose();
        await Broker.DisposeAsync();
        if (SharedSystem is not null) await SharedSystem.Terminate();
        await Server.DisposeAsync();
        Directory.Delete(Root, recursive: true);
    }

    /// <param name="meanwhile">Gets the disk of the logs while the broker is stopped.</param>
    internal async Task RestartAsync(Action<ILogFileSystem>? meanwhile = null)
    {
        Client.Dispose();
        await Broker.DisposeAsync();
        meanwhile?.Invoke(LogDisk);
        await StartAsync();
    }

    internal async Task<TestIo> RunAsync(string commandLine, bool succeeds = true)
    {
        var (exit, io) = await TestIo.RunAsync("", [.. TestIo.Split(commandLine), "--bootstrap-server", Broker.BootstrapServers]);
        Assert.True(exit == 0 == succeeds, $"{commandLine}: {io.Out}{io.Error}");
        return io;
    }

    /// <summary>Waits until the sink has committed this offset in partition 0, and has no problem there.</summary>
    internal Task UntilAtAsync(long offset, string sink = "s") => UntilAsync(async () =>
        await PartitionAsync(sink) is var state && state.GetProperty("offset").ToString() == $"{offset}"
        && state.GetProperty("problem").ValueKind == JsonValueKind.Null);

    /// <summary>Waits until the command and a warning in the log show a problem.</summary>
    internal async Task UntilProblemAsync(string text, string sink = "s")
    {
        await UntilAsync(
            async () => (await PartitionAsync(sink)).GetProperty("problem").ToString().Contains(text, StringComparison.Ordinal), text);
        Assert.True(Log.Has($"Warning Sink '{sink}' is stalled") && Log.Has(text));
    }

    private async Task<JsonElement> PartitionAsync(string sink) =>
        (await RunAsync($"sinks describe {sink} --json")).Json.GetProperty("partitions")[0];

    private async Task StartAsync()
    {
        var environment = BrokerEnvironment.Real(LogDisk, Log) with
        {
            SinkFiles = Disk,
            Buckets = CreateBuckets,
            System = SharedSystem,
            SchemaRegistry = TunneledRegistry.Create,
        };
        Broker = await EmbeddedBroker.StartAsync(OptionsLoader.Load(null, Configs), environment);
        Client = await TestKafkaClient.ConnectAsync(Broker);
    }
}
