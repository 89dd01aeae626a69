using System.Runtime.CompilerServices;
using ActorBroker.Appending;
using ActorBroker.Core.Groups;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;
using Akka.Persistence;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Coordinators;

/// <summary>The partition in which a <see cref="PersistentCoordinator"/> stores its events.</summary>
/// <param name="Timeout">How long a batch may wait for the replicas.</param>
internal sealed record JournalPartition(Leadership Leadership, LogAppender Appender, TimeSpan Timeout, ILogger Log, ReplayRules? Replay);

/// <summary>
/// The Akka.Persistence plugin used by all coordinators. An atomic write is one batch with acks=all, which the log rejects in any later
/// leader epoch. A <see cref="JournalReplay"/> recovers an actor. Compaction keeps the log short, so there are no snapshots.
/// </summary>
/// <remarks>It is not an <c>AsyncWriteJournal</c>, whose resequencer and circuit breaker would let one slow partition delay and fail all
/// others. An actor may have many writes in flight, and gets their results in the order of the log.</remarks>
internal sealed class CoordinatorJournal : ReceiveActor
{
    /// <summary>The plugin's section in reference.conf.</summary>
    public const string Id = "coordinator-journal";

    private readonly Dictionary<IActorRef, (JournalPartition Partition, StrongBox<int> Unanswered)> _actors = [];

    /// <summary>Counts the appends to each replica that have no answer yet, also those of actors that have stopped.</summary>
    private readonly ConditionalWeakTable<LocalReplica, StrongBox<int>> _unanswered = [];

    public CoordinatorJournal()
    {
        Receive<WriteMessages>(Write);
        Receive<JournalPartition>(of => _actors[Context.Watch(Sender)] = (of, _unanswered.GetOrCreateValue(of.Leadership.Log)));
        Receive<Terminated>(stopped => _actors.Remove(stopped.ActorRef));
        Receive<LoadSnapshot>(load => Sender.Tell(new LoadSnapshotResult(null, load.ToSequenceNr)));
        Receive<ReplayMessages>(replay =>
        {
            var (partition, unanswered) = _actors[replay.PersistentActor];
            if (partition.Replay is null) replay.PersistentActor.Tell(new RecoverySuccess(0));
            else Context.ActorOf(JournalReplay.Props(replay, partition, unanswered));
        });
    }

    /// <summary>The only type of event that coordinators persist: a batch of Kafka's records, which the log stores atomically.</summary>
    /// <param name="Transaction">The records take effect only if this transaction commits. With null, they do so at once.</param>
    /// <param name="Then">The callback that the actor calls with the result.</param>
    public sealed record Batch(byte[] Bytes, OffsetTransaction? Transaction, Action<ErrorCode> Then);

    private void Write(WriteMessages write)
    {
        write.PersistentActor.Tell(WriteMessagesSuccessful.Instance); // The actor may send its next write. Each event has its own result.
        var ((leadership, appender, timeout, _, _), unanswered) = _actors[write.PersistentActor];
        foreach (var atomic in write.Messages)
        {
            var persistent = ((IReadOnlyList<IPersistentRepresentation>)atomic.Payload)[0];
            var (bytes, transaction, _) = (Batch)persistent.Payload;
            Interlocked.Increment(ref unanswered.Value);
            appender.Append(
                new Append(write, persistent, unanswered)
                {
                    Batch = bytes,
                    KnownEpoch = leadership.Epoch,
                    Acks = -1,
                    Timeout = timeout,
                    TransactionalId = transaction?.TransactionalId,
                    AddsPartition = transaction is { AddsPartition: true },
                },
                leadership.Log);
        }
    }

    private sealed class Append(WriteMessages write, IPersistentRepresentation persistent, StrongBox<int> unanswered)
        : AppendRequest(AppendOrigin.Coordinator)
    {
        /// <summary>A failure stops the actor: the log may have the batch, or another coordinator may have changed the state. After a
        /// rejection the actor continues. A storage error is a rejection, because a log that may have the batch goes offline.</summary>
        protected override void Answered()
        {
            Interlocked.Decrement(ref unanswered.Value);
            write.PersistentActor.Tell(
                Error switch
                {
                    ErrorCode.None => new WriteMessageSuccess(persistent, write.ActorInstanceId),
                    ErrorCode.RequestTimedOut or ErrorCode.NotEnoughReplicasAfterAppend or ErrorCode.NotLeaderOrFollower
                        or ErrorCode.FencedLeaderEpoch or ErrorCode.UnknownLeaderEpoch =>
                        new WriteMessageFailure(persistent, new JournalException(Error), write.ActorInstanceId),
                    _ => new WriteMessageRejected(persistent, new JournalException(Error), write.ActorInstanceId),
                },
                ActorRefs.NoSender);
        }
    }
}

/// <summary>The partition's replica has answered a write or a read with an error.</summary>
internal sealed class JournalException(ErrorCode error) : Exception($"The replica returned {error}.")
{
    public ErrorCode Error => error;
}
