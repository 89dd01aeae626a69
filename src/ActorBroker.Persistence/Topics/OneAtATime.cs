namespace ActorBroker.Persistence.Topics;

/// <summary>Runs the operations of each persistence id in the order of their calls. So an actor that starts again recovers what its
/// predecessor was writing. It keeps only the ids that have an operation.</summary>
internal sealed class OneAtATime
{
    private readonly Dictionary<string, Task> _last = new(StringComparer.Ordinal);

    public async Task<T> RunAsync<T>(string id, Func<Task<T>> operation)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task? before;
        lock (_last)
        {
            _last.TryGetValue(id, out before);
            _last[id] = done.Task;
        }
        try
        {
            if (before is not null) await before.ConfigureAwait(false);
            return await operation().ConfigureAwait(false);
        }
        finally
        {
            lock (_last)
                if (_last[id] == done.Task) _last.Remove(id);
            done.SetResult();
        }
    }
}
