using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>The voters as their leader sees them.</summary>
internal sealed record QuorumStatus(BrokerId Leader, Epoch Epoch, Offset Committed, ImmutableArray<VoterStatus> Voters);

/// <param name="Disk">As the journal has it.</param>
/// <param name="End">The voter has the leader's entries before this offset; none: the voter has not answered this leader.</param>
/// <param name="Silence">The time since its last answer.</param>
/// <param name="Counts">The voter answers, has entries of this epoch, and its disk may vote.</param>
internal sealed record VoterStatus(VoterAddress Address, UInt128 Disk, Offset End, [Codec(typeof(Ticks))] TimeSpan Silence, bool Counts);
