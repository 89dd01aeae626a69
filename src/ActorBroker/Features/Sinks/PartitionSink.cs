using ActorBroker.Core.DeadLetters;
using ActorBroker.Core.Sinks;
using ActorBroker.DeadLetters;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Reading;
using ActorBroker.Threads;
using Akka.Actor;
using static ActorBroker.Sinks.SinkMetrics;

namespace ActorBroker.Sinks;

/// <summary>Sends the committed records of one partition to the target of one sink, while this broker leads it in one leader
/// epoch.</summary>
/// <remarks>
/// <code>
/// scan until the batch is full or has lingered → commit its end (files) → wait for a turn → load → deliver → commit the offset → ...
/// </code>
/// The scan keeps no records, so a partition that lingers or fails needs no memory. A sink for files commits the end of a batch before it
/// writes. Each leader then writes the same records under the same names, even an earlier leader whose disk answers late.
/// </remarks>
internal sealed class PartitionSink : ReceiveActor, IWithTimers
{
    /// <summary>All partitions may have a backlog to decompress at once, and the logs and the metadata must not wait behind them.</summary>
    public const string Dispatcher = "sink-read-dispatcher";

    private const int ReadBytes = 1 << 20;

    /// <summary>A write of files can't be cancelled, so the sink only reports a write that takes this long.</summary>
    private static readonly TimeSpan SlowWrite = TimeSpan.FromSeconds(30);

    private readonly Sink _sink;
    private readonly TopicId _topic;
    private readonly TopicPartition _source;
    private readonly ISinkTarget _target;
    private readonly Counts _counts;
    private readonly SinksEnvironment _environment;
    private readonly LogReader _reader;
    private readonly SinkRetries _retries;
    private readonly IActorRef _store;

    /// <summary>Null if the sink has no dead-letter topic.</summary>
    private readonly DeadLetterWriter? _deadLetters;
    private readonly CancellationTokenSource _stopped = new();

    /// <summary>The steps that follow the commits that are not answered yet. Only the first commit has been sent.</summary>
    private readonly Queue<(SinkPosition.Store Request, Action Then)> _commits = new();

    /// <summary>The target has all records before this offset.</summary>
    private Offset _position;

    /// <summary>The offset after the current batch, or none while the sink scans.</summary>
    private Offset _end = Offset.None;

    /// <summary>The scan or the load of the current batch, or null while the sink does neither and has no records in memory.</summary>
    private SinkPass? _pass;

    /// <summary>Why the last attempt has failed, or null if it has succeeded.</summary>
    private string? _problem;

    /// <summary>Why the target has rejected the record whose dead letter is being written.</summary>
    private string _rejection = "";

    /// <summary>True until a sink without a committed offset has seen where the log starts. Earlier records are no loss.</summary>
    private bool _isNew;

    private enum Tick
    {
        Linger,
        Retry,
        Slow,
    }

    private sealed record Delivered(SinkFailure? Failure);

    public static Props Props(
        Sink sink, TopicId topic, Leadership partition, ISinkTarget target, Counts counts, SinksEnvironment environment) =>
        Akka.Actor.Props.Create(() => new PartitionSink(sink, topic, partition, target, counts, environment))
            .WithDispatcher(Dispatcher);

    public PartitionSink(Sink sink, TopicId topic, Leadership partition, ISinkTarget target, Counts counts, SinksEnvironment environment)
    {
        (_sink, _source, _target, _counts, _environment) = (sink, partition.Log.Partition, target, counts, environment);
        (_topic, _retries) = (topic, new(sink));
        _reader = new(partition, Self, environment.Log) { MaxBytes = ReadBytes, OnlyCommitted = true };
        _store = Context.Watch(Context.ActorOf(SinkPosition.Props(sink, topic, _source, counts, environment)));
        if (sink.DeadLetterTopic is { } letters)
            _deadLetters = DeadLetterWriter.ToTopic(
                environment.DeadLetters, new("sink", sink.Name, _source), _source.Partition, letters, Self, LetterEnded);
        Receive<Terminated>(_ => Context.Stop(Self));
        Receive<SinkPosition.Loaded>(Begin);
        Receive<SinkPosition.Stored>(_ => Committed());
        Receive<LogReader.Request>(request =>
        {
            if (_reader.IsReady(request)) Take(_pass!);
        });
        Receive<SinkRunner.Turn>(_ => Read(copies: true));
        Receive<Delivered>(delivered => Ended(delivered.Failure));
        Receive<ISignal>(signal => _deadLetters!.Receive(signal));
        Receive<Tick>(Ticked);
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override SupervisorStrategy SupervisorStrategy() =>
        new OneForOneStrategy(static _ => Directive.Escalate, loggingEnabled: false);

    protected override void PostStop()
    {
        _reader.Dispose();
        _deadLetters?.Dispose();
        _stopped.Cancel();
        _stopped.Dispose();
        SetProblem(null);
    }

    private void Begin(SinkPosition.Loaded loaded)
    {
        (_position, _isNew) = (Offset.Max(loaded.Position, Offset.Zero), loaded.Position.IsNone);
        if (loaded.Note.End > _position) _end = loaded.Note.End;
        Log.Begins(_environment.Log, _sink.Name, _source, _position);
        // Until the group has an offset, retention.consumed does not wait for the sink, and no lag is shown.
        Commit(Continue);
    }

    private void Continue()
    {
        // The controller has checked the sink by its own configuration, which may differ from this broker's or have changed since.
        if (SinkPolicy.ProblemWith(_sink, _environment.Settings) is { } forbidden) Fail(new(forbidden));
        else if (_end.IsNone) Read(copies: false);
        else Context.Parent.Tell(new SinkRunner.AskForTurn(_sink.Name));
    }

    private void Ticked(Tick tick)
    {
        switch (tick)
        {
            case Tick.Linger: Plan(_pass!.Position); break;
            case Tick.Retry: Continue(); break;
            case Tick.Slow:
                Report($"the disk has not stored a batch within {SlowWrite.TotalSeconds} seconds");
                Commit(static () => { });
                break;
        }
    }

    private void Read(bool copies)
    {
        _pass = new(new(_sink, _retries.MaxRecords), _position, _end, copies);
        _reader.LostOffsets = null;
        // The first read does not wait, so that the sink notices at once if the log no longer has its position.
        _reader.Read(_position);
    }

    private void Take(SinkPass pass)
    {
        var read = _reader.Answer;
        if (read.Error is ErrorCode.OffsetOutOfRange || (read.Error is ErrorCode.None && read.LogStart > _position))
        {
            MoveTo(read.LogStart);
            return;
        }
        if (read.Range is null && !_reader.IsAtEnd)
        {
            Fail(new($"its log answers {read.Error}"));
            return;
        }
        var isAtEnd = read.Range is null;
        _isNew = false;
        pass.Take(_reader);
        if (pass.Copies) Loaded(pass, isAtEnd);
        else Scanned(pass);
    }

    /// <summary>Continues at the start of the log, because the log does not have the position.</summary>
    private void MoveTo(Offset start)
    {
        if (start <= _position) Log.AfterEnd(_environment.Log, _position, _sink.Name, _source, start);
        else if (!_isNew) Skip(_position, start + -1, "they were deleted before the sink had delivered them");
        Release();
        (_position, _end, _isNew) = (start, Offset.None, false);
        Commit(Continue);
    }

    private void Scanned(SinkPass pass)
    {
        // A backlog fills whole batches, so the time counts only from the end of the log on.
        var lingers = pass.Position > _position && _reader.IsAtEnd;
        if (pass.IsComplete || (lingers && _sink.Linger == TimeSpan.Zero)) Plan(pass.Position);
        else if (pass.Position == _position && _problem is not null) Advance(isAccepted: false); // The problem has passed.
        else
        {
            if (lingers && !Timers.IsTimerActive(Tick.Linger)) Timers.StartSingleTimer(Tick.Linger, Tick.Linger, _sink.Linger);
            _reader.Read(pass.Position, waits: true);
        }
    }

    private void Plan(Offset end)
    {
        Release();
        _end = end;
        if (_sink.Format is null) Continue();
        else Commit(Continue);
    }

    private void Loaded(SinkPass pass, bool isAtEnd)
    {
        if (!pass.IsComplete && isAtEnd) Fail(new($"its log ends before offset {_end}, to which the sink has read it before"));
        else if (!pass.IsComplete) _reader.Read(pass.Position);
        else if (pass.Position < _end) Plan(pass.Position); // The limits were lowered, or a client has written the note.
        else if (pass.Records.Count == 0) Advance(isAccepted: false);
        else Deliver(pass.Records);
    }

    private void Deliver(List<RecordCopy> records)
    {
        _reader.Dispose();
        if (_sink.Format is not null) Timers.StartSingleTimer(Tick.Slow, Tick.Slow, SlowWrite);
        _target.DeliverAsync(records, _position, _end, _stopped.Token).PipeTo(
            Self, success: static failure => new Delivered(failure), failure: static e => new Delivered(new(e.GetBaseException().Message)));
    }

    private void Ended(SinkFailure? failure)
    {
        var records = _pass!.Records;
        if (failure is null)
        {
            _counts.Add(Count.Delivered, records.Count);
            Advance(isAccepted: true);
            return;
        }
        switch (_retries.After(failure, records.Count))
        {
            case SinkRetries.Step.Halve: Plan(records[_retries.MaxRecords - 1].Offset + 1); break;
            case SinkRetries.Step.DeadLetter:
                _rejection = failure.Problem;
                _deadLetters!.Write(DeadLetter.Of(
                    records[0], _source, _sink.Group, _retries.Failures + 1, DeadLetterReason.Failed, $"The sink failed: {_rejection}."));
                _deadLetters.Flush();
                break;
            default:
                Fail(failure.IsRefusal
                    ? failure with { Problem = $"{failure.Problem} to offset {records[0].Offset}, and the sink has no dead-letter topic" }
                    : failure);
                break;
        }
    }

    /// <summary>A sink promises order, so it stays at a record whose letter is not stored, and repeats both attempts.</summary>
    private void LetterEnded(DeadLetterResult letter)
    {
        if (letter.Failure is { Cause: var cause })
        {
            Fail(new($"{_rejection} to offset {letter.Offset}, and {_sink.DeadLetterTopic} can't get the dead letter: {cause}"));
            return;
        }
        Log.DeadLetter(_environment.Log, _sink.Name, letter.Offset, _source, _sink.DeadLetterTopic!, _rejection);
        _counts.Add(Count.DeadLetters, 1);
        Advance(isAccepted: false);
    }

    private void Advance(bool isAccepted)
    {
        if (_pass?.Unreadable is var (first, last, why)) Skip(first, last, $"their batch can't be read: {why}");
        if (_pass is { Copies: true }) _counts.Add(Count.Skipped, _reader.LostOffsets ?? 0); // The reader has logged them.
        if (_problem is not null) Log.Recovered(_environment.Log, _sink.Name, _source);
        SetProblem(null);
        Release();
        _deadLetters?.Waiting = 0; // The target may have accepted a record whose letter was waiting.
        _retries.Advanced(isAccepted);
        (_position, _end) = (Offset.Max(_position, _end), Offset.None);
        Commit(Continue);
    }

    private void Fail(SinkFailure failure)
    {
        Release();
        Report(failure.Problem);
        var delay = _retries.Delay(failure.RetryAfter);
        Commit(() => Timers.StartSingleTimer(Tick.Retry, Tick.Retry, delay));
    }

    private void Report(string problem)
    {
        Log.Waits(_environment.Log, _sink.Name, _position, _source, problem);
        _counts.Add(Count.Failures, 1);
        SetProblem(problem);
    }

    private void SetProblem(string? problem)
    {
        _counts.Add(Count.FailingPartitions, (problem is null ? 0 : 1) - (_problem is null ? 0 : 1));
        _problem = problem;
    }

    private void Skip(Offset first, Offset last, string why)
    {
        Log.Skipped(_environment.Log, _sink.Name, first, last, _source, why);
        _counts.Add(Count.Skipped, last - first + 1);
    }

    /// <summary>Ends the current pass, and lets another partition have its records in memory.</summary>
    private void Release()
    {
        if (_pass is { Copies: true }) Context.Parent.Tell(SinkRunner.Turn.End);
        _pass = null;
        _reader.Dispose();
        Timers.CancelAll();
    }

    private void Commit(Action then)
    {
        _commits.Enqueue((new(_position, new SinkNote(_end, _problem) { Topic = _topic }.ToString()), then));
        if (_commits.Count == 1) _store.Tell(_commits.Peek().Request);
    }

    private void Committed()
    {
        var (_, then) = _commits.Dequeue();
        if (_commits.TryPeek(out var next)) _store.Tell(next.Request);
        then();
    }
}
