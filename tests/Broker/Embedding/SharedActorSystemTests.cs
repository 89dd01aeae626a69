using ActorBroker.Hosting.Options;
using ActorBroker.Tests.Support.Checker;
using Akka.Actor;
using Akka.Persistence;

namespace ActorBroker.Tests.Broker.Embedding;

/// <summary>A broker in a program's own actor system.</summary>
public sealed class SharedActorSystemTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorbroker-").FullName;
    private readonly ActorSystem _system = ActorSystem.Create("shop", "akka.loglevel = WARNING");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _system.Terminate();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task An_actor_system_can_have_several_brokers_one_after_the_other()
    {
        var own = _system.ActorOf<Echo>("broker");
        _system.ActorOf<Echo>("controller");
        await using (var first = await StartAsync())
        {
            Assert.Same(first, EmbeddedBroker.Get(_system));
            await Assert.ThrowsAsync<BrokerConfigException>(() => EmbeddedBroker.StartAsync(
                new() { InMemory = true, ActorSystem = _system }));
            Assert.Equal(0, await Clients.ProduceAsync(first, "t", "hello"));
        }
        Assert.Throws<InvalidOperationException>(() => EmbeddedBroker.Get(_system));
        await using (var second = await StartAsync()) Assert.Equal("hello", Clients.First(second, "t"));
        Assert.Equal("x", await own.Ask<string>("x", Clients.MaxWait));
    }

    [Fact]
    public async Task The_end_of_the_actor_system_stops_its_broker()
    {
        var broker = await StartAsync();
        await Clients.ProduceAsync(broker, "t", "hello");
        await _system.Terminate();
        await broker.Stopped.WaitAsync(Clients.MaxWait);
        Assert.True(DataDirectory.IsClosedCleanly(_folder));
        await broker.DisposeAsync();
    }

    [Fact]
    public async Task A_broker_with_its_own_actor_system_can_use_the_same_data()
    {
        await using (var shared = await StartAsync()) await Clients.ProduceAsync(shared, "t", "hello");
        await using var own = await EmbeddedBroker.StartAsync(new() { DataDirectory = _folder });
        Assert.Equal("hello", Clients.First(own, "t"));
    }

    [Fact]
    public async Task Persistent_actors_of_the_program_keep_their_journal()
    {
        await using var broker = await StartAsync();
        var counter = _system.ActorOf<Counter>();
        Assert.Equal(1, await counter.Ask<int>("count", Clients.MaxWait));
        Assert.Equal("akka.persistence.journal.inmem", _system.Settings.Config.GetString("akka.persistence.journal.plugin"));
        // In the program's actor system, messages without a bound serializer are still written as JSON.
        Assert.NotEmpty(_system.Serialization.FindSerializerForType(typeof(Version)).ToBinary(new Version(1, 2)));
    }

    [Fact]
    public async Task After_a_failed_start_another_broker_can_start()
    {
        await using (var other = await EmbeddedBroker.StartAsync(new() { InMemory = true }))
        {
            var port = int.Parse(other.BootstrapServers.Split(':')[1], null);
            await Assert.ThrowsAsync<IOException>(
                () => EmbeddedBroker.StartAsync(new() { ActorSystem = _system, DataDirectory = _folder, Port = port }));
        }
        await using var broker = await StartAsync();
        Assert.Equal(0, await Clients.ProduceAsync(broker, "t", "hello"));
    }

    private Task<EmbeddedBroker> StartAsync() =>
        EmbeddedBroker.StartAsync(new() { ActorSystem = _system, DataDirectory = _folder });

    private sealed class Echo : ReceiveActor
    {
        public Echo() => ReceiveAny(message => Sender.Tell(message));
    }

    private sealed class Counter : ReceivePersistentActor
    {
        private int _count;

        public Counter() => Command<string>(message => Persist(message, _ => Sender.Tell(++_count)));

        public override string PersistenceId => "counter";
    }
}
