using ActorBroker.Core.Metadata;
using ActorBroker.Journal;
using Akka.Actor;

namespace ActorBroker.Replicas;

/// <summary>A replica asks for the repair of its log. A later request of the same log replaces an earlier one.</summary>
/// <param name="Partition">The partition by the replica's newest metadata.</param>
internal sealed record RepairRequest(IActorRef Replica, PartitionLog Log, PartitionImage Partition);

/// <summary>A replica asks the scrubber to verify its log, because a read has failed as if the log were corrupt, without showing
/// where.</summary>
internal sealed record SuspectLog(PartitionLog Log);
