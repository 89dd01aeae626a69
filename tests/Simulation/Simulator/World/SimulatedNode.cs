using ActorBroker.Tests.Simulation.Simulator.ActorSystems;
using ActorBroker.Tests.Simulation.Simulator.Network;
using ActorBroker.Threads;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace ActorBroker.Tests.Simulation.Simulator.World;

/// <summary>The states of a process.</summary>
internal enum NodeState
{
    Running,
    Paused,
    Ended,
}

/// <summary>One process of a <see cref="SimulatedWorld"/>, with one actor system at a time or none.</summary>
internal sealed class SimulatedNode
{
    private static readonly string[] Dispatchers =
    [
        "akka.actor.default-dispatcher", "akka.actor.internal-dispatcher", "akka.actor.default-blocking-io-dispatcher",
        "akka.remote.default-remote-dispatcher", "akka.remote.backoff-remote-dispatcher",
        "log-dispatcher", "voter-dispatcher", "sink-dispatcher", "sink-read-dispatcher", "backup-dispatcher",
    ];

    private static readonly Config Defaults = ConfigurationFactory.ParseString($$"""
        akka {
          loggers = []
          stdout-loglevel = OFF
          coordinated-shutdown.run-by-clr-shutdown-hook = off
          coordinated-shutdown.exit-clr = off
          log-dead-letters = off
          remote.enabled-transports = ["akka.remote.simulated"]
          remote.simulated {
            transport-class = "{{typeof(SimulatedTransport).AssemblyQualifiedName}}"
            applied-adapters = []
            transport-protocol = tcp
          }
        }
        {{string.Concat(Dispatchers.Select(d => $"{d}.type = \"{DispatcherType}\"\n"))}}
        """);

    public static string DispatcherType => typeof(SimulatedDispatcherConfigurator).AssemblyQualifiedName!;

    private readonly Random _random;
    private readonly List<IRunnable> _heldWork = [];
    private readonly List<WorldEvent> _heldEvents = [];
    private readonly Ambience _ambience;
    private ActorSystem? _system;

    internal SimulatedNode(SimulatedWorld world, string name, Random random)
    {
        World = world;
        Name = name;
        Number = world.NextNodeNumber();
        _random = random;
        Time = new SimulatedProcessTime(this);
        _ambience = new Ambience(this);
    }

    /// <summary>The host's name.</summary>
    public string Name { get; }

    public SimulatedWorld World { get; }
    public ActorSystem System => _system ?? throw new InvalidOperationException($"{Name} has not been started.");
    public NodeState State { get; private set; }

    /// <summary>The process's clock and timers.</summary>
    public SimulatedProcessTime Time { get; }

    /// <summary>Delays the work that waits for a disk; null if the host has no disks.</summary>
    public DiskDelay? DiskDelay { get; set; }

    /// <summary>The process's random numbers.</summary>
    public Random Random => _random;

    /// <summary>The configuration for actor systems of this world, to be used as a fallback.</summary>
    public Config DefaultConfig => Defaults;

    /// <summary>The process whose code runs now.</summary>
    public static SimulatedNode? Current
    {
        get => (Ambient.Current as Ambience)?.Node;
        set => Ambient.Current = value?._ambience;
    }

    /// <summary>Queues <paramref name="work"/> on the process's thread pool.</summary>
    public void Queue(Action work) => World.Add(this, new ActionRunnable(work));

    /// <summary>Listens at a port of the host.</summary>
    /// <exception cref="IOException">The port is in use.</exception>
    public IDisposable Listen(int port, Action<IConnection> accepted)
    {
        var listener = new SimulatedPort(World.Network, this, accepted);
        World.Network.Listen(listener, port);
        return listener;
    }

    /// <summary>Opens a connection to a port of another host.</summary>
    /// <exception cref="IOException">Of the task: the connection is refused.</exception>
    public async Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellationToken) =>
        await SimulatedPort.DialAsync(World.Network, this, host, port, cancellationToken).ConfigureAwait(false);

    /// <summary>The host drops all outgoing data. Set when the process crashes at the end of the current step.</summary>
    public bool IsMute { get; set; }

    internal int Number { get; }

    public override string ToString() => $"{Name} ({State})";

    internal void Adopt(ActorSystem system)
    {
        _system = system;
        system.EventStream.Subscribe(new TraceLogger(this), typeof(LogEvent));
    }

    internal void End()
    {
        State = NodeState.Ended;
        _heldWork.Clear();
        _heldEvents.Clear();
    }

    internal void Pause(IEnumerable<IRunnable> ready)
    {
        State = NodeState.Paused;
        _heldWork.AddRange(ready);
    }

    internal (IRunnable[] Work, WorldEvent[] Events) Resume()
    {
        State = NodeState.Running;
        var held = (_heldWork.ToArray(), _heldEvents.ToArray());
        _heldWork.Clear();
        _heldEvents.Clear();
        return held;
    }

    internal void Hold(IRunnable run)
    {
        if (State == NodeState.Paused) _heldWork.Add(run);
    }

    internal void Hold(WorldEvent held) => _heldEvents.Add(held);

    /// <summary>Replaces .NET's static methods in Akka.NET's changed assemblies.</summary>
    private sealed class Ambience(SimulatedNode node) : IAmbient
    {
        public SimulatedNode Node => node;
        public DateTimeOffset Now => node.Time.GetUtcNow();
        public TimeSpan Monotonic => new(node.Time.GetTimestamp());
        public Random Random => node._random;

        public IDisposable After(TimeSpan delay, Action action) =>
            node.Time.CreateTimer(_ => action(), null, delay, Timeout.InfiniteTimeSpan);

        public bool Block(Func<bool> until, TimeSpan limit) => node.World.Block(node, until, limit);
    }

    /// <summary>Writes the node's log to the world's trace.</summary>
    private sealed class TraceLogger(SimulatedNode node) : MinimalActorRef
    {
        public override ActorPath Path { get; } = new RootActorPath(new Address("akka", "simulation"), "/trace");
        public override IActorRefProvider Provider =>
            throw new NotSupportedException("A logger that is no actor has no provider.");

        protected override void TellInternal(object message, IActorRef sender)
        {
            if (node.World.Trace is not null && message is LogEvent entry)
                node.World.Say(node, $"{entry.LogLevel().StringFor()} {entry.LogSource}: {entry.Message} {entry.Cause}");
        }
    }
}

/// <summary>A process's thread pool. The seed determines the order of its work.</summary>
internal sealed class SimulatedPool(SimulatedNode node) : WorkPool
{
    public override TaskCreationOptions SourceOptions => TaskCreationOptions.None;

    public override void Queue(IThreadPoolWorkItem work) => node.Queue(work.Execute);

    public override void End(Action end) => node.Queue(end);
}
