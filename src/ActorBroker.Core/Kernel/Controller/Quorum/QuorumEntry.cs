using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>One entry of the controller's journal.</summary>
/// <param name="Epoch">The epoch of the leader that wrote the entry. A later leader that copies the entry keeps this epoch. Two entries
/// with the same offset and epoch are therefore equal, and so are all entries before them.</param>
/// <param name="Events">The encoded events of the controller (<see cref="Metadata.MetadataEvent"/>).</param>
/// <param name="Voters">The voters from this entry on, or null. An entry with voters has no events. Each epoch starts with such an
/// entry.</param>
[BrokerStructure]
internal sealed partial record QuorumEntry(Epoch Epoch, ReadOnlyMemory<byte> Events, VoterSet? Voters = null);

/// <summary>Replaces all entries before <paramref name="End"/>, which are committed.</summary>
/// <param name="LastEpoch">The epoch of the last replaced entry.</param>
/// <param name="Voters">The voters at <paramref name="End"/>.</param>
/// <param name="State">The encoded state of the controller (<see cref="Controller.ClusterSnapshot"/>).</param>
[BrokerStructure]
internal sealed partial record QuorumSnapshot(Offset End, Epoch LastEpoch, VoterSet Voters, ReadOnlyMemory<byte> State);

/// <summary>One run of one broker's candidate.</summary>
/// <param name="Run">A random number for each <see cref="QuorumCandidate"/>, because an earlier candidate of this broker may have written
/// other entries in the same epoch.</param>
internal readonly record struct CandidateId(BrokerId Broker, long Run)
{
    public static readonly CandidateId None = new(BrokerId.None, 0);
}
