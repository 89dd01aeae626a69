namespace ActorBroker.Client.Streams;

/// <summary>The running sources of one actor system. The coordinated shutdown closes them, because the end of the system is too late for
/// their last commits: the process may exit at once. The class is thread-safe.</summary>
internal sealed class RunningSources
{
    private readonly HashSet<IAsyncDisposable> _runs = [];
    private TimeSpan? _closingLimit;

    /// <returns>False if the system is stopping, so that the run must not join its group.</returns>
    public bool TryAdd(IAsyncDisposable run)
    {
        lock (_runs) return _closingLimit is null && _runs.Add(run);
    }

    public void Remove(IAsyncDisposable run)
    {
        lock (_runs) _runs.Remove(run);
    }

    /// <summary>Returns how long an ending run may wait for the rest of its stream. During the shutdown, the run needs half of the time to
    /// leave its group.</summary>
    public TimeSpan Shorten(TimeSpan wait)
    {
        lock (_runs) return _closingLimit / 2 is { } half && half < wait ? half : wait;
    }

    /// <summary>Closes all runs, and completes when they have committed and left their groups.</summary>
    /// <param name="limit">The time after which the shutdown continues anyway.</param>
    public Task CloseAsync(TimeSpan limit)
    {
        IAsyncDisposable[] runs;
        lock (_runs) (_closingLimit, runs) = (limit, [.. _runs]);
        return Task.WhenAll(runs.Select(run => run.DisposeAsync().AsTask()));
    }
}
