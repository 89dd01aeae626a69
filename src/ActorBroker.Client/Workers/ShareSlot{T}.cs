using System.Diagnostics;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Client.Shares;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;
using Akka.Delivery;
using Akka.Event;

namespace ActorBroker.Client.Workers;

/// <summary>Gives the records of a share group to one worker, its child, one after the other. A new worker follows each failure.</summary>
internal sealed class ShareSlot<T>(
    ShareFlow flow, IAsyncSerializer<T> serializer, Func<Props> worker, ShareWorkerOptions options, FailureHandler failures)
    : UntypedActor, IWithTimers
{
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(Deliveries<T>.SilentSeconds);

    /// <summary>When the failure policy stops the member, the other workers have this time to finish their records.</summary>
    private static readonly TimeSpan MaxStop = TimeSpan.FromSeconds(10);

    private readonly Deliveries<T> _deliveries = new(options);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _stopping = new();
    private IActorRef? _worker;
    private Exception? _thrown;
    private Activity? _trace;
    private long _startedAt;

    /// <summary>The record that is being deserialized, or that the worker has. Messages about other records are late.</summary>
    private AcquiredRange? _current;

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart() => Next();

    protected override void PostStop() => _stopping.Cancel();

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(error =>
    {
        if (Sender.Equals(_worker)) _thrown = error is ActorInitializationException { InnerException: { } cause } ? cause : error;
        return Directive.Stop;
    });

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Received(var range):
                if (range is not null) Begin(range);
                break;
            case Adapted { About: var about } when about != _current:
                break;
            case Adapted { Message: Record<T> record }:
                Deliver(record);
                break;
            case Adapted { Message: ConsumerController.Confirmed }:
                Finish();
                break;
            case Adapted { Message: Rejected }:
                Fail(new RecordRejectedException());
                break;
            case Adapted { Message: Status.Failure failure }:
                Fail(failure.Cause);
                break;
            case Signal.Silent:
                _deliveries.ReportSilence($"{_current!.Record!.Partition}", _current.First.Value, _log);
                break;
            case Signal.TimedOut:
                Fail(options.Timeout());
                break;
            case Terminated:
                var thrown = _thrown;
                _worker = null;
                _thrown = null;
                if (_current is not null)
                    Fail(thrown ?? new InvalidOperationException("The worker stopped before it confirmed the record"));
                break;
            case DeadLetterResult(var failed, var error):
                if (error is null) flow.Answer(failed, AcknowledgeType.Accept);
                else RetryLater(failed);
                Next();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Next() => flow.ReadAsync(_stopping.Token).AsTask()
        .PipeTo(Self, success: range => new Received(range), failure: _ => new Received(null));

    private void Begin(AcquiredRange range)
    {
        if (range.Failure is { Action: FailureAction.DeadLetter } failure)
        {
            StoreDeadLetter(range, failure);
            return;
        }
        _current = range;
        _startedAt = Stopwatch.GetTimestamp();
        Timers.StartSingleTimer(Signal.Silent, Signal.Silent, Silence);
        Timers.StartSingleTimer(Signal.TimedOut, Signal.TimedOut, options.ConfirmTimeout);
        Serializers.ReadAsync(range.Record!.ToRecord(), serializer, _stopping.Token).AsTask().PipeTo(new MessageAdapter(Self, range));
    }

    private void Deliver(Record<T> record)
    {
        var before = Activity.Current;
        try
        {
            _trace = ConsumerTraces.Start(record, flow.Group);
            _worker ??= Context.Watch(Context.ActorOf(worker()));
            var confirmTo = MessageAdapter.ForAnswer(Context, _current!, options.ConfirmTimeout);
            _worker.Tell(_deliveries.Of(record, $"{_current!.Record!.Partition}", confirmTo));
        }
        catch (Exception e) // The program's function for the worker has failed.
        {
            Fail(e);
        }
        Activity.Current = before; // The trace goes on, but this thread then works for other records.
    }

    private void Finish()
    {
        var range = End(error: null);
        flow.Answer(range, AcknowledgeType.Accept);
        ConsumerMetrics.Processed(range.Record!.Partition, flow.Group, _startedAt);
        Next();
    }

    private void Fail(Exception error)
    {
        var range = End(error);
        if (_worker is not null) Context.Stop(Context.Unwatch(_worker));
        _worker = null;
        _thrown = null;
        var failure = RecordFailure.After(range.Failure, error, options.FailurePolicy);
        range.Failure = failure;
        failures.Report(range.Record!.ToRecord(), failure);
        switch (failure.Action)
        {
            case FailureAction.Retry:
                RetryLater(range);
                Next();
                break;
            case FailureAction.DeadLetter:
                StoreDeadLetter(range, failure);
                break;
            case FailureAction.Skip:
                flow.Answer(range, AcknowledgeType.Reject);
                Next();
                break;
            case FailureAction.Stop:
                // The flow closes before the release, so that it does not acquire the record again.
                flow.Close(MaxStop);
                flow.Answer(range, AcknowledgeType.Release);
                break;
        }
    }

    private void RetryLater(AcquiredRange range) =>
        flow.Retry(range, options.FailurePolicy.BackoffAfter(range.Failure!.Attempts)); // Only a failed record is retried.

    private void StoreDeadLetter(AcquiredRange range, RecordFailure failure) => failures
        .TryDeadLetterAsync(range.Record!.ToRecord(), failure)
        .PipeTo(Self, success: error => new DeadLetterResult(range, error));

    private AcquiredRange End(Exception? error)
    {
        var range = _current!;
        if (error is null) _trace?.Stop();
        else if (_trace is not null) ProducerTraces.End(_trace, error);
        _current = null;
        _trace = null;
        Timers.CancelAll();
        return range;
    }

    /// <param name="Range">The next record, or null if the member has no more records.</param>
    private sealed record Received(AcquiredRange? Range) : INoSerializationVerificationNeeded;

    /// <param name="Error">The reason why the dead-letter topic has not stored the record, or null if it has.</param>
    private sealed record DeadLetterResult(AcquiredRange Range, Exception? Error) : INoSerializationVerificationNeeded;

    private enum Signal
    {
        Silent,
        TimedOut,
    }
}
