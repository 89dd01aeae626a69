using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>The voters as their leader sees them.</summary>
internal sealed record QuorumStatus(BrokerId Leader, Epoch Epoch, Offset Committed, ImmutableArray<VoterStatus> Voters);

/// <param name="Disk">The id of the voter's disk in the journal.</param>
/// <param name="End">The voter has the leader's entries before this offset. It is none if the voter has not answered this leader.</param>
/// <param name="Silence">The time since the voter's last answer.</param>
/// <param name="Counts">True if the voter answers, has entries of this epoch, and its disk may vote.</param>
internal sealed record VoterStatus(VoterAddress Address, UInt128 Disk, Offset End, [Codec(typeof(Ticks))] TimeSpan Silence, bool Counts);
