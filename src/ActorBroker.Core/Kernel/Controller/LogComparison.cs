using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Finds the best log of a partition without a leader, from the positions that its replicas have reported (unclean recovery,
/// KIP-966).</summary>
/// <remarks>
/// The best log has the highest last epoch, and then the highest end offset. Two rules come before that order, because Kafka's protocol
/// commits records of an older epoch without writing one of the new epoch, so a stale log can have the highest epoch:
/// <list type="number">
/// <item>It contains all records that any replica knows to be committed.</item>
/// <item>It contains the best log among the replicas that were last in sync and have lost nothing that they know of.</item>
/// </list>
/// An empty log may have no epoch. If its replica is among those of the second rule, it wins against logs without later records.
/// </remarks>
internal sealed class LogComparison(PartitionImage partition)
{
    private readonly PartitionHealth _health = partition.Health;

    /// <summary>The replicas without whose positions an election would be unclean: those that were last in sync or eligible. If all of them
    /// have lost records, any other replica may have the only copy, so all are needed.</summary>
    public ImmutableArray<BrokerId> Missing
    {
        get
        {
            var silent = partition.Replicas.RemoveAll(HasReported);
            if (silent.IsEmpty || !partition.LastKnownElr.Any(IsTrusted)) return silent;
            var eligible = partition.LastKnownElr.RemoveAll(HasReported);
            return eligible.IsEmpty && Best(static _ => true) is [var best, ..] && LossWith(best) is not null ? silent : eligible;
        }
    }

    /// <summary>Returns the replicas that a partition's election is waiting for. It is empty if no comparison is pending.</summary>
    public static ImmutableArray<BrokerId> AwaitedBy(PartitionImage partition) =>
        partition is { Leader.IsNone: true, NeedsLogComparison: true } ? new LogComparison(partition).Missing : [];

    public bool HasReported(BrokerId replica) => _health.PositionOf(replica) is not null;

    /// <summary>Returns the replicas that share the best log, with those that are fit to lead first.</summary>
    /// <param name="isCandidate">Selects the replicas whose logs may win.</param>
    public ImmutableArray<BrokerId> Best(Func<BrokerId, bool> isCandidate)
    {
        List<LogPosition> ranked =
        [
            .. partition.Replicas.Where(isCandidate).Select(_health.PositionOf).OfType<LogPosition>()
                .OrderByDescending(log => log.LastEpoch.Value)
                .ThenByDescending(log => log.End.Value)
                .ThenBy(log => _health.Has(log.Replica, ReplicaFaultKind.UnfitToLead)),
        ];
        if (ranked.Exists(HasAllCommitted)) ranked = ranked.FindAll(HasAllCommitted);
        if (ranked.Find(log => IsTrusted(log.Replica)) is { } trusted) ranked = ranked.FindAll(log => log.Contains(trusted, trusted.End));
        if (ranked.Find(log => log.IsDrained && IsTrusted(log.Replica)) is { } drained)
            ranked.RemoveAll(log => !log.IsDrained && (log.End < drained.End || (log.End == drained.End && !IsTrusted(log.Replica))));
        return [.. ranked.Where(log => log.LastEpoch == ranked[0].LastEpoch && log.End == ranked[0].End).Select(log => log.Replica)];
    }

    /// <summary>Returns the records that are lost if this replica leads, as far as the reports show.</summary>
    public DataLoss? LossWith(BrokerId leader)
    {
        if (_health.PositionOf(leader) is not { } elected) return null;
        var isVouchedFor = partition.LastKnownElr.Any(IsTrusted);
        var isEndKnown = isVouchedFor || partition.LastKnownElr.IsEmpty || partition.LastKnownElr.Any(KnowsItsEnd);
        if (!isEndKnown) return new(DataLossCause.AllReplicasIncomplete, elected.End, Offset.None);
        // Flushed records need not have been committed, so they count only if no replica vouches for the end of the log.
        var evidence = isVouchedFor ? ReplicaFaultKind.UnflushedLost : ReplicaFaultKind.AnyIncomplete;
        var faults = _health.Faults.RemoveAll(fault => (fault.Kind & evidence) == 0);
        var end = faults.Aggregate(Offset.None, (highest, fault) => Offset.Max(highest, fault.To));
        return end > elected.End ? new(DataLossCause.AllReplicasIncomplete, elected.End, end) : null;
    }

    private bool IsTrusted(BrokerId replica) =>
        partition.LastKnownElr.Contains(replica) && !_health.Has(replica, ReplicaFaultKind.AnyDiskLoss);

    private bool KnowsItsEnd(BrokerId replica) => !_health.Has(replica, ReplicaFaultKind.DiskReplaced | ReplicaFaultKind.RolledBack);

    private bool HasAllCommitted(LogPosition log) => _health.Positions.All(other =>
        partition.MayHaveRevoked(other.EpochAt(other.HighWatermark + -1)) || log.Contains(other, other.HighWatermark));
}
