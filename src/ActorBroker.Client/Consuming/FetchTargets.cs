using System.Collections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Consuming;

/// <summary>The partitions of one Fetch request with their offsets, sorted by topic.</summary>
/// <param name="maxBytes">The size limit of the response.</param>
/// <param name="topicId">See <see cref="ConsumerPartitions.PinnedTopicId"/>.</param>
internal sealed class FetchTargets(int maxBytes, TopicId topicId = default) : IEnumerable<AssignedPartition>
{
    private readonly List<(AssignedPartition Partition, Offset From, Epoch LastEpoch)> _targets = [];
    private readonly Dictionary<TopicPartition, int> _indexes = [];

    /// <summary>Whether the leader has partitions that are not fetched, because the application must first read their buffered
    /// records.</summary>
    public bool HasFull { get; set; }

    /// <summary>The id by which the request names its only topic, or None if it uses names.</summary>
    public TopicId TopicId => topicId;

    public int Count => _targets.Count;

    public void Add(AssignedPartition partition)
    {
        _indexes.Add(partition.Id, _targets.Count);
        _targets.Add((partition, partition.Next, partition.LastEpoch));
    }

    /// <summary>Finds a partition of the response, which has any order in a fetch session.</summary>
    /// <returns>The partition and its fetch offset, or null if the request did not contain it.</returns>
    public (AssignedPartition Partition, Offset From)? Find(string topic, int partition) =>
        _indexes.TryGetValue(new(topic, partition), out var at) ? (_targets[at].Partition, _targets[at].From) : null;

    /// <summary>Returns the name of a topic of the response, which has only the id if the request has.</summary>
    public string NameOf(in FetchResponse.Topic topic) => topicId.IsNone ? topic.Name : _targets[0].Partition.Id.Topic;

    public IEnumerator<AssignedPartition> GetEnumerator() => _targets.Select(target => target.Partition).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Returns what the consumer asks of each partition.</summary>
    public List<(AssignedPartition Partition, FetchRequest.Partition Asked)> Asked(ConsumerOptions options) => _targets.ConvertAll(
        target => (target.Partition, new FetchRequest.Partition
        {
            Index = target.Partition.Id.Partition,
            FetchOffset = target.From,
            LastFetchedEpoch = target.LastEpoch,
            PartitionMaxBytes = options.MaxPartitionFetchBytes,
        }));

    /// <summary>Returns a request without a session.</summary>
    /// <param name="named">All of <see cref="Asked"/>, or those that have changed in a fetch session.</param>
    public FetchRequest ToRequest(List<(AssignedPartition Partition, FetchRequest.Partition Asked)> named, ConsumerOptions options)
    {
        var topics = new List<FetchRequest.Topic>();
        for (int start = 0, end = 0; start < named.Count; start = end)
        {
            var topic = named[start].Partition.Id.Topic;
            while (end < named.Count && named[end].Partition.Id.Topic == topic) end++;
            var partitions = new FetchRequest.Partition[end - start];
            for (var i = start; i < end; i++) partitions[i - start] = named[i].Asked;
            topics.Add(new(topic, topicId, partitions));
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
