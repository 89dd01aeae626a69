using System.Collections.Immutable;
using ActorBroker.Coordinators;
using ActorBroker.Core;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;

namespace ActorBroker.Transactions;

/// <summary>A message to or from the coordinator of transactions.</summary>
[MessageFamily]
internal partial interface ITransactionMessage;

/// <summary>The messages between the coordinator of a transaction and the leaders of its partitions, which may be on other
/// brokers.</summary>
internal static class TransactionMessages
{
    /// <summary>A leader asks whether the partition belongs to the producer's open transaction. The answer is
    /// <see cref="PartitionVerified"/>.</summary>
    /// <param name="Adds">True if the coordinator must add the partition if it is missing.</param>
    [Message("verify")]
    public sealed record VerifyPartition(string TransactionalId, ProducerIdentity Producer, TopicPartition Partition, bool Adds)
        : ITransactionMessage, ICoordinatorRequest
    {
        public void Refuse(ErrorCode error, IActorRef sender) => sender.Tell(new PartitionVerified(error));
    }

    [Message("verified")]
    public sealed record PartitionVerified(ErrorCode Error) : ITransactionMessage;

    /// <summary>A coordinator asks a leader to append markers. The answer is <see cref="MarkersWritten"/>.</summary>
    /// <param name="EndsEpoch">See <see cref="Replicas.AppendRequest.EndsEpoch"/>.</param>
    [Message("write-markers")]
    public sealed record WriteMarkers(
        MarkerRequest Request, ProducerIdentity Producer, bool Commits, ImmutableArray<MarkedPartition> Partitions,
        [Tag(0)] bool EndsEpoch = false) : ITransactionMessage;

    /// <param name="Partitions">The partitions that have the marker.</param>
    /// <param name="HasRefused">True if other partitions have refused the marker, and don't get it by this request.</param>
    [Message("markers-written")]
    public sealed record MarkersWritten(MarkerRequest Request, ImmutableArray<TopicPartition> Partitions, bool HasRefused)
        : ITransactionMessage;

    /// <summary>A backup asks a coordinator to delay new commits, or to let them proceed again. See
    /// <see cref="Core.Transactions.CommitGate"/>. The answer is <see cref="CommitsHeld"/>.</summary>
    /// <param name="Partition">The coordinator's partition of <c>__transaction_state</c>.</param>
    /// <param name="Epoch">The leader epoch of that partition.</param>
    /// <param name="Id">Identifies the hold.</param>
    [Message("hold-commits")]
    public sealed record HoldCommits(int Partition, Epoch Epoch, long Id, bool Releases) : ITransactionMessage, ICoordinatorRequest
    {
        public void Refuse(ErrorCode error, IActorRef sender) => sender.Tell(new CommitsHeld(false));
    }

    /// <param name="IsHeld">True if no commit is in progress. After a release, true if that has been so all the time.</param>
    [Message("commits-held")]
    public sealed record CommitsHeld(bool IsHeld) : ITransactionMessage;

    /// <summary>Identifies an attempt to write the markers of a transaction.</summary>
    /// <param name="CoordinatorEpoch">The leader epoch of the coordinator's partition.</param>
    public sealed record MarkerRequest(string TransactionalId, Epoch CoordinatorEpoch, int Attempt);

    /// <param name="LeaderEpoch">A leader of a later epoch refuses the marker, which may be old and delayed.</param>
    public readonly record struct MarkedPartition(TopicPartition Partition, Epoch LeaderEpoch);
}
