using ActorBroker.Coordinators;
using ActorBroker.Core;
using ActorBroker.Core.Transactions;
using ActorBroker.Protocol;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Transactions;

/// <summary>A client's request to a coordinator, which completes its task.</summary>
internal abstract class TransactionRequest : ICoordinatorRequest
{
    /// <summary>Answers with an error, because the coordinator is loading its partition, or another broker leads the partition.</summary>
    public abstract void Refuse(ErrorCode error);

    void ICoordinatorRequest.Refuse(ErrorCode error, IActorRef sender) => Refuse(error);
}

/// <summary>A request that may change the state of one transactional id.</summary>
internal sealed class TransactionCall(string transactionalId, Func<Ticket, TransactionInput> input, WorkPool? pool = null)
    : TransactionRequest
{
    private readonly Promise<TransactionReply> _reply = new(pool);

    public string TransactionalId => transactionalId;

    public Task<TransactionReply> Reply => _reply.Task;

    public TransactionInput InputFor(Ticket ticket) => input(ticket);

    public void Complete(TransactionReply reply) => _reply.Set(reply);

    public override void Refuse(ErrorCode error) => Complete(new(error, ProducerIdentity.None));
}

/// <summary>A request that reads the states of all transactional ids.</summary>
internal abstract class TransactionsQuery : TransactionRequest
{
    /// <param name="producers">The producers by transactional id. They belong to the coordinator, so the query must not keep them.</param>
    public abstract void Read(IReadOnlyDictionary<string, TransactionalProducer> producers);
}

/// <inheritdoc cref="TransactionsQuery"/>
internal sealed class TransactionsQuery<T>(Func<IReadOnlyDictionary<string, TransactionalProducer>, T> read, WorkPool? pool = null)
    : TransactionsQuery
{
    private readonly Promise<(ErrorCode, T?)> _answer = new(pool);

    public Task<(ErrorCode Error, T? Value)> Answer => _answer.Task;

    public override void Read(IReadOnlyDictionary<string, TransactionalProducer> producers) =>
        _answer.Set((ErrorCode.None, read(producers)));

    public override void Refuse(ErrorCode error) => _answer.Set((error, default));
}
