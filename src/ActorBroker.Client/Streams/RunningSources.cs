namespace ActorBroker.Client.Streams;

/// <summary>The runs of sources in one actor system. They end when the system stops, which is too late for their last commits, because
/// the process may exit at once. So the coordinated shutdown closes them before. Thread-safe.</summary>
internal sealed class RunningSources
{
    private readonly HashSet<IAsyncDisposable> _runs = [];
    private bool _isClosing;

    /// <returns><c>false</c>: the system is stopping, so the run must not join its group.</returns>
    public bool TryAdd(IAsyncDisposable run)
    {
        lock (_runs) return !_isClosing && _runs.Add(run);
    }

    public void Remove(IAsyncDisposable run)
    {
        lock (_runs) _runs.Remove(run);
    }

    /// <summary>Ends when all runs have committed and left their groups.</summary>
    public Task CloseAsync()
    {
        IAsyncDisposable[] runs;
        lock (_runs) (_isClosing, runs) = (true, [.. _runs]);
        return Task.WhenAll(runs.Select(run => run.DisposeAsync().AsTask()));
    }
}
