using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>A candidate for the controller, and then the leader of the metadata quorum. It wins an epoch from a majority of the voters,
/// copies the newest log among them, appends to that log, and reports what is committed. Several candidates may run at a time; the voters
/// let at most one commit in an epoch. This class has no clock, I/O or durable state: the shell passes the time in, and takes the effects
/// with <see cref="TryTakeEffect"/>.</summary>
/// <remarks>
/// <list type="table">
/// <listheader><term>stage</term><description>transitions</description></listheader>
/// <item><term>Idle</term><description><see cref="Campaign"/> → Voting</description></item>
/// <item><term>Voting</term><description>votes of a majority → Fetching. All voters have new disks → Leading, with a new
/// journal. A vote names further voters → they are asked too. The newest log is corrupt → all logs are copied, until a majority supports
/// their <see cref="LogMerge"/> → Leading</description></item>
/// <item><term>Fetching</term><description>the newest log is complete → Leading</description></item>
/// <item><term>Leading</term><description>the first entry of the epoch is committed → <see cref="CandidateEffect.Won"/>, and
/// <see cref="MayAppend"/></description></item>
/// <item><term>any</term><description>a voter has voted in a higher epoch → Idle, with <see cref="CandidateEffect.Lost"/>.
/// <see cref="Campaign"/> → Voting</description></item>
/// </list>
/// <para>
/// Why no committed entry is lost: a committed entry is on the disks of a majority, and a majority elects, so one of the voters that
/// elect has the entry. The newest log among them has it too: a log that ends with a higher epoch was written by a leader whose own
/// election met the entry. An entry of an earlier epoch counts as committed only together with the first entry of this epoch: on a
/// majority alone, it can still be overwritten by a candidate whose log ends with an epoch between the two.
/// </para>
/// <para>
/// The first journal begins when all voters say that they have none. A majority is not enough: of three voters, one may have written
/// a journal together with the second, whose disk was lost since, and be down now; the third never received it. The second and the
/// third, both empty, can't distinguish that from a new cluster.
/// </para>
/// </remarks>
internal sealed partial class QuorumCandidate
{
    private readonly CandidateId _self;
    private readonly TimeSpan _requestTimeout;
    private readonly QuorumLimits _limits;

    /// <summary>All brokers that the campaign has asked. In a leader, these are the voters of the log and a broker that is being
    /// added.</summary>
    private readonly SortedDictionary<BrokerId, VoterProgress> _voters = [];

    /// <summary>The journals on all disks that have answered, in any epoch.</summary>
    private readonly HashSet<UInt128> _journals = [];
    private readonly Queue<CandidateEffect> _effects = new();
    private readonly HashSet<BrokerId> _foreign = [];
    private QuorumLog _log = new();
    private Epoch _highestSeen = Epoch.None;
    private Offset _epochStart;
    private long _requests;

    /// <param name="requestTimeout">A time longer than a round trip and a flush. After this time, the candidate repeats an unanswered
    /// request, and sends an empty request to an idle voter.</param>
    public QuorumCandidate(CandidateId self, TimeSpan requestTimeout, QuorumLimits limits)
    {
        _self = self;
        _requestTimeout = requestTimeout;
        _limits = limits;
    }

    public CandidateStage Stage { get; private set; }

    /// <summary>The epoch of the campaign or of the leadership.</summary>
    public Epoch Epoch { get; private set; } = Epoch.None;

    /// <summary>All entries before this offset are committed, as far as this candidate knows.</summary>
    public Offset Committed { get; private set; }

    /// <summary>The offset of the first entry; the snapshot has the earlier ones.</summary>
    public Offset Start => _log.Start;

    /// <summary>The offset of the next entry.</summary>
    public Offset End => _log.End;

    /// <summary>True from <see cref="CandidateEffect.Won"/> until <see cref="CandidateEffect.Lost"/>.</summary>
    public bool MayAppend => Stage == CandidateStage.Leading && Committed > _epochStart;

    /// <summary>True if a voter has not responded to its last request.</summary>
    public bool AwaitsResponse => _voters.Values.Any(voter => voter.Awaited != 0);

    /// <summary>Returns entries of the candidate's log, for tests.</summary>
    internal ImmutableArray<QuorumEntry> Between(Offset start, Offset end) => _log.Between(start, end);

    public bool TryTakeEffect(out CandidateEffect effect) => _effects.TryDequeue(out effect!);

    /// <summary>Requests votes for a higher epoch than any that this candidate has seen.</summary>
    /// <param name="voters">The voters that this broker knows. They begin the journal if none of them has one; otherwise the newest log
    /// says whose votes count.</param>
    public void Campaign(ImmutableArray<VoterAddress> voters, TimeSpan now)
    {
        Invariant.Holds(!voters.IsEmpty);
        Epoch = _highestSeen.Next();
        _highestSeen = Epoch;
        Stage = CandidateStage.Voting;
        _log = new QuorumLog();
        Committed = Offset.Zero;
        _loss = null;
        _change = null;
        _confirmingFrom = null;
        _expected = [.. voters.OrderBy(voter => voter.Id)];
        _foreign.Clear();
        _voters.Clear();
        RequestVotes(voters, now);
    }

    /// <summary>Appends entries.</summary>
    /// <returns>The offset of the first appended entry. <see cref="CandidateEffect.Committed"/> reports when the entries are
    /// committed.</returns>
    public Offset Append(ImmutableArray<ReadOnlyMemory<byte>> entries, TimeSpan now)
    {
        Invariant.Holds(MayAppend && entries.All(bytes => !bytes.IsEmpty));
        var first = _log.End;
        foreach (var bytes in entries) _log.Append(new QuorumEntry(Epoch, bytes));
        ReplicateToAll(now);
        return first;
    }

    /// <summary>Replaces the entries before <paramref name="end"/> by a snapshot, here and on all voters.</summary>
    /// <param name="state">The controller's state after these entries.</param>
    public void Compact(Offset end, ReadOnlyMemory<byte> state, TimeSpan now)
    {
        Invariant.Holds(MayAppend && end <= Committed && !state.IsEmpty);
        if (end <= _log.Start) return;
        _log.Install(new QuorumSnapshot(end, _log.EpochBefore(end), _log.VotersAt(end)!, state));
        ReplicateToAll(now);
    }

    public void Receive(QuorumResponse answer, TimeSpan now)
    {
        if (answer is QuorumResponse.Refused refused && refused.VotedEpoch > _highestSeen) _highestSeen = refused.VotedEpoch;
        _journals.Add(answer.Voter.Journal);
        if (Stage == CandidateStage.Idle || answer.Epoch != Epoch) return;
        if (Stage == CandidateStage.Leading && JournalId.Replaces(answer.Voter.Journal, _log.Voters!.Journal))
        {
            Stage = CandidateStage.Idle;
            _effects.Enqueue(new CandidateEffect.JournalReplaced(answer.Voter.Id));
            return;
        }
        if (!_voters.TryGetValue(answer.Voter.Id, out var voter)) return;
        // Epochs of another cluster's journal mean nothing here.
        var isForeign = Stage == CandidateStage.Leading && answer.Voter.Journal != UInt128.Zero
            && answer.Voter.Journal != _log.Voters!.Journal;
        if (answer is QuorumResponse.Refused to && !isForeign)
        {
            Stage = CandidateStage.Idle;
            _effects.Enqueue(new CandidateEffect.Lost(to.VotedEpoch, to.VotedFor));
            return;
        }
        var hadForgotten = voter.HasForgotten;
        if (!voter.Answered(answer, now)) return;
        if (voter.HasForgotten && !hadForgotten) _effects.Enqueue(new CandidateEffect.RestoredVoter(voter.Id));
        var awaited = answer.Number == voter.Awaited;
        if (awaited) voter.Awaited = 0;
        switch (answer)
        {
            case QuorumResponse.Voted voted: Voted(voter, voted, now); break;
            case QuorumResponse.Fetched fetched: if (awaited) Fetched(voter, fetched, now); break;
            case QuorumResponse.Appended appended: voter.MatchesTo(appended.End); break;
            case QuorumResponse.Installing part: voter.Snapshot = (part.End, part.Position); break;
            case QuorumResponse.OfOtherJournal or QuorumResponse.Refused: break; // The voter's journal is noted above.
            case QuorumResponse.Diverged diverged when voter.Damage.To > diverged.TryFrom && voter.Damage.From == diverged.TryFrom:
                break; // The voter needs only its corrupt entries.
            case QuorumResponse.Diverged diverged:
                voter.Next = Offset.Max(voter.Match, Offset.Min(diverged.TryFrom, voter.Next));
                break;
            default: throw new ArgumentOutOfRangeException(nameof(answer), answer, "Unknown response type.");
        }
        if (Stage == CandidateStage.Leading) Advance(voter, now);
    }

    /// <summary>Repeats unanswered requests. The shell calls this method periodically.</summary>
    public void Tick(TimeSpan now)
    {
        if (now - _change?.RepeatedAt > VoterTimeout) EndChange();
        if (AwaitsAllVotesUntil > TimeSpan.Zero) CountVotes(now);
        foreach (var voter in _voters.Values)
        {
            if (now - voter.SentAt < _requestTimeout) continue;
            switch (Stage)
            {
                case CandidateStage.Voting when voter.Vote is null: RequestVote(voter, now); break;
                case CandidateStage.Voting or CandidateStage.Fetching when voter.Copy is { IsComplete: false }: Fetch(voter, now); break;
                // An operator may have emptied the disk of the other cluster. The answer to a vote request shows that.
                case CandidateStage.Leading when voter.IsForeign(_log.Voters!.Journal): RequestVote(voter, now); break;
                case CandidateStage.Leading: Replicate(voter, now); break;
            }
        }
    }

    private void RequestVote(VoterProgress voter, TimeSpan now) =>
        Send(voter, new QuorumRequest.Vote(_self, Epoch, ++_requests) { KnowsDamage = true }, now);

    private void Send(VoterProgress voter, QuorumRequest request, TimeSpan now)
    {
        voter.Sent(request, now);
        _effects.Enqueue(new CandidateEffect.Send(voter.Address, request));
    }
}

/// <summary>What <see cref="QuorumCandidate"/> asks its shell to do, and reports.</summary>
internal abstract record CandidateEffect
{
    public sealed record Send(VoterAddress To, QuorumRequest Request) : CandidateEffect;

    /// <summary>The candidate is the leader and may append. The journal is the snapshot and these entries, all committed.</summary>
    /// <param name="Entries">The entries after the snapshot.</param>
    public sealed record Won(Epoch Epoch, QuorumSnapshot? Snapshot, ImmutableArray<QuorumEntry> Entries) : CandidateEffect;

    /// <summary>All entries before <paramref name="End"/> are durable on a majority and never change.</summary>
    public sealed record Committed(Offset End) : CandidateEffect;

    /// <summary>This candidate was still the leader at the last <see cref="QuorumCandidate.ConfirmLeadership"/>.</summary>
    public sealed record Confirmed : CandidateEffect;

    /// <summary>A voter has voted for another candidate in a higher epoch. Uncommitted entries may still become committed. The shell may
    /// campaign again, after a pause that differs from other candidates' pauses.</summary>
    public sealed record Lost(Epoch To, CandidateId Winner) : CandidateEffect;

    /// <summary>The voter has the disk of another cluster. It does not count, and its disk stays as it is until an operator empties it. The
    /// leader reports each such voter once in an epoch.</summary>
    public sealed record ForeignVoter(BrokerId Voter) : CandidateEffect;

    /// <summary>The voter has lost entries that it acknowledged. It counts again when it has these entries and its new disk id is
    /// recorded.</summary>
    public sealed record RestoredVoter(BrokerId Voter) : CandidateEffect;

    /// <summary>The voter has a journal that was recovered from this leader's journal, so this leader must stop. The candidate is
    /// idle.</summary>
    public sealed record JournalReplaced(BrokerId Voter) : CandidateEffect;
}

/// <summary>The stages of the table at <see cref="QuorumCandidate"/>.</summary>
internal enum CandidateStage : byte
{
    Idle,
    Voting,
    Fetching,
    Leading,
}
