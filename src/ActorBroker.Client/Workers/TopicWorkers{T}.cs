using System.Diagnostics;
using ActorBroker.Client.Consuming;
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
    private readonly Func<Record<byte[]>, Task<Stored>> _storeDeadLetter;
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

    /// <summary>The time before which no further failure to store a dead letter is logged.</summary>
    private TimeSpan _logsWaitingLetterAt = TimeSpan.MinValue;
    private bool _isStopping;
    private bool _isClosed;

    /// <param name="connect">Creates the source, which is disposed with the actor. The source reports partition changes to the given
    /// function.</param>
    /// <param name="serializer">The serializer of the values.</param>
    /// <param name="worker">Creates the worker of a key.</param>
    /// <param name="options">How the workers are used.</param>
    /// <param name="storeDeadLetter">Stores a record in the topic that it names.</param>
    public TopicWorkers(
        Func<Action<PartitionChange>, IWorkSource> connect, IAsyncSerializer<T> serializer, Func<RecordKey?, Props> worker,
        WorkerOptions options, Func<Record<byte[]>, Task<Stored>> storeDeadLetter)
    {
        (_serializer, _worker, _options, _storeDeadLetter) = (serializer, worker, options, storeDeadLetter);
        (_queues, _deliveries) = (new(options), new(options));
        var self = Self;
        _source = connect(change => self.Tell(change));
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
                _queues.Fail(attempt.Step, failure.Cause);
                break;
            case Adapted { About: Attempt attempt, Message: Rejected }:
                _queues.Fail(attempt.Step, new InvalidOperationException("The worker has rejected the record"));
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
                _isStopping = true;
                _stopReading.Cancel();
                _queues.Drop(null, areGapsKept: true, _source.Drop);
                Timers.StartSingleTimer(stop, Signal.Close, stop.Limit);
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
            case StepKind.Process or StepKind.StoreDeadLetter when !TryBegin(step.Queue!.Records.Peek()):
                _queues.Finish(step);
                break;
            case StepKind.Process:
                Process(step);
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
        }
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
    private TraceScope Trace(KeyQueue queue, Exception? lastFailure)
    {
        EndTrace(queue, lastFailure);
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
        using var trace = Trace(step.Queue!, lastFailure: null);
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

    private void BackOff(in KeyStep step)
    {
        var queue = step.Queue!;
        EndTrace(queue, step.Cause);
        var record = queue.Records.Peek();
        if (_isStopping || _revoked.Contains(record.Partition!.Value))
        {
            _queues.Drop(record.Partition, areGapsKept: true, _source.Drop);
            return;
        }
        if (_queues.IsDeadLetter(queue)) ReportWaitingLetter(record, step.Cause!);
        else
            _log.Warning(
                "{0} at offset {1}, key {2}: the next attempt follows in {3}, because attempt {4} failed: {5}",
                NameOf(record), record.Offset, queue.Key, step.Delay, queue.Failures, step.Cause!.Message);
        Timers.StartSingleTimer(queue, new Retry(queue), step.Delay);
    }

    /// <summary>All keys fail alike while the dead-letter topic is unavailable, so the log gets one line a minute.</summary>
    private void ReportWaitingLetter(Record<byte[]> record, Exception cause)
    {
        ConsumerMetrics.DeadLetterFailed(Consumer<byte[]>.PartitionOf(record), _source.Group);
        var now = Context.System.Scheduler.MonotonicClock;
        if (now < _logsWaitingLetterAt) return;
        _logsWaitingLetterAt = now + TimeSpan.FromMinutes(1);
        _log.Warning(
            "The dead letter of {0} at offset {1} can't be stored in topic '{2}', so its key waits and the worker retries: {3}",
            NameOf(record), record.Offset, _options.DeadLetterTopic, cause.Message);
    }

    private void StoreDeadLetter(KeyStep step)
    {
        var queue = step.Queue!;
        using var trace = Trace(queue, queue.LastFailure);
        var record = DeadLetterHeaders.LetterOf(
            queue.Records.Peek(), _options.DeadLetterTopic!, _source.Group, queue.Failures, queue.LastFailure!);
        _storeDeadLetter(record).PipeTo(AnswersTo(step), Self, success: _ => ConsumerController.Confirmed.Instance);
    }

    private MessageAdapter AnswersTo(in KeyStep step) => new(Self, new Attempt(step, Stopwatch.GetTimestamp()));

    private void Finish(Attempt attempt)
    {
        if (_queues.Finish(attempt.Step) is not { } record) return;
        EndTrace(attempt.Step.Queue!, error: null);
        var isDeadLetter = attempt.Step.Kind == StepKind.StoreDeadLetter;
        _source.Finish(record, attempt.StartedAt, isDeadLetter);
        if (isDeadLetter)
            _log.Error(
                "{0} at offset {1} is in the topic {2} now, because no attempt succeeded", NameOf(record), record.Offset,
                _options.DeadLetterTopic);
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
                _log.Error(e, "The records could not be read. The next attempt follows in a second");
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
