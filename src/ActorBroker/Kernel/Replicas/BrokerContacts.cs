using System.Collections.Concurrent;
using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;

namespace ActorBroker.Replicas;

/// <summary>Tracks which brokers have stopped exchanging fetches with this one. Any thread may record a fetch or call
/// <see cref="IsSilent"/>, without a lock. Only one actor calls the other methods.</summary>
internal sealed class BrokerContacts
{
    private readonly ConcurrentDictionary<BrokerId, Entry> _entries = new();

    private sealed class Entry
    {
        public volatile bool HasFetched;
        public volatile bool HasProbed;
        public volatile bool IsOverdue;
        public BrokerContact Contact;
    }

    /// <summary>Records a fetch with this broker, for any partitions.</summary>
    public void Fetches(BrokerId broker)
    {
        if (_entries.TryGetValue(broker, out var entry)) entry.HasFetched = true;
    }

    /// <summary>Records a request that only proves that the link works; see <see cref="Fetching.LeaderProbes"/>.</summary>
    public void Probes(BrokerId broker)
    {
        if (_entries.TryGetValue(broker, out var entry)) entry.HasProbed = true;
    }

    public bool IsSilent(BrokerId broker) => _entries.TryGetValue(broker, out var entry) && entry is { IsOverdue: true, HasFetched: false };

    public BrokerContact Of(BrokerId broker) => _entries.TryGetValue(broker, out var entry) ? entry.Contact : default;

    /// <param name="expected">The brokers to track. Others are forgotten.</param>
    /// <param name="limit">A broker is silent after this many checks without a fetch.</param>
    /// <returns>Whether any broker is silent.</returns>
    public bool Check(IReadOnlySet<BrokerId> expected, int limit)
    {
        foreach (var (broker, entry) in _entries)
        {
            if (!expected.Contains(broker))
            {
                _entries.TryRemove(broker, out _);
                continue;
            }
            var hasFetched = Interlocked.Exchange(ref entry.HasFetched, false);
            entry.Contact = entry.Contact.Next(hasFetched, Interlocked.Exchange(ref entry.HasProbed, false));
            entry.IsOverdue = entry.Contact.ChecksWithoutFetch >= limit;
        }
        foreach (var broker in expected) _entries.GetOrAdd(broker, static _ => new Entry());
        return expected.Any(IsSilent);
    }
}
