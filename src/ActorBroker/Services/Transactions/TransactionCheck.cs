using ActorBroker.Core;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;

namespace ActorBroker.Transactions;

/// <summary>Passes the checks of replicas to the coordinators of transactions.</summary>
internal sealed class TransactionCheck : ITransactionCheck
{
    /// <summary>The <see cref="TransactionCoordinators"/> actor, which also finds the coordinators on other brokers. It is set before the
    /// first replica starts.</summary>
    public IActorRef Coordinators { get; set; } = ActorRefs.Nobody;

    public async Task<ErrorCode> VerifyAsync(
        string transactionalId, ProducerIdentity producer, TopicPartition partition, bool adds, TimeSpan timeout)
    {
        var question = new TransactionMessages.VerifyPartition(transactionalId, producer, partition, adds);
        var answer = await Coordinators.Ask<TransactionMessages.PartitionVerified>(question, timeout).ConfigureAwait(false);
        return answer.Error;
    }
}
