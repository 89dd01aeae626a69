using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>A message between a candidate and a voter.</summary>
[MessageFamily]
internal partial interface IQuorumMessage;

/// <summary>A request of a candidate or leader to a voter. Requests may be lost, repeated and reordered.</summary>
/// <param name="Number">Grows with each request of this candidate; the answer has the same number.</param>
internal abstract record QuorumRequest(CandidateId From, Epoch Epoch, long Number) : IQuorumMessage
{
    /// <summary>The journal that the request is for; see <see cref="VoterSet.Journal"/>. 0: whichever the voter has.</summary>
    public virtual UInt128 Journal => UInt128.Zero;

    /// <summary>Vote for this candidate: refuse lower epochs from now on. Answered by <see cref="QuorumAnswer.Voted"/>.</summary>
    [Message("request:vote")]
    public sealed record Vote(CandidateId From, Epoch Epoch, long Number) : QuorumRequest(From, Epoch, Number);

    /// <summary>Send the log from <paramref name="Start"/> on. To the voter whose log the new leader copies.</summary>
    /// <param name="SnapshotPosition">Of the part to send, if the snapshot has the start.</param>
    [Message("request:fetch")]
    public sealed record Fetch(CandidateId From, Epoch Epoch, long Number, Offset Start, int SnapshotPosition)
        : QuorumRequest(From, Epoch, Number);

    /// <summary>Make the log equal to the leader's up to the end of these entries.</summary>
    /// <param name="EpochBefore">Epoch of the entry before <paramref name="Start"/>; none at the start of the first log.</param>
    /// <param name="Committed">All entries before this offset are committed.</param>
    [Message("request:append")]
    public sealed record Append(
        CandidateId From, Epoch Epoch, long Number, UInt128 Journal, Offset Start, Epoch EpochBefore,
        ImmutableArray<QuorumEntry> Entries, Offset Committed) : QuorumRequest(From, Epoch, Number)
    {
        public override UInt128 Journal { get; } = Journal;

        /// <summary>This disk has lost entries that it acknowledged, and must get a new number; 0: none.</summary>
        [Tag(0)] public UInt128 RestoredDisk { get; init; }
    }

    /// <summary>When all parts of the snapshot are there, replace the entries that it covers.</summary>
    [Message("request:install")]
    public sealed record Install(CandidateId From, Epoch Epoch, long Number, SnapshotPart Part)
        : QuorumRequest(From, Epoch, Number)
    {
        public override UInt128 Journal => Part.Voters.Journal;
    }
}

/// <summary>The state of the voter that answers.</summary>
/// <param name="Journal">The journal on its disk; 0: none. See <see cref="VoterSet.Journal"/>.</param>
/// <param name="SnapshotEnd">Of its snapshot.</param>
internal readonly record struct VoterInfo(BrokerId Id, UInt128 Disk, UInt128 Journal, bool IsConfirmed, Offset SnapshotEnd);

/// <summary>An answer of a voter. Everything that it acknowledges is durable.</summary>
/// <param name="Epoch">Of the request.</param>
/// <param name="Number">Of the request.</param>
internal abstract record QuorumAnswer(VoterInfo Voter, Epoch Epoch, long Number) : IQuorumMessage
{
    /// <param name="Voters">The newest ones in its log; null: the log never had an entry.</param>
    [Message("answer:voted")]
    public sealed record Voted(VoterInfo Voter, Epoch Epoch, long Number, LogTail Tail, VoterSet? Voters)
        : QuorumAnswer(Voter, Epoch, Number);

    /// <param name="Part">Not null: the snapshot has the requested entries. The entries behind it come with its last part.</param>
    [Message("answer:fetched")]
    public sealed record Fetched(
        VoterInfo Voter, Epoch Epoch, long Number, SnapshotPart? Part, Offset Start, ImmutableArray<QuorumEntry> Entries)
        : QuorumAnswer(Voter, Epoch, Number);

    /// <summary>The voter's log equals the leader's up to <paramref name="End"/>, and stays so in this epoch.</summary>
    [Message("answer:appended")]
    public sealed record Appended(VoterInfo Voter, Epoch Epoch, long Number, Offset End) : QuorumAnswer(Voter, Epoch, Number);

    /// <summary>The voter needs the part of the snapshot that starts at <paramref name="Position"/>.</summary>
    /// <param name="End">Of the snapshot whose earlier parts it has.</param>
    [Message("answer:installing")]
    public sealed record Installing(VoterInfo Voter, Epoch Epoch, long Number, Offset End, int Position)
        : QuorumAnswer(Voter, Epoch, Number);

    /// <summary>The logs differ before the start of the entries; they may be equal before <paramref name="TryFrom"/>.</summary>
    [Message("answer:diverged")]
    public sealed record Diverged(VoterInfo Voter, Epoch Epoch, long Number, Offset TryFrom) : QuorumAnswer(Voter, Epoch, Number);

    /// <summary>The voter has voted for <paramref name="VotedFor"/> in <paramref name="VotedEpoch"/>.</summary>
    [Message("answer:refused")]
    public sealed record Refused(VoterInfo Voter, Epoch Epoch, long Number, Epoch VotedEpoch, CandidateId VotedFor)
        : QuorumAnswer(Voter, Epoch, Number);

    /// <summary>The voter has another journal than the leader and ignored the request. See <see cref="VoterInfo.Journal"/>.</summary>
    [Message("answer:other-journal")]
    public sealed record OfOtherJournal(VoterInfo Voter, Epoch Epoch, long Number) : QuorumAnswer(Voter, Epoch, Number);
}

/// <summary>Sizes of messages to voters, in bytes.</summary>
/// <param name="EntryBytes"><c>controller.quorum.fetch.max.bytes</c> (KIP-1219): entries; a single one may be larger.</param>
/// <param name="SnapshotBytes"><c>controller.quorum.fetch.snapshot.max.bytes</c> (KIP-1219): a part of a snapshot.</param>
/// <param name="LargestEntryBytes">The size that fits into a message. A larger entry must not be appended: it would stay on the disk of
/// the leader's own voter, be copied after each election, and never reach a majority.</param>
internal sealed record QuorumLimits(int EntryBytes, int SnapshotBytes, int LargestEntryBytes = int.MaxValue)
{
    public static readonly QuorumLimits Default = new(1 << 20, 1 << 20);
}
