using System.Collections.Concurrent;

namespace ActorBroker.Server.Web.Management;

/// <summary>Limits how many large request bodies are in memory: two in all, and one for each user. Thread-safe.</summary>
internal sealed class LargeBodies
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _slots = new(2);

    /// <summary>The slot of each user who has sent a large body. Users with all permissions share the empty name.</summary>
    private readonly ConcurrentDictionary<string, SemaphoreSlim> _ofUsers = new(StringComparer.Ordinal);

    /// <returns>The action that frees the slot.</returns>
    /// <exception cref="TimeoutException">No slot became free in time.</exception>
    public async Task<Action> EnterAsync(string user, CancellationToken cancellation)
    {
        var own = _ofUsers.GetOrAdd(user, static _ => new(1));
        if (!await own.WaitAsync(MaxWait, cancellation)) throw Busy();
        try
        {
            if (!await _slots.WaitAsync(MaxWait, cancellation)) throw Busy();
        }
        catch // The caller gets no action to free the slots, so a timeout or a cancellation must free the user's slot here.
        {
            own.Release();
            throw;
        }

        return () =>
        {
            _slots.Release();
            own.Release();
        };
    }

    private static TimeoutException Busy() => new("Other large requests are in progress. Try again later.");
}
