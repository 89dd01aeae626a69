using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Chooses the leader of one partition.</summary>
/// <remarks>The candidates are, in this order: the ISR, the eligible leader replicas, the winner of a <see cref="LogComparison"/>, and, if
/// an unclean election is allowed, the best log that is available. Within the first two, replicas without a fault come first.</remarks>
/// <param name="partition">The partition with its new replicas, ISR and health, but still with its former leader.</param>
internal sealed class LeaderElection(MetadataImage image, PartitionImage partition, PartitionEdit edit, TopicPolicy policy)
{
    /// <param name="Leader">The leader, or none.</param>
    /// <param name="IsUnclean">A replica that is not available may have committed records that the leader lacks.</param>
    /// <param name="Loss">The records that the election loses, or null.</param>
    public readonly record struct Result(BrokerId Leader, bool IsUnclean = false, DataLoss? Loss = null);

    public Result Run()
    {
        if (FromCompleteReplicas() is { IsNone: false } complete) return new(complete);
        var comparison = new LogComparison(partition);
        if (partition.NeedsLogComparison && ByComparison(comparison) is { IsNone: false } best)
            return new(best, Loss: comparison.LossWith(best));
        return edit.Unclean || policy.UncleanElection ? Unclean(comparison) : new(BrokerId.None);
    }

    private BrokerId FromCompleteReplicas()
    {
        var replicas = partition.Replicas;
        var isr = partition.Isr;
        if (edit.Preferred && isr.Contains(replicas[0]) && CanTakeOver(replicas[0])) return replicas[0];
        if (First(isr, replica => replica == partition.Leader ? IsFit(replica) : CanTakeOver(replica)) is { IsNone: false } healthy)
            return healthy;
        // Followers that can't reach the leader will never rejoin its ISR, but it may be able to fetch from one of them.
        if (isr.Contains(partition.Leader) && partition.Health.Has(partition.Leader, ReplicaFaultKind.Unreachable)
            && First(partition.Elr, CanTakeOver) is { IsNone: false } reachable)
            return reachable;
        // If no replica is healthy, for example because every disk is slow, the leader stays.
        if (First(isr, replica => replica == partition.Leader ? CanLead(replica) : IsFit(replica)) is { IsNone: false } fit) return fit;
        if (First(isr, CanLead) is { IsNone: false } impaired) return impaired;
        // A broker that is about to stop leads until another broker can lead, or until it is fenced.
        if (First(isr, image.IsServing) is { IsNone: false } stopping) return stopping;
        return First(partition.Elr, IsFit) is { IsNone: false } eligible ? eligible : First(partition.Elr, CanLead);
    }

    private BrokerId ByComparison(LogComparison comparison)
    {
        if (partition.Replicas is [var only] && !partition.Health.Has(only, ReplicaFaultKind.AnyIncomplete)) return First([only], CanLead);
        if (!comparison.Missing.IsEmpty) return BrokerId.None;
        // The other replicas get a moment to report too: after a power cut, one of them may have kept more of its unflushed records.
        if (!edit.IsOverdue && !partition.Replicas.All(comparison.HasReported)) return BrokerId.None;
        return comparison.Best(static _ => true).Where(CanLead).FirstOrDefault(BrokerId.None);
    }

    private Result Unclean(LogComparison comparison)
    {
        ImmutableArray<BrokerId> available = [.. partition.Replicas.Where(CanLead)];
        if (available.IsEmpty) return new(BrokerId.None);
        // While brokers return from a power cut, the first one must not be elected merely because it is the first.
        var isSettled = !partition.NeedsLogComparison && available.All(comparison.HasReported);
        if (!isSettled && !edit.IsOverdue && !edit.Unclean) return new(BrokerId.None);
        var leader = comparison.Best(available.Contains).FirstOrDefault(available[0]);
        var end = partition.Health.PositionOf(leader)?.End ?? Offset.None;
        return new(leader, IsUnclean: true, new DataLoss(DataLossCause.UncleanElection, end, Offset.None));
    }

    /// <summary>The present leader comes first, so that leadership moves only for a reason.</summary>
    private BrokerId First(ImmutableArray<BrokerId> among, Func<BrokerId, bool> qualifies)
    {
        if (among.Contains(partition.Leader) && partition.Replicas.Contains(partition.Leader) && qualifies(partition.Leader))
            return partition.Leader;
        foreach (var replica in partition.Replicas)
            if (among.Contains(replica) && qualifies(replica))
                return replica;
        return BrokerId.None;
    }

    private bool CanLead(BrokerId replica) => image.IsActive(replica) && !partition.Offline.Contains(replica);

    private bool IsFit(BrokerId replica) => CanLead(replica) && !partition.Health.Has(replica, ReplicaFaultKind.UnfitToLead);

    private bool CanTakeOver(BrokerId replica) => IsFit(replica) && !partition.Health.HasSlowDisk(replica);
}
