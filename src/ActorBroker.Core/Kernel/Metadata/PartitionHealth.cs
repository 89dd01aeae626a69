using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Metadata;

/// <summary>What the controller knows about the storage of a partition's replicas. It is
/// <see cref="Healthy"/> for almost all partitions.</summary>
/// <param name="LastKnownElr">Replicas that were in sync or eligible until they may have lost records (KIP-966). A log comparison waits for
/// them. The list is empty while the ISR has <c>min.insync.replicas</c>.</param>
/// <param name="Faults">The faults that replicas have reported and that still exist.</param>
/// <param name="Positions">Where the replicas' logs end. The list is empty while the partition has a leader.</param>
/// <param name="Losses">Data loss that no operator has acknowledged yet, oldest first.</param>
internal sealed record PartitionHealth(
    ImmutableArray<BrokerId> LastKnownElr,
    ImmutableArray<ReplicaFault> Faults,
    ImmutableArray<LogPosition> Positions,
    ImmutableArray<DataLoss> Losses)
{
    /// <summary>Limits the losses of a partition, and the faults of one report. The brokers' logs have all of them.</summary>
    public const int MaxRanges = 8;

    public static readonly PartitionHealth Healthy = new([], [], [], []);

    public bool IsHealthy => LastKnownElr.IsEmpty && Faults.IsEmpty && Positions.IsEmpty && Losses.IsEmpty;

    /// <summary>True while a loss is being reported: the leader lacks records that were, or may have been, committed.</summary>
    public bool HasLoss => !Losses.IsEmpty || Faults.Any(fault => fault.Kind is ReplicaFaultKind.Diverged);

    /// <summary>Returns whether the replica has a fault of any of these kinds.</summary>
    public bool Has(BrokerId replica, ReplicaFaultKind kinds) => Faults.Any(fault => fault.Is(replica, kinds));

    /// <summary>Returns whether a replica has committed records that the leader lacks, and whose loss no operator has accepted.</summary>
    public bool KeepsLostRecords(BrokerId replica) =>
        Faults.Any(fault => fault.Is(replica, ReplicaFaultKind.Diverged) && !fault.IsAccepted);

    public bool HasSlowDisk(BrokerId replica) => Has(replica, ReplicaFaultKind.AnySlowDisk);

    /// <summary>Returns whether the follower's disk has stalled while the leader's is fast. Such a follower is in the ISR only if
    /// <c>min.insync.replicas</c> requires it.</summary>
    public bool HoldsUp(BrokerId follower, BrokerId leader) =>
        !Faults.IsEmpty && Has(follower, ReplicaFaultKind.Stalled) && !HasSlowDisk(leader);

    public LogPosition? PositionOf(BrokerId replica) => Positions.FirstOrDefault(position => position.Replica == replica);

    public PartitionHealth WithoutFaults(BrokerId replica, ReplicaFaultKind kinds) =>
        this with { Faults = Faults.RemoveAll(fault => fault.Is(replica, kinds)) };

    public PartitionHealth WithoutPosition(BrokerId replica) =>
        this with { Positions = Positions.RemoveAll(position => position.Replica == replica) };

    public PartitionHealth WithLoss(DataLoss loss) =>
        Losses.Contains(loss) ? this : this with { Losses = [.. Losses.Add(loss).TakeLast(MaxRanges)] };

    public bool Equals(PartitionHealth? other) =>
        other is not null
        && LastKnownElr.SequenceEqual(other.LastKnownElr)
        && Faults.SequenceEqual(other.Faults)
        && Positions.SequenceEqual(other.Positions)
        && Losses.SequenceEqual(other.Losses);

    public override int GetHashCode() => HashCode.Combine(LastKnownElr.Length, Faults.Length, Positions.Length, Losses.Length);

    public override string ToString() => IsHealthy
        ? "healthy"
        : $"last known ELR [{string.Join(", ", LastKnownElr)}], faults [{string.Join(", ", Faults)}], "
            + $"positions [{string.Join(", ", Positions)}], losses [{string.Join(", ", Losses)}]";
}

/// <summary>The health of one partition in an event. The stored form of <see cref="PartitionImage"/> has no tagged fields, so events
/// carry the health in a tagged field beside their partitions.</summary>
internal sealed record IndexedHealth(int Index, PartitionHealth Health)
{
    public static ImmutableArray<IndexedHealth> Of(ImmutableArray<PartitionImage> partitions) =>
        [.. partitions.Where(p => !p.Health.IsHealthy).Select(p => new IndexedHealth(p.Index, p.Health))];

    public static ImmutableArray<PartitionImage> Merge(ImmutableArray<PartitionImage> partitions, ImmutableArray<IndexedHealth> health)
    {
        if (health.IsDefaultOrEmpty) return partitions;
        var byIndex = health.DistinctBy(each => each.Index).ToDictionary(each => each.Index, each => each.Health);
        return [.. partitions.Select(p => byIndex.TryGetValue(p.Index, out var found) ? p with { Health = found } : p)];
    }
}

/// <summary>The <see cref="PartitionImage.LossEpoch"/> of one partition in an event, like <see cref="IndexedHealth"/>.</summary>
internal sealed record IndexedLossEpoch(int Index, Epoch Epoch)
{
    public static ImmutableArray<IndexedLossEpoch> Of(ImmutableArray<PartitionImage> partitions) =>
        [.. partitions.Where(p => !p.LossEpoch.IsNone).Select(p => new IndexedLossEpoch(p.Index, p.LossEpoch))];

    public static ImmutableArray<PartitionImage> Merge(ImmutableArray<PartitionImage> partitions, ImmutableArray<IndexedLossEpoch> epochs)
    {
        if (epochs.IsDefaultOrEmpty) return partitions;
        var byIndex = epochs.DistinctBy(each => each.Index).ToDictionary(each => each.Index, each => each.Epoch);
        return [.. partitions.Select(p => byIndex.TryGetValue(p.Index, out var found) ? p with { LossEpoch = found } : p)];
    }
}

/// <summary>Records that a partition has lost.</summary>
/// <param name="From">The first lost offset, or none if it is unknown.</param>
/// <param name="To">The offset after the last lost record, or none if it is unknown.</param>
internal readonly record struct DataLoss(DataLossCause Cause, Offset From, Offset To);

internal enum DataLossCause : byte
{
    /// <summary>A replica that was not known to be complete was elected, as an operator or a config allowed.</summary>
    UncleanElection,

    /// <summary>No replica's log reaches as far as the committed or flushed records did.</summary>
    AllReplicasIncomplete,
}
