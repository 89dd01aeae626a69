using ActorBroker.Streams.Stores;

namespace ActorBroker.TestKit;

/// <summary>The store of a task in a <see cref="TestTopology"/>.</summary>
internal sealed class MemoryStore : IStateStore
{
    private readonly SortedSet<(byte[] Key, byte[] Value)> _entries =
        new(Comparer<(byte[] Key, byte[] Value)>.Create((a, b) => a.Key.AsSpan().SequenceCompareTo(b.Key)));

    public int Count => _entries.Count;

    public List<(byte[] Key, byte[] Value)> Scan(byte[] from, byte[] to, int maxEntries) =>
        [.. _entries.GetViewBetween((from, []), (to, [])).Where(entry => !entry.Key.AsSpan().SequenceEqual(to)).Take(maxEntries)];

    public void Write(IEnumerable<(byte[] Key, byte[]? Value)> entries)
    {
        foreach (var (key, value) in entries)
        {
            _entries.Remove((key, []));
            if (value is not null) _entries.Add((key, value));
        }
    }
}
