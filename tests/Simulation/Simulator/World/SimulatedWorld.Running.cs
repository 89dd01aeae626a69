using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Dispatch;

namespace ActorBroker.Tests.Simulation.Simulator.World;

/// <summary>The loop that runs one step after the other.</summary>
internal sealed partial class SimulatedWorld
{
    private bool _running;

    /// <summary>Events that were due before this time run before any ready work.</summary>
    private long _eventsFirstBefore;

    /// <summary>Raised between steps, so that a check sees every state that another process can see.</summary>
    public event Action? BeforeStep;

    /// <summary>Runs the world for <paramref name="time"/>.</summary>
    public void RunFor(TimeSpan time)
    {
        Run(static () => false, _now + time.Ticks);
    }

    /// <summary>Runs until <paramref name="condition"/> is true, which is checked after each step.</summary>
    /// <returns>False: the condition was still false after <paramref name="limit"/> of virtual time.</returns>
    public bool RunUntil(Func<bool> condition, TimeSpan limit) => Run(condition, _now + limit.Ticks);

    private bool Run(Func<bool> condition, long until)
    {
        if (_running) throw new InvalidOperationException("The world runs already: a step can't run others.");
        _running = true;
        try
        {
            return InWorld(() =>
            {
                while (true)
                {
                    if (condition()) return true;
                    if (_now >= until || !Step(until))
                    {
                        _now = Math.Max(_now, until);
                        return condition();
                    }
                }
            });
        }
        finally
        {
            _running = false;
        }
    }

    /// <returns>False: there is no event before <paramref name="until"/>.</returns>
    private bool Step(long until)
    {
        BeforeStep?.Invoke();
        var next = NextEvent();
        var due = next is not null && next.Due <= _now;
        if (!due && _ready.Count == 0)
        {
            if (next is null || next.Due > until) return false;
            _now = next.Due;
            due = true;
        }
        var choices = _ready.Count + (due ? 1 : 0);
        var choice = choices == 1 || (due && next!.Due < _eventsFirstBefore) ? choices - 1 : _choices.Next(choices);
        Steps++;
        if (choice == _ready.Count) RunEvent(_events.Take());
        else RunWork(_ready.Take(choice), choice);
        _pool.Drain();
        _now += StepTime.Ticks;
        return true;
    }

    /// <summary>Blocks a thread of a process. Meanwhile the process's other work runs, and when there is none, that of the other
    /// processes.</summary>
    internal bool Block(SimulatedNode node, Func<bool> until, TimeSpan limit)
    {
        var end = limit < TimeSpan.Zero ? long.MaxValue : _now + limit.Ticks;
        _pool.Drain();
        while (!until())
        {
            if (_now >= end) return false;
            if (_ready.IndexOf(node) is var own && own >= 0)
            {
                Steps++;
                RunWork(_ready.Take(own), own);
                _pool.Drain();
                _now += StepTime.Ticks;
            }
            else if (!Step(end)) return until();
        }
        SimulatedNode.Current = node;
        return true;
    }

    private WorldEvent? NextEvent()
    {
        while (_events.Next is { } next)
        {
            if (next.IsDropped) _events.Take();
            else if (next.Node is { State: NodeState.Paused } paused) paused.Hold(_events.Take());
            else return next;
        }
        return null;
    }

    private void RunEvent(WorldEvent next)
    {
        Note(next.Node, -1);
        if (Trace is not null) Say(next.Node, next.ToString()!);
        SimulatedNode.Current = next.Node;
        next.Run();
    }

    private void RunWork((SimulatedNode Node, IRunnable Run) work, int choice)
    {
        Note(work.Node, choice);
        if (Trace is not null) Say(work.Node, work.Run is Mailbox mailbox ? $"runs {ActorOf(mailbox)?.Self.Path}" : "runs a piece of work");
        SimulatedNode.Current = work.Node;
        work.Run.Run();
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Actor")]
    private static extern ActorCell? ActorOf(Mailbox mailbox);

    private void Note(SimulatedNode? node, int choice)
    {
        Mix((ulong)_now);
        Mix(((ulong)(uint)choice << 32) | ((ulong)(uint)_ready.Count << 8) | (uint)(node?.Number ?? 0));
    }

    private void Mix(ulong value) => TraceHash = (TraceHash ^ value) * 1099511628211;

    private void InWorld(Action action) => InWorld(() =>
    {
        action();
        return true;
    });

    // With the synchronization context of a test framework, continuations would run on other threads.
    private static T InWorld<T>(Func<T> action)
    {
        var context = SynchronizationContext.Current;
        var node = SimulatedNode.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            return action();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
            SimulatedNode.Current = node;
        }
    }
}
