using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Connections;

/// <summary>Brokers, topics and leaders, from the Metadata response of a broker.</summary>
internal sealed class ClusterMetadata
{
    /// <summary>Beyond this many entries for missing topics, the older ones are dropped. A client inside a server requests any name that
    /// the server's own clients send.</summary>
    private const int MaxMissingTopics = 1000;

    public static readonly ClusterMetadata Empty = new(new MetadataResponse());

    private readonly Dictionary<BrokerId, HostAndPort> _brokers;

    /// <summary>Shares its entries with the older metadata, so that refreshing one topic does not copy thousands.</summary>
    private readonly ImmutableDictionary<string, MetadataResponse.Topic> _topics;

    /// <summary>The names of the entries without partitions.</summary>
    private readonly ImmutableHashSet<string> _missing;

    /// <summary>Built on first use, because only some consumers look up ids.</summary>
    private Dictionary<TopicId, string>? _names;

    /// <param name="older">The previous metadata, which supply the topics that the response does not contain.</param>
    public ClusterMetadata(MetadataResponse response, ClusterMetadata? older = null)
    {
        Response = response;
        _brokers = response.Brokers.ToDictionary(b => b.NodeId, b => new HostAndPort(b.Host, b.Port));
        var topics = older?._topics ?? ImmutableDictionary<string, MetadataResponse.Topic>.Empty;
        var missing = older?._missing ?? [];
        if (missing.Count > MaxMissingTopics)
        {
            topics = topics.RemoveRange(missing);
            missing = [];
        }
        var received = response.Topics.Where(t => t.Name is not null).ToDictionary(t => t.Name!);
        _topics = topics.SetItems(received);
        _missing = missing.Except(received.Keys).Union(received.Where(t => t.Value.Partitions.Length == 0).Select(t => t.Key));
        foreach (var topic in response.Topics) Array.Sort(topic.Partitions, static (a, b) => a.Index.CompareTo(b.Index));
    }

    public MetadataResponse Response { get; }

    public IReadOnlyCollection<HostAndPort> Brokers => _brokers.Values;

    public HostAndPort? AddressOf(BrokerId broker) => _brokers.TryGetValue(broker, out var address) ? address : null;

    /// <summary>Returns the topic, or null if it was never requested.</summary>
    public MetadataResponse.Topic? Topic(string name) => _topics.GetValueOrDefault(name);

    /// <summary>Returns the name of the topic, or null if the id is unknown.</summary>
    public string? NameOf(TopicId topic)
    {
        // Concurrent callers may each build the index, with the same result.
        _names ??= _topics.DistinctBy(each => each.Value.TopicId).ToDictionary(each => each.Value.TopicId, each => each.Key);
        return _names.GetValueOrDefault(topic);
    }

    /// <exception cref="KafkaException">The topic does not exist, or the broker returned an error for it.</exception>
    public MetadataResponse.Topic RequireTopic(string name)
    {
        var topic = Topic(name) ?? throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"Topic '{name}' does not exist");
        if (topic.ErrorCode == ErrorCode.UnknownTopicOrPartition)
            throw new KafkaException(topic.ErrorCode, $"Topic '{name}' does not exist");
        KafkaException.ThrowIfError(topic.ErrorCode, $"{name}: {ErrorTexts.SentenceOf(topic.ErrorCode)}");
        return topic;
    }

    public MetadataResponse.Partition? Partition(TopicPartition partition) =>
        Topic(partition.Topic) is { } topic ? Array.Find(topic.Partitions, p => p.Index == partition.Partition) : null;

    /// <summary>Returns the leader, or <see cref="BrokerId.None"/> if the partition has no leader or is unknown.</summary>
    public BrokerId LeaderOf(TopicPartition partition) => Partition(partition)?.LeaderId ?? BrokerId.None;
}
