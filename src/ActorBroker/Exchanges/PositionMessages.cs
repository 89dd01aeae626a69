using ActorBroker.Core.Transactions;
using ActorBroker.Protocol;

namespace ActorBroker.Exchanges;

/// <summary>The requests of an <see cref="ExchangeForwarder"/> to the <see cref="CoordinatorCalls"/> of the broker that coordinates its
/// transactions or its group. <see cref="PositionSerializer"/> writes them.</summary>
internal static class PositionMessages
{
    /// <summary>Each request gets one <see cref="Answer"/>, and may be repeated.</summary>
    public interface IRequest;

    /// <summary>Takes over the transactional id, which aborts the last leader's transaction. The answer has the producer.</summary>
    public sealed record InitProducer(string TransactionalId) : IRequest;

    /// <summary>The answer has the group's committed offset; none: the group has no offset there.</summary>
    public sealed record ReadPosition(string Group, TopicPartition Partition) : IRequest;

    /// <summary>Adds the group's new offset to the producer's transaction.</summary>
    public sealed record AddPosition(
        string TransactionalId, ProducerIdentity Producer, string Group, TopicPartition Partition, Offset Position) : IRequest;

    /// <summary>The answer has the producer of the next transaction.</summary>
    public sealed record EndTransaction(string TransactionalId, ProducerIdentity Producer, bool Commits) : IRequest;

    public sealed record Answer(ErrorCode Error, ProducerIdentity Producer, Offset Position);
}
