using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Replicas;

/// <summary>The state of a replica that follows a leader during one leader epoch.</summary>
internal sealed class FollowerState : ReplicaState
{
    /// <summary>The follower has copied records in this leader epoch while the leader's log lacked tombstones below this offset.</summary>
    private Offset _acceptedRemovals;

    /// <summary>The leader's log start, or none unless its last response has continued this log.</summary>
    private Offset _leaderStart = Offset.None;

    /// <summary>The lowest log start that <see cref="CompareStarts"/> has allowed, or none.</summary>
    private Offset _lowestStart = Offset.None;

    internal FollowerState(ReplicaState previous, PartitionImage image, Offset logEnd)
        : base(previous, image.LeaderEpoch, logEnd) => Leader = image.Leader;

    /// <summary>The leader, or <see cref="BrokerId.None"/> while the partition has no leader.</summary>
    public BrokerId Leader { get; }

    /// <summary>The offset to which the log start must move down, or null.</summary>
    public Offset? LowerStart => !_lowestStart.IsNone && Offset.Max(_leaderStart, _lowestStart) is var start && start < LogStart
        ? start
        : null;

    /// <summary>The log end, unless an empty log must lower its start. Nothing shows that such a log has the leader's history, so it first
    /// fetches the leader's batch before its end.</summary>
    public Offset FetchOffset => LogStart == LogEnd && LowerStart is not null ? LogEnd + -1 : LogEnd;

    /// <summary>Returns whether a fetch response still fits: the follower sent the request in this leader epoch, and would still fetch
    /// the same offset.</summary>
    public bool Expects(Epoch leaderEpoch, Offset from) => leaderEpoch == LeaderEpoch && from == FetchOffset;

    /// <summary>Notes the leader's log start in an expected response.</summary>
    public void Responded(FetchOutcome outcome, Offset leaderStart)
    {
        _leaderStart = outcome is FetchOutcome.Append ? leaderStart : Offset.None;
        if (_leaderStart.IsNone || _leaderStart >= LogStart) _lowestStart = Offset.None;
    }

    /// <summary>Decides to get back the records that only this replica has deleted, for example as a leader that was being deposed. The
    /// periodic maintenance calls it, which gives the leader time to repeat the deletion.</summary>
    /// <param name="expiredBelow">This replica's own retention has deleted the records below this offset, so they stay deleted.</param>
    /// <remarks>The leader can't adopt the higher start instead, because new records may have reused the offsets below it.</remarks>
    public void CompareStarts(Offset expiredBelow)
    {
        if (!_leaderStart.IsNone && _leaderStart < LogStart) _lowestStart = expiredBelow;
    }

    /// <summary>Notes that the log starts at this offset now, which may be lower than before.</summary>
    public void StartsAt(Offset start)
    {
        if (start < LogStart) ReplaceLog(start, LogEnd, HighWatermark);
        else AdvanceLogStart(start);
    }

    /// <summary>Returns whether a response would truncate records other than those that the leader compared. <see cref="Expects"/> can't
    /// detect this, because a log that was truncated since the request may have grown back to the same offset.</summary>
    /// <param name="lastFetchedEpoch">The epoch of this log's last record at the time of the request.</param>
    /// <param name="lastEpoch">The epoch of this log's last record now.</param>
    public static bool IsStaleTruncation(FetchOutcome outcome, Epoch lastFetchedEpoch, Epoch lastEpoch) =>
        outcome is FetchOutcome.Truncate or FetchOutcome.OutOfRange && lastFetchedEpoch != lastEpoch;

    /// <summary>Notes that the log has grown by records of the leader.</summary>
    public void Appended(Offset end, Offset leaderHighWatermark, int bytes)
    {
        AddRecords(end, bytes);
        MoveHighWatermark(Offset.Max(HighWatermark, Offset.Min(leaderHighWatermark, end)));
    }

    /// <summary>Returns whether the leader may have removed a tombstone or marker that the records of this log need. The follower must
    /// then delete its log and copy it again.</summary>
    /// <param name="leader">The bounds of the leader's response.</param>
    /// <param name="ownRemovedBelow">This log was copied or compacted without the tombstones below this offset.</param>
    /// <param name="hasOpenTransaction">True if this log has an open transaction. Replicas keep different records of a committed
    /// transaction, so only the leader from which the follower has just copied these records is sure to have their marker.</param>
    /// <remarks>The leader waits for all replicas before it removes anything. So this happens only to a log that was not a replica then:
    /// the replica was moved away and back while its broker was down, or its first copy was interrupted. A member of the ISR has all
    /// records below the bound.</remarks>
    public bool MissesRemovals(CompactionBounds leader, Offset ownRemovedBelow, bool hasOpenTransaction) =>
        LogStart < LogEnd && LogEnd < leader.RemovedBelow && _acceptedRemovals < leader.RemovedBelow
        && (ownRemovedBelow < leader.RemovedBelow || hasOpenTransaction);

    /// <summary>Returns whether this log may end with divergent records that the leader can't detect. The follower must then delete its
    /// log, or it would keep their producer state, and a transaction that the leader has ended at those offsets would stay open.</summary>
    /// <param name="leaderStart">The leader's log start. Its leader epochs begin there, so it compares no earlier records.</param>
    /// <param name="lastEpoch">The epoch of this log's last record.</param>
    public bool HasUnverifiableTail(Offset leaderStart, Epoch lastEpoch, PartitionImage partition) =>
        LogStart < LogEnd && LogEnd <= leaderStart && lastEpoch < LeaderEpoch
        && (HighWatermark < LogEnd || partition.MayHaveRevoked(lastEpoch)
            || partition.Health.Faults.Any(fault => fault.Is(Self, ReplicaFaultKind.Diverged) && fault.IsAccepted));

    /// <summary>Notes that the follower continues its log with a response that has these bounds.</summary>
    public void Accept(CompactionBounds leader)
    {
        CleanedByOthers = leader.RemovableBelow;
        _acceptedRemovals = leader.RemovedBelow;
    }

    /// <summary>Returns where to truncate the log when it diverges from the leader's (KIP-101, KIP-279, KIP-595). After that the
    /// follower fetches again, and the leader compares the logs again.</summary>
    /// <param name="leaderEpoch">The largest epoch in the leader's log that is not above the follower's last one.</param>
    /// <param name="leaderEnd">Where that epoch ends in the leader's log.</param>
    /// <param name="ownEpoch">The largest epoch in this log that is not above <paramref name="leaderEpoch"/>; if there is none,
    /// <paramref name="leaderEpoch"/> itself with the log start as its end.</param>
    /// <param name="ownEnd">Where that epoch ends in this log.</param>
    /// <remarks>Truncating to the high watermark would lose committed records: a follower receives the high watermark later than the
    /// leader computes it.</remarks>
    public Offset TruncationOffset(Epoch leaderEpoch, Offset leaderEnd, Epoch ownEpoch, Offset ownEnd)
    {
        // The leader has no epochs to compare. The records below the high watermark are committed.
        if (leaderEpoch.IsNone || leaderEnd.IsNone) return HighWatermark;
        // This log has no epochs to compare. A smaller truncation might change nothing, and the next fetch would diverge again.
        if (ownEpoch.IsNone || ownEnd.IsNone) return LogStart;
        // The leader does not have the records that follow the earlier epoch in this log. The next fetch compares that epoch.
        if (ownEpoch != leaderEpoch) return Offset.Min(ownEnd, LogEnd);
        return Offset.Min(Offset.Min(leaderEnd, ownEnd), LogEnd);
    }

    /// <summary>Returns whether a truncation to <paramref name="end"/> gives up committed records.</summary>
    /// <param name="compactedEpochEnd">For a compacted log, where the common epoch ends in the leader's log. A leader that has copied a
    /// compacted log lacks the epochs of which no record was left. If its next epoch begins after the committed records, nothing
    /// contradicts them, and the follower only copies them again.</param>
    public bool DiscardsCommitted(Offset end, Offset? compactedEpochEnd) =>
        Offset.Max(end, LogStart) < HighWatermark && !(compactedEpochEnd >= HighWatermark);

    /// <summary>Notes that the log was truncated to <paramref name="end"/>.</summary>
    public void Truncated(Offset end)
    {
        Invariant.Holds(end <= LogEnd);
        ReplaceLog(Offset.Min(LogStart, end), end, Offset.Min(HighWatermark, end));
    }

    /// <summary>Notes that all records were deleted, and that the follower copies the leader's log from its start.</summary>
    public void Restarted(Offset start) => ReplaceLog(start, start, start);
}
