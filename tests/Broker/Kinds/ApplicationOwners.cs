using ActorBroker.Client;
using ActorBroker.Streams;
using ActorBroker.Tests.Broker.Client.Persistence;
using Akka.Actor;
using Akka.Persistence;

namespace ActorBroker.Tests.Broker.Kinds;

/// <summary>An owner that runs in an application's actor system.</summary>
internal abstract class ApplicationOwner(KindsBroker broker) : TopicOwner(broker)
{
    private ActorSystem? _system;

    protected ActorSystem System => _system ??= ActorSystem.Create("shop", $$"""
        akka.loglevel = OFF
        akka.extensions = ["ActorBroker.Persistence.ActorBrokerPersistence, ActorBroker.Persistence"]
        akka.persistence.journal.plugin = akka.persistence.journal.actorbroker
        akka.persistence.journal.actorbroker { topic = events, partitions = 1 }
        akka.persistence.snapshot-store.plugin = akka.persistence.snapshot-store.actorbroker
        akka.persistence.snapshot-store.actorbroker { topic = snapshots, partitions = 1 }
        actorbroker.client.bootstrap.servers = "{{Broker.Broker.BootstrapServers}}"
        """);

    public override async Task DisconnectAsync()
    {
        if (_system is not null) await _system.Terminate();
        _system = null;
    }
}

/// <summary>A persistent actor. The administrator's records have its persistence id as their key.</summary>
/// <param name="topic">The journal or the snapshot store.</param>
internal sealed class EntityOwner(KindsBroker broker, string topic) : ApplicationOwner(broker)
{
    public override string Topic => topic;

    /// <summary>A reader starts first, and so auto-creates the topic.</summary>
    public override Task CreateAsync() => Broker.Kafka.DescribeAsync(topic, create: true);

    public override async Task AddStateAsync()
    {
        var entity = await RecoverAsync(Recovery.Default);
        Assert.Empty(await entity.PersistAsync(NextValue()));
        Assert.IsType<SaveSnapshotSuccess>(await entity.DoAsync(actor => actor.SaveSnapshot(Written[^1])));
    }

    public override async Task VerifyAsync()
    {
        Assert.Equal(Written[^1], (await RecoverAsync(Recovery.Default)).Recovered.Snapshot?.Snapshot);
        await AddStateAsync();
        Assert.Equal(Written, (await RecoverAsync(new(SnapshotSelectionCriteria.None))).Recovered.Events.Cast<string>());
    }

    private Task<Entity> RecoverAsync(Recovery recovery) => new Node(System, Node.OurQueries).EntityAsync(Name, recovery);
}

/// <summary>A topology that repartitions and counts. Each run restores its state from the changelogs.</summary>
/// <param name="topic">The changelog of the count, or the repartition topic.</param>
internal sealed class TopologyOwner(KindsBroker broker, string topic) : ApplicationOwner(broker)
{
    public const string Changelog = "shop-counts-changelog", Repartition = "shop-all-repartition";

    private const string Input = "views", Key = "all";

    private int _runs;

    public override string Topic => topic;

    public override async Task CreateAsync()
    {
        await Broker.Kafka.CreateAsync(Input, 1, ("retention.ms", "-1"), ("retention.bytes", "-1"), ("cleanup.policy", "delete"));
        await Broker.Kafka.DescribeAsync(topic, create: true); // A reader starts first.
        await VerifyAsync();
    }

    /// <summary>Runs only the first step, so that its results wait in the repartition topic.</summary>
    public override async Task AddStateAsync()
    {
        if (topic != Repartition) return;
        var topology = new Topology("shop");
        topology.Stream<string>(Input).Repartition(Key, _ => Key);
        await SendAsync();
        await using var running = await StartAsync(topology);
        await UntilAsync(async () => (await Broker.Client.Admin.ListGroupOffsetsAsync($"shop-{Key}")).Values.Sum() == Written.Count);
    }

    public override async Task VerifyAsync()
    {
        var topology = new Topology("shop");
        var counts = topology.Stream<string>(Input).Repartition(Key, _ => Key).Count("counts");
        await SendAsync();
        await using var running = await StartAsync(topology);
        await UntilAsync(async () => await running.AskAsync(counts, Key) == Written.Count);
    }

    private async Task SendAsync() => await Broker.Client.CreateProducer<string>().SendAsync(new(Input, Key, NextValue()));

    private Task<RunningTopology> StartAsync(Topology topology) => topology.StartAsync(
        System, new(Broker.Folder($"state-{_runs++}")) { CommitInterval = TimeSpan.FromMilliseconds(10), QueryTimeout = Node.MaxWait });
}
