using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>One entry of the controller's journal.</summary>
/// <param name="Epoch">Of the leader that wrote the entry. A later leader that copies the entry to other voters keeps it: two entries
/// with the same offset and epoch are the same entry, and so are all entries before them.</param>
/// <param name="Events">Of the controller (<see cref="Metadata.MetadataEvent"/>).</param>
/// <param name="Voters">Not null: the entry has no events, but the voters from here on. Each epoch starts with such an entry.</param>
[BrokerStructure]
internal sealed partial record QuorumEntry(Epoch Epoch, ReadOnlyMemory<byte> Events, VoterSet? Voters = null);

/// <summary>Replaces all entries before <paramref name="End"/>, which are committed.</summary>
/// <param name="LastEpoch">Of the last of these entries.</param>
/// <param name="Voters">As of <paramref name="End"/>.</param>
/// <param name="State">Of the controller (<see cref="Controller.ClusterSnapshot"/>).</param>
[BrokerStructure]
internal sealed partial record QuorumSnapshot(Offset End, Epoch LastEpoch, VoterSet Voters, ReadOnlyMemory<byte> State);

/// <summary>The end of a log. Of two logs, the one whose last entry has the higher epoch is newer; with equal epochs, the longer
/// one.</summary>
internal readonly record struct LogTail(Epoch LastEpoch, Offset End)
{
    public bool IsNewerThan(LogTail other) =>
        LastEpoch > other.LastEpoch || (LastEpoch == other.LastEpoch && End > other.End);
}

/// <summary>One run of one broker's candidate.</summary>
/// <param name="Run">Drawn for each <see cref="QuorumCandidate"/>: an earlier one of this broker may have written other entries in the
/// same epoch.</param>
internal readonly record struct CandidateId(BrokerId Broker, long Run)
{
    public static readonly CandidateId None = new(BrokerId.None, 0);
}
