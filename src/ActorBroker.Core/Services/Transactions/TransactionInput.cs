using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Transactions;

/// <summary>The inputs of a <see cref="TransactionalProducer"/>. Requests are answered by a <see cref="TransactionReply"/>.</summary>
internal abstract record TransactionInput
{
    private TransactionInput() { }

    /// <summary>InitProducerId: a producer takes over the transactional id, or continues after an error.</summary>
    /// <param name="NewProducerId">An unused id.</param>
    /// <param name="Known">The producer's last id and epoch (KIP-360), or null for a new producer.</param>
    public sealed record Init(Ticket ReplyTo, TimeSpan Timeout, long NewProducerId, ProducerIdentity? Known) : TransactionInput;

    /// <summary>A producer adds partitions to its transaction. The first partitions begin the transaction.</summary>
    public sealed record Add(Ticket ReplyTo, ProducerIdentity Producer, ImmutableArray<TopicPartition> Partitions, short ClientVersion)
        : TransactionInput;

    /// <summary>A leader asks whether a partition belongs to the open transaction.</summary>
    public sealed record Verify(Ticket ReplyTo, ProducerIdentity Producer, ImmutableArray<TopicPartition> Partitions) : TransactionInput;

    /// <summary>A producer commits or aborts its transaction (EndTxn).</summary>
    /// <param name="ClientVersion">The client's <c>transaction.version</c>. From 2 on, the producer gets a new epoch after each
    /// transaction.</param>
    /// <param name="NewProducerId">An unused id if the producer's epochs are exhausted, and otherwise -1.</param>
    public sealed record End(Ticket ReplyTo, ProducerIdentity Producer, bool Commits, short ClientVersion, long NewProducerId)
        : TransactionInput;

    /// <summary>The log has the state of <see cref="TransactionEffect.Append"/>, or has refused it.</summary>
    public sealed record Appended(ErrorCode Error) : TransactionInput;

    /// <summary>Leaders have appended markers.</summary>
    /// <param name="Attempt">The attempt of <see cref="TransactionEffect.WriteMarkers"/>.</param>
    /// <param name="HasRefused">True if a leader has refused a marker, perhaps because it has only just begun to lead.</param>
    public sealed record MarkersWritten(int Attempt, ImmutableArray<TopicPartition> Partitions, bool HasRefused) : TransactionInput;

    /// <summary>The timer of <see cref="TransactionEffect.RetryAfter"/> has ended, or a partition whose marker is missing has a new
    /// leader.</summary>
    public sealed record Retry(bool HasNewLeader = false) : TransactionInput;

    /// <summary>Requests have waited long enough for the end of a transaction.</summary>
    public sealed record StopWaiting : TransactionInput;

    /// <summary>The actor sends this periodically, to abort transactions that are open for too long and to remove unused ids.</summary>
    /// <param name="ExpiryTime">The time by which an idle transactional id expires, or null for the current time.</param>
    public sealed record CheckTimeouts(DateTimeOffset? ExpiryTime = null) : TransactionInput;
}

/// <param name="Producer">The producer's id and epoch from now on. Only replies to InitProducerId and EndTxn have them.</param>
internal readonly record struct TransactionReply(ErrorCode Error, ProducerIdentity Producer);

/// <summary>What a <see cref="TransactionalProducer"/> asks of its actor.</summary>
internal abstract record TransactionEffect
{
    private TransactionEffect() { }

    public sealed record Reply(Ticket To, TransactionReply Message) : TransactionEffect;

    /// <summary>Store the state, then send <see cref="TransactionInput.Appended"/>.</summary>
    /// <param name="State">The state, or null to remove the transactional id.</param>
    public sealed record Append(TransactionState? State) : TransactionEffect;

    /// <summary>Have the partitions' leaders append markers, then send <see cref="TransactionInput.MarkersWritten"/>.</summary>
    /// <param name="Attempt">The number of this attempt. Answers to earlier attempts must be ignored, because their markers could otherwise
    /// end the next transaction.</param>
    /// <param name="EndsEpoch">True if this is the commit of the only transaction in the epoch before the producer's (KIP-890).</param>
    public sealed record WriteMarkers(
        ProducerIdentity Producer, bool Commits, ImmutableArray<TopicPartition> Partitions, int Attempt, bool EndsEpoch)
        : TransactionEffect;

    /// <summary>Send <see cref="TransactionInput.Retry"/> after this time, unless a later effect of this type replaces it.</summary>
    public sealed record RetryAfter(TimeSpan Delay) : TransactionEffect;

    /// <summary>A request has begun to wait. Send <see cref="TransactionInput.StopWaiting"/> after some time.</summary>
    public sealed record BeginWait : TransactionEffect;
}
