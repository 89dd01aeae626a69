using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Transactions;

/// <summary>The state of a transactional id as <c>__transaction_state</c> has it (KIP-98, KIP-890).</summary>
/// <param name="Producer">The present producer id and epoch. During a commit or an abort, they are those of the markers.</param>
/// <param name="Timeout">The time for which a transaction may be open (the producer's <c>transaction.timeout.ms</c>).</param>
/// <param name="Partitions">The partitions of the open transaction. The set is empty when the transaction has ended.</param>
/// <param name="UpdatedAt">When the producer last changed the state.</param>
/// <param name="StartedAt">When the last transaction began.</param>
[KafkaStructure(Flexible = "1+")]
internal sealed partial record TransactionState(
    ProducerIdentity Producer,
    [Codec(typeof(KafkaTimes))] TimeSpan Timeout,
    TransactionStatus Status,
    [Codec(typeof(TransactionCodec))] ImmutableHashSet<TopicPartition> Partitions,
    [Codec(typeof(KafkaTimes))] DateTimeOffset UpdatedAt,
    [Codec(typeof(KafkaTimes))] DateTimeOffset? StartedAt = null)
{
    /// <summary>The id before the present id, which had no epochs left, or -1 if there is none.</summary>
    [Tag(0)] public long PreviousProducerId { get; init; } = -1;

    /// <summary>The id after the end of the transaction if the present id has no epochs left, or -1 if the id stays.</summary>
    [Tag(1)] public long NextProducerId { get; init; } = -1;

    /// <summary>The <c>transaction.version</c> of the client's last request that changed the transaction.</summary>
    [Tag(2)] public short ClientVersion { get; init; }

    /// <summary>The previous epoch, with which the same producer may ask again, or -1 if another producer has taken over.</summary>
    /// <remarks>Kafka ignores this tag, so its coordinator would fence a producer that repeats InitProducerId.</remarks>
    [Tag(1000)] public short LastEpoch { get; init; } = -1;

    /// <summary>True if the transaction is decided, and its partitions are getting their markers.</summary>
    public bool IsEnding => Status is TransactionStatus.PrepareCommit or TransactionStatus.PrepareAbort;

    internal TransactionState AfterRead(short _) =>
        Enum.IsDefined(Status) ? this : throw new WireException($"A transaction can't be stored in state {Status}.");
}

/// <summary>States by Kafka's names and numbers.</summary>
internal enum TransactionStatus : byte
{
    /// <summary>The producer has begun no transaction yet.</summary>
    Empty = 0,
    Ongoing = 1,
    PrepareCommit = 2,
    PrepareAbort = 3,
    CompleteCommit = 4,
    CompleteAbort = 5,
}
