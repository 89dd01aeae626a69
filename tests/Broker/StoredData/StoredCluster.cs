using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using ActorBroker.Amqp;
using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using ActorBroker.SchemaRegistry;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Server.Mirrors;
using Akka.Actor;
using RabbitMQ.Client;

namespace ActorBroker.Tests.Broker.StoredData;

/// <summary>Today's brokers on a copy of an archive in <c>tests/StoredData</c>.</summary>
internal sealed class StoredCluster : IAsyncDisposable
{
    private readonly TempFolder _root = new();
    private readonly JumpingTime _time = new();
    private readonly int[] _nodePorts;
    private readonly List<EmbeddedBroker> _running = [];

    /// <param name="archive">The name of an archive, such as <c>4-single</c>.</param>
    public StoredCluster(string archive)
    {
        Level = int.Parse(archive.Split('-')[0], CultureInfo.InvariantCulture);
        using var gzip = new GZipStream(File.OpenRead(Path.Combine(Folder, archive + Extension)), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(gzip, _root.Path, overwriteFiles: false);
        Written = DateTimeOffset.Parse(File.ReadAllText(PathOf("written")), CultureInfo.InvariantCulture);
        _nodePorts = [.. Directory.GetDirectories(_root.Path, "broker-*").Select(_ => Ports.Free())];
        Age = TimeSpan.FromHours(1);
    }

    public static IEnumerable<string> Archives =>
        Directory.GetFiles(Folder, $"*{Extension}").Select(path => Path.GetFileName(path)[..^Extension.Length]).Order();

    /// <summary>The metadata.version of the release that wrote the archive.</summary>
    public int Level { get; }

    public DateTimeOffset Written { get; }

    /// <summary>The age of the data by the brokers' clock, which makes the tests independent of today's date.</summary>
    public TimeSpan Age
    {
        set => _time.Ahead = Written + value - DateTimeOffset.UtcNow;
    }

    public ILogFileSystem Files { get; set; } = PhysicalFileSystem.Instance;

    /// <summary>Overrides the configs of brokers that start later.</summary>
    public Dictionary<string, string?> Configs { get; } = [];

    public LogLines Log { get; } = new(0);

    public EmbeddedBroker First => _running[0];

    public Site Cli => new(First.BootstrapServers);

    private static string Extension => ".tar.gz";

    private static string Folder => Repository.PathOf("tests", "StoredData");

    public string PathOf(params string[] parts) => Path.Combine([_root.Path, .. parts]);

    public async Task StartAsync() => _running.AddRange(
        await Task.WhenAll(Enumerable.Range(1, _nodePorts.Length).Select(StartOneAsync)).WaitAsync(BrokerCluster.MaxWait));

    public async Task StopAsync()
    {
        // The brokers of a cluster stop at the same time, so none has a controller that could move its partitions.
        if (_nodePorts.Length > 1) _running.ForEach(broker => ((ExtendedActorSystem)broker.System).Abort());
        await Task.WhenAll(_running.Select(broker => broker.DisposeAsync().AsTask())).WaitAsync(BrokerCluster.MaxWait);
        _running.Clear();
    }

    public Task<IConnection> ConnectAmqpAsync(string virtualHost = "/") => new ConnectionFactory
    {
        HostName = "127.0.0.1",
        Port = First.Host.Endpoints.Single(endpoint => endpoint.Listener == "AMQP").Port,
        VirtualHost = virtualHost,
        UserName = "alice",
        Password = "wonderland",
        ContinuationTimeout = BrokerCluster.MaxWait,
    }.CreateConnectionAsync();

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _root.Dispose();
    }

    private Task<EmbeddedBroker> StartOneAsync(int id)
    {
        // The HTTP sink's origin and the mirror's source are not allowed, so nothing connects to the ports that the writer used.
        Dictionary<string, string?> configs = new()
        {
            ["broker.id"] = $"{id}",
            ["log.dirs"] = PathOf($"broker-{id}"),
            ["listeners"] = "PLAINTEXT://127.0.0.1:0,AMQP://127.0.0.1:0,REGISTRY://127.0.0.1:0",
            ["log.retention.ms"] = "-1",
            ["log.message.timestamp.after.max.ms"] = $"{long.MaxValue}",
            ["authorizer.class.name"] = "acls",
            ["super.users"] = "User:ANONYMOUS;User:alice",
            ["sinks.files.dir"] = PathOf("sinks"),
            ["group.initial.rebalance.delay.ms"] = "0",
            ["offsets.topic.num.partitions"] = "3",
            ["transaction.state.log.num.partitions"] = "2",
            ["share.coordinator.state.topic.num.partitions"] = "3",
        };
        if (_nodePorts.Length > 1)
        {
            configs["controller.quorum.voters"] = string.Join(',', _nodePorts.Select((port, index) => $"{index + 1}@127.0.0.1:{port}"));
            configs["akka.actor.provider"] = "cluster";
            configs["akka.remote.dot-netty.tcp.hostname"] = "\"127.0.0.1\"";
            configs["akka.remote.dot-netty.tcp.port"] = $"{_nodePorts[id - 1]}";
            configs["akka.cluster.gossip-interval"] = "100ms";
            configs["akka.cluster.leader-actions-interval"] = "100ms";
            configs[BrokerCluster.NoBrokerCrashes.Key] = BrokerCluster.NoBrokerCrashes.Value;
        }
        foreach (var (key, value) in Configs) configs[key] = value;
        var environment = BrokerEnvironment.Real(Files, Log, _time) with
        {
            AmqpListener = AmqpListener.Bind,
            SchemaRegistry = (parts, controller) => new SchemaRegistryModule(parts, controller),
        };
        return EmbeddedBroker.StartAsync(OptionsLoader.Load(null, configs), environment);
    }
}
