using ActorBroker.Configuration;
using ActorBroker.Hosting.Options;
using ActorBroker.Modules;
using ActorBroker.Replicas;
using Akka;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker.Hosting;

/// <summary>A program's own actor system, in which a broker runs. The names of the broker's actors have a number, so that they differ from
/// the names of the program's actors and of an earlier broker. The system keeps running when the broker stops. Before the system stops,
/// <see cref="SharedSystemBroker"/> stops the broker.</summary>
internal sealed class SharedSystem : BrokerSystem
{
    private static readonly TimeSpan ActorTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The configuration of the broker refuses JSON messages, but the program may need them.</summary>
    private static readonly Config ProgramsJson = ConfigurationFactory.ParseString(
        "akka.actor.serializers.json = \"Akka.Serialization.NewtonSoftJsonSerializer, Akka\"");

    private readonly SharedSystemBroker _slot;
    private readonly string _name;
    private readonly List<IActorRef> _actors = [];
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private StopSteps? _steps;
    private int _isStopping;

    private SharedSystem(ActorSystem system, SharedSystemBroker slot, string name)
        : base(system)
    {
        _slot = slot;
        _name = name;
    }

    public override Task Stopped => _stopped.Task;

    /// <summary>Adds the configuration of the broker's actors to the program's actor system.</summary>
    /// <exception cref="BrokerConfigException">The broker is configured for a cluster, or the system already has a broker
    /// or serializes all messages.</exception>
    public static SharedSystem Join(ActorSystem system, BrokerOptions options)
    {
        if (options.Cluster.IsClustered)
            throw new BrokerConfigException(
                ["akka.actor.provider = cluster: a broker that shares the application's actor system can't join a broker cluster."]);
        if (system.Settings.SerializeAllMessages)
            throw new BrokerConfigException(
                ["akka.actor.serialize-messages = on: broker messages can't be serialized. Leave ActorSystem unset in the broker "
                    + "options."]);
        var slot = SharedSystemBroker.Get(system);
        var shared = new SharedSystem(system, slot, slot.NextName());
        if (!slot.TryTake(shared))
            throw new BrokerConfigException([$"Actor system '{system.Name}' already hosts a broker. Dispose that broker first."]);
        system.Settings.InjectTopLevelFallback(PartFor(ReplicaDispatchers.ConfigOf(options.Logs).WithFallback(options.Config)));
        return shared;
    }

    public override IActorRef Start(Props props, string name)
    {
        var actor = ActorSystem.ActorOf(props, $"{_name}-{name}");
        _actors.Add(actor);
        return actor;
    }

    public override void PlanStop(StopSteps steps) => _steps = steps;

    public override Task StopAsync(CoordinatedShutdown.Reason reason) => StopAsync();

    public override Task AbandonAsync() => StopAsync();

    /// <inheritdoc cref="StopAsync(CoordinatedShutdown.Reason)"/>
    public Task StopAsync()
    {
        if (Interlocked.Exchange(ref _isStopping, 1) == 0) _ = RunAsync();
        return _stopped.Task;

        async Task RunAsync()
        {
            try
            {
                await StopAllAsync().ConfigureAwait(false);
                _stopped.SetResult();
            }
            catch (Exception e) // The callers of StopAsync get the exception.
            {
                _stopped.SetException(e);
            }
        }
    }

    private async Task StopAllAsync()
    {
        if (_steps is not null)
        {
            await _steps.CloseListeners().ConfigureAwait(false);
            await UnlessTerminated(_steps.CloseLogs()).ConfigureAwait(false);
        }
        // The actors stop in reverse order, because an actor may send messages to actors that started before it.
        foreach (var actor in Enumerable.Reverse(_actors)) await StopAsync(actor).ConfigureAwait(false);
        _steps?.Finish();
        _slot.Leave(this);
    }

    private Task StopAsync(IActorRef actor) => UnlessTerminated(actor.GracefulStop(ActorTimeout));

    /// <summary>If the system was terminated without its coordinated shutdown, its actors no longer answer.</summary>
    private Task UnlessTerminated(Task task) => Task.WhenAny(task, ActorSystem.WhenTerminated);

    /// <summary>Selects the broker's dispatchers, journal plugin and serializers. Its other Akka settings would change the program's
    /// actors.</summary>
    private static Config PartFor(Config config) =>
        ConfigDocument.ActorRoots.Aggregate(ProgramsJson, (part, root) => part.WithFallback(config.GetValue(root).AtKey(root)))
            .WithFallback(OfActors(config, "serializers"))
            .WithFallback(OfActors(config, "serialization-bindings"));

    private static Config OfActors(Config config, string key) =>
        config.GetValue($"akka.actor.{key}").AtKey(key).Root.AtKey("actor").Root.AtKey("akka");
}

/// <summary>Holds the broker of a program's actor system, which has at most one. Stops the broker before the system stops.</summary>
internal sealed class SharedSystemBroker : IExtension
{
    private SharedSystem? _shared;
    private int _count;

    private SharedSystemBroker(ExtendedActorSystem system)
    {
        // Sharded entities and singletons stop in earlier phases, and may persist events until then.
        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseClusterShutdown, "stop-broker", async () =>
        {
            if (Broker is { } broker) await broker.DisposeAsync().ConfigureAwait(false);
            else if (_shared is { } starting) await starting.StopAsync().ConfigureAwait(false);
            return Done.Instance;
        });
        // The program may have disabled the coordinated shutdown.
        system.RegisterOnTermination(() => _ = _shared?.StopAsync());
    }

    /// <summary>The broker, or null if no broker runs in the system.</summary>
    public EmbeddedBroker? Broker { get => _shared is null ? null : field; set; }

    public static SharedSystemBroker Get(ActorSystem system) => system.WithExtension<SharedSystemBroker, Provider>();

    public string NextName() => $"actorbroker-{Interlocked.Increment(ref _count)}";

    public bool TryTake(SharedSystem shared) => Interlocked.CompareExchange(ref _shared, shared, null) is null;

    public void Leave(SharedSystem shared)
    {
        Broker = null;
        Interlocked.CompareExchange(ref _shared, null, shared);
    }

    public sealed class Provider : ExtensionIdProvider<SharedSystemBroker>
    {
        public override SharedSystemBroker CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
