using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Apis;

/// <summary>Helps handlers to remove the entries that a request repeats. Clients find the entries of a response by their names.</summary>
internal static class RequestDuplicates
{
    public static TransactionTopic[] Once(TransactionTopic[] topics) =>
        Once(topics, t => t.Name, t => t.Partitions, p => p, (t, p) => t with { Partitions = p });

    /// <summary>Keeps the last entry of each partition, as Kafka's maps do. The order stays.</summary>
    public static TTopic[] Once<TTopic, TKey, TPartition>(
        TTopic[] topics, Func<TTopic, TKey> keyOf, Func<TTopic, TPartition[]> partitionsOf, Func<TPartition, int> indexOf,
        Func<TTopic, TPartition[], TTopic> with)
    {
        var seen = new HashSet<(TKey, int)>();
        var keptTopics = new List<TTopic>(topics.Length);
        var kept = new List<TPartition>();
        for (var t = topics.Length - 1; t >= 0; t--)
        {
            var key = keyOf(topics[t]);
            var partitions = partitionsOf(topics[t]);
            kept.Clear();
            for (var p = partitions.Length - 1; p >= 0; p--)
                if (seen.Add((key, indexOf(partitions[p])))) kept.Add(partitions[p]);
            kept.Reverse();
            if (kept.Count == partitions.Length) keptTopics.Add(topics[t]);
            else if (kept.Count > 0) keptTopics.Add(with(topics[t], [.. kept]));
        }
        keptTopics.Reverse();
        return [.. keptTopics];
    }

    /// <summary>Merges the entries with the same key into one entry with all their parts. Null parts stand for every part.</summary>
    public static TEntry[] Merged<TEntry, TKey, TPart>(
        TEntry[] entries, Func<TEntry, TKey> keyOf, Func<TEntry, TPart[]?> partsOf, Func<TEntry, TPart[]?, TEntry> with) =>
    [
        .. entries.GroupBy(keyOf).Select(same => with(
            same.First(), same.Any(entry => partsOf(entry) is null) ? null : [.. same.SelectMany(entry => partsOf(entry)!)])),
    ];
}
