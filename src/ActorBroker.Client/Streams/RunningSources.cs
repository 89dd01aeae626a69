namespace ActorBroker.Client.Streams;

/// <summary>The running sources of one actor system. The coordinated shutdown closes them, because the end of the system is too late for
/// their last commits: the process may exit at once. The class is thread-safe.</summary>
internal sealed class RunningSources
{
    private readonly HashSet<IAsyncDisposable> _runs = [];
    private bool _isClosing;

    /// <returns>False if the system is stopping, so that the run must not join its group.</returns>
    public bool TryAdd(IAsyncDisposable run)
    {
        lock (_runs) return !_isClosing && _runs.Add(run);
    }

    public void Remove(IAsyncDisposable run)
    {
        lock (_runs) _runs.Remove(run);
    }

    /// <summary>Closes all runs, and completes when they have committed and left their groups.</summary>
    public Task CloseAsync()
    {
        IAsyncDisposable[] runs;
        lock (_runs)
        {
            _isClosing = true;
            runs = [.. _runs];
        }
        return Task.WhenAll(runs.Select(run => run.DisposeAsync().AsTask()));
    }
}
