using ActorBroker.Coordinators;
using ActorBroker.Core;
using ActorBroker.Core.Transactions;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Transactions;

/// <summary>Sends requests to the coordinators of transactions on this broker, and refuses requests for other coordinators.</summary>
internal sealed class TransactionGateway(BrokerId self, MetadataCache metadata, LocalCoordinators coordinators, WorkPool? pool = null)
{
    /// <param name="closed">Is cancelled when the client's connection closes.</param>
    public Task<TransactionReply> CallAsync(string transactionalId, Func<Ticket, TransactionInput> input, CancellationToken closed)
    {
        closed.ThrowIfCancellationRequested(); // The client may have a new producer, which a late InitProducerId would fence.
        var call = new TransactionCall(transactionalId, input, pool);
        // The follow-ups are the journal, the replica of the coordinator's partition, and the coordinator for the journal's answer.
        using (CallerThread.Lend(followUps: 3)) Send(transactionalId, call);
        return call.Reply.WaitAsync(closed);
    }

    /// <param name="read">Runs in the coordinator. Its argument is null if the transactional id does not exist.</param>
    public Task<(ErrorCode Error, T? Value)> ReadAsync<T>(
        string transactionalId, Func<TransactionalProducer?, T> read, CancellationToken closed)
    {
        var query = new TransactionsQuery<T>(producers => read(producers.GetValueOrDefault(transactionalId)), pool);
        Send(transactionalId, query);
        return query.Answer.WaitAsync(closed);
    }

    /// <summary>Reads all transactional ids that this broker coordinates.</summary>
    /// <returns>The values, and an error if some ids are not loaded yet.</returns>
    public async Task<(ErrorCode Error, IEnumerable<T> Values)> ReadAllAsync<T>(
        Func<string, TransactionState, T> read, CancellationToken closed)
    {
        var queries = coordinators.SendToAll(
            () => new TransactionsQuery<List<T>>(
                all => [.. all.Where(each => each.Value.State is not null).Select(each => read(each.Key, each.Value.State!))], pool),
            self, metadata);
        var answers = await Task.WhenAll(queries.Select(query => query.Answer)).WaitAsync(closed).ConfigureAwait(false);
        var error = answers.All(each => each.Error is ErrorCode.None) ? ErrorCode.None : ErrorCode.CoordinatorLoadInProgress;
        return (error, answers.SelectMany(each => each.Value ?? []));
    }

    private void Send(string transactionalId, TransactionRequest request)
    {
        var error = coordinators.Find(transactionalId, self, metadata, out var coordinator);
        if (error == ErrorCode.None) coordinator.Tell(request, ActorRefs.NoSender);
        else request.Refuse(error);
    }
}

/// <summary>Makes the errors in the responses about transactions.</summary>
internal static class TransactionErrors
{
    public static TransactionTopicResult Of(string topic, IEnumerable<int> partitions, Func<TopicPartition, ErrorCode> errorOf) =>
        new(topic, [.. partitions.Select(partition => new TransactionPartitionResult(partition, errorOf(new(topic, partition))))]);

    /// <summary>Replaces an error that an older client does not know with an error that it knows.</summary>
    /// <param name="knowsFenced">ProducerFenced exists since Kafka 2.7.</param>
    /// <param name="knowsAbortable">TransactionAbortable exists since Kafka 3.8.</param>
    public static ErrorCode For(ErrorCode error, bool knowsFenced, bool knowsAbortable) => error switch
    {
        ErrorCode.ProducerFenced when !knowsFenced => ErrorCode.InvalidProducerEpoch,
        ErrorCode.TransactionAbortable when !knowsAbortable => ErrorCode.InvalidTxnState,
        _ => error,
    };
}
