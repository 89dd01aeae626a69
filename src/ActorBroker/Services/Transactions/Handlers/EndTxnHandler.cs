using ActorBroker.Apis;
using ActorBroker.Core;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Core.Transactions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Transactions.Handlers;

/// <summary>The response comes when the decision is stored, not when all partitions have their markers.</summary>
internal sealed class EndTxnHandler(TransactionGateway transactions, ProducerIds ids) : ApiHandler<EndTxnRequest, EndTxnResponse>
{
    private const short FirstVersionWithEpochs = 5;

    protected override Rule Permissions => new Rule()
        .Request(Permission.WriteTransactionalId, request => request.TransactionalId, (_, need) => new(need.Error));

    protected override async ValueTask<EndTxnResponse> HandleAsync(EndTxnRequest request, RequestContext context)
    {
        if (!TransactionalIds.IsForClients(request.TransactionalId)) return new(ErrorCode.InvalidRequest);
        var version = context.Version;
        var producer = new ProducerIdentity(request.ProducerId, request.ProducerEpoch);
        var hasEpochs = version >= FirstVersionWithEpochs;
        long newId;
        try
        {
            newId = hasEpochs && producer.IsExhausted ? await ids.NextAsync().ConfigureAwait(false) : -1;
        }
        catch (TimeoutException)
        {
            return new(ErrorCode.CoordinatorNotAvailable); // Clients retry after this error.
        }
        var reply = await transactions.CallAsync(
            request.TransactionalId,
            ticket => new TransactionInput.End(ticket, producer, request.Committed, (short)(hasEpochs ? 2 : 0), newId),
            context.Closed).ConfigureAwait(false);
        return new(
            TransactionErrors.For(reply.Error, knowsFenced: version >= 2, knowsAbortable: version >= 4), reply.Producer.Id,
            reply.Producer.Epoch);
    }
}
