using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Journal;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;

namespace ActorBroker.MetadataSync;

/// <summary>The replicas that this broker has according to an image, with their roles and configs.</summary>
/// <remarks>The class is not thread-safe.</remarks>
internal sealed class ReplicaPlan(BrokerId broker, BrokerSettings settings)
{
    private readonly Dictionary<TopicId, ImmutableArray<Replica.Assign>> _topics = [];
    private MetadataImage _image = MetadataImage.Empty;

    public IEnumerable<Replica.Assign> Replicas => _topics.Values.SelectMany(replicas => replicas);

    /// <inheritdoc cref="LogConfig.QuarantineMs"/>
    public long QuarantineMs => BrokerConfigs.LogQuarantineRetentionMs.Of(settings);

    /// <inheritdoc cref="RemovedReplicas.Of"/>
    public Func<TopicId, int, bool> Removed() => _image.Removed.Of(broker);

    /// <summary>Changes the plan to that of a later image. A change of broker configs concerns all topics.</summary>
    /// <returns>The replicas that are new or changed, and those that are not in the plan any more.</returns>
    public (List<Replica.Assign> Assigned, List<Replica.Assign> Removed) Update(MetadataImage image)
    {
        var changed = image.TopicsChangedSince(_image).Select(change => change.Id);
        if (Differs(ConfigResource.Broker(broker)) || Differs(ConfigResource.AllBrokers) || image.MetadataVersion != _image.MetadataVersion)
            changed = changed.Union([.. _topics.Keys]);
        _image = image;
        List<Replica.Assign> assigned = [], removed = [];
        foreach (var id in changed)
        {
            var former = _topics.Remove(id, out var old) ? old.ToDictionary(replica => replica.Id) : [];
            var replicas = image.Topic(id) is { } topic ? Assigns(topic, image) : [];
            if (!replicas.IsEmpty) _topics[id] = replicas;
            assigned.AddRange(replicas.Where(replica => !former.Remove(replica.Id, out var last) || !Same(replica, last)));
            removed.AddRange(former.Values); // These replicas were deleted, or have moved to another broker.
        }
        return (assigned, removed);

        bool Differs(ConfigResource resource) => image.ConfigsOf(resource) != _image.ConfigsOf(resource);
    }

    private ImmutableArray<Replica.Assign> Assigns(TopicImage topic, MetadataImage image)
    {
        if (!topic.Partitions.Any(p => p.Replicas.Contains(broker))) return [];
        var values = new TopicSettings(topic.Name, image, broker, settings);
        var rules = values.RecordRules;
        var minInSync = InSyncMinimum.From(TopicConfigs.MinInSyncReplicas.Of(values), image);
        var log = LogOf(values, rules.TimestampType, BrokerConfigs.ProducerIdExpirationMs.Of(image, broker, settings)) with
        {
            DeletesConsumed = TopicConfigs.RetentionConsumed.Of(image, topic.Name),
            CompactsFinished = rules.Kind == TopicKind.Queue,
            IsMirrored = rules.IsMirrored,
            IsBeingAdopted = image.Mirrors.Topic(topic.Id)?.Phase is MirrorPhase.Adopting,
            RestoredAtMs = image.Mirrors.RestoredAtMs(topic.Id),
            QuarantineMs = QuarantineMs,
        };
        var replicated = log with { IsReplicated = true };
        return
        [
            .. topic.Partitions.Where(p => p.Replicas.Contains(broker)).Select(p => new Replica.Assign(
                new TopicPartition(topic.Name, p.Index), topic.Id, p, p.Replicas.Length > 1 ? replicated : log, rules, minInSync)
            {
                Throttle = ThrottleOf(image.ConfigsOf(ConfigResource.Topic(topic.Name)), p.Index),
            }),
        ];
    }

    private ReplicaThrottle ThrottleOf(ImmutableSortedDictionary<string, string> configs, int partition) =>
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
        RetentionMs = TopicConfigs.RetentionMs.Of(topic),
        RetentionBytes = TopicConfigs.RetentionBytes.Of(topic),
        AgesByTimestampOnly = TopicConfigs.RetentionTimestampOnly.Of(topic),
        // A deadline for compaction is one for erasure too.
        RetentionDeadlineMs = Math.Min(
            TopicConfigs.RetentionDeadlineMs.Of(topic) is >= 0 and var deadline ? deadline : long.MaxValue,
            TopicConfigs.MaxCompactionLagMs.Of(topic)),
        CleanupDelete = topic.Delete,
        CleanupCompact = topic.Compact,
        CompactsBySequence = topic.CompactsBySequence,
        HasKeyIndex = topic.HasKeyIndex,
        MinCleanableDirtyRatio = TopicConfigs.MinCleanableDirtyRatio.Of(topic),
        MinCompactionLagMs = TopicConfigs.MinCompactionLagMs.Of(topic),
        MaxCompactionLagMs = TopicConfigs.MaxCompactionLagMs.Of(topic),
        DeleteRetentionMs = TopicConfigs.DeleteRetentionMs.Of(topic),
        FileDeleteDelayMs = TopicConfigs.FileDeleteDelayMs.Of(topic),
        FlushMessages = TopicConfigs.WriteCaching.Of(topic) ? TopicConfigs.FlushMessages.Of(topic) : 1,
        FlushMs = TopicConfigs.FlushMs.Of(topic),
        TimestampType = timestamps,
        ProducerIdExpirationMs = producerIdExpirationMs,
    };
}
