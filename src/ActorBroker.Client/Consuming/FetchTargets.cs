using System.Collections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Consuming;

/// <summary>The partitions of one Fetch request with their offsets, sorted by topic.</summary>
/// <param name="maxBytes">The size limit of the response.</param>
internal sealed class FetchTargets(int maxBytes) : IEnumerable<AssignedPartition>
{
    private readonly List<(AssignedPartition Partition, Offset From, Epoch LastEpoch)> _targets = [];
    private int _next;

    /// <summary>Whether the leader has partitions that are not fetched, because the application must first read their buffered
    /// records.</summary>
    public bool HasFull { get; set; }

    public int Count => _targets.Count;

    public void Add(AssignedPartition partition) => _targets.Add((partition, partition.Next, partition.LastEpoch));

    /// <summary>Finds a partition of the response. The search is fastest if the response has the order of the request.</summary>
    /// <returns>The partition and its fetch offset, or null if the request did not contain it.</returns>
    public (AssignedPartition Partition, Offset From)? Find(string topic, int partition)
    {
        for (var tried = 0; tried < _targets.Count; tried++)
        {
            var (found, from, _) = _targets[_next];
            _next = (_next + 1) % _targets.Count;
            if (found.Id.Partition == partition && found.Id.Topic == topic) return (found, from);
        }
        return null;
    }

    public IEnumerator<AssignedPartition> GetEnumerator() => _targets.Select(target => target.Partition).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public FetchRequest ToRequest(ConsumerOptions options)
    {
        var topics = new List<FetchRequest.Topic>();
        for (var start = 0; start < _targets.Count;)
        {
            var topic = _targets[start].Partition.Id.Topic;
            var end = start;
            while (end < _targets.Count && _targets[end].Partition.Id.Topic == topic) end++;
            var partitions = new FetchRequest.Partition[end - start];
            for (var i = start; i < end; i++)
                partitions[i - start] = new()
                {
                    Index = _targets[i].Partition.Id.Partition,
                    FetchOffset = _targets[i].From,
                    LastFetchedEpoch = _targets[i].LastEpoch,
                    PartitionMaxBytes = options.MaxPartitionFetchBytes,
                };
            topics.Add(new(topic, TopicId.None, partitions));
            start = end;
        }
        return new()
        {
            // The broker must not wait while full partitions may become free.
            MaxWaitMs = HasFull ? 0 : (int)options.FetchMaxWait.TotalMilliseconds,
            MinBytes = options.FetchMinBytes,
            MaxBytes = maxBytes,
            IsolationLevel = options.IsolationLevel,
            Topics = [.. topics],
        };
    }
}
