using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>What a voter stores beside its log.</summary>
/// <param name="Disk">The id of the disk. The voter chooses a new id when it may have forgotten votes or entries, and can't tell
/// which.</param>
/// <param name="VotedEpoch">The epoch of the last vote. The voter refuses lower epochs.</param>
/// <param name="VotedFor">The candidate of the last vote. The voter refuses other candidates in that epoch.</param>
/// <param name="IsConfirmed">True if a committed entry records this disk, and the log holds all entries before it; see
/// <see cref="VoterSet"/>.</param>
[MessageFamily, Message(Name)]
internal sealed partial record VoterMeta(UInt128 Disk, Epoch VotedEpoch, CandidateId VotedFor, bool IsConfirmed)
{
    public const string Name = "voter-state";

    /// <summary>Null while the log is empty, and in the state that an earlier release has stored.</summary>
    [Tag(0)] public LogOutline? Outline { get; init; }

    /// <summary>Null unless the log has lost its end, and is not known to be complete again.</summary>
    [Tag(1)] public LostEntries? LostTail { get; init; }

    public static VoterMeta New(UInt128 disk) => new(disk, Epoch.None, CandidateId.None, IsConfirmed: false);
}

/// <summary>What a voter must know about its log even if the log or the snapshot is corrupt. It is stored after the change that it
/// describes, and before that change is acknowledged.</summary>
/// <param name="LastEpoch">The epoch of the log's tail. The log is never older, and no later entry has been acknowledged.</param>
/// <param name="Voters">The newest voters in the log.</param>
/// <param name="Snapshot">The snapshot without its state, or null if there is none.</param>
internal sealed record LogOutline(Epoch LastEpoch, VoterSet Voters, QuorumSnapshot? Snapshot);
