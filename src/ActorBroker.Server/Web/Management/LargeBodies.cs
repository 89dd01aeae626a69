using System.Collections.Concurrent;

namespace ActorBroker.Server.Web.Management;

/// <summary>Limits how many large request bodies are in memory: one for each user, and two for all restricted users together.
/// Thread-safe.</summary>
/// <remarks>Permissions can be checked only after the body is read, so any authenticated user can occupy a slot. Therefore the users with
/// all permissions need no shared slot, and the others get one in the order of their arrival.</remarks>
internal sealed class LargeBodies
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    /// <summary>A slow client loses its slot after 30 seconds, so the next users in line must wait longer than that.</summary>
    private static readonly TimeSpan MaxSharedWait = TimeSpan.FromSeconds(45);

    private readonly SemaphoreSlim _slots = new(2);

    /// <summary>The slot of each user who has sent a large body. Users with all permissions share the empty name.</summary>
    private readonly ConcurrentDictionary<string, SemaphoreSlim> _ofUsers = new(StringComparer.Ordinal);

    /// <returns>The action that frees the slot.</returns>
    /// <exception cref="TimeoutException">No slot became free in time.</exception>
    public async Task<Action> EnterAsync(string user, CancellationToken cancellation)
    {
        var own = _ofUsers.GetOrAdd(user, static _ => new(1));
        if (!await own.WaitAsync(MaxWait, cancellation)) throw Busy();
        if (user.Length == 0) return () => own.Release();
        try
        {
            if (!await _slots.WaitAsync(MaxSharedWait, cancellation)) throw Busy();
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
