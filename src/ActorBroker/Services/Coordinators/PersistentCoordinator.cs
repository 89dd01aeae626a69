using ActorBroker.Core.Groups;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using Akka.Actor;
using Akka.Persistence;

namespace ActorBroker.Coordinators;

/// <summary>A request whose sender waits for an answer, even if the coordinator is recovering or has stopped.</summary>
internal interface ICoordinatorRequest : IAwaitedRequest
{
    void Refuse(ErrorCode error, IActorRef sender);

    void IAwaitedRequest.RefuseUndelivered(ErrorCode error, IActorRef sender) => Refuse(ErrorCode.NotCoordinator, sender);
}

/// <summary>A persistent actor on the <see cref="CoordinatorJournal"/>, for one leader epoch. Its state changes when the log has committed
/// the change. If the log rejects the change, the actor continues. If the outcome is unknown, the actor stops, and its successor recovers
/// from the log.</summary>
internal abstract class PersistentCoordinator : UntypedPersistentActor, IWithTimers
{
    /// <summary>How long a request waits for the recovery. Most recoveries take milliseconds, while librdkafka waits for up to three
    /// seconds before it retries a refused JoinGroup.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);

    private readonly JournalPartition _partition;
    private ICancelable? _wait;

    protected PersistentCoordinator(JournalPartition partition)
    {
        _partition = partition;
        JournalPluginId = CoordinatorJournal.Id;
        SnapshotPluginId = CoordinatorJournal.Id;
    }

    private sealed record WaitIsOver;

    private sealed record SendWrites;

    public override string PersistenceId => Leadership.Log.Partition.ToString();

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected Leadership Leadership => _partition.Leadership;

    /// <summary>On this dispatcher, a request becomes a dead letter and is refused even if it arrives just when the actor stops.</summary>
    protected static Props Dispatched(Props props) =>
        props.WithDispatcher(ReplicaDispatchers.Partition).WithMailbox($"{CoordinatorJournal.Id}.stash-mailbox");

    protected override void PreStart() => Journal.Tell(_partition);

    /// <summary>Applies the events of the log in their order, and finally receives <see cref="RecoveryCompleted"/>.</summary>
    protected abstract void Recover(object message);

    protected sealed override void OnRecover(object message)
    {
        foreach (var each in message as List<object> ?? [message]) Recover(each);
        if (message is List<object>) Sender.Tell(JournalReplay.ReadNext.Instance);
    }

    /// <summary>Appends the records as one batch. Later commands don't wait for it.</summary>
    /// <param name="then">Is called in the actor when the log has committed or rejected the batch. It is never called if the outcome is
    /// unknown.</param>
    protected void Persist(RecordBatchBuilder records, Action<ErrorCode> then, OffsetTransaction? transaction = null) =>
        // The handler is the same for all events, so their results may come in another order than the calls.
        PersistAsync(new CoordinatorJournal.Batch(records.Build(), transaction, then), static batch => batch.Then(ErrorCode.None));

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        // Akka sends the writes of a command at once, but those of this method only with the next message.
        Self.Tell(new SendWrites());
        ((CoordinatorJournal.Batch)@event).Then(((JournalException)cause).Error);
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        if (cause is JournalException { Error: (ErrorCode.RequestTimedOut or ErrorCode.NotEnoughReplicasAfterAppend) and var error })
            Coordinators.Log.UnknownOutcome(_partition.Log, Leadership.Log.Partition, error);
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        // The replay has logged its own failures, which have no event.
        if (message is not null) Coordinators.Log.LoadFailed(_partition.Log, reason, Leadership.Log.Partition);
    }

    protected override void OnReplaySuccess()
    {
        _wait?.Cancel();
        Stash.UnstashAll();
    }

    /// <summary>Limits how long requests wait, because Akka would stash them for the whole recovery. Inputs of groups keep their order in
    /// the stash.</summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        if (!IsRecovering) return base.AroundReceive(receive, message);
        switch (message)
        {
            case ICoordinatorRequest or GroupInput:
                // Akka would stash the message of one of the actor's own timers.
                _wait ??= Context.System.Scheduler.ScheduleTellOnceCancelable(LongestWait, Self, new WaitIsOver(), Self);
                Stash.Stash();
                break;
            case WaitIsOver:
                var waiting = Stash.ClearStash().ToList();
                foreach (var each in waiting)
                    (each.Message as ICoordinatorRequest)?.Refuse(ErrorCode.CoordinatorLoadInProgress, each.Sender);
                Stash.Prepend(waiting.Where(each => each.Message is not ICoordinatorRequest));
                _wait = null;
                break;
            case RecoveryTick: break; // Akka's timeout would end a recovery that only waits for the followers, or for a test's clock.
            // The broker's other messages are dropped: their senders repeat them, or the recovery finds the same facts in the metadata.
            default: return message.GetType().Assembly == typeof(PersistentCoordinator).Assembly || base.AroundReceive(receive, message);
        }
        return true;
    }
}
