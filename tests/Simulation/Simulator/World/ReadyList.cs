using Akka.Dispatch;

namespace ActorBroker.Tests.Simulation.Simulator.World;

/// <summary>Work that is ready to run, in no order.</summary>
internal sealed class ReadyList
{
    private readonly List<(SimulatedNode Node, IRunnable Run)> _work = [];

    public int Count => _work.Count;

    public void Add(SimulatedNode node, IRunnable run) => _work.Add((node, run));

    public (SimulatedNode Node, IRunnable Run) Take(int index)
    {
        var taken = _work[index];
        _work[index] = _work[^1];
        _work.RemoveAt(_work.Count - 1);
        return taken;
    }

    /// <returns>-1: the node has none.</returns>
    public int IndexOf(SimulatedNode node) => _work.FindIndex(w => w.Node == node);

    public IRunnable[] RemoveOf(SimulatedNode node)
    {
        IRunnable[] removed = [.. _work.Where(w => w.Node == node).Select(w => w.Run)];
        _work.RemoveAll(w => w.Node == node);
        return removed;
    }
}
