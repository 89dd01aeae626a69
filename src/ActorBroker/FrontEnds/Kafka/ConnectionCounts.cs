using System.Collections.Concurrent;

namespace ActorBroker.Kafka;

/// <summary>Counts open connections, also by the addresses of their clients. Thread-safe.</summary>
internal sealed class ConnectionCounts
{
    private readonly ConcurrentDictionary<string, int> _byHost = new();
    private int _all;

    public int All => Volatile.Read(ref _all);

    public int Of(string host) => _byHost.GetValueOrDefault(host);

    public void Add(string host)
    {
        _byHost.AddOrUpdate(host, 1, static (_, count) => count + 1);
        Interlocked.Increment(ref _all);
    }

    public void Remove(string host)
    {
        // The entry is removed only while its count is 0, because another connection may have been added since.
        if (_byHost.AddOrUpdate(host, 0, static (_, count) => count - 1) == 0) _byHost.TryRemove(new(host, 0));
        Interlocked.Decrement(ref _all);
    }
}
