using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Replicas;

/// <summary>Before the first batch of a transaction is appended, asks the transaction's coordinator whether the partition belongs to it
/// (KIP-890). A batch that arrives after the end of its transaction would otherwise begin another transaction, which never ends. Each
/// <see cref="LeaderAppends"/> has one verifier.</summary>
internal sealed class TransactionVerifier(ReplicaEnvironment environment, ReplicaDisk disk, IActorRef replica)
{
    /// <summary>After this time the batches are refused, and clients retry them.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>The batches that wait for the coordinator, by producer id and in the order of their arrival.</summary>
    private readonly Dictionary<long, Queue<AppendRequest>> _waiting = [];

    /// <summary>The coordinator's answer, as a message to the replica's actor.</summary>
    /// <param name="Waiting">Identifies the request that is answered.</param>
    public sealed record Verified(Queue<AppendRequest> Waiting, long ProducerId, short Epoch, ErrorCode Error);

    /// <returns>Whether the batch waits until <see cref="Take"/>.</returns>
    public bool Delays(AppendRequest request)
    {
        var id = request.Header.ProducerId;
        var epoch = request.Header.ProducerEpoch;
        if (_waiting.TryGetValue(id, out var waiting))
        {
            waiting.Enqueue(request);
            return true;
        }
        var log = disk.PartitionLog!;
        if (log.Producers.IsInTransaction(id, epoch)) return false;
        waiting = new([request]);
        _waiting.Add(id, waiting);
        var verifying = environment.Transactions.VerifyAsync(
            request.TransactionalId!, new(id, epoch), log.Partition, request.AddsPartition, Timeout);
        verifying.PipeTo(
            replica,
            success: error => new Verified(waiting, id, epoch, ErrorOf(error)),
            failure: _ => new Verified(waiting, id, epoch, ErrorCode.NotEnoughReplicas));
        return true;
    }

    /// <returns>The batches, or none if they have been refused or taken meanwhile.</returns>
    public IReadOnlyCollection<AppendRequest> Take(Verified verified)
    {
        if (!_waiting.TryGetValue(verified.ProducerId, out var waiting) || waiting != verified.Waiting) return [];
        _waiting.Remove(verified.ProducerId);
        return waiting;
    }

    /// <summary>Removes the waiting batches when the producer's transaction has ended. The coordinator may have confirmed them before, so
    /// its answer does not count.</summary>
    /// <returns>The batches that must be verified again. Batches that add their partition keep waiting, because their epoch identifies the
    /// transaction (KIP-890).</returns>
    public IReadOnlyCollection<AppendRequest> TakeAtMarker(long producerId)
    {
        if (!_waiting.TryGetValue(producerId, out var waiting) || waiting.Peek().AddsPartition) return [];
        _waiting.Remove(producerId);
        return waiting;
    }

    public List<AppendRequest> TakeAll()
    {
        List<AppendRequest> all = [.. _waiting.Values.SelectMany(static waiting => waiting)];
        _waiting.Clear();
        return all;
    }

    /// <summary>Producers do not expect a coordinator's errors from a partition. After NotEnoughReplicas, they send the batch
    /// again.</summary>
    private static ErrorCode ErrorOf(ErrorCode error) => error switch
    {
        ErrorCode.CoordinatorLoadInProgress or ErrorCode.CoordinatorNotAvailable or ErrorCode.NotCoordinator
            or ErrorCode.ConcurrentTransactions => ErrorCode.NotEnoughReplicas,
        ErrorCode.ProducerFenced => ErrorCode.InvalidProducerEpoch,
        _ => error,
    };
}
