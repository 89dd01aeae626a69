using System.Diagnostics;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Hosting;
using ActorBroker.Client.Producing;
using Akka.Actor;
using Akka.Delivery;
using Akka.Event;

namespace ActorBroker.Client.Workers;

/// <summary>Runs <see cref="KeyQueues"/>: reads a topic as a member of a group, and sends its records to workers, which are the children of
/// this actor.</summary>
internal sealed class TopicWorkers<T> : UntypedActor, IWithTimers
{
    /// <summary>The maximum number of records in the mailbox.</summary>
    private const int MaxReceived = 500;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>The time for which another member waits for a partition while gaps between finished records are closed.</summary>
    private static readonly TimeSpan MaxRelease = TimeSpan.FromSeconds(10);

    private readonly IWorkSource _source;
    private readonly IAsyncSerializer<T> _serializer;
    private readonly Func<RecordKey?, Props> _worker;
    private readonly WorkerOptions _options;
    private readonly FailureHandler _failureHandler;
    private readonly KeyQueues _queues;
    private readonly Deliveries<T> _deliveries;
    private readonly Dictionary<KeyQueue, IActorRef> _workers = [];
    private readonly Dictionary<IActorRef, KeyQueue> _queueOf = [];
    private readonly Dictionary<IActorRef, Exception> _failures = [];
    private readonly Dictionary<int, string> _partitionNames = [];
    private readonly HashSet<int> _revoked = [];
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _stopReading = new();
    private readonly CancellationTokenSource _stopped = new();
    private readonly SemaphoreSlim _room = new(MaxReceived);
    private bool _isStopping;
    private bool _isClosed;

    /// <param name="connect">Creates the source, which is disposed with the actor. The source reports partition changes to the given
    /// function.</param>
    /// <param name="serializer">The serializer of the values.</param>
    /// <param name="worker">Creates the worker of a key.</param>
    /// <param name="options">How the workers are used.</param>
    /// <param name="storeDeadLetter">Stores a record in the topic that it names.</param>
    /// <param name="reportStop">Gets the cause when the failure policy stops the workers.</param>
    public TopicWorkers(
        Func<Action<PartitionChange>, IWorkSource> connect, IAsyncSerializer<T> serializer, Func<RecordKey?, Props> worker,
        WorkerOptions options, Func<Record<byte[]>, Task<Stored>> storeDeadLetter, Action<Exception> reportStop)
    {
        _serializer = serializer;
        _worker = worker;
        _options = options;
        _queues = new(options);
        _deliveries = new(options);
        var self = Self;
        _source = connect(change => self.Tell(change));
        _failureHandler = new(options.FailurePolicy, _source.Group, SystemLogging.Wrap(_log), storeDeadLetter, reportStop);
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(Signal.Tick, Signal.Tick, Second);
        Context.System.EventStream.Subscribe(Self, typeof(UnhandledMessage));
        _ = ReadAsync(Self);
    }

    protected override void PostStop()
    {
        _stopReading.Cancel();
        _stopped.Cancel();
        if (!_isClosed) _ = _source.DisposeAsync().AsTask();
    }

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(error =>
    {
        _failures[Sender] = error is ActorInitializationException { InnerException: { } cause } ? cause : error;
        return Directive.Stop;
    });

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Received(var record):
                _room.Release();
                if (_revoked.Contains(record.Partition!.Value)) _source.Drop(record);
                else if (!_isStopping) _queues.Receive(record);
                break;
            case Adapted { About: Attempt attempt, Message: ConsumerController.Confirmed }:
                Finish(attempt);
                break;
            case Adapted { About: Attempt attempt, Message: Status.Failure failure }:
                if (KeyQueues.IsCurrent(attempt.Step)) EndTrace(attempt.Step.Queue!, failure.Cause);
                _queues.Fail(attempt.Step, failure.Cause);
                break;
            case Adapted { About: Attempt attempt, Message: Rejected }:
                _queues.Fail(attempt.Step, new RecordRejectedException());
                break;
            case Deserialized(var attempt, var record):
                if (KeyQueues.IsCurrent(attempt.Step)) Deliver(attempt, record);
                break;
            case UnhandledMessage ignored:
                _deliveries.FailIfIgnored(ignored, Self, _log);
                break;
            case Terminated { ActorRef: var worker }:
                _queueOf.Remove(worker, out var stopped);
                _failures.Remove(worker, out var cause);
                _workers.Remove(stopped!);
                _queues.WorkerStopped(stopped!, cause);
                break;
            case Retry retry:
                _queues.Retry(retry.Queue);
                break;
            case PartitionChange change:
                Change(change);
                break;
            case Signal.Tick:
                _queues.Tick();
                if (_queues.BusyFor(Deliveries<T>.SilentSeconds)?.Records.Peek() is { } silent)
                    _deliveries.ReportSilence(NameOf(silent), silent.Offset, _log);
                break;
            case StopGracefully stop:
                BeginStop(stop);
                break;
            case Signal.Close:
                CloseSource();
                return;
            case Closed:
                Context.Stop(Self);
                return;
            default:
                Unhandled(message);
                return;
        }
        while (_queues.TryTake(out var step)) CarryOut(step);
        if (_isStopping && _queues.IsEmpty) CloseSource();
    }

    private void CarryOut(in KeyStep step)
    {
        switch (step.Kind)
        {
            case StepKind.Process or StepKind.StoreDeadLetter or StepKind.Skip when !TryBegin(step.Queue!.Records.Peek()):
                _queues.Finish(step);
                break;
            case StepKind.Process:
                Process(step);
                break;
            case StepKind.ReportFailure:
                ReportFailure(step.Queue!);
                break;
            case StepKind.Skip:
                Finish(new(step, Stopwatch.GetTimestamp()));
                break;
            case StepKind.Stop:
                // If an earlier step has dropped the record, its failure was not reported, and the partition's next owner reads it.
                if (step.Queue!.Failure is not null) BeginStop(new(MaxRelease));
                break;
            case StepKind.StoreDeadLetter:
                StoreDeadLetter(step);
                break;
            case StepKind.BackOff:
                BackOff(step);
                break;
            case StepKind.StopWorker:
                if (_workers.TryGetValue(step.Queue!, out var worker)) Context.Stop(worker);
                else _queues.WorkerStopped(step.Queue!, null); // The worker could not be created.
                break;
            case StepKind.Pause:
                _source.Pause(step.Partition);
                break;
            case StepKind.Resume:
                _source.Resume(step.Partition);
                break;
            case StepKind.Block:
                _source.SetBlocked(step.Partition, isBlocked: true);
                // An earlier step of the same tick may have dropped the record. The next tick then unblocks the partition.
                if (step.Queue!.Records.TryPeek(out var failing))
                    _failureHandler.ReportBlocked(new(_source.Topic, step.Partition), failing);
                break;
            case StepKind.Unblock:
                _source.SetBlocked(step.Partition, isBlocked: false);
                _failureHandler.ReportUnblocked(new(_source.Topic, step.Partition));
                break;
        }
    }

    private void BeginStop(StopGracefully stop)
    {
        _isStopping = true;
        _stopReading.Cancel();
        _queues.Drop(null, areGapsKept: true, _source.Drop);
        Timers.StartSingleTimer(stop, Signal.Close, stop.Limit);
    }

    private void Change(PartitionChange change)
    {
        if (change.Kind == PartitionChangeKind.Assigned)
        {
            _revoked.Remove(change.Partition);
            Timers.Cancel(change.Partition);
            return;
        }
        _revoked.Add(change.Partition);
        _queues.Drop(change.Partition, areGapsKept: change.Kind == PartitionChangeKind.Revoking, _source.Drop);
        if (change.Kind == PartitionChangeKind.Revoking)
            Timers.StartSingleTimer(change.Partition, change with { Kind = PartitionChangeKind.Lost }, MaxRelease);
    }

    private bool TryBegin(Record<byte[]> record) => _revoked.Contains(record.Partition!.Value) || _source.Begin(record);

    /// <summary>Starts the trace of an attempt.</summary>
    /// <returns>A scope that restores the thread's activity after the send. The trace continues while the thread handles other
    /// records.</returns>
    private TraceScope Trace(KeyQueue queue)
    {
        EndTrace(queue, error: null);
        var scope = new TraceScope(Activity.Current);
        queue.Trace = _source.Trace(queue.Records.Peek());
        return scope;
    }

    private static void EndTrace(KeyQueue queue, Exception? error)
    {
        if (queue.Trace is not { } trace) return;
        if (error is null) trace.Stop();
        else ProducerTraces.End(trace, error);
        queue.Trace = null;
    }

    private void Process(in KeyStep step)
    {
        using var trace = Trace(step.Queue!);
        var attempt = new Attempt(step, Stopwatch.GetTimestamp());
        var reading = Serializers.ReadAsync(step.Queue!.Records.Peek(), _serializer, _stopped.Token);
        if (reading.IsCompletedSuccessfully) Deliver(attempt, reading.Result);
        else reading.AsTask().PipeTo(
            Self, success: record => new Deserialized(attempt, record), failure: error => new Adapted(attempt, new Status.Failure(error)));
    }

    private void Deliver(Attempt attempt, Record<T> record)
    {
        var queue = attempt.Step.Queue!;
        try
        {
            WorkerOf(queue).Tell(
                _deliveries.Of(record, NameOf(queue.Records.Peek()), MessageAdapter.ForAnswer(Context, attempt, _options.ConfirmTimeout)));
        }
        catch (Exception e) // The program's function for the worker has failed.
        {
            _queues.Fail(attempt.Step, e);
        }
    }

    private IActorRef WorkerOf(KeyQueue queue)
    {
        if (_workers.TryGetValue(queue, out var worker)) return worker;
        worker = Context.Watch(Context.ActorOf(_worker(queue.Key)));
        _queueOf[worker] = queue;
        return _workers[queue] = worker;
    }

    private void ReportFailure(KeyQueue queue)
    {
        if (queue.Failure is not { } failure) return; // An earlier step has dropped the record.
        EndTrace(queue, failure.Cause);
        _failureHandler.Report(queue.Records.Peek(), failure);
    }

    private void BackOff(in KeyStep step)
    {
        var queue = step.Queue!;
        if (queue.State != QueueState.BackingOff) return; // An earlier step has dropped the record.
        var partition = queue.Records.Peek().Partition!.Value;
        if (_isStopping || _revoked.Contains(partition)) _queues.Drop(partition, areGapsKept: true, _source.Drop);
        else Timers.StartSingleTimer(queue, new Retry(queue), step.Delay);
    }

    private void StoreDeadLetter(KeyStep step)
    {
        var queue = step.Queue!;
        using var trace = Trace(queue);
        var storing = _failureHandler.TryDeadLetterAsync(queue.Records.Peek(), queue.Failure!); // Only a failed record gets this step.
        storing.PipeTo(AnswersTo(step), Self, error => error is null ? ConsumerController.Confirmed.Instance : new Status.Failure(error));
    }

    private MessageAdapter AnswersTo(in KeyStep step) => new(Self, new Attempt(step, Stopwatch.GetTimestamp()));

    private void Finish(Attempt attempt)
    {
        if (_queues.Finish(attempt.Step) is not { } record) return;
        EndTrace(attempt.Step.Queue!, error: null);
        _source.Finish(record, attempt.StartedAt, hasFailed: attempt.Step.Kind != StepKind.Process);
    }

    /// <summary>Sends records to this actor, with at most <see cref="MaxReceived"/> in its mailbox.</summary>
    private async Task ReadAsync(IActorRef self)
    {
        var stop = _stopReading.Token;
        while (true)
        {
            try
            {
                await foreach (var record in _source.ReadAsync(stop))
                {
                    await _room.WaitAsync(stop);
                    self.Tell(new Received(record), self);
                }
            }
            catch (Exception e)
            {
                if (stop.IsCancellationRequested) return;
                _log.Error(e, "Failed to read records; retrying in 1 second");
                await Task.Delay(Second).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Commits what is finished and leaves the group.</summary>
    private void CloseSource()
    {
        if (_isClosed) return;
        _isClosed = true;
        _source.DisposeAsync().AsTask().PipeTo(Self, success: () => new Closed(), failure: _ => new Closed());
    }

    private string NameOf(Record<byte[]> record)
    {
        var partition = record.Partition!.Value;
        return _partitionNames.TryGetValue(partition, out var name) ? name : _partitionNames[partition] = $"{record.Topic}-{partition}";
    }

    private readonly struct TraceScope(Activity? before) : IDisposable
    {
        public void Dispose() => Activity.Current = before;
    }

    private sealed record Received(Record<byte[]> Record) : INoSerializationVerificationNeeded;

    private sealed record Attempt(KeyStep Step, long StartedAt);

    private sealed record Deserialized(Attempt Attempt, Record<T> Record) : INoSerializationVerificationNeeded;

    private sealed record Retry(KeyQueue Queue) : INoSerializationVerificationNeeded;

    private sealed record Closed : INoSerializationVerificationNeeded;

    private enum Signal
    {
        Tick,

        /// <summary>The limit of <see cref="StopGracefully"/> has elapsed.</summary>
        Close,
    }
}

internal readonly record struct PartitionChange(int Partition, PartitionChangeKind Kind) : INoSerializationVerificationNeeded;

internal enum PartitionChangeKind
{
    Assigned,

    /// <summary>Another member gets the partition when each received record is finished or dropped.</summary>
    Revoking,

    /// <summary>Another member may have the partition already.</summary>
    Lost,
}

/// <summary>Stops the actor when the workers have finished their present records and their offsets are committed.</summary>
/// <param name="Limit">The maximum time to wait for the workers.</param>
internal sealed record StopGracefully(TimeSpan Limit) : INoSerializationVerificationNeeded;
