using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>One entry of the controller's journal.</summary>
/// <param name="Epoch">The epoch of the leader that wrote the entry. A later leader that copies the entry keeps this epoch. Two entries
/// with the same offset and epoch are therefore equal, and so are all entries before them.</param>
/// <param name="Events">The encoded events of the controller (<see cref="Metadata.MetadataEvent"/>).</param>
/// <param name="Voters">The voters from this entry on, or null. An entry with voters has no events. Each epoch starts with such an
/// entry.</param>
[BrokerStructure]
internal sealed partial record QuorumEntry(Epoch Epoch, ReadOnlyMemory<byte> Events, VoterSet? Voters = null)
{
    /// <summary>True if only the offset and the epoch of this entry are left. A leader's log has no such entry.</summary>
    public bool IsCorrupt => Events.IsEmpty && Voters is null;

    /// <summary>Takes the place of an entry until it is repaired.</summary>
    public static QuorumEntry Corrupt(Epoch epoch) => new(epoch, ReadOnlyMemory<byte>.Empty);

    /// <summary>The CRC of the events, or 0 if there are none.</summary>
    public int Checksum() => (int)Crc32C.Compute(Events.Span);
}

/// <summary>Replaces all entries before <paramref name="End"/>, which are committed.</summary>
/// <param name="LastEpoch">The epoch of the last replaced entry.</param>
/// <param name="Voters">The voters at <paramref name="End"/>.</param>
/// <param name="State">The encoded state of the controller (<see cref="Controller.ClusterSnapshot"/>).</param>
[BrokerStructure]
internal sealed partial record QuorumSnapshot(Offset End, Epoch LastEpoch, VoterSet Voters, ReadOnlyMemory<byte> State)
{
    /// <summary>True if the state is lost. A leader's log has no such snapshot.</summary>
    public bool IsCorrupt => State.IsEmpty;

    public QuorumSnapshot WithoutState() => this with { State = ReadOnlyMemory<byte>.Empty };
}

/// <summary>One run of one broker's candidate.</summary>
/// <param name="Run">A random number for each <see cref="QuorumCandidate"/>, because an earlier candidate of this broker may have written
/// other entries in the same epoch.</param>
internal readonly record struct CandidateId(BrokerId Broker, long Run)
{
    public static readonly CandidateId None = new(BrokerId.None, 0);
}
