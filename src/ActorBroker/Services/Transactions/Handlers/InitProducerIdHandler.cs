using ActorBroker.Apis;
using ActorBroker.Core;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Core.Transactions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Transactions.Handlers;

/// <summary>A transactional producer gets its id and epoch from its coordinator.</summary>
internal sealed class InitProducerIdHandler(ProducerIds ids, TransactionGateway transactions)
    : ApiHandler<InitProducerIdRequest, InitProducerIdResponse>
{
    private const short FirstVersionWithFenced = 4;

    protected override Rule Permissions => new Rule()
        .Request(Permission.WriteTransactionalId, request => request.TransactionalId, (_, need) => Failed(need.Error))
        // As in Kafka (KIP-679), a client that may write to some topic may also do so as an idempotent producer.
        .Request(Permission.IdempotentWrite, (_, need) => Failed(need.Error), (request, access) => request.TransactionalId is not null
            || access.Permissions.HasForAny(Permission.WriteTopic)
            || access.Permissions.Check(Permission.IdempotentWrite, AclMatching.ClusterName));

    protected override async ValueTask<InitProducerIdResponse> HandleAsync(InitProducerIdRequest request, RequestContext context)
    {
        if (request.TransactionalId is { } named && !TransactionalIds.IsForClients(named)) return Failed(ErrorCode.InvalidRequest);
        var version = context.Version;
        long newId;
        try
        {
            newId = await ids.NextAsync().ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return Failed(ErrorCode.CoordinatorLoadInProgress); // Clients retry after this error.
        }
        if (request.TransactionalId is not { } id) return new(ErrorCode.None, newId, ProducerEpoch: 0);
        ProducerIdentity? known = request.ProducerId >= 0 ? new(request.ProducerId, request.ProducerEpoch) : null;
        var reply = await transactions.CallAsync(
            id,
            ticket => new TransactionInput.Init(ticket, TimeSpan.FromMilliseconds(request.TransactionTimeoutMs), newId, known),
            context.Closed).ConfigureAwait(false);
        return new(
            TransactionErrors.For(reply.Error, knowsFenced: version >= FirstVersionWithFenced, knowsAbortable: false), reply.Producer.Id,
            reply.Producer.Epoch);
    }

    private static InitProducerIdResponse Failed(ErrorCode error) => new(error, ProducerIdentity.None.Id, ProducerIdentity.None.Epoch);
}
