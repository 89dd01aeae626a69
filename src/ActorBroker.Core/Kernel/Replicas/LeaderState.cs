using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Replicas;

/// <summary>
/// The state of a replica that leads its partition during one leader epoch. It accepts appends, tracks the followers, and advances the high
/// watermark to the smallest log end offset in the ISR. The high watermark does not advance while the ISR is smaller than
/// <c>min.insync.replicas</c>.
/// </summary>
/// <remarks>
/// The leader proposes ISR changes to the controller, one at a time. Until the outcome is known, the high watermark waits for the replicas
/// in both sets, because the controller may elect any of them.
/// </remarks>
internal sealed class LeaderState : ReplicaState
{
    private readonly List<FollowerProgress> _followers = [];
    private readonly DelayedProduces _produces = new();
    private readonly DelayedProduces _deletions = new();
    private readonly List<Ticket> _expired = [];

    /// <summary>The last proposal of this leader epoch from before the replica's actor was restarted. The controller may have accepted it,
    /// or may still do so.</summary>
    private readonly IsrProposal? _inherited;

    /// <summary>The number of replicas that a reassignment adds. They don't count for <see cref="HasMinInSync"/>, so that a partition with
    /// too few replicas accepts records while it gets more. The number is 0 while there are eligible leader replicas, which must have all
    /// committed records.</summary>
    private int _adding;

    /// <summary>A client may have been told that the records below this offset are deleted, so a follower with a lower log start must not
    /// join the ISR.</summary>
    private Offset _confirmedStart;

    internal LeaderState(
        ReplicaState previous, PartitionImage image, Offset logEnd, InSyncMinimum minInSync, TimeSpan now, IsrProposal? inherited)
        : base(previous, image.LeaderEpoch, logEnd)
    {
        _inherited = inherited?.LeaderEpoch == LeaderEpoch ? inherited : null;
        EpochStart = LogEnd;
        _confirmedStart = LogStart;
        MinInSync = minInSync;
        SetReplicas(image, now);
        AdvanceHighWatermark();
    }

    /// <summary>Where the log ended when this leader epoch began. A follower must have these records to join the ISR.</summary>
    public Offset EpochStart { get; }

    /// <summary>The partition epoch of the known replicas and ISR.</summary>
    public int PartitionEpoch { get; private set; } = -1;

    /// <summary>The value of <c>min.insync.replicas</c>.</summary>
    public InSyncMinimum MinInSync { get; private set; }

    /// <summary>The number of replicas, the leader included.</summary>
    public int ReplicaCount => _followers.Count + 1;

    /// <summary>The size of the ISR, the leader included.</summary>
    public int IsrCount { get; private set; }

    /// <summary>True if the ISR is large enough for acks=all. If the partition has fewer replicas than <c>min.insync.replicas</c>, all of
    /// them are enough.</summary>
    public bool HasMinInSync => IsrCount >= MinInSync.Of(ReplicaCount - _adding);

    /// <summary>True if all followers are in the ISR and have all records. Then <see cref="ProposeIsr"/> proposes nothing, however much
    /// time passes.</summary>
    public bool AreFollowersComplete
    {
        get
        {
            foreach (var follower in _followers)
                if (!follower.InSync || follower.LogEnd < LogEnd) return false;
            return true;
        }
    }

    /// <summary>The proposal whose outcome is not known.</summary>
    public IsrProposal? PendingProposal { get; private set; }

    /// <summary>The answer to an acks=all produce when its records are committed.</summary>
    public ErrorCode CommittedAnswer => HasMinInSync ? ErrorCode.None : ErrorCode.NotEnoughReplicasAfterAppend;

    public override TimeSpan NextDeadline =>
        _produces.NextDeadline < _deletions.NextDeadline ? _produces.NextDeadline : _deletions.NextDeadline;

    /// <summary>Adopts the replicas and the ISR, if they are newer and of the same leader epoch.</summary>
    /// <returns>True if the leader has adopted them.</returns>
    public bool Update(PartitionImage image, TimeSpan now)
    {
        if (image.LeaderEpoch != LeaderEpoch || image.Leader != Self || image.PartitionEpoch <= PartitionEpoch) return false;
        SetReplicas(image, now);
        AdvanceHighWatermark();
        return true;
    }

    public void SetMinInSync(InSyncMinimum minInSync)
    {
        MinInSync = minInSync;
        AdvanceHighWatermark();
    }

    /// <summary>Notes that the log has grown by one batch, or by several batches that were written together.</summary>
    public void Appended(Offset end, int bytes)
    {
        AddRecords(end, bytes);
        AdvanceHighWatermark();
    }

    /// <summary>Returns whether the whole ISR has the records before <paramref name="end"/>.</summary>
    public bool IsCommitted(Offset end) => end <= HighWatermark;

    /// <summary>Answers the produce when the records before <paramref name="end"/> are committed, or at its deadline.</summary>
    public void DelayProduce(Ticket produce, Offset end, TimeSpan deadline)
    {
        Invariant.Holds(!IsCommitted(end) && end <= LogEnd);
        _produces.Add(produce, end, deadline);
    }

    /// <summary>Answers a deletion when all replicas that could be elected have stored the log start, or at its deadline.</summary>
    public void DelayDeletion(Ticket deletion, TimeSpan deadline)
    {
        _deletions.Add(deletion, LogStart, deadline);
        AdvanceHighWatermark();
    }

    /// <summary>Answers the produces and deletions whose deadline has passed.</summary>
    /// <remarks>Produces keep waiting while the ISR is too small: if it recovers before their deadline, the clients need not send
    /// them again.</remarks>
    public void Expire(TimeSpan now)
    {
        _produces.TakeExpired(now, _expired);
        var error = HasMinInSync ? ErrorCode.RequestTimedOut : ErrorCode.NotEnoughReplicasAfterAppend;
        foreach (var produce in _expired) AnswerProduce(produce, error);
        _expired.Clear();
        _deletions.TakeExpired(now, _expired);
        foreach (var deletion in _expired) AnswerDeletion(deletion, ErrorCode.RequestTimedOut);
        _expired.Clear();
    }

    public bool IsInSync(BrokerId id) => Find(id) is { InSync: true };

    /// <summary>A follower fetches from <paramref name="end"/>, so it has the records before that offset. The caller must have
    /// checked first that the logs do not diverge.</summary>
    /// <param name="start">The log start offset of the follower.</param>
    /// <param name="brokerEpoch">The broker epoch of the follower, or -1 if it is unknown.</param>
    /// <returns><see cref="ErrorCode.UnknownTopicOrPartition"/> if the broker has no replica of this partition,
    /// <see cref="ErrorCode.StaleBrokerEpoch"/> if it sent the request before its last restart.</returns>
    public ErrorCode FollowerFetched(BrokerId id, Offset end, Offset start, TimeSpan now, long brokerEpoch = -1)
    {
        var follower = Find(id);
        if (follower is null) return ErrorCode.UnknownTopicOrPartition;
        if (brokerEpoch < follower.BrokerEpoch) return ErrorCode.StaleBrokerEpoch;
        if (end > LogEnd) return ErrorCode.OffsetOutOfRange;
        follower.Fetched(end, start, LogEnd, brokerEpoch, now);
        AdvanceHighWatermark();
        return ErrorCode.None;
    }

    /// <summary>Notes that a follower's fetch has rested at the log's end. Its broker's requests did not reach this replica
    /// meanwhile, so its lag counts from the last of them.</summary>
    public void FollowerRested(BrokerId id, TimeSpan lastRequestAt) => Find(id)?.CaughtUp(lastRequestAt);

    /// <summary>Notes that a follower has compacted its log up to this offset. <see cref="FollowerFetched"/> must have accepted its
    /// fetch.</summary>
    public void FollowerCleaned(BrokerId id, Offset upTo)
    {
        if (Find(id) is not { } follower || follower.CleanedUpTo == upTo) return;
        follower.CleanedUpTo = Offset.Min(upTo, follower.LogEnd); // The report may be older than a truncation.
        FindCleanedByOthers();
    }

    /// <summary>Proposes an ISR without the followers that lag, and with those that have caught up. Returns null if the ISR is right, or
    /// another proposal is pending.</summary>
    /// <param name="maxLag">The value of <c>replica.lag.time.max.ms</c>.</param>
    /// <param name="isActive">Whether the broker is registered and not fenced. The controller refuses others.</param>
    /// <param name="isSilent">Whether the broker has stopped sending fetches. Such a follower may not lag at all.</param>
    public IsrProposal? ProposeIsr(TimeSpan now, TimeSpan maxLag, Func<BrokerId, bool> isActive, Func<BrokerId, bool>? isSilent = null)
    {
        if (PendingProposal is not null) return null;
        var isOther = false;
        foreach (var follower in _followers)
        {
            follower.IsProposed = follower is { InSync: false, IsOffline: false } && !(follower.IsStalled && HasMinInSync)
                && follower.HasCaughtUp(HighWatermark, EpochStart) && follower.LogStart >= _confirmedStart && isActive(follower.Id);
            isOther |= follower.IsProposed || (follower.InSync && Lags(follower));
        }
        if (!isOther) return null;
        var isr = ImmutableArray.CreateBuilder<InSyncReplica>();
        isr.Add(new InSyncReplica(Self, -1));
        foreach (var follower in _followers)
        {
            if (follower.IsProposed) isr.Add(new InSyncReplica(follower.Id, follower.BrokerEpoch));
            // The entry has no broker epoch, so the controller still accepts the other changes if this follower has restarted.
            else if (follower.InSync && !Lags(follower)) isr.Add(new InSyncReplica(follower.Id, -1));
        }
        return PendingProposal = new IsrProposal(LeaderEpoch, PartitionEpoch, isr.DrainToImmutable());

        bool Lags(FollowerProgress follower) =>
            follower.Lags(LogEnd, now, maxLag) || (follower.LogEnd < LogEnd && isSilent?.Invoke(follower.Id) == true);
    }

    /// <summary>Handles the controller's answer to a proposal. The new ISR itself comes with <see cref="Update"/>.</summary>
    /// <returns>Whether the same proposal must be sent again, because its outcome is unknown.</returns>
    public bool ProposalAnswered(IsrProposal proposal, ErrorCode error)
    {
        if (!ReferenceEquals(proposal, PendingProposal)) return false;
        switch (error)
        {
            case ErrorCode.IneligibleReplica:
                // The controller won't accept any copy of this proposal, so the proposed replicas can't be elected.
                foreach (var follower in _followers) follower.Refused();
                PendingProposal = null;
                AdvanceHighWatermark();
                return false;
            // The controller accepted the proposal, or has newer metadata, which will arrive. Until then both sets hold the high
            // watermark.
            case ErrorCode.None or ErrorCode.NewLeaderElected or ErrorCode.FencedLeaderEpoch or ErrorCode.InvalidUpdateVersion
                or ErrorCode.InvalidRequest or ErrorCode.UnknownTopicId or ErrorCode.UnknownTopicOrPartition
                or ErrorCode.StaleBrokerEpoch:
                return false;
            default: return true;
        }
    }

    /// <summary>Returns the replica from which a consumer in this rack should read (KIP-392): one of the ISR that has the
    /// offset.</summary>
    /// <param name="rackOf">Returns the rack of an active broker, and null for other brokers.</param>
    /// <returns>The replica, or <see cref="BrokerId.None"/> if the consumer should read from the leader.</returns>
    public BrokerId PreferredReadReplica(string rack, Offset from, Func<BrokerId, string?> rackOf)
    {
        if (rack.Length == 0 || rackOf(Self) == rack) return BrokerId.None;
        FollowerProgress? preferred = null;
        foreach (var follower in _followers)
        {
            if (!follower.InSync || follower.LogEnd.IsNone || rackOf(follower.Id) != rack) continue;
            if (from < follower.LogStart || from > follower.LogEnd) continue;
            if (preferred is null || follower.LogEnd > preferred.LogEnd) preferred = follower;
        }
        return preferred?.Id ?? BrokerId.None;
    }

    internal void EndWrites(ErrorCode error)
    {
        while (_deletions.TryTakeCommitted(LogEnd, out var deletion)) AnswerDeletion(deletion, error);
        while (_produces.TryTakeCommitted(LogEnd, out var produce)) AnswerProduce(produce, error);
    }

    private FollowerProgress? Find(BrokerId id)
    {
        foreach (var follower in _followers)
            if (follower.Id == id) return follower;
        return null;
    }

    private void SetReplicas(PartitionImage image, TimeSpan now)
    {
        Invariant.Holds(image.Replicas.Contains(Self) && image.Isr.Contains(Self));
        _followers.RemoveAll(follower => !image.Replicas.Contains(follower.Id));
        foreach (var id in image.Replicas)
            if (id != Self && Find(id) is null) _followers.Add(new FollowerProgress(id, now));
        IsrCount = 1;
        _adding = image.Elr.IsEmpty ? image.Adding.Length : 0;
        foreach (var follower in _followers)
        {
            follower.SetInSync(image.Isr.Contains(follower.Id));
            follower.IsOffline = image.Offline.Contains(follower.Id);
            follower.IsStalled = image.Health.HoldsUp(follower.Id, Self);
            if (follower.InSync) IsrCount++;
        }
        PartitionEpoch = image.PartitionEpoch;
        PendingProposal = null;
        if (_inherited?.PartitionEpoch >= PartitionEpoch) Resume(_inherited);
        FindCleanedByOthers();
    }

    private void Resume(IsrProposal proposal)
    {
        PendingProposal = proposal;
        foreach (var member in proposal.Isr)
            if (Find(member.Broker) is { InSync: false } follower) follower.IsProposed = true;
    }

    private void FindCleanedByOthers()
    {
        var cleaned = new Offset(long.MaxValue);
        foreach (var follower in _followers) cleaned = Offset.Min(cleaned, follower.CleanedUpTo);
        CleanedByOthers = cleaned;
    }

    private void AdvanceHighWatermark()
    {
        if (!HasMinInSync) return;
        // The previous actor knew a newer ISR, which may have members that this one doesn't know yet.
        if (_inherited?.PartitionEpoch > PartitionEpoch) return;
        var committed = LogEnd;
        var deleted = LogStart;
        // A follower that has not fetched in this leader epoch has no known log end, which holds the high watermark where it is.
        foreach (var follower in _followers)
        {
            if (!follower.InSync && !follower.IsProposed) continue;
            committed = Offset.Min(committed, follower.LogEnd);
            deleted = Offset.Min(deleted, follower.LogStart);
        }
        MoveHighWatermark(Offset.Max(HighWatermark, committed));
        while (_produces.TryTakeCommitted(HighWatermark, out var produce)) AnswerProduce(produce, CommittedAnswer);
        while (_deletions.TryTakeCommitted(deleted, out var deletion))
        {
            _confirmedStart = Offset.Max(_confirmedStart, deleted);
            AnswerDeletion(deletion, ErrorCode.None);
        }
    }
}

/// <summary>The ISR that a leader proposes to the controller (AlterPartition).</summary>
/// <param name="PartitionEpoch">The newest partition epoch that the leader knows. The controller refuses the proposal if it has a newer
/// epoch.</param>
internal sealed record IsrProposal(Epoch LeaderEpoch, int PartitionEpoch, ImmutableArray<InSyncReplica> Isr);
