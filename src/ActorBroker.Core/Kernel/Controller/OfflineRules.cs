using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Changes partitions when the storage of single replicas fails, and when it works again, while their broker runs.</summary>
internal static class OfflineRules
{
    /// <summary>An offline replica leaves the ISR, and another one leads. A replica that is online again may lead a partition without a
    /// leader. Partitions that the broker no longer has are ignored.</summary>
    public static Decision Report(MetadataImage image, ControllerCommand.ReportReplicas command, ControllerPolicy policy)
    {
        if (!image.Brokers.TryGetValue(command.Broker, out var broker) || broker.Epoch != command.BrokerEpoch)
            return new Decision([], new ControllerCommand.ReportReplicas.Answer(ErrorCode.StaleBrokerEpoch));

        var sweep = new PartitionSweep(image, policy);
        foreach (var reports in command.Replicas.GroupBy(r => r.Topic))
        {
            if (sweep.Image.Topic(reports.Key) is not { } topic) continue;
            var latest = new Dictionary<int, ReplicaStorage>();
            foreach (var report in reports) latest[report.Partition] = report;
            // Two disks may fill at once, and each broker may assume that the other is the last replica in sync. If both left the ISR, the
            // controller could elect a replica that lacks records.
            sweep.Topic(topic, p => p.Replicas.Contains(broker.Id) && latest.TryGetValue(p.Index, out var report)
                ? With(p, broker.Id, report.IsOffline && !(report.IsOnlyFull && p.DependsOn(broker.Id)))
                : null);
        }
        HealthRules.Record(sweep, command);
        foreach (var lost in command.Losses)
            sweep.Add(new MetadataEvent.RecordsLost(
                lost.Topic, lost.Partition, broker.Id, lost.LeaderEpoch, lost.From, lost.To, lost.HighWatermark));
        return new Decision(sweep.Events, new ControllerCommand.ReportReplicas.Answer(ErrorCode.None));
    }

    private static PartitionEdit? With(PartitionImage p, BrokerId broker, bool isOffline) =>
        p.Offline.Contains(broker) == isOffline ? null
        : PartitionEdit.Of(p) with { Offline = isOffline ? p.Offline.Add(broker) : p.Offline.Remove(broker) };
}
