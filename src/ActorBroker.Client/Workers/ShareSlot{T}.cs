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
internal sealed class ShareSlot<T>(ShareFlow flow, IAsyncSerializer<T> serializer, Func<Props> worker, ShareWorkerOptions options)
    : UntypedActor, IWithTimers
{
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(Deliveries<T>.SilentSeconds);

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
                Finish(AcknowledgeType.Accept);
                break;
            case Adapted { Message: Rejected }:
                Finish(AcknowledgeType.Reject);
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
                (_worker, _thrown) = (null, null);
                if (_current is not null)
                    Fail(thrown ?? new InvalidOperationException("The worker stopped before it confirmed the record"));
                break;
            case BackedOff(var failed):
                flow.Answer(failed, AcknowledgeType.Release);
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
        (_current, _startedAt) = (range, Stopwatch.GetTimestamp());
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

    private void Finish(AcknowledgeType answer)
    {
        var range = End(error: null);
        flow.Answer(range, answer);
        ConsumerMetrics.Processed(range.Record!.Partition, flow.Group, _startedAt);
        Next();
    }

    private void Fail(Exception error)
    {
        var range = End(error);
        _log.Warning(
            "{0} at offset {1} is released in {2}, because delivery {3} failed: {4}",
            range.Record!.Partition, range.First, options.Backoff, range.DeliveryCount, error.Message);
        if (_worker is not null) Context.Stop(Context.Unwatch(_worker));
        (_worker, _thrown) = (null, null);
        Timers.StartSingleTimer(range, new BackedOff(range), options.Backoff);
    }

    private AcquiredRange End(Exception? error)
    {
        var range = _current!;
        if (error is null) _trace?.Stop();
        else if (_trace is not null) ProducerTraces.End(_trace, error);
        (_current, _trace) = (null, null);
        Timers.CancelAll();
        return range;
    }

    /// <param name="Range">The next record, or null if the member has no more records.</param>
    private sealed record Received(AcquiredRange? Range) : INoSerializationVerificationNeeded;

    private sealed record BackedOff(AcquiredRange Range) : INoSerializationVerificationNeeded;

    private enum Signal
    {
        Silent,
        TimedOut,
    }
}
