using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Network;

/// <summary>A port at which a process listens, until it is disposed or the process ends.</summary>
internal sealed class SimulatedPort(SimulatedNetwork network, SimulatedNode node, Action<IConnection> accepted) : IDisposable
{
    private static readonly long RetryTicks = TimeSpan.FromSeconds(1).Ticks;

    public SimulatedNode Node => node;

    private Action<IConnection>? Accepted { get; set; } = accepted;

    public void Dispose()
    {
        Accepted = null;
        network.StopListening(this);
    }

    /// <summary>Opens a connection to this port.</summary>
    /// <exception cref="IOException">Of the task: the connection is refused.</exception>
    public static Task<SimulatedConnection> DialAsync(
        SimulatedNetwork network, SimulatedNode from, string host, int port, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested) return Task.FromCanceled<SimulatedConnection>(cancellationToken);
        var dialed = new TaskCompletionSource<SimulatedConnection>();
        // Continuations must not run inside the call that cancels.
        var giveUp = cancellationToken.Register(() => Later(from, 0, () => dialed.TrySetCanceled(cancellationToken)));
        dialed.Task.ContinueWith(_ => giveUp.Unregister(), CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        Knock(network, from, host, port, dialed);
        return dialed.Task;
    }

    // The kernel accepts the connection, even if the process is paused.
    private static void Knock(
        SimulatedNetwork network, SimulatedNode from, string host, int port, TaskCompletionSource<SimulatedConnection> dialed)
    {
        var world = from.World;
        var there = network.LinkOf(from.Name, host);
        var back = network.LinkOf(host, from.Name);
        world.Add(new ActionEvent(null, () =>
        {
            if (dialed.Task.IsCompleted || from.State == NodeState.Ended) return;
            if (there.IsCut || back.IsCut || network.IsBlocked((from.Name, host, port)))
                world.Add(new ActionEvent(null, () => Knock(network, from, host, port, dialed)), RetryTicks);
            else if (network.ListenerAt(host, port) is { } listener)
                listener.Connect(from, port, dialed);
            else
                Later(from, network.DelayOf(back),
                    () => dialed.TrySetException(new IOException($"{host}:{port} refused the connection.")));
        }), network.DelayOf(there));
    }

    private void Connect(SimulatedNode from, int port, TaskCompletionSource<SimulatedConnection> dialed)
    {
        var mine = new SimulatedConnection(network, from, node.Name) { Route = (from.Name, node.Name, port) };
        var theirs = new SimulatedConnection(network, node, from.Name) { Route = mine.Route };
        mine.Join(theirs);
        Later(from, network.DelayOf(network.LinkOf(node.Name, from.Name)), () =>
        {
            if (!dialed.TrySetResult(mine)) mine.Close();
        });
        Later(node, 0, () =>
        {
            if (Accepted is { } accepted) accepted(theirs);
            else theirs.Close();
        });
    }

    private static void Later(SimulatedNode node, long ticks, Action action) =>
        node.World.Add(new ActionEvent(node, action), ticks);
}
