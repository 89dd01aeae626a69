using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;

namespace ActorBroker.Metadata;

/// <summary>The replicas that this broker has according to an image, with their roles and configs.</summary>
/// <remarks>The type is immutable. The plan for a new image reuses the topics that have not changed.</remarks>
internal sealed class ReplicaPlan
{
    public static readonly ReplicaPlan Empty = new(ImmutableDictionary<TopicId, Topic>.Empty);

    private readonly ImmutableDictionary<TopicId, Topic> _topics;

    private ReplicaPlan(ImmutableDictionary<TopicId, Topic> topics) => _topics = topics;

    /// <summary>A topic's replicas on this broker, and the metadata from which they were derived.</summary>
    private sealed record Topic(
        TopicImage Image, ImmutableSortedDictionary<string, string> Configs, BrokerConfigsOf Brokers,
        ImmutableArray<Replica.Assign> Replicas)
    {
        public bool IsUnchanged(TopicImage image, ImmutableSortedDictionary<string, string> configs, BrokerConfigsOf brokers) =>
            ReferenceEquals(Image, image) && ReferenceEquals(Configs, configs)
            && ReferenceEquals(Brokers.Own, brokers.Own) && ReferenceEquals(Brokers.All, brokers.All);
    }

    /// <summary>The dynamic configs of this broker and of all brokers.</summary>
    private readonly record struct BrokerConfigsOf(
        ImmutableSortedDictionary<string, string> Own, ImmutableSortedDictionary<string, string> All);

    public IEnumerable<Replica.Assign> Replicas => _topics.Values.SelectMany(t => t.Replicas);

    /// <summary>Returns the plan for a later image.</summary>
    public ReplicaPlan Next(MetadataImage image, BrokerId broker, BrokerSettings settings)
    {
        var brokers = new BrokerConfigsOf(
            image.ConfigsOf(ConfigResource.Broker(broker)), image.ConfigsOf(ConfigResource.AllBrokers));
        var topics = _topics.ToBuilder();
        foreach (var id in _topics.Keys)
            if (!image.TopicsById.ContainsKey(id)) topics.Remove(id);
        foreach (var topic in image.Topics.Values)
        {
            var configs = image.ConfigsOf(ConfigResource.Topic(topic.Name));
            if (_topics.TryGetValue(topic.Id, out var before) && before.IsUnchanged(topic, configs, brokers)) continue;
            topics[topic.Id] = new Topic(topic, configs, brokers, Assigns(topic, image, broker, settings));
        }
        return new ReplicaPlan(topics.ToImmutable());
    }

    /// <summary>The replicas that are new or changed since an earlier plan, and those that are not in this plan any more.</summary>
    public (ImmutableArray<Replica.Assign> Assigned, ImmutableArray<Replica.Assign> Removed) Since(ReplicaPlan before)
    {
        var assigned = ImmutableArray.CreateBuilder<Replica.Assign>();
        var removed = ImmutableArray.CreateBuilder<Replica.Assign>();
        foreach (var (id, topic) in _topics)
        {
            var old = before._topics.GetValueOrDefault(id);
            if (ReferenceEquals(old, topic)) continue;
            var former = old?.Replicas.ToDictionary(r => r.Id) ?? [];
            foreach (var replica in topic.Replicas)
                if (!former.Remove(replica.Id, out var last) || !Same(replica, last)) assigned.Add(replica);
            removed.AddRange(former.Values); // These replicas have moved to another broker.
        }
        foreach (var (id, topic) in before._topics)
            if (!_topics.ContainsKey(id)) removed.AddRange(topic.Replicas);
        return (assigned.ToImmutable(), removed.ToImmutable());
    }

    private static ImmutableArray<Replica.Assign> Assigns(
        TopicImage topic, MetadataImage image, BrokerId broker, BrokerSettings settings)
    {
        if (!topic.Partitions.Any(p => p.Replicas.Contains(broker))) return [];
        var values = new TopicSettings(topic.Name, image, broker, settings);
        var (rules, minInSync) = (values.RecordRules, TopicConfigs.MinInSyncReplicas.Of(values));
        var log = LogOf(values, rules.TimestampType, BrokerConfigs.ProducerIdExpirationMs.Of(image, broker, settings));
        return
        [
            .. topic.Partitions.Where(p => p.Replicas.Contains(broker)).Select(p => new Replica.Assign(
                new TopicPartition(topic.Name, p.Index), topic.Id, p, log, rules, minInSync)
            {
                Throttle = ThrottleOf(image.ConfigsOf(ConfigResource.Topic(topic.Name)), p.Index, broker),
            }),
        ];
    }

    private static ReplicaThrottle ThrottleOf(
        ImmutableSortedDictionary<string, string> configs, int partition, BrokerId broker) =>
        (ThrottledReplicas.Contain(configs.GetValueOrDefault(ThrottledReplicas.OfLeaders), partition, broker)
            ? ReplicaThrottle.Leader : ReplicaThrottle.None)
        | (ThrottledReplicas.Contain(configs.GetValueOrDefault(ThrottledReplicas.OfFollowers), partition, broker)
            ? ReplicaThrottle.Follower : ReplicaThrottle.None);

    private static bool Same(Replica.Assign a, Replica.Assign b) =>
        a.Image.PartitionEpoch == b.Image.PartitionEpoch && a.Log == b.Log && a.Rules == b.Rules && a.MinInSync == b.MinInSync
        && a.Throttle == b.Throttle;

    private static LogConfig LogOf(TopicSettings topic, TimestampType timestamps, long producerIdExpirationMs) => new()
    {
        SegmentBytes = TopicConfigs.SegmentBytes.Of(topic),
        // The active segment is not compacted, so it must be closed in time.
        SegmentMs = Math.Min(TopicConfigs.SegmentMs.Of(topic), topic.Compact ? TopicConfigs.MaxCompactionLagMs.Of(topic) : long.MaxValue),
        SegmentJitterMs = TopicConfigs.SegmentJitterMs.Of(topic),
        SegmentIndexBytes = TopicConfigs.SegmentIndexBytes.Of(topic),
        IndexIntervalBytes = TopicConfigs.IndexIntervalBytes.Of(topic),
        RetentionMs = TopicConfigs.RetentionMs.Of(topic),
        RetentionBytes = TopicConfigs.RetentionBytes.Of(topic),
        CleanupDelete = topic.Delete,
        CleanupCompact = topic.Compact,
        CompactsBySequence = topic.CompactsBySequence,
        HasKeyIndex = topic.HasKeyIndex,
        MinCleanableDirtyRatio = TopicConfigs.MinCleanableDirtyRatio.Of(topic),
        MinCompactionLagMs = TopicConfigs.MinCompactionLagMs.Of(topic),
        MaxCompactionLagMs = TopicConfigs.MaxCompactionLagMs.Of(topic),
        DeleteRetentionMs = TopicConfigs.DeleteRetentionMs.Of(topic),
        FileDeleteDelayMs = TopicConfigs.FileDeleteDelayMs.Of(topic),
        FlushMessages = TopicConfigs.FlushMessages.Of(topic),
        FlushMs = TopicConfigs.FlushMs.Of(topic),
        TimestampType = timestamps,
        ProducerIdExpirationMs = producerIdExpirationMs,
    };
}
