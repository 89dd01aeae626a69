using System.Buffers;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Kafka;

/// <summary>Removes repeated entries from requests before the rights are checked and a handler runs.</summary>
/// <remarks>
/// A name takes a few bytes, and its answer may take megabytes or a read from disk. Without repeats, a response has each topic, group or
/// partition at most once, so it is never larger than the response about all of them. Clients find the entries of these responses by their
/// names. An API is missing here if its handler refuses repeats as Kafka does, or if an entry costs little more than its bytes.
/// </remarks>
internal static class RequestRepeats
{
    /// <summary>Most fetches have no more partitions, and are not searched. So few repeats cost little.</summary>
    private const int FewPartitions = 16;

    public static TRequest Without<TRequest>(TRequest request)
        where TRequest : class => (TRequest)Distinct(request);

    private static object Distinct(object request) => request switch
    {
        FetchRequest r => !MayRepeat(r) ? r : r with
        {
            Topics = Once(r.Topics, t => (t.Name, t.TopicId), t => t.Partitions, p => p.Index, (t, p) => t with { Partitions = p }),
        },
        // Kafka ignores the name beside an id, and Java's admin client sends an empty name there.
        MetadataRequest { Topics: { } topics } r =>
            r with { Topics = [.. topics.Select(t => t.TopicId.IsNone ? t : t with { Name = null }).Distinct()] },
        OffsetForLeaderEpochRequest r =>
            r with { Topics = Once(r.Topics, t => t.Name, t => t.Partitions, p => p.Index, (t, p) => t with { Partitions = p }) },
        DeleteRecordsRequest r =>
            r with { Topics = Once(r.Topics, t => t.Name, t => t.Partitions, p => p.Index, (t, p) => t with { Partitions = p }) },
        ElectLeadersRequest { Topics: { } topics } r =>
            r with { Topics = Once(topics, t => t.Name, t => t.Partitions, p => p, (t, p) => t with { Partitions = p }) },
        DescribeProducersRequest r => r with { Topics = Once(r.Topics) },
        WriteTxnMarkersRequest r =>
            r with { Markers = Array.ConvertAll(r.Markers, marker => marker with { Topics = Once(marker.Topics) }) },
        DescribeTransactionsRequest r => r with { TransactionalIds = [.. r.TransactionalIds.Distinct()] },
        FindCoordinatorRequest r => r with { CoordinatorKeys = [.. r.CoordinatorKeys.Distinct()] },
        DescribeGroupsRequest r => r with { Groups = [.. r.Groups.Distinct()] },
        ConsumerGroupDescribeRequest r => r with { GroupIds = [.. r.GroupIds.Distinct()] },
        ShareGroupDescribeRequest r => r with { GroupIds = [.. r.GroupIds.Distinct()] },
        DeleteGroupsRequest r => r with { GroupsNames = [.. r.GroupsNames.Distinct()] },
        DescribeClientQuotasRequest r => r with { Components = [.. r.Components.Distinct()] },
        DescribeConfigsRequest r => r with
        {
            Resources = Merged(
                r.Resources, each => (each.ResourceType, each.ResourceName),
                each => each.ConfigurationKeys is [] ? null : each.ConfigurationKeys,
                (each, keys) => each with { ConfigurationKeys = keys }),
        },
        // An entry for all topics does not replace one that names partitions, because only that one reports missing offsets and topics.
        OffsetFetchRequest r => r with
        {
            Groups = Merged(r.Groups, group => (group.GroupId, group.Topics is null), group => group.Topics, (group, topics) => group with
            {
                Topics = topics is null
                    ? null
                    : Once(topics, t => (t.Name, t.TopicId), t => t.PartitionIndexes, p => p, (t, p) => t with { PartitionIndexes = p }),
            }),
        },
        DescribeShareGroupOffsetsRequest r => r with
        {
            Groups = Merged(r.Groups, group => group.GroupId, group => group.Topics, (group, topics) => group with
            {
                Topics =
                    topics is null ? null : Once(topics, t => t.TopicName, t => t.Partitions, p => p, (t, p) => t with { Partitions = p }),
            }),
        },
        _ => request,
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

    private static TransactionTopic[] Once(TransactionTopic[] topics) =>
        Once(topics, t => t.Name, t => t.Partitions, p => p, (t, p) => t with { Partitions = p });

    /// <summary>Keeps the last entry of each partition, as Kafka's maps do. The order stays, because a fetch reads in this order.</summary>
    private static TTopic[] Once<TTopic, TKey, TPartition>(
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

    /// <summary>Makes one entry of those with the same key. It has the parts of all of them; null stands for every part.</summary>
    private static TEntry[] Merged<TEntry, TKey, TPart>(
        TEntry[] entries, Func<TEntry, TKey> keyOf, Func<TEntry, TPart[]?> partsOf, Func<TEntry, TPart[]?, TEntry> with) =>
    [
        .. entries.GroupBy(keyOf).Select(same => with(
            same.First(), same.Any(entry => partsOf(entry) is null) ? null : [.. same.SelectMany(entry => partsOf(entry)!)])),
    ];
}
