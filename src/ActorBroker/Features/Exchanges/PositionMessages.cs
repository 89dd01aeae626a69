using ActorBroker.Core;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Exchanges;

/// <summary>A message about the position of an exchange's forwarder or of a sink.</summary>
[MessageFamily]
internal partial interface IPositionMessage;

/// <summary>The requests of an <see cref="ExchangeForwarder"/> or a sink to the <see cref="CoordinatorCalls"/> of the broker that
/// coordinates its transactions or its group.</summary>
internal static class PositionMessages
{
    /// <summary>Each request gets one answer, and may be retried.</summary>
    public interface IRequest : IPositionMessage;

    /// <summary>Takes over the transactional id, which aborts the previous leader's transaction. The answer has the producer.</summary>
    [Message("init")]
    public sealed record InitProducer(string TransactionalId) : IRequest;

    /// <summary>Reads the group's committed offset. The answer has no position if the group has no offset for the partition.</summary>
    [Message("read")]
    public sealed record ReadPosition(string Group, TopicPartition Partition) : IRequest;

    /// <summary>Adds the group's new offset to the producer's transaction.</summary>
    [Message("add")]
    public sealed record AddPosition(
        string TransactionalId, ProducerIdentity Producer, string Group, TopicPartition Partition, Offset Position) : IRequest;

    /// <summary>Reads the group's committed offset with its metadata. Unless there is an error, the answer is
    /// <see cref="NotedPosition"/>.</summary>
    [Message("read-noted")]
    public sealed record ReadNotedPosition(string Group, TopicPartition Partition) : IRequest;

    [Message("noted")]
    public sealed record NotedPosition(Offset Position, string Note) : IPositionMessage;

    /// <summary>Adds the group's new offset with metadata to the producer's transaction.</summary>
    [Message("add-noted")]
    public sealed record AddNotedPosition(AddPosition Position, string Note) : IRequest;

    /// <summary>Commits or aborts the transaction. The answer has the producer of the next transaction.</summary>
    [Message("end")]
    public sealed record EndTransaction(string TransactionalId, ProducerIdentity Producer, bool Commits) : IRequest;

    [Message("answer")]
    public sealed record Answer(ErrorCode Error, ProducerIdentity Producer, Offset Position) : IPositionMessage;
}
