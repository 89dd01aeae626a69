using ActorBroker.Tests.Simulation.Simulator.ActorSystems;
using ActorBroker.Tests.Simulation.Simulator.Network;
using Akka.Dispatch;

namespace ActorBroker.Tests.Simulation.Simulator.World;

/// <summary>
/// Runs several processes on one thread, in virtual time. The seed determines the order of all steps, so the same seed gives the
/// same run.
/// </summary>
/// <remarks>
/// <para>Each step runs one ready piece of work at random: a mailbox, or the next due event. It takes <see cref="StepTime"/>.
/// When there is none, the clock jumps to the next event, so an idle hour takes no real time.</para>
/// <para>Either the thread that created the world runs, or the only one of the thread pool (<see cref="PoolGate"/>). So a process
/// can run only one world at a time.</para>
/// </remarks>
internal sealed partial class SimulatedWorld : IDisposable
{
    private static readonly DateTimeOffset Epoch = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly PoolGate _pool = new();
    private readonly List<SimulatedNode> _nodes = [];
    private readonly EventQueue _events = new();
    private readonly ReadyList _ready = new();
    private readonly Random _choices;
    private long _now;
    private int _nodesEver;

    /// <param name="seed">Determines all random choices.</param>
    /// <param name="trace">Receives a line for each step and each log entry; null: no trace, which is much faster.</param>
    public SimulatedWorld(int seed, Action<string>? trace = null)
    {
        AkkaCounters.Restart();
        Seed = seed;
        Trace = trace;
        _choices = new Random(seed);
        Random = new Random(_choices.Next());
        Network = new SimulatedNetwork(this, new Random(_choices.Next()));
    }

    public int Seed { get; }

    /// <summary>Random numbers for the test. The world uses another generator for itself.</summary>
    public Random Random { get; }

    public SimulatedNetwork Network { get; }

    /// <summary>The time since the start of the world.</summary>
    public TimeSpan Now => new(_now);

    /// <summary>The exact time of day.</summary>
    public DateTimeOffset TimeOfDay => Epoch + Now;

    /// <summary>The duration of a step, so that time also passes in a busy loop.</summary>
    public TimeSpan StepTime { get; set; } = TimeSpan.FromMicroseconds(2);

    public long Steps { get; private set; }

    /// <summary>A hash of all choices so far, which is the same for equal runs.</summary>
    public ulong TraceHash { get; private set; } = 14695981039346656037;

    /// <summary>The running and paused processes, in the order of their start.</summary>
    public IReadOnlyList<SimulatedNode> Nodes => _nodes;

    /// <summary>Receives a line for each step and each log entry; null: no trace.</summary>
    public Action<string>? Trace { get; }
    internal long NowTicks => _now;

    internal int NextNodeNumber() => ++_nodesEver;

    /// <summary>A random number from 0 to below <paramref name="limit"/>, for choices of the world.</summary>
    internal int Choose(int limit) => _choices.Next(limit);

    /// <summary>Starts a process on the host <paramref name="name"/>. It may create an actor system with
    /// <see cref="SimulatedNode.DefaultConfig"/> as a fallback.</summary>
    /// <param name="name">The host's name in addresses. Each host has at most one process.</param>
    /// <param name="main">Runs when the world runs.</param>
    public SimulatedNode StartProcess(string name, Action<SimulatedNode> main)
    {
        if (_nodes.Exists(n => n.Name == name)) throw new ArgumentException($"Node {name} runs already.", nameof(name));
        var node = new SimulatedNode(this, name, new Random(_choices.Next()));
        _nodes.Add(node);
        Say(node, "starts");
        Add(new ActionEvent(node, () => main(node)), 0);
        return node;
    }

    /// <summary>Ends a process as <c>kill -9</c> does. Its host resets the connections.</summary>
    public void Crash(SimulatedNode node)
    {
        if (!_nodes.Remove(node)) return;
        Say(node, "crashes");
        node.End();
        _ready.RemoveOf(node);
        Network.ProcessEnded(node);
    }

    /// <summary>Pauses a process as SIGSTOP does. Its host still accepts connections and data.</summary>
    public void Pause(SimulatedNode node)
    {
        if (node.State != NodeState.Running) return;
        Say(node, "is paused");
        node.Pause(_ready.RemoveOf(node));
    }

    /// <summary>Resumes a paused process, whose timers are late then.</summary>
    public void Resume(SimulatedNode node)
    {
        if (node.State != NodeState.Paused) return;
        Say(node, "is resumed");
        // The thread of the timers may run first. Then even a late timer's message is ahead of the work that the pause has interrupted.
        if (_choices.Next(2) == 0) _eventsFirstBefore = _now;
        var (work, events) = node.Resume();
        foreach (var run in work) _ready.Add(node, run);
        foreach (var held in events) _events.Add(held);
    }

    /// <summary>Runs <paramref name="action"/> after a delay, outside of all processes.</summary>
    public void Schedule(TimeSpan delay, Action action) => Add(new ActionEvent(null, action), delay.Ticks);

    /// <summary>Runs <paramref name="action"/> now as a step of the world, for example to send a message to an actor.</summary>
    public void Do(Action action)
    {
        InWorld(action);
    }

    /// <summary>Ends all nodes.</summary>
    public void Dispose()
    {
        foreach (var node in _nodes.ToArray()) Crash(node);
        _pool.End();
    }

    internal void Add(WorldEvent @event, long delayTicks)
    {
        @event.Due = _now + Math.Max(0, delayTicks);
        _events.Add(@event);
    }

    /// <summary>Reinserts events whose time has changed.</summary>
    internal void Reorder(Predicate<WorldEvent> which, Func<WorldEvent, long> due) => _events.Reorder(which, due);

    internal void Add(SimulatedNode node, IRunnable run)
    {
        if (node.State == NodeState.Running) _ready.Add(node, run);
        else node.Hold(run);
    }

    internal void Say(SimulatedNode? node, string what) => Trace?.Invoke($"{Now.TotalSeconds,12:F6} {node?.Name} {what}");

    /// <summary>Ends the process after its actor system has ended.</summary>
    internal void ProcessEnds(SimulatedNode node)
    {
        if (!_nodes.Remove(node)) return;
        Say(node, "has stopped");
        node.End();
        _ready.RemoveOf(node);
        Network.ProcessEnded(node);
    }
}
