using System.Collections.Concurrent;
using System.Globalization;
using ActorBroker.Configuration;
using ActorBroker.Hosting.Options;
using ActorBroker.Tests.Simulation.Simulator.Backups;
using ActorBroker.Tests.Simulation.Simulator.Mirrors;
using ActorBroker.Tests.Simulation.Simulator.World;
using Akka.Configuration;

namespace ActorBroker.Tests.Simulation.Simulator.Brokers;

/// <summary>The configuration of the simulated brokers: <c>hocon/cluster.conf</c> with small segments and short intervals, so
/// that a run of two minutes has the events of several days.</summary>
internal static class SimulatedOptions
{
    /// <summary>Of all share groups.</summary>
    public const string DeadLetterTopic = "dlq";

    private static readonly ConcurrentDictionary<(int Id, int Brokers, Features Features), BrokerOptions> Known = new();

    private static readonly ConcurrentDictionary<(string Host, bool Flushes), BrokerOptions> KnownSingle = new();

    public static BrokerOptions Of(int id, int brokers, Features features)
    {
        // Loading is slow, so runs share their options if they differ only in other features.
        var configured = new Features(features.Flushes, Members: 0, Administrator: false, features.Disks, features.Racks)
        {
            Balancing = features.Balancing,
            Registry = features.Registry,
        };
        return Known.GetOrAdd((id, brokers, configured), static key => Load(key.Id, key.Brokers, key.Features));
    }

    /// <summary>Returns the options of a cluster with one broker.</summary>
    public static BrokerOptions OfSingleBroker(string host, bool flushes) => KnownSingle.GetOrAdd((host, flushes), static key =>
    {
        var keys = KeysOf(1, [key.Host], Features.None with { Flushes = key.Flushes });
        return Load(keys);
    });

    public static string RackOf(int id) => string.Create(CultureInfo.InvariantCulture, $"rack{id}");

    /// <summary>Replicas never run on the threads of connections, and handle one message at a time, which gives other orders than
    /// usual.</summary>
    public static Config OfPlainDispatchers { get; } =
        ConfigurationFactory.ParseString($"partition-dispatcher.type = \"{SimulatedNode.DispatcherType}\"");

    private static BrokerOptions Load(int id, int brokers, Features features) =>
        Load(KeysOf(id, [.. Enumerable.Range(1, brokers).Select(SimulatedBroker.HostOf)], features));

    private static BrokerOptions Load(Dictionary<string, string?> keys) =>
        OptionsLoader.Load(Path.Combine(AppContext.BaseDirectory, "cluster.conf"), keys);

    /// <param name="hosts">The hosts of the voters, in the order of their IDs. A broker with a higher ID is no voter.</param>
    private static Dictionary<string, string?> KeysOf(int id, string[] hosts, Features features)
    {
        var host = hosts.ElementAtOrDefault(id - 1) ?? SimulatedBroker.HostOf(id);
        var voters = string.Join(",", hosts.Select((voter, i) => string.Create(CultureInfo.InvariantCulture, $"{i + 1}@{voter}:4053")));
        Dictionary<string, string?> keys = new()
        {
            ["broker.id"] = id.ToString(CultureInfo.InvariantCulture),
            ["listeners"] = $"PLAINTEXT://{host}:9092",
            ["amqp.loopback.users"] = "none",
            ["log.dirs"] = string.Join(',', SimulatedBroker.FoldersOf(features.Disks)),
            ["controller.quorum.voters"] = voters,
            ["replica.lag.time.max.ms"] = "4000",
            ["log.segment.bytes"] = "4096",
            ["log.index.interval.bytes"] = "256",
            ["offsets.topic.num.partitions"] = "2",
            ["offsets.topic.segment.bytes"] = "4096",
            ["transaction.state.log.num.partitions"] = "2",
            ["transaction.state.log.segment.bytes"] = "4096",
            ["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "1000",
            ["log.cleaner.backoff.ms"] = "2000",
            ["group.initial.rebalance.delay.ms"] = "1000",
            ["group.consumer.session.timeout.ms"] = "6000",
            ["group.consumer.min.session.timeout.ms"] = "6000",
            ["group.share.auto.offset.reset"] = "earliest",
            ["group.share.record.lock.duration.ms"] = "3000",
            ["group.share.session.timeout.ms"] = "6000",
            ["group.errors.deadletterqueue.topic.name"] = DeadLetterTopic,
            ["share.coordinator.state.topic.num.partitions"] = "2",
            ["share.coordinator.state.topic.segment.bytes"] = "4096",
            ["sinks.files.dir"] = SinkDisk.Root,
            ["backup.allowed.urls"] = BackupDisk.AllowedUrl,
            ["mirror.allowed.hosts"] = string.Join(',', ClusterRun.Hosts.Add(SourceBroker.Host)),
            ["leader.imbalance.check.interval.seconds"] = "20",
            ["log.flush.offset.checkpoint.interval.ms"] = "10000",
            ["log.scrub.interval.ms"] = "10000",
            ["log.retention.check.interval.ms"] = "7000",
            ["akka.remote.dot-netty.tcp.hostname"] = $"\"{host}\"",
            ["akka.remote.dot-netty.tcp.port"] = "4053",
            ["akka.remote.log-remote-lifecycle-events"] = "off",
            ["akka.coordinated-shutdown.exit-clr"] = "off",
        };
        if (features.Racks)
        {
            keys["broker.rack"] = RackOf(id);
            keys["replica.selector.class"] = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
        }
        if (features.Balancing)
        {
            keys["auto.replica.rebalance.enable"] = "true";
            keys["replica.rebalance.check.interval.ms"] = "2000";
            keys["replica.rebalance.dead.broker.ms"] = "3000";
            keys["replica.rebalance.throttled.rate"] = "50000";
        }
        if (features.Registry) keys["listeners"] += $",REGISTRY://{host}:8081";
        if (!features.Flushes) keys["write.caching"] = "true";
        return keys;
    }
}
