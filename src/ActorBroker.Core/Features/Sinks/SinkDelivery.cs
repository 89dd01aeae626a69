using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using static ActorBroker.Core.Sinks.SinkEffect;

namespace ActorBroker.Core.Sinks;

/// <summary>
/// The state machine that delivers one partition's records to a sink's destination during one leader epoch. After each input, the caller
/// calls <see cref="Stored"/>, runs the <see cref="Effects"/>, and stores the position.
/// </summary>
/// <remarks>
/// <code>
/// state          waits for                            next state
/// Storing        the position store                   Scanning; AwaitingTurn if the batch has its end
/// Scanning       records                              Storing when the batch is full; Lingering at the end of the log
/// Lingering      more records, or the timer           Storing
/// AwaitingTurn   its share of the broker's memory     Loading
/// Loading        the records of the batch             Delivering
/// Delivering     the target                           Storing, also with half of a rejected batch; DeadLettering; BackingOff
/// DeadLettering  the dead-letter topic                Storing
/// BackingOff     the timer                            Storing
/// </code>
/// A scan keeps no records, so a partition that lingers or fails needs no memory. A sink for files stores the end of a batch before it
/// writes. Each leader then writes the same records under the same names, even an earlier leader whose disk responds late.
/// </remarks>
/// <param name="forbidden">Why this broker does not allow the sink's target, or null if it does.</param>
internal sealed class SinkDelivery(Sink sink, OrderedPosition position, string? forbidden)
{
    /// <summary>A write of files can't be cancelled, so the sink only reports a write that takes this long.</summary>
    private static readonly TimeSpan SlowWrite = TimeSpan.FromSeconds(30);

    private readonly SinkRetries _retries = new(sink);

    /// <summary>The offset after the current batch, or none until the scan has found it.</summary>
    private Offset _end = position.BatchEnd;

    /// <summary>The scan or the load of the current batch. It is null in the states Storing, AwaitingTurn and BackingOff.</summary>
    private SinkPass? _pass;

    /// <summary>Why the target has rejected the record in the state DeadLettering.</summary>
    private string _rejection = "";

    public enum States
    {
        Storing,
        Scanning,
        Lingering,
        AwaitingTurn,
        Loading,
        Delivering,
        DeadLettering,
        BackingOff,
    }

    public States State { get; private set; }

    public Queue<SinkEffect> Effects { get; } = new();

    public OrderedPosition Position => position;

    /// <param name="version">The position store has the changes up to this version.</param>
    public void Stored(long version)
    {
        if (State is not States.Storing || version < position.Version) return;
        if (forbidden is not null) Fail(new(forbidden));
        else if (_end.IsNone) BeginPass(States.Scanning);
        else
        {
            State = States.AwaitingTurn;
            Effects.Enqueue(new AskForTurn());
        }
    }

    public void TurnGranted()
    {
        Invariant.Holds(State is States.AwaitingTurn);
        BeginPass(States.Loading);
    }

    public void Pulled(IPulledRecords read)
    {
        Invariant.Holds(State is States.Scanning or States.Lingering or States.Loading);
        _pass!.Take(read);
        if (State is States.Loading) Loaded(_pass, hasStalled: _pass.Position == read.From);
        else Scanned(_pass, read.IsAtEnd);
    }

    public void PullFailed(ErrorCode error) => Fail(new($"reading the log failed with {error}"));

    /// <returns>The number of offsets before the start of the log that the sink has not delivered.</returns>
    public long SkipDeleted(Offset logStart)
    {
        var lost = logStart - position.Offset;
        if (lost <= 0) return 0;
        MoveTo(logStart);
        return lost;
    }

    public void TimerFired()
    {
        if (State is States.Lingering) Plan(_pass!.Position);
        else if (State is States.BackingOff) State = States.Storing;
        else if (State is States.Delivering) Report($"writing a batch is taking more than {SlowWrite.TotalSeconds} seconds");
    }

    /// <param name="failure">Null if the target has stored all records.</param>
    public void Delivered(SinkFailure? failure)
    {
        Invariant.Holds(State is States.Delivering);
        var records = _pass!.Records;
        if (failure is null)
        {
            Effects.Enqueue(new CountDelivered(records.Count));
            Advance(isAccepted: true);
            return;
        }
        switch (_retries.After(failure, records.Count))
        {
            case SinkRetries.Step.Halve: Plan(records[_retries.MaxRecords - 1].Offset + 1); break;
            case SinkRetries.Step.DeadLetter:
                State = States.DeadLettering;
                _rejection = failure.Problem;
                Effects.Enqueue(new WriteDeadLetter(records[0], _retries.Failures + 1, failure.Problem));
                break;
            case var _ when failure.IsRefusal:
                Fail(failure with { Problem = $"{failure.Problem} for offset {records[0].Offset}, and the sink has no dead-letter topic" });
                break;
            default: Fail(failure); break;
        }
    }

    /// <param name="problem">Why the topic does not have the dead letter, or null if it has.</param>
    public void DeadLetterEnded(string? problem)
    {
        Invariant.Holds(State is States.DeadLettering);
        var offset = _pass!.Records[0].Offset;
        if (problem is not null)
        {
            Fail(new($"{_rejection} for offset {offset}, and writing to dead-letter topic '{sink.DeadLetterTopic}' failed: {problem}"));
            return;
        }
        Effects.Enqueue(new ReportDeadLetter(offset, _rejection));
        Advance(isAccepted: false);
    }

    private void BeginPass(States state)
    {
        State = state;
        _pass = new(new(sink, _retries.MaxRecords), position.Offset, _end);
        // The first read does not wait, so that an earlier problem ends even if the log has nothing to deliver.
        Effects.Enqueue(new Pull(position.Offset, Waits: false));
    }

    private void Scanned(SinkPass pass, bool isAtEnd)
    {
        // A backlog fills whole batches, so the time counts only from the end of the log on.
        var lingers = pass.Position > position.Offset && isAtEnd;
        if (pass.IsComplete || (lingers && sink.Linger == TimeSpan.Zero)) Plan(pass.Position);
        else if (pass.Position == position.Offset && position.Problem.Length > 0) Advance(isAccepted: false);
        else
        {
            if (lingers && State is States.Scanning)
            {
                State = States.Lingering;
                Effects.Enqueue(new StartTimer(sink.Linger));
            }
            Effects.Enqueue(new Pull(pass.Position, Waits: true));
        }
    }

    private void Loaded(SinkPass pass, bool hasStalled)
    {
        if (!pass.IsComplete && hasStalled) Fail(new($"the log ends before offset {_end}, which the sink had already reached"));
        else if (!pass.IsComplete) Effects.Enqueue(new Pull(pass.Position, Waits: false));
        else if (pass.Position < _end) Plan(pass.Position); // The limits of a batch were lowered since its end was stored.
        else if (pass.Records.Count == 0) Advance(isAccepted: false);
        else
        {
            State = States.Delivering;
            if (sink.Format is not null) Effects.Enqueue(new StartTimer(SlowWrite));
            Effects.Enqueue(new Deliver(pass.Records, position.Offset, _end));
        }
    }

    private void Plan(Offset end)
    {
        EndPass(States.Storing);
        _end = end;
        if (sink.Format is not null) position.BeginBatch(end);
    }

    private void Advance(bool isAccepted)
    {
        if (position.Problem.Length > 0) Effects.Enqueue(new ReportRecovery());
        position.Report("");
        _retries.Advanced(isAccepted);
        MoveTo(Offset.Max(position.Offset, _end));
    }

    private void MoveTo(Offset offset)
    {
        EndPass(States.Storing);
        _end = Offset.None;
        position.MoveTo(offset);
    }

    private void Fail(SinkFailure failure)
    {
        EndPass(States.BackingOff);
        Report(failure.Problem);
        Effects.Enqueue(new StartTimer(_retries.Delay(failure.RetryAfter)));
    }

    private void Report(string problem)
    {
        position.Report(problem);
        Effects.Enqueue(new ReportFailure(problem));
    }

    /// <summary>Releases the records, so that another partition can have its own in memory.</summary>
    private void EndPass(States next)
    {
        Effects.Enqueue(new Cancel(EndsTurn: State is States.Loading or States.Delivering or States.DeadLettering));
        State = next;
        _pass = null;
    }
}

/// <summary>What a <see cref="SinkDelivery"/> asks its caller to do.</summary>
internal abstract record SinkEffect
{
    /// <param name="Waits">True if a read at the end of the log completes only when there are new records.</param>
    public sealed record Pull(Offset From, bool Waits) : SinkEffect;

    /// <summary>Call TimerFired after the delay. There is one timer.</summary>
    public sealed record StartTimer(TimeSpan Delay) : SinkEffect;

    /// <summary>Cancel the read and the timer.</summary>
    public sealed record Cancel(bool EndsTurn) : SinkEffect;

    public sealed record AskForTurn : SinkEffect;

    /// <param name="From">The offset at which the batch begins. It may be before the first record.</param>
    /// <param name="End">The offset after the batch.</param>
    public sealed record Deliver(List<RecordCopy> Records, Offset From, Offset End) : SinkEffect;

    public sealed record WriteDeadLetter(RecordCopy Record, int Attempts, string Cause) : SinkEffect;

    public sealed record CountDelivered(int Records) : SinkEffect;

    public sealed record ReportDeadLetter(Offset Offset, string Cause) : SinkEffect;

    public sealed record ReportFailure(string Problem) : SinkEffect;

    public sealed record ReportRecovery : SinkEffect;
}
