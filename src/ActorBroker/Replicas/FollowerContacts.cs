using System.Collections.Concurrent;
using ActorBroker.Protocol;

namespace ActorBroker.Replicas;

/// <summary>Tracks which of the brokers that follow leaders here have stopped sending fetches. Any thread may record a fetch or read,
/// without a lock. Only <see cref="SilentFollowers"/> checks.</summary>
/// <remarks>Silence is counted in checks, not in time, so a leader that was paused itself blames no follower.</remarks>
internal sealed class FollowerContacts
{
    private readonly ConcurrentDictionary<BrokerId, Contact> _contacts = new();

    private sealed class Contact
    {
        public volatile bool HasFetched;
        public volatile bool IsOverdue;
        public int SilentChecks;
    }

    /// <summary>Records that a fetch of this broker has arrived, for any partitions.</summary>
    public void Fetches(BrokerId follower)
    {
        if (_contacts.TryGetValue(follower, out var contact)) contact.HasFetched = true;
    }

    public bool IsSilent(BrokerId follower) =>
        _contacts.TryGetValue(follower, out var contact) && contact is { IsOverdue: true, HasFetched: false };

    /// <param name="expected">The brokers that should be fetching. Others are forgotten.</param>
    /// <param name="limit">A broker is silent after this many checks without a fetch.</param>
    /// <returns>Whether any broker is silent.</returns>
    public bool Check(IReadOnlySet<BrokerId> expected, int limit)
    {
        foreach (var (broker, _) in _contacts)
            if (!expected.Contains(broker)) _contacts.TryRemove(broker, out _);
        var isAnySilent = false;
        foreach (var broker in expected)
        {
            var contact = _contacts.GetOrAdd(broker, static _ => new Contact { HasFetched = true });
            contact.SilentChecks = contact.HasFetched ? 0 : contact.SilentChecks + 1;
            isAnySilent |= contact.IsOverdue = contact.SilentChecks >= limit;
            if (contact.SilentChecks == 0) contact.HasFetched = false;
        }
        return isAnySilent;
    }
}
