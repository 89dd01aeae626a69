using ActorBroker.Core;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Transactions;
using ActorBroker.Protocol;
using ActorBroker.Transactions;
using Akka.Actor;
using static ActorBroker.Exchanges.ForwarderMessages;

namespace ActorBroker.Exchanges;

/// <summary><c>/user/broker/coordinator-calls</c>: passes the <see cref="ForwarderMessages"/> of exchanges on any broker to this broker's
/// transaction coordinators, as the Kafka handlers do for a transactional producer.</summary>
internal sealed class CoordinatorCalls : ReceiveActor
{
    /// <summary>Each transaction has its own producer epoch (KIP-890), so a late batch can't enter the next transaction.</summary>
    private const short TransactionVersion = 2;

    private readonly CoordinatorGateways _to;

    public static Props Props(CoordinatorGateways gateways) => Akka.Actor.Props.Create(() => new CoordinatorCalls(gateways));

    public CoordinatorCalls(CoordinatorGateways gateways)
    {
        _to = gateways;
        Receive<InitProducer>(init => Respond(InitAsync(init.TransactionalId)));
        Receive<EndTransaction>(end => Respond(EndAsync(end)));
    }

    /// <summary>The only expected failure is a controller that does not allocate producer ids in time.</summary>
    private void Respond(Task<TransactionReply> call) => call.PipeTo(
        Sender, Self, success: static reply => new Response(reply.Error, reply.Producer),
        failure: static _ => new Response(ErrorCode.CoordinatorNotAvailable, ProducerIdentity.None));

    private async Task<TransactionReply> InitAsync(string id)
    {
        await _to.InternalTopics.EnsureAsync(TopicImage.TransactionState).ConfigureAwait(false);
        var newId = await _to.ProducerIds.NextAsync().ConfigureAwait(false);
        return await _to.Transactions.CallAsync(id, ticket => new TransactionInput.Init(ticket, _to.Timeout, newId, Known: null), default)
            .ConfigureAwait(false);
    }

    private async Task<TransactionReply> EndAsync(EndTransaction end)
    {
        var newId = end.Producer.IsExhausted ? await _to.ProducerIds.NextAsync().ConfigureAwait(false) : -1;
        return await _to.Transactions.CallAsync(
            end.TransactionalId, ticket => new TransactionInput.End(ticket, end.Producer, end.Commits, TransactionVersion, newId), default)
            .ConfigureAwait(false);
    }
}
