using ActorBroker.Client;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Streams;
using ActorBroker.Tests.Broker.Client.Persistence;
using Akka.Actor;
using Akka.Persistence;

namespace ActorBroker.Tests.Broker.Mirroring;

/// <summary>Applications that keep their state in topics change only their address.</summary>
[Trait("Category", "Slow")]
public sealed class ApplicationFailoverTests : MirrorTest
{
    [Fact]
    public async Task Persistent_actors_recover_from_their_snapshots_and_keep_persisting()
    {
        await RunAsync(Source, async system =>
        {
            var account = await new Node(system, Node.OurQueries).EntityAsync("account");
            await account.PersistAsync("opened", "paid");
            Assert.IsType<SaveSnapshotSuccess>(await account.DoAsync(actor => actor.SaveSnapshot("two events")));
            await account.PersistAsync("billed");
        });

        await Target.CreateAsync(Source.Address);
        await Target.PromoteAsync();

        await RunAsync(Target, async system =>
        {
            var node = new Node(system, Node.OurQueries);
            var account = await node.EntityAsync("account");
            Assert.Equal("two events", account.Recovered.Snapshot?.Snapshot);
            Assert.Equal(["billed"], account.Recovered.Events);
            Assert.Empty(await account.PersistAsync("closed"));
            var all = node.Queries.CurrentAllEvents(Akka.Persistence.Query.Offset.NoOffset());
            Assert.Equal(["opened", "paid", "billed", "closed"], await node.EventsAsync(all));
        });
    }

    [Fact]
    public async Task A_stream_keeps_its_state_through_a_failover_and_a_failback()
    {
        await CountAsync(Source, expected: 10);

        await Target.CreateAsync(Source.Address);
        await Target.PromoteAsync();
        await Target.DoAsync(MirrorOperation.Delete);
        await CountAsync(Target, expected: 20);

        await Source.CreateAsync(Target.Address, new MirrorOption("adopt.existing.topics", "true"));
        await Source.UntilStatusAsync(mirror => mirror.Topics.All(topic => topic.Phase is MirrorPhase.Mirroring));
        await Source.PromoteAsync();
        await CountAsync(Source, expected: 30);
    }

    /// <summary>Produces ten records, and runs a topology that counts all records until it has seen them.</summary>
    private static Task CountAsync(MirrorBroker broker, int expected) => RunAsync(broker, async system =>
    {
        var producer = ActorBrokerClient.Get(system).CreateProducer<string>();
        await Task.WhenAll(Enumerable.Range(0, 10).Select(i => producer.SendAsync(new("t", $"{i}", "order"))));
        var topology = new Topology("shop");
        var counts = topology.Stream<string>("t").Repartition("by-city", _ => "Oslo").Count("counts");
        using var folder = new Hosting.TempFolder();
        var options = new StreamsOptions(folder.Path) { CommitInterval = TimeSpan.FromMilliseconds(10), QueryTimeout = Node.MaxWait };
        await using var running = await topology.StartAsync(system, options);
        await UntilAsync(async () => await running.AskAsync(counts, "Oslo") == expected);
    });

    private static async Task RunAsync(MirrorBroker broker, Func<ActorSystem, Task> application)
    {
        var system = ActorSystem.Create("shop", $$"""
            akka.loglevel = OFF
            akka.extensions = ["ActorBroker.Persistence.ActorBrokerPersistence, ActorBroker.Persistence"]
            akka.persistence.journal.plugin = akka.persistence.journal.actorbroker
            akka.persistence.snapshot-store.plugin = akka.persistence.snapshot-store.actorbroker
            actorbroker.client.bootstrap.servers = "{{broker.Address}}"
            """);
        try
        {
            await application(system);
        }
        finally
        {
            await system.Terminate();
        }
    }
}
