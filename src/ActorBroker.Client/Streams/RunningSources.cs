namespace ActorBroker.Client.Streams;

/// <summary>The runs of sources in one actor system. They end when the system stops, which is too late for their last commits, because
/// the process may exit at once. So the coordinated shutdown closes them before. Thread-safe.</summary>
internal sealed class RunningSources
{
    private readonly HashSet<IAsyncDisposable> _runs = [];
    private TimeSpan? _closingLimit;

    /// <returns><c>false</c>: the system is stopping, so the run must not join its group.</returns>
    public bool TryAdd(IAsyncDisposable run)
    {
        lock (_runs) return _closingLimit is null && _runs.Add(run);
    }

    public void Remove(IAsyncDisposable run)
    {
        lock (_runs) _runs.Remove(run);
    }

    /// <summary>For how long a run that ends may wait for the rest of its stream. During the shutdown it needs half of the time to leave
    /// its group.</summary>
    public TimeSpan Shorten(TimeSpan wait)
    {
        lock (_runs) return _closingLimit / 2 is { } half && half < wait ? half : wait;
    }

    /// <summary>Ends when all runs have committed and left their groups.</summary>
    /// <param name="limit">The shutdown goes on after this time.</param>
    public Task CloseAsync(TimeSpan limit)
    {
        IAsyncDisposable[] runs;
        lock (_runs) (_closingLimit, runs) = (limit, [.. _runs]);
        return Task.WhenAll(runs.Select(run => run.DisposeAsync().AsTask()));
    }
}
