using System.Collections.Concurrent;
using ActorBroker.Amqp;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using ActorBroker.ObjectStorage;
using ActorBroker.Replicas.Fetching;
using Akka.Actor;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>Brokers in one process. Each has its own actor system, and they communicate over TCP. Their disks are in memory: a broker
/// that restarts finds its data.</summary>
internal sealed class BrokerCluster : IAsyncDisposable
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(90);

    /// <summary>For tests in which no broker crashes. A busy machine may delay heartbeats, and the cluster must not treat a slow broker as
    /// crashed.</summary>
    public static readonly (string Key, string Value) NoBrokerCrashes = ("broker.session.timeout.ms", "30000");

    private readonly Dictionary<int, EmbeddedBroker> _running = [];
    private readonly Dictionary<int, InMemoryFileSystem> _disks = [];
    private readonly Dictionary<int, int> _ports = [];
    private readonly Dictionary<int, LogLines> _logs = [];
    private readonly Dictionary<int, JumpingTime> _times = [];
    private readonly ConcurrentDictionary<int, string> _failedFolders = [];
    private readonly ConcurrentDictionary<int, FaultyFileSystem> _files = [];
    private readonly ConcurrentDictionary<int, bool> _blockedFollowers = [];
    private readonly int _count;
    private readonly int _voters;

    /// <param name="count">Brokers, with ids from 1 on.</param>
    /// <param name="voters">The number of voters. The first start of the cluster needs all of them.</param>
    public BrokerCluster(int count, int voters, params (string Key, string Value)[] configs)
    {
        _count = count;
        _voters = voters;
        foreach (var (key, value) in configs) Configs[key] = value;
        for (var id = 1; id <= count; id++)
        {
            _ports[id] = Ports.Free();
            _disks[id] = new InMemoryFileSystem(TimeProvider.System);
            _logs[id] = new LogLines(id);
            _times[id] = new JumpingTime();
        }
    }

    /// <summary>Configs of all brokers that start later.</summary>
    public Dictionary<string, string?> Configs { get; } = [];

    /// <summary>The name resolution of all brokers that start later.</summary>
    public ResolveOwnHost ResolveOwnHost { get; set; } = OwnAddresses.ResolveAsync;

    /// <summary>The log lines of all processes with this broker id.</summary>
    public LogLines LogOf(int id) => _logs[id];

    public JumpingTime TimeOf(int id) => _times[id];

    /// <summary>All operations of this broker below a folder fail until it is repaired.</summary>
    public void FailFolder(int id, string folder) => _failedFolders[id] = folder;

    public void RepairFolder(int id) => _failedFolders.TryRemove(id, out _);

    /// <summary>Limits the bytes that the running process of this broker can still write.</summary>
    public void SetFreeBytes(int id, long bytes) => _files[id].FreeBytes = bytes;

    /// <summary>The disk of this broker's running process.</summary>
    public FaultyFileSystem FilesOf(int id) => _files[id];

    /// <summary>No broker can fetch from this port. Zero blocks none.</summary>
    public int BlockedPort { get; set; }

    /// <summary>True once a fetch of this broker has failed because of <see cref="BlockedPort"/>.</summary>
    public bool HasBlockedFetchOf(int id) => _blockedFollowers.ContainsKey(id);

    public EmbeddedBroker this[int id] => _running[id];

    public IEnumerable<EmbeddedBroker> Running => _running.Values;

    public static Task<BrokerCluster> StartAsync(int count, params (string Key, string Value)[] configs) =>
        StartAsync(count, voters: count, configs);

    public static async Task<BrokerCluster> StartAsync(int count, int voters, params (string Key, string Value)[] configs)
    {
        var cluster = new BrokerCluster(count, voters, configs);
        await Task.WhenAll(Enumerable.Range(1, count).Select(id => cluster.StartOneAsync(id))).WaitAsync(MaxWait);
        return cluster;
    }

    public async Task<EmbeddedBroker> StartOneAsync(int id)
    {
        var broker = await StartAsync(id, _disks[id], _ports[id]);
        lock (_running) _running[id] = broker;
        return broker;
    }

    /// <summary>Starts another process with the id of this broker.</summary>
    public Task<EmbeddedBroker> StartRivalAsync(int id) =>
        StartAsync(id, new InMemoryFileSystem(TimeProvider.System), Ports.Free());

    /// <summary>Starts a broker with the disk of another.</summary>
    public void ReplaceDisk(int id, InMemoryFileSystem disk) => _disks[id] = disk;

    public InMemoryFileSystem DiskOf(int id) => _disks[id];

    /// <summary>Crashes a broker.</summary>
    public async Task CrashAsync(int id)
    {
        var broker = _running[id];
        _running.Remove(id);
        ((ExtendedActorSystem)broker.System).Abort();
        await broker.Stopped.WaitAsync(MaxWait);
    }

    public async Task StopAsync(int id)
    {
        var broker = _running[id];
        _running.Remove(id);
        await broker.DisposeAsync().AsTask().WaitAsync(MaxWait);
    }

    /// <summary>Removes a broker that has stopped by itself.</summary>
    public void Forget(int id) => _running.Remove(id);

    /// <summary>Waits until the metadata of all running brokers, or of those with these ids, meet a condition.</summary>
    public async Task UntilAsync(Func<MetadataImage, bool> condition, params int[] ids)
    {
        foreach (var broker in ids.Length == 0 ? [.. _running.Values] : ids.Select(id => _running[id]))
        {
            using var timeout = new CancellationTokenSource(MaxWait);
            while (broker.Host.Metadata.Current is var image && !condition(image))
                await broker.Host.Metadata.WhenAtLeastAsync(image.Version + 1).WaitAsync(timeout.Token);
        }
    }

    /// <summary>The broker that runs the controller.</summary>
    public int ControllerId() => _running.Single(broker => broker.Value.Host.Metadata.Controller.Value == broker.Key).Key;

    public async ValueTask DisposeAsync()
    {
        // All brokers stop at the same time.
        foreach (var broker in _running.Values) ((ExtendedActorSystem)broker.System).Abort();
        await Task.WhenAll(_running.Values.Select(b => b.Stopped)).WaitAsync(MaxWait);
    }

    private bool BlocksFetch(int follower, int port)
    {
        if (port != BlockedPort) return false;
        _blockedFollowers[follower] = true;
        return true;
    }

    private Task<EmbeddedBroker> StartAsync(int id, ILogFileSystem disk, int port)
    {
        var voters = string.Join(",", Enumerable.Range(1, _voters).Select(i => $"{i}@127.0.0.1:{_ports[i]}"));
        Dictionary<string, string?> keys = new()
        {
            ["broker.id"] = $"{id}",
            ["listeners"] = "PLAINTEXT://127.0.0.1:0",
            ["log.dirs"] = "data",
            ["controller.quorum.voters"] = voters,
            ["akka.actor.provider"] = "cluster",
            ["akka.remote.dot-netty.tcp.hostname"] = "\"127.0.0.1\"",
            ["akka.remote.dot-netty.tcp.port"] = $"{port}",
            ["akka.cluster.gossip-interval"] = "100ms",
            ["akka.cluster.leader-actions-interval"] = "100ms",
            ["akka.cluster.periodic-tasks-initial-delay"] = "50ms",
            // On a busy machine, delays must not look like crashes.
            ["broker.session.timeout.ms"] = "20000",
        };
        foreach (var (key, value) in Configs) keys[key] = value;
        var files = _files[id] = new FaultyFileSystem(disk)
        {
            Fault = path => _failedFolders.TryGetValue(id, out var failed)
                && (failed.Length == 0 || path == failed || path.StartsWith(Paths.Native($"{failed}/"), StringComparison.Ordinal))
                    ? FaultyFileSystem.InputOutputError(path)
                    : null,
        };
        var environment = BrokerEnvironment.Real(files, _logs[id]) with
        {
            Time = _times[id],
            AmqpListener = AmqpListener.Bind,
            Buckets = Buckets.Create,
            SchemaRegistry = Acceptance.TunneledRegistry.Create,
            ResolveOwnHost = ResolveOwnHost,
            FetchSources = (options, time) =>
                new FirewalledSources(new SocketFetchSources(options, time), leader => BlocksFetch(id, leader.Port)),
        };
        return EmbeddedBroker.StartAsync(OptionsLoader.Load(null, keys), environment);
    }
}
