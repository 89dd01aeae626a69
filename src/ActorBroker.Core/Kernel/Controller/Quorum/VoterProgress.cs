using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>The state of one voter, as a candidate sees it in its epoch. A voter gets one request at a time, so entries that are appended
/// meanwhile go with the next request.</summary>
internal sealed class VoterProgress(VoterAddress address)
{
    /// <summary>What the voter had acknowledged when the awaited request was sent: its snapshot, and all entries before those of the
    /// request.</summary>
    private (Offset SnapshotEnd, bool HasEarlierEntries) _expected;

    public BrokerId Id => Address.Id;

    public VoterAddress Address { get; set; } = address;

    /// <summary>The id of the disk that answered, or null if none has answered in this epoch.</summary>
    public UInt128? Disk { get; private set; }

    /// <summary>The journal on that disk (see <see cref="VoterSet.Journal"/>), or 0 if the disk has none or has not answered.</summary>
    public UInt128 Journal { get; private set; }

    public bool IsConfirmed { get; private set; }

    /// <summary>True if the disk has lost what it acknowledged in this epoch, so it was restored from a backup. Such a disk does not
    /// count.</summary>
    public bool HasForgotten { get; private set; }

    public Offset SnapshotEnd { get; private set; }

    /// <summary>What the voter needs for a repair, as of its latest answer.</summary>
    public VoterDamage Damage { get; private set; } = VoterDamage.None;

    /// <summary>The voter's log equals the leader's before this offset.</summary>
    public Offset Match { get; private set; }

    /// <summary>The offset of the next entry to send.</summary>
    public Offset Next { get; set; }

    /// <summary>The snapshot that is being sent, and the position of its next part.</summary>
    public (Offset End, int Position) Snapshot { get; set; } = (Offset.None, 0);

    /// <summary>The committed offset that was sent last.</summary>
    public Offset SentCommitted { get; set; }

    /// <summary>The last vote in this epoch.</summary>
    public QuorumResponse.Voted? Vote { get; set; }

    /// <summary>The log with which the voter has voted, or null if the candidate does not need it.</summary>
    public VoterLogCopy? Copy { get; set; }

    /// <summary>The number of the unanswered request, or 0 if there is none.</summary>
    public long Awaited { get; set; }

    public TimeSpan SentAt { get; private set; }

    /// <summary>The highest number of an answered request, or 0 if there is none.</summary>
    public long LastAnswered { get; private set; }

    public TimeSpan LastAnswerAt { get; private set; }

    public void Sent(QuorumRequest request, TimeSpan now)
    {
        Awaited = request.Number;
        SentAt = now;
        _expected = (SnapshotEnd, request is QuorumRequest.Append append && append.Start <= Match);
    }

    /// <summary>Notes the voter's state.</summary>
    /// <returns>False if the answer is both late and from another disk than the last answer. That disk may be lost.</returns>
    public bool Answered(QuorumResponse answer, TimeSpan now)
    {
        var voter = answer.Voter;
        if (Disk != voter.Disk)
        {
            if (Disk is not null && answer.Number != Awaited) return false;
            Disk = voter.Disk;
            Journal = UInt128.Zero;
            IsConfirmed = false;
            HasForgotten = false;
            SnapshotEnd = Offset.Zero;
            Match = Offset.Zero;
            _expected = default;
        }
        else if (answer.Number == Awaited
            && (voter.SnapshotEnd < _expected.SnapshotEnd || (answer is QuorumResponse.Diverged && _expected.HasEarlierEntries)))
        {
            HasForgotten |= answer.Damage is null; // A damaged voter knows what it has lost, and votes accordingly.
            SnapshotEnd = Offset.Zero;
            Match = Offset.Zero;
        }
        if (answer.Number >= LastAnswered) Damage = answer.Damage ?? VoterDamage.None;
        LastAnswered = Math.Max(LastAnswered, answer.Number);
        LastAnswerAt = now;
        if (voter.Journal != UInt128.Zero) Journal = voter.Journal;
        IsConfirmed |= voter.IsConfirmed;
        SnapshotEnd = Offset.Max(SnapshotEnd, voter.SnapshotEnd);
        return true;
    }

    /// <summary>True if the voter has the disk of another cluster. A disk from before a recovery is not foreign, because the voter replaces
    /// it.</summary>
    public bool IsForeign(UInt128 journal) => Journal != UInt128.Zero && Journal != journal && !JournalId.Replaces(journal, Journal);

    /// <summary>True if the acknowledgements of the disk that answered count towards a majority.</summary>
    public bool CountsIn(VoterSet voters) => Disk is { } disk && !HasForgotten && voters.Counts(Id, disk, IsConfirmed);

    public void MatchesTo(Offset end)
    {
        Match = Offset.Max(Match, end);
        Next = Offset.Max(Next, Match);
    }
}
