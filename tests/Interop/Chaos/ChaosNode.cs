using System.Net;
using ActorBroker.Tests.Interop.Chaos.Network;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>A broker of the cluster: its process, its disk, and the relays through which other brokers connect to it.</summary>
internal sealed class ChaosNode : IAsyncDisposable
{
    /// <summary>The logs grow by about 3 MB a minute, and a long run must not fill the disk by itself.</summary>
    private static readonly int _diskMegabytes = 64 + (int)(6 * ChaosTests.Duration.TotalMinutes);

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    private readonly List<Relay> _relays = [];

    private ChaosNode(int id, SmallDisk? disk, string data, IPAddress host)
    {
        Id = id;
        Disk = disk;
        Data = data;
        Address = new(host, Ports.Free());
        AkkaAddress = new(host, Ports.Free());
        AmqpAddress = new(host, Ports.Free());
        RegistryAddress = new(host, Ports.Free());
        Probe = new(Address, _timeout);
    }

    public int Id { get; }

    /// <summary>Null: this user can't mount one.</summary>
    public SmallDisk? Disk { get; }

    public string Data { get; }

    /// <summary>The address for clients. It has no relay, so clients always reach the broker.</summary>
    public IPEndPoint Address { get; }

    /// <summary>The address for clients that connect over Akka.Remote.</summary>
    public IPEndPoint AkkaAddress { get; }

    public IPEndPoint AmqpAddress { get; }

    /// <summary>The address of the schema registry, which the previous release lacks.</summary>
    public IPEndPoint RegistryAddress { get; }

    /// <summary>The port at which other brokers reach the actor system.</summary>
    public int RemotePort { get; } = Ports.Free();

    public BrokerProbe Probe { get; }

    public BrokerProcess Process { get; private set; } = null!;

    /// <summary>Starts the brokers of a cluster.</summary>
    /// <param name="namespaces">Null: the brokers run in this network, and reach each other through relays.</param>
    public static async Task<IReadOnlyDictionary<int, ChaosNode>> StartAsync(
        int count, TempFolder folder, BlockedLinks blocked, Namespaces? namespaces, string? release, params string[] settings)
    {
        var nodes = Enumerable.Range(1, count).ToDictionary(id => id, id =>
        {
            var disk = SmallDisk.TryMount(folder[$"disk-{id}"], _diskMegabytes);
            return new ChaosNode(
                id, disk, Path.Combine(disk?.Path ?? folder.FullName, $"broker-{id}"), namespaces?.AddressOf(id) ?? IPAddress.Loopback);
        });
        var starting = nodes.Values.Select(node => node.StartAsync(nodes.Values, blocked, namespaces, release, settings)).ToList();
        try
        {
            await Task.WhenAll(starting);
            return nodes;
        }
        catch
        {
            foreach (var node in nodes.Values) await node.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        Probe.Dispose();
        if (Process is not null) await Process.DisposeAsync();
        foreach (var relay in _relays) await relay.DisposeAsync();
        Disk?.Dispose();
    }

    private async Task StartAsync(
        IReadOnlyCollection<ChaosNode> all, BlockedLinks blocked, Namespaces? namespaces, string? release, string[] settings)
    {
        var host = Address.Address;
        var advertisedReplication = Ports.Free();
        var (remote, replication) = namespaces is null ? (Ports.Free(), Ports.Free()) : (RemotePort, advertisedReplication);
        if (namespaces is null)
        {
            _relays.Add(new(RemotePort, Id, remote, blocked, () => Processes(all)));
            _relays.Add(new(advertisedReplication, Id, replication, blocked, () => Processes(all)));
        }
        var seeds = string.Join(", ", all.Select(node => $"\"akka.tcp://actorbroker@{node.Address.Address}:{node.RemotePort}\""));
        var config = release is null ? Repository.ClusterConfig : Path.Combine(release, "hocon", "cluster.conf");
        var registry = release is null ? $",REGISTRY://{RegistryAddress}" : "";
        Process = await BrokerProcess.StartAsync(Data, Address.ToString(), config,
        [
            $"broker.id={Id}",
            $"listeners=PLAINTEXT://{Address},AKKA://{AkkaAddress},BROKERS://{host}:{replication},AMQP://{AmqpAddress}{registry}",
            $"advertised.listeners=PLAINTEXT://{Address},BROKERS://{host}:{advertisedReplication}",
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,AKKA:AKKA,BROKERS:PLAINTEXT,AMQP:AMQP",
            "inter.broker.listener.name=BROKERS",
            "amqp.loopback.users=none", // Clients may be in another network namespace.
            $"akka.remote.dot-netty.tcp.hostname=\"{host}\"",
            $"akka.remote.dot-netty.tcp.port={remote}",
            $"akka.remote.dot-netty.tcp.public-port={RemotePort}",
            $"akka.cluster.seed-nodes=[{seeds}]",
            $"controller.quorum.voters={string.Join(',', all.Select(node => $"{node.Id}@{node.Address.Address}:{node.RemotePort}"))}",
            "default.replication.factor=3", "min.insync.replicas=2", "broker.session.timeout.ms=4000",
            "offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=500",
            "offsets.topic.segment.bytes=20000", "log.cleaner.backoff.ms=500", // Offsets are compacted all the time.
            "leader.imbalance.check.interval.seconds=3", // After a fault, each broker soon leads partitions again.
            .. settings,
        ], namespaces?.CommandOf(Id), release is null ? null : Path.Combine(release, "actorbroker"));
        Process.RestartsUnderLoad = true;
    }

    private static Dictionary<int, int> Processes(IEnumerable<ChaosNode> nodes) =>
        nodes.Where(node => node.Process is not null).ToDictionary(node => node.Process.ProcessId, node => node.Id);
}
