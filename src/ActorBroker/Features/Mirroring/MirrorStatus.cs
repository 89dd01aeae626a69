using System.Diagnostics.Metrics;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Protocol.Kafka.DescribeMirrorsResponse;

namespace ActorBroker.Mirroring;

/// <summary>Combines the metadata with this broker's <see cref="MirrorProgress"/>. Thread-safe.</summary>
internal sealed class MirrorStatus(MirrorEnvironment environment)
{
    /// <param name="name">The name of one mirror, or null for all.</param>
    public Mirror[] Describe(string? name = null)
    {
        var image = environment.Image;
        var mirrors = image.Mirrors.ByName.Values.Where(mirror => name is null || mirror.Name == name);
        return [.. mirrors.Select(mirror => Describe(image, mirror))];
    }

    public void AddTo(Meter meter)
    {
        meter.CreateObservableCounter(
            "actorbroker_mirror_bytes_total", () => Measure(mirror => environment.Progress.CopiedBytesOf(mirror.Name)),
            description: "Bytes that this broker has copied from the mirror's source");
        Gauge(
            "actorbroker_mirror_lag", "Offsets not yet copied, summed over the partitions that this broker leads; absent while unknown",
            LagOf);
        Gauge(
            "actorbroker_mirror_failing_partitions", "Mirrored partitions led by this broker that are stalled, have stopped or have a gap",
            mirror => LedPartitionsOf(mirror).Count(partition => partition.Problem is not null));
        Gauge(
            "actorbroker_mirror_sync_problems",
            "Problems in the latest round of copying topics, configs, group offsets and ACLs; reported by one broker",
            mirror => mirror.Sync?.Problems.Length);

        void Gauge(string name, string description, Func<Mirror, long?> valueOf) =>
            meter.CreateObservableGauge(name, () => Measure(valueOf), description: description);
    }

    private static IEnumerable<Partition> LedPartitionsOf(Mirror mirror) => mirror.Topics
        .Where(topic => topic.Phase is not MirrorPhase.Promoted).SelectMany(topic => topic.Partitions)
        .Where(partition => !partition.EndOffset.IsNone);

    private static long? LagOf(Mirror mirror) => LedPartitionsOf(mirror).ToList() is var led && led.Exists(p => p.SourceEndOffset.IsNone)
        ? null
        : led.Sum(partition => Math.Max(partition.SourceEndOffset - partition.EndOffset, 0));

    private IEnumerable<Measurement<long>> Measure(Func<Mirror, long?> valueOf) =>
        from mirror in Describe()
        let value = valueOf(mirror)
        where value is not null
        select new Measurement<long>(value.Value, new KeyValuePair<string, object?>("mirror", mirror.Name));

    private Mirror Describe(MetadataImage image, MirrorImage mirror)
    {
        var topics = image.Mirrors.TopicsOf(mirror.Name).Select(topic => Describe(image, topic));
        return new(
            mirror.Name, mirror.State, mirror.SourceClusterId, new MirrorSettings(mirror.Options).Describe(),
            [.. topics.OrderBy(topic => topic.Name, StringComparer.Ordinal)], environment.Progress.SyncOf(mirror.Name));
    }

    private Topic Describe(MetadataImage image, MirroredTopic mirrored)
    {
        var topic = image.Topic(mirrored.Topic)!;
        return new(topic.Name, mirrored.Phase, [.. topic.Partitions.Select(partition => Describe(image, mirrored, partition))]);
    }

    private Partition Describe(MetadataImage image, MirroredTopic topic, PartitionImage partition)
    {
        var parts = environment.Parts;
        var end = partition.Leader == parts.Options.Id && parts.Replicas.TryFind(topic.Topic, partition.Index, out var replica)
            ? replica.HighWatermark
            : Offset.None;
        var progress = end.IsNone ? null : environment.Progress.Of(new(topic.Topic, partition.Index));
        var fault = image.Mirrors.Partition(topic.Topic, partition.Index).Fault;
        var problem = fault?.Describe(topic.Mirror) ?? progress?.Problem
            ?? (topic.IsReadOnly && partition.Leader.IsNone ? "The partition has no leader on this cluster." : null);
        return new(end, progress?.SourceEnd ?? Offset.None, problem, NeedsOperator: fault is not null);
    }
}
