using ActorBroker.Core;
using ActorBroker.Protocol;

namespace ActorBroker.Replicas;

/// <summary>Asks the coordinator of a transaction whether a partition belongs to it (KIP-890).</summary>
internal interface ITransactionCheck
{
    /// <param name="adds">True if the coordinator must add the partition if it is missing.</param>
    /// <returns>The coordinator's result. The task fails if there is no response within the timeout.</returns>
    Task<ErrorCode> VerifyAsync(string transactionalId, ProducerIdentity producer, TopicPartition partition, bool adds, TimeSpan timeout);
}

/// <summary>The check of replicas that have no coordinator to ask.</summary>
internal sealed class NoTransactions : ITransactionCheck
{
    public static readonly NoTransactions Instance = new();

    public Task<ErrorCode> VerifyAsync(
        string transactionalId, ProducerIdentity producer, TopicPartition partition, bool adds, TimeSpan timeout) =>
        Task.FromResult(ErrorCode.CoordinatorNotAvailable);
}
