using System.Buffers;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Kafka;

/// <summary>Helps handlers to remove the entries that a request repeats. Clients find the entries of a response by their names.</summary>
internal static class RequestRepeats
{
    /// <summary>Most fetches have at most this many partitions. They are not searched, because so few repeats cost little.</summary>
    private const int FewPartitions = 16;

    public static FetchRequest Without(FetchRequest request) => !MayRepeat(request) ? request : request with
    {
        Topics = Once(request.Topics, t => (t.Name, t.TopicId), t => t.Partitions, p => p.Index, (t, p) => t with { Partitions = p }),
    };

    /// <summary>A consumer without a fetch session names all its partitions in each fetch, so this search allocates nothing.</summary>
    private static bool MayRepeat(FetchRequest request)
    {
        var count = 0;
        foreach (var topic in request.Topics) count += topic.Partitions.Length;
        if (count <= FewPartitions) return false;
        var keys = ArrayPool<long>.Shared.Rent(count);
        var at = 0;
        foreach (var topic in request.Topics)
        {
            var hash = (long)HashCode.Combine(topic.Name, topic.TopicId) << 32;
            foreach (var partition in topic.Partitions) keys[at++] = hash | (uint)partition.Index;
        }
        Array.Sort(keys, 0, count);
        at = 1;
        while (at < count && keys[at] != keys[at - 1]) at++;
        ArrayPool<long>.Shared.Return(keys);
        return at < count;
    }

    public static TransactionTopic[] Once(TransactionTopic[] topics) =>
        Once(topics, t => t.Name, t => t.Partitions, p => p, (t, p) => t with { Partitions = p });

    /// <summary>Keeps the last entry of each partition, as Kafka's maps do. The order stays, because a fetch reads in this order.</summary>
    public static TTopic[] Once<TTopic, TKey, TPartition>(
        TTopic[] topics, Func<TTopic, TKey> keyOf, Func<TTopic, TPartition[]> partitionsOf, Func<TPartition, int> indexOf,
        Func<TTopic, TPartition[], TTopic> with)
    {
        var seen = new HashSet<(TKey, int)>();
        var (keptTopics, kept) = (new List<TTopic>(topics.Length), new List<TPartition>());
        for (var t = topics.Length - 1; t >= 0; t--)
        {
            var (key, partitions) = (keyOf(topics[t]), partitionsOf(topics[t]));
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
