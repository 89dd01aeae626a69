using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>A message between a candidate and a voter.</summary>
[MessageFamily]
internal partial interface IQuorumMessage;

/// <summary>A request of a candidate or leader to a voter. Requests may be lost, repeated and reordered.</summary>
/// <param name="Number">A number that grows with each request of this candidate. The answer has the same number.</param>
internal abstract record QuorumRequest(CandidateId From, Epoch Epoch, long Number) : IQuorumMessage
{
    /// <summary>The journal that the request is for (see <see cref="VoterSet.Journal"/>), or 0 for any journal.</summary>
    public virtual UInt128 Journal => UInt128.Zero;

    /// <summary>True if the candidate understands <see cref="VoterDamage"/> and corrupt entries, which earlier releases don't. A damaged
    /// voter neither votes for other candidates nor sends them its log.</summary>
    public virtual bool KnowsDamage { get; init; }

    /// <summary>Asks the voter to vote for this candidate and to refuse lower epochs. The answer is
    /// <see cref="QuorumResponse.Voted"/>.</summary>
    [Message("request:vote")]
    public sealed record Vote(CandidateId From, Epoch Epoch, long Number) : QuorumRequest(From, Epoch, Number)
    {
        [Tag(0)] public override bool KnowsDamage { get; init; }
    }

    /// <summary>Asks a voter that has voted for its entries from <paramref name="Start"/> on.</summary>
    /// <param name="SnapshotPosition">The position of the snapshot part to send, if the snapshot contains the start.</param>
    [Message("request:fetch")]
    public sealed record Fetch(CandidateId From, Epoch Epoch, long Number, Offset Start, int SnapshotPosition)
        : QuorumRequest(From, Epoch, Number)
    {
        [Tag(0)] public override bool KnowsDamage { get; init; }
    }

    /// <summary>Asks the voter to make its log equal to the leader's log up to the end of these entries.</summary>
    /// <param name="EpochBefore">The epoch of the entry before <paramref name="Start"/>, or none if there is no such entry.</param>
    /// <param name="Committed">All entries before this offset are committed.</param>
    [Message("request:append")]
    public sealed record Append(
        CandidateId From, Epoch Epoch, long Number, UInt128 Journal, Offset Start, Epoch EpochBefore,
        ImmutableArray<QuorumEntry> Entries, Offset Committed) : QuorumRequest(From, Epoch, Number)
    {
        public override UInt128 Journal { get; } = Journal;

        /// <summary>The id of a disk that has lost entries that it acknowledged and must get a new id, or 0 if there is none.</summary>
        [Tag(0)] public UInt128 RestoredDisk { get; init; }

        /// <summary>The <see cref="QuorumEntry.Checksum"/> of the entry before <see cref="Start"/>, or 0 to skip the comparison. Voters
        /// that were rolled back may use an epoch a second time.</summary>
        [Tag(1)] public int ChecksumBefore { get; init; }
    }

    /// <summary>Sends a part of a snapshot. When the voter has all parts, it replaces the entries that the snapshot covers.</summary>
    [Message("request:install")]
    public sealed record Install(CandidateId From, Epoch Epoch, long Number, SnapshotPart Part)
        : QuorumRequest(From, Epoch, Number)
    {
        public override UInt128 Journal => Part.Voters.Journal;
    }
}

/// <summary>The state of the voter that answers.</summary>
/// <param name="Journal">The journal on the voter's disk (see <see cref="VoterSet.Journal"/>), or 0 if it has none.</param>
/// <param name="SnapshotEnd">The end of the voter's snapshot, or 0 if it has no intact one.</param>
internal readonly record struct VoterInfo(BrokerId Id, UInt128 Disk, UInt128 Journal, bool IsConfirmed, Offset SnapshotEnd);

/// <summary>An answer of a voter. Everything that it acknowledges is durable.</summary>
/// <param name="Epoch">The epoch of the request.</param>
/// <param name="Number">The number of the request.</param>
internal abstract record QuorumResponse(VoterInfo Voter, Epoch Epoch, long Number) : IQuorumMessage
{
    /// <summary>Null if the voter's journal is intact.</summary>
    public virtual VoterDamage? Damage { get; init; }

    /// <param name="Voters">The newest voters in the voter's log, or null if the log is empty.</param>
    [Message("answer:voted")]
    public sealed record Voted(VoterInfo Voter, Epoch Epoch, long Number, LogTail Tail, VoterSet? Voters)
        : QuorumResponse(Voter, Epoch, Number)
    {
        /// <summary>True if the voter's log is empty because its journal was corrupt, not because the cluster is new.</summary>
        [Tag(0)] public bool HasLostJournal { get; init; }

        [Tag(1)] public override VoterDamage? Damage { get; init; }

        /// <summary>False if the voter has lost entries that may be newer than this tail.</summary>
        /// <param name="isNewestOfAll">True if all voters have voted with disks that count, and none has a newer log. Any other voter that
        /// has acknowledged the lost entries has then shown them.</param>
        public bool Supports(LogTail tail, bool isNewestOfAll) =>
            Damage?.LostTail is not { } lost || lost.IsCoveredBy(tail) || (isNewestOfAll && !lost.Tail.IsNewerThan(tail));
    }

    /// <param name="Part">A part of the snapshot if the snapshot has the requested entries, or null. The later entries come with the last
    /// part.</param>
    [Message("answer:fetched")]
    public sealed record Fetched(
        VoterInfo Voter, Epoch Epoch, long Number, SnapshotPart? Part, Offset Start, ImmutableArray<QuorumEntry> Entries)
        : QuorumResponse(Voter, Epoch, Number)
    {
        [Tag(0)] public override VoterDamage? Damage { get; init; }
    }

    /// <summary>The voter's log equals the leader's up to <paramref name="End"/>, and stays so in this epoch.</summary>
    [Message("answer:appended")]
    public sealed record Appended(VoterInfo Voter, Epoch Epoch, long Number, Offset End) : QuorumResponse(Voter, Epoch, Number)
    {
        [Tag(0)] public override VoterDamage? Damage { get; init; }
    }

    /// <summary>The voter needs the part of the snapshot that starts at <paramref name="Position"/>.</summary>
    /// <param name="End">The end of the snapshot whose earlier parts the voter has.</param>
    [Message("answer:installing")]
    public sealed record Installing(VoterInfo Voter, Epoch Epoch, long Number, Offset End, int Position)
        : QuorumResponse(Voter, Epoch, Number)
    {
        [Tag(0)] public override VoterDamage? Damage { get; init; }
    }

    /// <summary>The logs differ before the start of the entries, or the voter's log is corrupt there. They may be equal before
    /// <paramref name="TryFrom"/>.</summary>
    [Message("answer:diverged")]
    public sealed record Diverged(VoterInfo Voter, Epoch Epoch, long Number, Offset TryFrom) : QuorumResponse(Voter, Epoch, Number)
    {
        [Tag(0)] public override VoterDamage? Damage { get; init; }
    }

    /// <summary>The voter has voted for <paramref name="VotedFor"/> in <paramref name="VotedEpoch"/>.</summary>
    [Message("answer:refused")]
    public sealed record Refused(VoterInfo Voter, Epoch Epoch, long Number, Epoch VotedEpoch, CandidateId VotedFor)
        : QuorumResponse(Voter, Epoch, Number);

    /// <summary>The voter has another journal than the leader and ignored the request. See <see cref="VoterInfo.Journal"/>.</summary>
    [Message("answer:other-journal")]
    public sealed record OfOtherJournal(VoterInfo Voter, Epoch Epoch, long Number) : QuorumResponse(Voter, Epoch, Number);
}

/// <summary>The size limits of messages to voters, in bytes.</summary>
/// <param name="EntryBytes">The limit for entries, <c>controller.quorum.fetch.max.bytes</c> (KIP-1219). A single entry may be
/// larger.</param>
/// <param name="SnapshotBytes">The limit for a part of a snapshot, <c>controller.quorum.fetch.snapshot.max.bytes</c> (KIP-1219).</param>
/// <param name="LargestEntryBytes">The size that fits into a message. A larger entry must not be appended: it would stay on the disk of
/// the leader's own voter, be copied after each election, and never reach a majority.</param>
internal sealed record QuorumLimits(int EntryBytes, int SnapshotBytes, int LargestEntryBytes = int.MaxValue)
{
    public static readonly QuorumLimits Default = new(1 << 20, 1 << 20);
}
