using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Changes <see cref="PartitionHealth"/> by the reports of replicas and the decisions of operators.</summary>
internal static class HealthRules
{
    /// <summary>Records the faults, positions and losses of a report. Partitions that the broker no longer has are ignored.</summary>
    public static void Record(PartitionSweep sweep, ControllerCommand.ReportReplicas report)
    {
        var broker = report.Broker;
        Each(report.Faults, each => (each.Topic, each.Partition), (p, faults) => WithFaults(p, broker, faults));
        Each(report.Positions, each => (each.Topic, each.Partition), (p, positions) => WithPosition(p, broker, positions.Last()));
        Each(report.Losses, each => (each.Topic, each.Partition), (p, losses) => WithLosses(p, broker, losses));

        void Each<T>(
            ImmutableArray<T> items, Func<T, (TopicId Topic, int Index)> keyOf, Func<PartitionImage, IEnumerable<T>, PartitionEdit?> edit)
        {
            foreach (var ofTopic in items.GroupBy(item => keyOf(item).Topic))
            {
                if (sweep.Image.Topic(ofTopic.Key) is not { } topic) continue;
                var byIndex = ofTopic.ToLookup(item => keyOf(item).Index);
                sweep.Topic(topic, p => byIndex.Contains(p.Index) && p.Replicas.Contains(broker) ? edit(p, byIndex[p.Index]) : null);
            }
        }
    }

    public static Decision EndComparisons(MetadataImage image, ControllerPolicy policy)
    {
        var sweep = new PartitionSweep(image, policy);
        sweep.All(p => p.Leader.IsNone ? PartitionEdit.Of(p) with { IsOverdue = true } : null);
        return new(sweep.Events, new ControllerCommand.EndLogComparisons.Answer());
    }

    public static Decision Accept(MetadataImage image, ControllerCommand.AcceptDataLoss command, ControllerPolicy policy)
    {
        var sweep = new PartitionSweep(image, policy);
        foreach (var ofTopic in command.Partitions.GroupBy(partition => partition.Topic, StringComparer.Ordinal))
        {
            if (sweep.Image.Topic(ofTopic.Key) is not { } topic) continue;
            var wanted = ofTopic.Select(partition => partition.Partition).ToHashSet();
            sweep.Topic(topic, p => wanted.Contains(p.Index) ? PartitionEdit.Of(p) with { Health = Accepted(image, p) } : null);
        }
        return new(sweep.Events, new ControllerCommand.AcceptDataLoss.Answer([.. command.Partitions.Select(ResultOf)]));

        PartitionResult ResultOf(TopicPartition partition) => new(
            partition,
            image.Partition(partition) is null
                ? new ApiResult(ErrorCode.UnknownTopicOrPartition, $"Partition '{partition}' does not exist.")
                : ApiResult.Ok);
    }

    private static PartitionHealth Accepted(MetadataImage image, PartitionImage p) => p.Health with
    {
        Losses = [],
        Faults = [.. p.Health.Faults.Select(fault => fault with { IsAccepted = fault.IsAccepted || CanAccept(image, p, fault) })],
    };

    /// <summary>A replica that is down may have called offsets unrepairable before another replica returned with them. When it returns, it
    /// copies whatever the others have: the records, or the gap that they have accepted.</summary>
    private static bool CanAccept(MetadataImage image, PartitionImage p, ReplicaFault fault) => fault.Kind switch
    {
        ReplicaFaultKind.Diverged => true,
        ReplicaFaultKind.Unrepairable => image.IsServing(fault.Replica) && !p.Offline.Contains(fault.Replica),
        _ => false,
    };

    private static PartitionEdit WithFaults(PartitionImage p, BrokerId broker, IEnumerable<FaultReport> reports)
    {
        var health = reports.Aggregate(p.Health, (before, report) => Replaced(before, broker, report));
        var added = health.Faults.Where(fault => !p.Health.Faults.Any(fault.IsSameAs))
            .Aggregate(ReplicaFaultKind.None, (kinds, fault) => kinds | fault.Kind);
        if ((added & ReplicaFaultKind.AnyIncomplete) != 0)
            return PartitionEdit.Without(p, broker) with { Incomplete = [broker], Health = health.WithoutPosition(broker) };
        if (!added.HasFlag(ReplicaFaultKind.Diverged)) return PartitionEdit.Of(p) with { Health = health };
        if (p.Health.Has(broker, ReplicaFaultKind.Diverged)) return PartitionEdit.Without(p, broker) with { Health = health };

        // The leader lacks committed records, so its ISR and ELR prove nothing. Unless it has committed others since, a comparison
        // elects the follower's log, and no record is lost.
        return PartitionEdit.Of(p) with
        {
            Isr = [],
            Incomplete = [.. p.Isr, .. p.Elr],
            Health = health with { LastKnownElr = health.LastKnownElr.Add(broker) },
        };
    }

    /// <summary>An operator's acceptance lasts as long as the replica reports the same fault.</summary>
    private static PartitionHealth Replaced(PartitionHealth health, BrokerId broker, FaultReport report)
    {
        var reported = report.Faults.Where(fault => fault.Is(broker, report.Kinds)).Take(PartitionHealth.MaxRanges)
            .Select(fault => fault with { IsAccepted = health.Faults.Any(known => known.IsAccepted && known.IsSameAs(fault)) });
        // A replica reports each loss only once, so the one that reaches furthest stays until the replica is in sync again.
        var earlier = health.Faults
            .Where(known => known.Is(broker, report.Kinds & ReplicaFaultKind.AnyIncomplete)
                && !report.Faults.Any(fault => fault.Kind == known.Kind && fault.To >= known.To))
            .GroupBy(known => known.Kind, (_, ofKind) => ofKind.MaxBy(known => known.To.Value));
        var others = health.WithoutFaults(broker, report.Kinds).Faults.Concat(earlier);
        return health with { Faults = [.. others.Concat(reported).OrderBy(f => (f.Replica.Value, f.From.Value, f.Kind))] };
    }

    private static PartitionEdit? WithPosition(PartitionImage p, BrokerId broker, PositionReport report)
    {
        if (!p.Leader.IsNone || p.LeaderEpoch != report.LeaderEpoch || report.Position.Replica != broker) return null;
        var positions = p.Health.WithoutPosition(broker).Positions.Add(report.Position);
        return PartitionEdit.Of(p) with { Health = p.Health with { Positions = [.. positions.OrderBy(each => each.Replica.Value)] } };
    }

    /// <summary>The truncation of a diverged replica is not recorded again, because an operator has accepted it.</summary>
    private static PartitionEdit? WithLosses(PartitionImage p, BrokerId broker, IEnumerable<LostRange> losses)
    {
        if (p.Health.Faults.Any(fault => fault.Is(broker, ReplicaFaultKind.Diverged) && fault.IsAccepted)) return null;
        var health = p.Health;
        foreach (var lost in losses)
        {
            // The election has recorded the loss without its end, which only this replica knows.
            var known = health.Losses.Remove(new(DataLossCause.UncleanElection, lost.From, Offset.None));
            health = (health with { Losses = known }).WithLoss(new(DataLossCause.UncleanElection, lost.From, lost.To));
        }
        return PartitionEdit.Of(p) with { Health = health };
    }
}
