namespace ActorBroker.Copying;

/// <summary>Keeps one long-running task for each key that its owner wants, and restarts a task that fails. Not thread-safe.</summary>
/// <param name="run">Runs until its token is cancelled.</param>
/// <param name="report">Receives an unexpected exception, which must not stop the broker. It is called on any thread.</param>
internal sealed class BackgroundRuns<TKey>(TimeProvider time, Func<TKey, CancellationToken, Task> run, Action<TKey, Exception> report)
    where TKey : notnull
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(5);

    private readonly Dictionary<TKey, CancellationTokenSource> _runs = [];

    /// <summary>Cancels the tasks of all other keys, without waiting for them.</summary>
    /// <returns>The keys of the cancelled tasks.</returns>
    public List<TKey> StopAllBut(IReadOnlyCollection<TKey> wanted)
    {
        var unwanted = _runs.Keys.Except(wanted).ToList();
        foreach (var key in unwanted)
        {
            using var stop = _runs[key];
            _runs.Remove(key);
            stop.Cancel();
        }
        return unwanted;
    }

    public bool IsRunning(TKey key) => _runs.ContainsKey(key);

    public void Start(TKey key)
    {
        var stop = new CancellationTokenSource();
        _runs.Add(key, stop);
        _ = RunAsync(key, stop.Token); // It reports its own failures.
    }

    private async Task RunAsync(TKey key, CancellationToken stopped)
    {
        while (!stopped.IsCancellationRequested)
        {
            try
            {
                await run(key, stopped).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                // Cancellation interrupts a run with exceptions of many types, and any successor starts over.
                if (stopped.IsCancellationRequested) return;
                report(key, e);
            }
            await Task.Delay(RestartDelay, time, stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
