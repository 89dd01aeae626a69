using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Streams;
using ActorBroker.TestKit;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Tests.Broker.Streams;

/// <summary>A broker, and actor systems with instances of topologies. The systems have Akka.Remote and share one log.</summary>
public abstract class StreamsKit : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("streams-");
    private readonly List<ActorSystem> _systems = [];

    protected TestBroker Broker { get; private set; } = null!; // xUnit calls InitializeAsync before each test.

    protected ConcurrentQueue<string> Log { get; } = [];

    protected Topology Topology { get; } = new("shop");

    protected Dictionary<string, string> BrokerConfigs { get; } = [];

    protected int Restarts => Log.Count(line => line.Contains("will resume from its last commit", StringComparison.Ordinal));

    public async Task InitializeAsync() => Broker = await TestBroker.StartAsync(options =>
    {
        options.Configs["group.consumer.min.heartbeat.interval.ms"] = "100";
        options.Configs["group.consumer.heartbeat.interval.ms"] = "100";
        foreach (var (key, value) in BrokerConfigs) options.Configs[key] = value;
    });

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_systems.Select(system => CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance)));
        await Broker.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    protected StreamsOptions OptionsIn(string folder) => new(Path.Combine(_folder.FullName, folder))
    {
        CommitInterval = TimeSpan.FromMilliseconds(10),
        QueryTimeout = TimeSpan.FromMinutes(2),
    };

    protected Task<RunningTopology> StartAsync(string folder) => Topology.StartAsync(NewSystem(), OptionsIn(folder));

    /// <param name="settings">The settings of the client, as HOCON.</param>
    protected ActorSystem NewSystem(string provider = "local", string settings = "")
    {
        var system = ActorSystem.Create("shop", $$"""
            akka { stdout-loglevel = OFF, loggers = [], actor.provider = {{provider}} }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            actorbroker.client.bootstrap.servers = "{{Broker.BootstrapServers}}"
            actorbroker.client { {{settings}} }
            """);
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Logger(Log))), typeof(LogEvent));
        _systems.Add(system);
        return system;
    }

    protected async Task<TopicStream<T>> CreateAsync<T>(string topic, int partitions)
    {
        await Broker.Client.Admin.CreateTopicAsync(topic, new() { Partitions = partitions });
        return Topology.Stream<T>(topic);
    }

    protected Task SendAsync<T>(IEnumerable<Record<T>> records)
    {
        var producer = Broker.Client.CreateProducer<T>();
        return Task.WhenAll(records.Select(record => producer.SendAsync(record)));
    }

    protected Task LoggedAsync(string text) =>
        UntilAsync(() => Log.Any(line => line.Contains(text, StringComparison.Ordinal)), () => string.Join('\n', Log));

    private sealed class Logger : ReceiveActor
    {
        public Logger(ConcurrentQueue<string> lines) => Receive<LogEvent>(line => lines.Enqueue($"{line.Message}"));
    }
}
