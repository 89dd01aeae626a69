namespace ActorBroker.Server.Web;

/// <summary>All callers within a second share one result, so that many of them cost no more than one.</summary>
internal sealed class SharedResult<T>(TimeProvider time)
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private Task<T>? _last;
    private long _startedAt;

    /// <param name="read">Runs if there is no recent result, and no other call is in progress.</param>
    public Task<T> GetAsync(Func<Task<T>> read)
    {
        lock (_lock)
        {
            if (_last is null || (_last.IsCompleted && time.GetElapsedTime(_startedAt) >= MaxAge))
            {
                _last = Task.Run(read);
                _startedAt = time.GetTimestamp();
            }

            return _last;
        }
    }
}
