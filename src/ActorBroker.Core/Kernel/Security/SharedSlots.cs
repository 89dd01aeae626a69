using ActorBroker.Protocol;

namespace ActorBroker.Core.Security;

/// <summary>Divides a limited number of slots, such as sessions, between users. This class is not thread-safe.</summary>
/// <remarks>A single user may have all slots while no other user needs one. When all are taken, the user with the most slots loses one to a
/// user with fewer. So each user can get an equal share, whatever the others do.</remarks>
internal sealed class SharedSlots<T>(int limit)
    where T : notnull
{
    private readonly Dictionary<string, List<T>> _byUser = new(StringComparer.Ordinal);
    private int _count;

    public bool IsFull => _count >= limit;

    public void Add(string user, T holder)
    {
        Invariant.Holds(!IsFull);
        if (!_byUser.TryGetValue(user, out var held)) _byUser.Add(user, held = []);
        held.Add(holder);
        _count++;
    }

    public void Remove(string user, T holder)
    {
        var held = _byUser[user];
        var wasHeld = held.Remove(holder);
        Invariant.Holds(wasHeld);
        if (held.Count == 0) _byUser.Remove(user);
        _count--;
    }

    /// <summary>Finds the holder that must give its slot to this user: the newest holder of the user with the most slots.</summary>
    /// <returns>The default if this user has its share. A difference of one slot is fair; otherwise two users would take turns
    /// forever.</returns>
    public T? FindSurplus(string user) =>
        _byUser.Values.MaxBy(static held => held.Count) is { } most && most.Count > (_byUser.GetValueOrDefault(user)?.Count ?? 0) + 1
            ? most[^1]
            : default;
}
