using ActorBroker.Appending;
using ActorBroker.Core.Scheduling;
using ActorBroker.Leading;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Reading;
using ActorBroker.Replicas;
using ActorBroker.Threads;
using Akka.Actor;
using static ActorBroker.Core.Scheduling.SchedulerEffect;

namespace ActorBroker.Scheduling;

/// <summary>Runs the <see cref="ScheduledPartition"/> of one partition while this broker leads the partition in one leader epoch. Reads
/// may wait for the disk, so the actor runs on <c>log-dispatcher</c>.</summary>
internal sealed class PartitionScheduler : ReceiveActor, IWithTimers
{
    /// <summary>The reads for copies are smaller, because due records wait for each of them.</summary>
    private const int ReadBytes = 1 << 20, CopyBytes = 128 << 10;

    /// <summary>This many unread records may be the scheduler's own attempts.</summary>
    private const int OwnUnread = 100;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan AppendTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan TrimInterval = TimeSpan.FromMinutes(1);

    private readonly ScheduledPartition _machine;
    private readonly LocalReplica _log;
    private readonly Epoch _epoch;
    private readonly TopicPartition _target;
    private readonly SchedulingEnvironment _environment;
    private readonly KnownRules _rules;

    /// <summary>Reads each committed batch once, in order.</summary>
    private readonly PullLoop _tail;

    /// <summary>Reads the records again that are due next.</summary>
    private readonly PullLoop _copier;

    /// <summary>The number of this partition's records in the broker's count of waiting records.</summary>
    private long _counted;

    /// <summary>The log start offset that the tail has seen last, or none before its first read.</summary>
    private Offset _tailStart = Offset.None;

    private sealed record Trim;

    /// <param name="target">The partition to which the scheduler delivers the records.</param>
    public static Props Props(Leadership partition, TopicPartition target, SchedulingEnvironment environment) =>
        Akka.Actor.Props.Create(() => new PartitionScheduler(partition, target, environment)).WithDispatcher(ReplicaDispatchers.Log);

    public PartitionScheduler(Leadership partition, TopicPartition target, SchedulingEnvironment environment)
    {
        _machine = new(partition.Epoch);
        _log = partition.Log;
        _epoch = partition.Epoch;
        _target = target;
        _environment = environment;
        _rules = new(environment.Self, environment.Replicas.Metadata, environment.Settings);
        var skipped = environment.Skipped.ReporterFor(ConsumerKind.Scheduler, target.Topic, _log.Partition);
        _tail = new(partition, Self, environment.ClientTime, skipped, SkipDeletedTail);
        _copier = new(partition, Self, environment.ClientTime, skipped, SkipDeletedCopies);

        Receive<LogReader.Request>(Pulled);
        Receive<ActorTimer>(Pulled);
        Receive<OwnAppend>(append => Step(now => _machine.Appended(append.Step, append.Error, append.BaseOffset, now)));
        Receive<Retry>(retry => Step(now => _machine.Run(retry.Step, now)));
        Receive<Trim>(_ =>
        {
            if (_machine.TrimBefore(_tail.Position) is { } start) _log.Actor.Tell(new Replica.DeleteRecords(start));
        });
        Receive<Replica.RecordsDeleted>(static _ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private long NowMs => _environment.Time.GetUtcNow().ToUnixTimeMilliseconds();

    protected override void PreStart()
    {
        _environment.Waiting.Add(_log.Topic, schedulers: 1, records: 0);
        Timers.StartPeriodicTimer(new Trim(), new Trim(), TrimInterval);
        Step(now => _machine.Run(SchedulerStep.Open, now));
    }

    protected override void PostStop()
    {
        _tail.Dispose();
        _copier.Dispose();
        _environment.Waiting.Add(_log.Topic, schedulers: -1, -_counted);
    }

    /// <summary>Calls the machine, and runs its effects.</summary>
    private void Step(Action<SchedulerMoment> call)
    {
        var started = _environment.Time.MonotonicNow();
        _machine.MaxCopyBytes = _environment.Waiting.CopyBytes;
        call(new(NowMs, HasUnreadRecords: _tail.Position < _log.HighWatermark, _rules.Of(_target.Topic).MaxBatchBytes));
        while (_machine.Effects.TryDequeue(out var effect))
        {
            switch (effect)
            {
                case Append(var step, var attempt): AppendHere(step, attempt); break;
                case Deliver(var batch):
                    _environment.Appender.Send(new OwnAppend(AppendOrigin.Delayed, Self, SchedulerStep.Deliver, batch), _target);
                    break;
                case ReadLog: ReadTail(); break;
                case Copy(var from): _copier.Pull(from, CopyBytes, waits: false); break;
                case Wake(var after): Timers.StartUntil(new Retry(SchedulerStep.Round), started + after, _environment.Time); break;
                case Retry: Later(effect); break;
                case Loaded(var records): Log.Loaded(_environment.Log, _log.Partition, records); break;
                case NotDelivered(var error): Log.NotDelivered(_environment.Log, _target, error); break;
            }
        }

        // Unread records count too, because producers can be faster than this actor. While it loads, most of them may be delivered.
        var count = _machine.Count + (_machine.IsLoaded ? Math.Max(0, _log.HighWatermark - _tail.Position - OwnUnread) : 0);
        _environment.Waiting.Add(_log.Topic, schedulers: 0, count - _counted);
        _counted = count;
    }

    private void Later(SchedulerEffect message) => Timers.StartSingleTimer(message, message, RetryDelay);

    private void ReadTail() => _tail.Pull(Offset.Max(_tail.Position, _tailStart), ReadBytes, waits: true);

    private void Pulled(object message)
    {
        var tail = _tail.Receive(message);
        if (tail is PullResult.Ready) TailRead();
        else if (tail is PullResult.Skipped) ReadTail();
        var copies = _copier.Receive(message);
        if (copies is PullResult.Skipped) Step(now => _machine.Run(SchedulerStep.Copy, now));
        else if (copies is PullResult.Ready || (copies is PullResult.Failed && _copier.Answer.Error is ErrorCode.OffsetOutOfRange))
            CopiesRead();
    }

    /// <summary>Before the first read, the log starts where an earlier scheduler has trimmed it, which is no loss.</summary>
    private long SkipDeletedTail(Offset logStart)
    {
        var lost = _tailStart.IsNone ? 0 : Math.Max(logStart - Offset.Max(_tail.Position, _tailStart), 0);
        _tailStart = logStart;
        return lost;
    }

    private long SkipDeletedCopies(Offset logStart)
    {
        var lost = 0L;
        for (; _machine.NextMissing < logStart; lost++) _machine.CopyLost();
        return lost;
    }

    private void TailRead()
    {
        var nowMs = NowMs;
        _machine.BeginRead(_tail.Answer.LogStart);
        foreach (var batch in _tail.Batches) _machine.Add(batch, nowMs);
        ReadTail();
        Step(now => _machine.EndRead(_tail.Position, now));
    }

    private void CopiesRead()
    {
        var wanted = _machine.NextMissing;
        var isBeyondLog = _copier.Answer.Range is null;
        foreach (var batch in _copier.Batches) _machine.CopyFrom(batch);
        if (_machine.NextMissing is { } missing && missing == wanted && (isBeyondLog || missing < _copier.Position))
        {
            Log.RecordLost(_environment.Log, _log.Partition, missing);
            _machine.CopyLost();
        }
        _copier.Dispose();

        Step(now => _machine.Run(SchedulerStep.Copy, now));
    }

    private void AppendHere(SchedulerStep step, DeliveryAttempt? attempt)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(timestampMs: -1, OptionalBytes.Null, attempt is null ? OptionalBytes.Null : attempt.ToBytes());
        _environment.Appender.Append(new OwnAppend(AppendOrigin.Control, Self, step, builder.Build()) { KnownEpoch = _epoch }, _log);
    }

    private sealed class OwnAppend : AppendRequest
    {
        private readonly IActorRef _scheduler;

        public OwnAppend(AppendOrigin origin, IActorRef scheduler, SchedulerStep step, byte[] batch)
            : base(origin)
        {
            _scheduler = scheduler;
            Step = step;
            Batch = batch;
            Acks = -1;
            Timeout = AppendTimeout;
        }

        public SchedulerStep Step { get; }

        protected override void Answered() => _scheduler.Tell(this, ActorRefs.NoSender);
    }
}
