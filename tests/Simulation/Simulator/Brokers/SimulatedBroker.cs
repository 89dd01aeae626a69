using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using System.Globalization;
using ActorBroker.Configuration;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using ActorBroker.Replicas.Fetching;
using ActorBroker.SchemaRegistry;
using ActorBroker.Tests.Simulation.Simulator.Backups;
using ActorBroker.Tests.Simulation.Simulator.Network;
using ActorBroker.Tests.Simulation.Simulator.World;
using Akka.Configuration;

namespace ActorBroker.Tests.Simulation.Simulator.Brokers;

/// <summary>A broker with its disks, through all restarts of its process.</summary>
internal sealed class SimulatedBroker : IDisposable
{
    /// <summary>The first data directory, which also has the metadata.</summary>
    public const string DataFolder = "data";

    private readonly SimulatedWorld _world;
    private readonly LeaderLog _leaders;
    private readonly int _brokers;
    private readonly Features _features;
    private readonly List<Meter> _meters = [];
    private string? _failing;
    private TimeSpan _clockSkew;
    private EmbeddedBroker? _broker;
    private CancellationTokenSource _stop = new();

    public SimulatedBroker(SimulatedWorld world, int id, int brokers, Features features, LeaderLog leaders)
    {
        _world = world;
        _brokers = brokers;
        _features = features;
        _leaders = leaders;
        Id = new BrokerId(id);
        Host = HostOf(id);
        var clock = new WorldTime(world);
        Disk = features.PowerMayFail ? new FaultyFileSystem(clock) : new FaultyFileSystem(new InMemoryFileSystem(clock));
        DiskDelay = new(world, Disk);
    }

    public BrokerId Id { get; }
    public string Host { get; init; }

    /// <summary>Replaces the options of the run's cluster, for a broker of another cluster.</summary>
    public BrokerOptions? Options { get; init; }

    /// <summary>The errors that the broker's mirrors have logged. The faults of a run must cause none.</summary>
    public List<string> MirrorErrors { get; } = [];

    /// <summary>The errors that the broker's backups have logged.</summary>
    public List<string> BackupErrors { get; } = [];

    /// <summary>All disks of the broker: each has a folder of <see cref="Folders"/>.</summary>
    public FaultyFileSystem Disk { get; }

    /// <summary>The current process's view of <see cref="Disk"/>, or null unless the run has <see cref="Features.Windows"/>.</summary>
    public WindowsFileSystem? WindowsFiles { get; private set; }

    public DiskDelay DiskDelay { get; }

    public bool HasSlowDisk => DiskDelay.Latency > TimeSpan.Zero;

    /// <summary>The disk that the broker's sinks share with those of other brokers, or null if they use <see cref="Disk"/>.</summary>
    public SinkDisk? SinkDisk { get; init; }

    /// <summary>The directory for backups, or null if the run has none.</summary>
    public BackupDisk? BackupDisk { get; init; }

    public ImmutableArray<string> Folders => FoldersOf(_features.Disks);

    /// <summary>A disk has failed. Its unflushed bytes are lost when the machine restarts with a repaired disk.</summary>
    public bool HasFailedDisk { get; private set; }

    /// <summary>The disks may be full.</summary>
    public bool HasFullDisk => Disk.FreeBytes != long.MaxValue;

    /// <summary>The time at which a disk was full or failed the last time.</summary>
    public TimeSpan DiskFailedAt { get; set; }

    /// <summary>The state of the broker as a voter.</summary>
    public VoterLog Voter { get; } = new();

    /// <summary>The present or the last process.</summary>
    public SimulatedNode? Node { get; private set; }

    /// <summary>Null during the start, and while the broker joins again.</summary>
    public BrokerHost? Broker => _broker?.Host is { Rejoins: false } host ? host : null;

    /// <summary>Whether the current process has completed its startup. This stays true while the broker rejoins.</summary>
    public bool HasStarted => _broker is not null;

    /// <summary>The replicas of the current or the last process, also during its start. Null until it has created them.</summary>
    public LocalReplicas? Replicas { get; private set; }

    /// <summary>Processes that have ended although nothing stopped them and their disks worked.</summary>
    public int EndedByItself { get; set; }

    /// <summary>The error of the last start.</summary>
    public Exception? StartFailed { get; private set; }

    public bool IsRunning => Node is { State: not NodeState.Ended };

    /// <summary>Is the broker a member of an Akka cluster, by its own state?</summary>
    public bool IsMember => IsRunning && HasSystem && Cluster is { IsTerminated: false } cluster && cluster.State.Members.Count > 0;

    /// <summary>The voters have elected it, as far as it knows.</summary>
    public bool RunsController => IsRunning && Broker is { } broker && broker.Metadata.Controller == Id;

    /// <summary>The metadata for clients; empty during the start.</summary>
    public MetadataImage Metadata => IsRunning && Broker is { } broker ? broker.Metadata.Current : MetadataImage.Empty;

    /// <summary>Does the broker still hold its lease as a leader?</summary>
    public bool IsServing => IsRunning && Broker is { } broker && broker.Metadata.Lease.IsHeld;

    private bool HasSystem { get; set; }

    private Akka.Cluster.Cluster Cluster => Akka.Cluster.Cluster.Get(Node!.System);

    public static ImmutableArray<string> FoldersOf(int disks) =>
        [.. Enumerable.Range(1, disks).Select(i => i == 1 ? DataFolder : string.Create(CultureInfo.InvariantCulture, $"{DataFolder}{i}"))];

    public static string HostOf(int id) => string.Create(CultureInfo.InvariantCulture, $"b{id}");

    /// <summary>Returns whether the broker's connections find its replica of a partition.</summary>
    public bool Serves(string topic, int partition) =>
        IsRunning && Broker is { } broker && broker.Replicas.TryFind(topic, partition, out _);

    /// <returns>Null if the broker has no such replica, or hides it.</returns>
    public LocalReplica? Replica(TopicPartition partition) =>
        Replicas is { } replicas && replicas.TryFind(partition.Topic, partition.Partition, out var replica) ? replica : null;

    /// <summary>Starts the process.</summary>
    public void Start()
    {
        _broker = null;
        Replicas = null;
        StartFailed = null;
        HasSystem = false;
        _stop = new();
        WindowsFiles = _features.Windows ? new(Disk) : null;
        Voter.Starts();
        Node = _world.StartProcess(Host, node => _ = RunAsync(node));
        Node.Time.SetRate(1 + ((_world.Random.NextDouble() - 0.5) * 0.002)); // Real clocks are ten times better.
        Node.Time.ShiftTimeOfDay(_clockSkew);
        Node.DiskDelay = DiskDelay;
    }

    /// <summary>Sets the error of the machine's clock, for this process and later ones.</summary>
    public void SetClockSkew(TimeSpan skew)
    {
        Node?.Time.ShiftTimeOfDay(skew - _clockSkew);
        _clockSkew = skew;
    }

    /// <summary>Disposes the meters, which .NET otherwise keeps for ever.</summary>
    public void Dispose()
    {
        foreach (var meter in _meters) meter.Dispose();
        DiskDelay.Dispose();
    }

    /// <summary>Ends the process like kill -9. The page cache is kept.</summary>
    public void Crash()
    {
        if (Node is not null) _world.Crash(Node);
        Disk.EndProcess();
    }

    /// <summary>Switches the machine off: unflushed writes may be lost or torn.</summary>
    public void LosePower(Random random)
    {
        if (Node is not null) _world.Crash(Node);
        Disk.CutPower(random);
        HasFailedDisk = _failing is not null;
    }

    /// <summary>Makes writes and flushes of a disk fail, or only flushes.</summary>
    public void FailDisk(string folder, bool onFlush)
    {
        _failing = folder;
        HasFailedDisk = true;
        bool Fails(string path) => path.StartsWith(folder + Path.DirectorySeparatorChar, StringComparison.Ordinal);
        Disk.FailWrite = onFlush ? null : Fails;
        Disk.FailFlush = Fails;
    }

    /// <summary>Ends all errors of the disks.</summary>
    public void RepairDisks()
    {
        _failing = null;
        Disk.FailWrite = null;
        Disk.FailFlush = null;
        Disk.FreeBytes = long.MaxValue;
    }

    /// <summary>Stops the broker like SIGTERM, also during its start.</summary>
    public void Stop()
    {
        if (HasSystem && Node is { State: NodeState.Running } node) node.Queue(_stop.Cancel);
    }

    private async Task RunAsync(SimulatedNode node)
    {
        var stop = _stop.Token;
        var failedAt = DiskFailedAt;
        var hadFault = HasFailedDisk || HasFullDisk;
        try
        {
            var time = node.Time;
            var files = (ILogFileSystem?)WindowsFiles ?? Disk;
            var logging = new SimulatedLogging(node, _leaders, Voter, MirrorErrors, BackupErrors);
            var environment = new BrokerEnvironment(files, time, logging, () => NewId(node.Random))
            {
                FetchSources = (options, clock) => new SocketFetchSources(options, clock, async (host, port, cancellation) =>
                    new SimulatedSocket(node, await node.ConnectAsync(host, port, cancellation).ConfigureAwait(false))),
                Listeners = parts =>
                {
                    Replicas = parts.Broker.Replicas;
                    return new SimulatedListeners(node, parts.Broker, parts.Handlers, parts.Queues, _features.Amqp)
                    {
                        Schemas = parts.Schemas,
                    };
                },
                SchemaRegistry = (parts, controller) => new SchemaRegistryModule(parts, controller),
                IsRefused = (host, port) => IsRefusedAsync(node, host, port),
                MirrorConnector = _ => SimulatedStream.ConnectorOf(node),
                Pool = new SimulatedPool(node),
                NewMeter = NewMeter,
                SinkFiles = SinkDisk?.Files ?? Disk,
                BackupFiles = BackupDisk?.Files ?? Disk,
            };
            var options = Options ?? SimulatedOptions.Of(Id.Value, _brokers, _features);
            var config = (_world.Seed % 2 == 0 ? Config.Empty : SimulatedOptions.OfPlainDispatchers)
                .WithFallback(node.DefaultConfig).WithFallback(options.Config);
            HasSystem = true;
            var broker = await EmbeddedBroker.StartAsync(options with { Config = config }, environment, stop).ConfigureAwait(false);
            if (Node == node) _broker = broker;
            using (stop.Register(() => _ = broker.DisposeAsync().AsTask())) await broker.Stopped.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Like the executable, which logs the error and exits.
            StartFailed = e;
            _world.Trace?.Invoke($"{_world.Now.TotalSeconds,12:F6} {Host} could not start: {e}");
        }
        if (node is { IsMute: false, State: not NodeState.Ended } && !stop.IsCancellationRequested && !hadFault && failedAt == DiskFailedAt)
            EndedByItself++;
        _world.Schedule(TimeSpan.Zero, () =>
        {
            if (Node != node || !IsRunning) return;
            _world.ProcessEnds(node);
            Disk.EndProcess();
        });
    }

    private static async Task<bool> IsRefusedAsync(SimulatedNode node, string host, int port)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1), node.Time);
        try
        {
            (await node.ConnectAsync(host, port, limit.Token).ConfigureAwait(false)).Close();
            return false;
        }
        catch (IOException)
        {
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private Meter NewMeter()
    {
        var meter = new Meter(nameof(Simulation));
        _meters.Add(meter);
        return meter;
    }

    private static UInt128 NewId(Random random)
    {
        Span<byte> bytes = stackalloc byte[16];
        random.NextBytes(bytes);
        return BinaryPrimitives.ReadUInt128BigEndian(bytes);
    }
}
