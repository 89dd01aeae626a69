using ActorBroker.Core;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Exchanges;

/// <summary>A message about the transactions of an <see cref="ExchangeForwarder"/>.</summary>
[MessageFamily]
internal partial interface IForwarderMessage;

/// <summary>The requests of a forwarder to the <see cref="CoordinatorCalls"/> of the broker that coordinates its transactions. Each gets
/// one <see cref="Response"/>, and may be retried.</summary>
internal static class ForwarderMessages
{
    /// <summary>Takes over the transactional id, which aborts the previous leader's transaction.</summary>
    [Message("init")]
    public sealed record InitProducer(string TransactionalId) : IForwarderMessage;

    [Message("end")]
    public sealed record EndTransaction(string TransactionalId, ProducerIdentity Producer, bool Commits) : IForwarderMessage;

    /// <param name="Producer">The producer of the next transaction.</param>
    [Message("response")]
    public sealed record Response(ErrorCode Error, ProducerIdentity Producer) : IForwarderMessage;
}
