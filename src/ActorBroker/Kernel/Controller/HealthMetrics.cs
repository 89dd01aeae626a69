using System.Diagnostics.Metrics;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Controller;

/// <summary>Metrics of faulty replicas and data loss in the whole cluster. Only the controller's broker reports them.</summary>
internal static class HealthMetrics
{
    private static readonly (ReplicaFaultKind Kind, string Label)[] _faults =
    [
        (ReplicaFaultKind.Corrupt, "corrupt"),
        (ReplicaFaultKind.Unrepairable, "unrepairable"),
        (ReplicaFaultKind.Truncated, "truncated"),
        (ReplicaFaultKind.DiskReplaced, "disk_replaced"),
        (ReplicaFaultKind.RolledBack, "rolled_back"),
        (ReplicaFaultKind.UnflushedLost, "unflushed_lost"),
        (ReplicaFaultKind.Diverged, "diverged"),
        (ReplicaFaultKind.Slow, "slow"),
        (ReplicaFaultKind.Stalled, "stalled"),
        (ReplicaFaultKind.Unreachable, "unreachable"),
    ];

    public static void AddTo(Meter meter, MetadataCache metadata, BrokerId self)
    {
        Add(
            "actorbroker_faulty_replicas", FaultyReplicas,
            $"Replicas with a fault, by broker_id and fault: {string.Join(", ", _faults.Select(fault => fault.Label))}");
        Add(
            "actorbroker_repair_remaining_offsets",
            image => [new(PartitionsOf(image).SelectMany(p => p.Health.Faults).Sum(OffsetsToRepair))],
            "Number of offsets in corrupt log ranges that have yet to be restored from other replicas");
        Add(
            "actorbroker_data_loss_partitions", image => [new(PartitionsOf(image).Count(p => !p.Health.Losses.IsEmpty))],
            "Partitions with a lost log end that is not yet accepted (see 'actorbroker log accept-loss')");
        Add(
            "actorbroker_log_comparison_partitions",
            image => [new(PartitionsOf(image).Count(p => !LogComparison.AwaitedBy(p).IsEmpty))],
            "Leaderless partitions waiting for a broker to report its log position");

        // The newest image does not wait for replicas, which may be on the stalled disk that these metrics are to report.
        void Add(string name, Func<MetadataImage, IEnumerable<Measurement<long>>> values, string description) =>
            meter.CreateObservableGauge(name, () => metadata.Controller == self ? values(metadata.Newest) : [], description: description);
    }

    private static IEnumerable<PartitionImage> PartitionsOf(MetadataImage image) => image.Topics.Values.SelectMany(t => t.Partitions);

    private static long OffsetsToRepair(ReplicaFault fault) =>
        fault.Kind == ReplicaFaultKind.Corrupt ? Math.Max(fault.To - fault.From, 0) : 0;

    private static IEnumerable<Measurement<long>> FaultyReplicas(MetadataImage image)
    {
        var counts = PartitionsOf(image).Where(p => !p.Health.Faults.IsEmpty)
            .SelectMany(p => p.Health.Faults.Select(fault => (fault.Replica, fault.Kind)).Distinct())
            .CountBy(key => key).ToDictionary();
        return image.Brokers.Keys.SelectMany(broker => _faults.Select(fault => new Measurement<long>(
            counts.GetValueOrDefault((broker, fault.Kind)), new("broker_id", broker.ToString()), new("fault", fault.Label))));
    }
}
