using System.Runtime.InteropServices;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Keys;

/// <summary>The newest run of a key index, in memory: the entries in the order of the log, and a chain through those of each key.</summary>
internal sealed class KeyTable
{
    private readonly List<(KeyEntry Entry, int Previous)> _entries = [];
    private readonly Dictionary<UInt128, (int Last, int Count)> _chains = [];

    public int Count => _entries.Count;

    public int KeyCount => _chains.Count;

    public void Add(UInt128 key, int offsetDelta, int position, in KeyHeaders headers)
    {
        ref var chain = ref CollectionsMarshal.GetValueRefOrAddDefault(_chains, key, out var isKnown);
        var before = isKnown ? _entries[chain.Last].Entry.State : default;
        _entries.Add((new(key, offsetDelta, position, before.With(headers)), chain.Last));
        chain = (_entries.Count - 1, chain.Count + 1);
    }

    public KeyEntries Find(UInt128 key)
    {
        if (!_chains.TryGetValue(key, out var chain)) return KeyEntries.None;
        // Most searches need only the last entry, so the chain is followed only as far as they ask.
        var newestFirst = new List<int> { chain.Last };
        return new(chain.Count, index =>
        {
            while (newestFirst.Count < chain.Count - index) newestFirst.Add(_entries[newestFirst[^1]].Previous);
            return _entries[newestFirst[chain.Count - 1 - index]].Entry;
        });
    }

    /// <summary>All entries, ordered by key, and those of a key by offset.</summary>
    public IEnumerable<KeyEntry> Sorted()
    {
        var keys = _chains.Keys.ToArray();
        Array.Sort(keys);
        var oldestFirst = new Stack<int>();
        foreach (var key in keys)
        {
            for (var (at, left) = _chains[key]; left > 0; (at, left) = (_entries[at].Previous, left - 1)) oldestFirst.Push(at);
            while (oldestFirst.TryPop(out var at)) yield return _entries[at].Entry;
        }
    }
}
