using System.Diagnostics.Metrics;
using System.Globalization;
using ActorBroker.Core.Metadata;
using ActorBroker.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Replicas;

/// <summary>Metrics of the partitions that this broker leads. The controller's broker also reports the partitions without a
/// leader.</summary>
internal static class PartitionMetrics
{
    public static void AddTo(Meter meter, MetadataCache metadata, LocalReplicas replicas, BrokerId self)
    {
        OfLog("kafka_topic_partition_current_offset",
            "High watermark: the offset of the next record to be committed", log => log.HighWatermark);
        OfLog("kafka_topic_partition_oldest_offset", "Offset of the first record", log => log.LogStart);
        Add(
            "kafka_cluster_partition_underminisr",
            "1 if the in-sync replica count is below min.insync.replicas, so writes with acks=all are rejected",
            (topic, partition) => replicas.TryFind(topic.Id, partition.Index, out var log) ? partition.Isr.Length < log.MinInSync
                ? 1
                : 0 : null);
        Of("kafka_topic_partition_leader", "Broker ID of the partition leader", p => p.Leader.IsNone ? null : p.Leader.Value);
        Of("kafka_topic_partition_leader_is_preferred", "1 if the preferred replica is the leader", p => p.Leader == p.Replicas[0] ? 1 : 0);
        Of("kafka_topic_partition_replicas", "Number of replicas", p => p.Replicas.Length);
        Of("kafka_topic_partition_in_sync_replica", "Number of in-sync replicas", p => p.Isr.Length);
        Of("kafka_topic_partition_under_replicated_partition", "1 if any replica is out of sync", p => p.Isr.Length < p.Replicas.Length
            ? 1
            : 0);
        meter.CreateObservableCounter(
            "kafka_server_replicamanager_isrshrinks_total", () => replicas.IsrChanges.Shrinks,
            description: "Number of ISR shrinks");
        meter.CreateObservableCounter(
            "kafka_server_replicamanager_isrexpands_total", () => replicas.IsrChanges.Expands,
            description: "Number of ISR expansions");

        void Of(string name, string description, Func<PartitionImage, long?> value) =>
            Add(name, description, (_, partition) => value(partition));

        void OfLog(string name, string description, Func<LocalReplica, Offset> value) =>
            Add(name, description, (topic, partition) =>
                partition.Leader == self && replicas.TryFind(topic.Id, partition.Index, out var log)
                    && value(log) is { IsNone: false } offset
                    ? offset.Value
                    : null);

        void Add(string name, string description, Func<TopicImage, PartitionImage, long?> value) =>
            meter.CreateObservableGauge(name, () => Measure(value), description: description);

        IEnumerable<Measurement<long>> Measure(Func<TopicImage, PartitionImage, long?> value)
        {
            var reportsOrphans = metadata.Controller == self;
            foreach (var topic in metadata.Current.Topics.Values)
                foreach (var partition in topic.Partitions)
                    if ((partition.Leader == self || (reportsOrphans && partition.Leader.IsNone))
                        && value(topic, partition) is { } measured)
                        yield return new(measured, TagsOf(metadata.Current, new(topic.Name, partition.Index)));
        }
    }

    /// <summary>The label has the display name in all metrics, so that queries can join them.</summary>
    public static KeyValuePair<string, object?> TagOf(MetadataImage image, string topic) => new("topic", image.DisplayNameOf(topic));

    public static ReadOnlySpan<KeyValuePair<string, object?>> TagsOf(MetadataImage image, TopicPartition partition) =>
        new KeyValuePair<string, object?>[]
        {
            TagOf(image, partition.Topic),
            new("partition", partition.Partition.ToString(CultureInfo.InvariantCulture)),
        };
}
