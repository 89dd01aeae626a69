using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Replicas;

/// <summary>
/// The state machine for a partition replica. It decides which requests the replica serves, which records are committed, and when delayed
/// requests complete. Each role has its own type; this type holds the shared state and the transitions between roles.
/// </summary>
/// <remarks>
/// <code>
/// state           event                                          next state
/// (log opened)                                                   OfflineState
/// any             metadata, higher leader epoch, leader is self  LeaderState
/// any             metadata, higher leader epoch, other leader    FollowerState
/// OfflineState    metadata, same leader epoch                    LeaderState or FollowerState
/// LeaderState     metadata, same leader epoch                    same object, with the new replicas and ISR
/// any             metadata, lower leader epoch                   unchanged: the metadata is outdated
/// any             the log fails, or the replica stops            OfflineState
/// </code>
/// <para>At each transition the delayed requests of the old role are answered, and a new object replaces the old one, which must
/// not change any more.</para>
/// <para>Invariants: LogStart &lt;= HighWatermark &lt;= LogEnd. The high watermark moves back only when the log is truncated
/// below it.</para>
/// <para>This type has no clock or I/O. The state changes in place, because each record batch passes through it. The caller
/// carries out the effects (<see cref="TryTakeEffect"/>).</para>
/// </remarks>
internal abstract class ReplicaState
{
    private readonly DelayedFetches _fetches;
    private readonly Queue<ReplicaEffect> _effects;

    /// <summary>Appends above the high watermark, oldest first: where each ends and its size.</summary>
    private readonly Queue<(Offset End, int Bytes)> _uncommitted;

    private bool _isReplaced;

    private protected ReplicaState(BrokerId self, Offset logStart, Offset logEnd, Offset highWatermark)
    {
        Invariant.Holds(logStart <= logEnd);
        _fetches = new();
        _effects = new();
        _uncommitted = new();
        Self = self;
        LogStart = logStart;
        LogEnd = logEnd;
        HighWatermark = Offset.Min(Offset.Max(highWatermark, logStart), logEnd);
    }

    /// <summary>The next role of the same replica.</summary>
    private protected ReplicaState(ReplicaState previous, Epoch leaderEpoch, Offset logEnd)
    {
        Invariant.Holds(leaderEpoch >= previous.LeaderEpoch && logEnd >= previous.LogEnd);
        previous._isReplaced = true;
        _fetches = previous._fetches;
        _effects = previous._effects;
        _uncommitted = previous._uncommitted;
        Self = previous.Self;
        LogStart = previous.LogStart;
        LogEnd = logEnd;
        HighWatermark = previous.HighWatermark;
        LeaderEpoch = leaderEpoch;
    }

    /// <summary>The newest leader epoch that this replica has taken part in.</summary>
    public Epoch LeaderEpoch { get; } = Epoch.None;

    /// <summary>The first offset that can be read.</summary>
    public Offset LogStart { get; private set; }

    /// <summary>Log end offset (LEO): the offset of the next record.</summary>
    public Offset LogEnd { get; private protected set; }

    /// <summary>High watermark (HW): all replicas in the ISR have the records before it.</summary>
    public Offset HighWatermark { get; private set; }

    /// <summary>All other replicas have compacted the records below this offset, also those outside of the ISR. It starts at 0 in each
    /// role, because the replicas may have changed.</summary>
    public Offset CleanedByOthers { get; private protected set; }

    /// <summary>The time at which <see cref="LeaderState.Expire"/> has work, or <see cref="TimeSpan.MaxValue"/> if it has none.</summary>
    public virtual TimeSpan NextDeadline => TimeSpan.MaxValue;

    private protected BrokerId Self { get; }

    /// <summary>Returns whether the metadata starts another role or leader epoch.</summary>
    public bool ChangesRole(PartitionImage image) =>
        image.LeaderEpoch > LeaderEpoch
        || (image.LeaderEpoch == LeaderEpoch && (image.Leader == Self ? this is not LeaderState : this is not FollowerState));

    /// <summary>Starts the role that the metadata gives to this replica.</summary>
    /// <param name="logEnd">Where the log ends. Records that waited for a flush are flushed by now, and count from here
    /// on.</param>
    /// <param name="inherited">The last ISR proposal that this replica made before its actor was restarted, if any.</param>
    public ReplicaState ChangeRole(
        PartitionImage image, Offset logEnd, InSyncMinimum minInSync, TimeSpan now, IsrProposal? inherited = null)
    {
        Invariant.Holds(ChangesRole(image));
        EndDelayedRequests(ErrorCode.NotLeaderOrFollower);
        return image.Leader == Self
            ? new LeaderState(this, image, logEnd, minInSync, now, inherited)
            : new FollowerState(this, image, logEnd);
    }

    /// <summary>Takes the replica offline, because the log has failed or the replica stops.</summary>
    public OfflineState GoOffline()
    {
        EndDelayedRequests(ErrorCode.KafkaStorageError);
        return new OfflineState(this);
    }

    /// <summary>Answers all delayed requests: produces and deletions with an error, fetches so that they read again.</summary>
    /// <remarks>The records of the produces stay in the log and may still be committed.</remarks>
    public void EndDelayedRequests(ErrorCode error)
    {
        (this as LeaderState)?.EndWrites(error);
        _fetches.ReadAgain(_effects);
    }

    /// <summary>Compares the leader epoch that a client or follower knows with that of this replica (KIP-320).</summary>
    /// <param name="known">The caller's leader epoch. <see cref="Epoch.None"/> skips the check.</param>
    public ErrorCode CheckEpoch(Epoch known) =>
        known.IsNone || known == LeaderEpoch ? ErrorCode.None
        : known < LeaderEpoch ? ErrorCode.FencedLeaderEpoch
        : ErrorCode.UnknownLeaderEpoch;

    /// <summary>Checks whether a produce with these acks can be appended now.</summary>
    public ErrorCode CheckAppend(short acks) =>
        acks is < -1 or > 1 ? ErrorCode.InvalidRequiredAcks
        : this is OfflineState ? ErrorCode.KafkaStorageError
        : this is not LeaderState leader ? ErrorCode.NotLeaderOrFollower
        : acks == -1 && !leader.HasMinInSync ? ErrorCode.NotEnoughReplicas
        : ErrorCode.None;

    /// <summary>Checks whether this replica serves reads to a caller that knows this leader epoch.</summary>
    /// <param name="fromFollower">True if a follower also serves the read (KIP-392).</param>
    public ErrorCode CheckRead(Epoch known, bool fromFollower = false) =>
        this is OfflineState ? ErrorCode.KafkaStorageError
        : CheckEpoch(known) is var epoch && epoch != ErrorCode.None ? epoch
        : this is LeaderState || fromFollower ? ErrorCode.None
        : ErrorCode.NotLeaderOrFollower;

    /// <summary>Checks whether this offset can be read.</summary>
    /// <param name="toLogEnd">True for followers, which read to the log end. Consumers read to the high watermark.</param>
    /// <param name="upTo">The offset before which reading stops; at or below <paramref name="from"/> there are no records
    /// yet.</param>
    /// <param name="fromFollower">True if a follower also serves the fetch (KIP-392).</param>
    public ErrorCode CheckFetch(Offset from, Epoch known, bool toLogEnd, out Offset upTo, bool fromFollower = false)
    {
        upTo = toLogEnd ? LogEnd : HighWatermark;
        var error = CheckRead(known, fromFollower);
        if (error != ErrorCode.None) return error;
        // A follower may merely lag behind (KIP-392). After OffsetOutOfRange the consumer would start again at the log's beginning.
        if (from > LogEnd && this is FollowerState) return ErrorCode.OffsetNotAvailable;
        return from < LogStart || from > LogEnd ? ErrorCode.OffsetOutOfRange : ErrorCode.None;
    }

    /// <summary>Checks whether ListOffsets may return the latest offset. A new leader refuses while its high watermark is below
    /// what the previous leader may have returned: the offset would seem to go back (KIP-207).</summary>
    public ErrorCode CheckLatestOffset() =>
        this is LeaderState leader && HighWatermark < leader.EpochStart ? ErrorCode.OffsetNotAvailable : ErrorCode.None;

    /// <summary>Checks whether the records before <paramref name="offset"/> can be deleted (DeleteRecords).</summary>
    /// <param name="offset">The new log start, or <see cref="Offset.None"/> to delete all committed records.</param>
    public ErrorCode CheckDeleteRecords(Offset offset, out Offset start)
    {
        start = offset.IsNone ? HighWatermark : offset;
        var error = CheckRead(Epoch.None);
        if (error != ErrorCode.None) return error;
        return offset.Value < -1 || start > HighWatermark ? ErrorCode.OffsetOutOfRange : ErrorCode.None;
    }

    /// <summary>Compares the log of a reader with this one (KIP-595).</summary>
    /// <param name="lastFetched">The epoch of the reader's last record, or none if the reader has no records.</param>
    /// <param name="from">Where the reader's log ends.</param>
    /// <param name="foundEpoch">The largest epoch in this log that is not above <paramref name="lastFetched"/>.</param>
    /// <param name="foundEnd">Where that epoch ends in this log.</param>
    /// <returns>Whether the logs differ before <paramref name="from"/>.</returns>
    public static bool Diverges(Epoch lastFetched, Offset from, Epoch foundEpoch, Offset foundEnd) =>
        !lastFetched.IsNone && (foundEpoch < lastFetched || foundEnd < from);

    /// <summary>Reports new records to this fetch, until <see cref="RemoveFetch"/>.</summary>
    /// <param name="seenUpTo">The offset up to which the fetch could read when it decided to wait. If that has changed, the fetch reads
    /// again at once.</param>
    /// <param name="toLogEnd">True for followers, which read to the log end.</param>
    /// <param name="fromFollower">True if a follower also serves the fetch (KIP-392).</param>
    public void DelayFetch(Ticket fetch, Offset seenUpTo, Epoch known, bool toLogEnd, bool fromFollower = false)
    {
        var upTo = toLogEnd ? LogEnd : HighWatermark;
        if (CheckRead(known, fromFollower) != ErrorCode.None || seenUpTo != upTo)
            _effects.Enqueue(new(ReplicaEffectKind.FetchAgain, fetch, ErrorCode.None, 0));
        else _fetches.Add(fetch, toLogEnd);
    }

    /// <summary>Ends the wait of a fetch. It has no effect if the fetch does not wait.</summary>
    public void RemoveFetch(Ticket fetch) => _fetches.Remove(fetch);

    /// <summary>Notes that retention or DeleteRecords has removed the records before <paramref name="start"/>.</summary>
    public void AdvanceLogStart(Offset start)
    {
        Invariant.Holds(start <= LogEnd);
        if (start <= LogStart) return;
        LogStart = start;
        HighWatermark = Offset.Max(HighWatermark, start);
        _fetches.ReadAgain(_effects);
    }

    /// <summary>Takes the oldest effect that the caller must carry out.</summary>
    public bool TryTakeEffect(out ReplicaEffect effect) => _effects.TryDequeue(out effect);

    /// <summary>Answers the produce after the effects so far.</summary>
    public void AnswerProduce(Ticket produce, ErrorCode error) =>
        _effects.Enqueue(new(ReplicaEffectKind.AnswerProduce, produce, error, 0));

    private protected void AnswerDeletion(Ticket deletion, ErrorCode error) =>
        _effects.Enqueue(new(ReplicaEffectKind.AnswerDeletion, deletion, error, 0));

    /// <summary>Notes that the log has grown. Fetches that read to the log end can read the new records now, and consumers when they are
    /// committed.</summary>
    private protected void AddRecords(Offset end, int bytes)
    {
        Invariant.Holds(!_isReplaced && end >= LogEnd && bytes >= 0);
        LogEnd = end;
        if (bytes == 0) return;
        _fetches.Progress(toLogEnd: true, bytes, _effects);
        _uncommitted.Enqueue((end, bytes));
    }

    private protected void MoveHighWatermark(Offset committed)
    {
        Invariant.Holds(!_isReplaced && committed >= HighWatermark && committed <= LogEnd);
        if (committed == HighWatermark) return;
        HighWatermark = committed;
        long bytes = 0;
        while (_uncommitted.TryPeek(out var append) && append.End <= committed) bytes += _uncommitted.Dequeue().Bytes;
        // The size of records that the log had when it was opened is not known.
        _fetches.Progress(toLogEnd: false, Math.Max(bytes, 1), _effects);
    }

    /// <summary>Notes that a follower's log was truncated, or starts again at another offset.</summary>
    private protected void ReplaceLog(Offset logStart, Offset logEnd, Offset highWatermark)
    {
        Invariant.Holds(!_isReplaced && logStart <= highWatermark && highWatermark <= logEnd);
        LogStart = logStart;
        LogEnd = logEnd;
        HighWatermark = highWatermark;
        _uncommitted.Clear();
        _fetches.ReadAgain(_effects);
    }
}

/// <summary>The replica serves no requests: its log has just been opened or has failed, or the replica stops.</summary>
internal sealed class OfflineState : ReplicaState
{
    /// <summary>The state of a log that has just been opened.</summary>
    /// <param name="highWatermark">The high watermark of the checkpoint, which may be outside of the log.</param>
    public OfflineState(BrokerId self, Offset logStart, Offset logEnd, Offset highWatermark)
        : base(self, logStart, logEnd, highWatermark)
    {
    }

    internal OfflineState(ReplicaState previous)
        : base(previous, previous.LeaderEpoch, previous.LogEnd)
    {
    }
}

/// <summary>What <see cref="ReplicaState"/> asks its caller to do.</summary>
internal enum ReplicaEffectKind : byte
{
    /// <summary>The caller answers the delayed produce with <see cref="ReplicaEffect.Error"/>. This happens once for each
    /// produce.</summary>
    AnswerProduce,

    /// <summary>Works like <see cref="AnswerProduce"/>, for a deletion of records.</summary>
    AnswerDeletion,

    /// <summary>The delayed fetch can read <see cref="ReplicaEffect.Bytes"/> more. It keeps waiting until it is
    /// removed.</summary>
    FetchProgress,

    /// <summary>The delayed fetch must read again now, because the role, the epoch or the start of the log has changed. It no
    /// longer waits.</summary>
    FetchAgain,
}

/// <param name="Request">The produce, deletion or fetch.</param>
internal readonly record struct ReplicaEffect(ReplicaEffectKind Kind, Ticket Request, ErrorCode Error, long Bytes);
