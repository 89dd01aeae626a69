using ActorBroker.Appending;
using ActorBroker.Core.Scheduling;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Reading;
using ActorBroker.Replicas;
using Akka.Actor;

namespace ActorBroker.Scheduling;

/// <summary>
/// Delivers the records of one partition of a <see cref="ScheduledTopic"/> when they are due, while this broker leads it in one leader epoch.
/// </summary>
/// <remarks>
/// It reads the partition's committed records from start to end, and goes on with those that arrive. First it appends a record without a value:
/// when it reads that one, it knows all that earlier leaders did. Then it delivers due records in rounds (<see cref="DeliveryRound"/>): append the
/// <see cref="DeliveryAttempt"/> to the log, append the batch to the topic. Meanwhile it copies the next records from the log. Reading blocks, so it
/// runs on <c>log-dispatcher</c>.
/// </remarks>
internal sealed class PartitionScheduler : ReceiveActor, IWithTimers
{
    private const int ReadBytes = 1 << 20;

    /// <summary>Smaller, because due records wait for each read.</summary>
    private const int CopyBytes = 128 << 10;

    /// <summary>Records are copied so early.</summary>
    private const long AheadMs = 5000;
    private const int MaxAhead = 10_000;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan AppendTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan TrimInterval = TimeSpan.FromMinutes(1);

    /// <summary>The log's start moves by at least so many bytes, because each move flushes the log.</summary>
    private const int MinTrimBytes = 1 << 20;

    /// <summary>The system's clock may jump, but timers don't.</summary>
    private const long MaxTimerMs = 1000;

    private readonly LocalReplica _log;
    private readonly Epoch _epoch;
    private readonly KnownRules _rules;

    /// <summary>Reads each committed batch once, in order.</summary>
    private readonly LogReader _tail;

    /// <summary>Reads the records again that are due next.</summary>
    private readonly LogReader _copier;
    private readonly TopicPartition _target;
    private readonly SchedulingEnvironment _environment;

    private readonly RecordCopies _copies = new();
    private Schedule? _schedule;
    private Offset _openedAt = Offset.None;
    private bool _isLoaded;

    /// <summary>The last attempt of the earlier leader is not repeated yet.</summary>
    private bool _repeats;

    /// <summary>The damaged part of the log may have had the last attempt. Other records with its sequence would count as delivered.</summary>
    private bool _mayMissLast;
    private int _counted;

    /// <summary>Of the last batch of a client.</summary>
    private CompressionCodec _codec;

    /// <summary>When the broker received the last batch of a client that the scheduler has read.</summary>
    private long _receivedMs;

    private DeliveryAttempt _last = DeliveryAttempt.None;
    private DeliveryRound? _round;

    /// <summary>The last error in the log of the broker.</summary>
    private ErrorCode _reported;

    /// <summary>The next leader needs the last attempt in the log, and its records.</summary>
    private Offset _needed = new(long.MaxValue);

    /// <summary>Offsets that are <see cref="MinTrimBytes"/> apart. The log's start moves when it can pass the first one.</summary>
    private readonly Queue<Offset> _trimPoints = new();
    private long _bytesAfterTrimPoint;

    private enum Step
    {
        Open,
        Copy,
        Attempt,
        End,
        Deliver,
    }

    private sealed record Due
    {
        public static readonly Due Instance = new();
    }

    private sealed record Trim
    {
        public static readonly Trim Instance = new();
    }

    private sealed record ReadAgain
    {
        public static readonly ReadAgain Instance = new();
    }

    private sealed record Retry(Step Step);

    /// <param name="target">Where the records are delivered.</param>
    public static Props Props(Leadership partition, TopicPartition target, SchedulingEnvironment environment) =>
        Akka.Actor.Props.Create(() => new PartitionScheduler(partition, target, environment)).WithDispatcher(ReplicaDispatchers.Log);

    public PartitionScheduler(Leadership partition, TopicPartition target, SchedulingEnvironment environment)
    {
        (_log, _epoch, _target, _environment) = (partition.Log, partition.Epoch, target, environment);
        _rules = new(environment.Self, environment.Replicas.Metadata, environment.Settings);
        _tail = new(partition, Self, environment.Log) { MaxBytes = ReadBytes };
        _copier = new(partition, Self, environment.Log) { MaxBytes = CopyBytes };
        Receive<LogReader.Request>(request =>
        {
            if (_tail.IsReady(request)) ReadTail();
            else if (_copier.IsReady(request)) CopyRecords();
        });
        Receive<ReadAgain>(_ => SendTail());
        Receive<OwnAppend>(Appended);
        Receive<Retry>(retry => Run(retry.Step));
        Receive<Due>(_ => StartRound());
        Receive<Trim>(_ => TrimLog());
        Receive<Replica.RecordsDeleted>(static _ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private long NowMs => _environment.Time.GetUtcNow().ToUnixTimeMilliseconds();

    protected override void PreStart()
    {
        _environment.Waiting.Add(_log.Topic, schedulers: 1, records: 0);
        Timers.StartPeriodicTimer(Trim.Instance, Trim.Instance, TrimInterval);
        Run(Step.Open);
    }

    protected override void PostStop()
    {
        _tail.Dispose();
        _copier.Dispose();
        _environment.Waiting.Add(_log.Topic, schedulers: -1, -_counted);
    }

    private void SendTail() => _tail.Read(_tail.Position, waits: true);

    private void ReadTail()
    {
        var read = _tail.Answer;
        if (read.Range is null && !_tail.IsAtEnd) // The replica has an error, or no file handle is free.
        {
            Timers.StartSingleTimer(ReadAgain.Instance, ReadAgain.Instance, RetryDelay);
            return;
        }
        _schedule ??= new Schedule(read.LogStart);
        var soonMs = _isLoaded ? NowMs + AheadMs : 0;
        foreach (var batch in _tail.Batches) Add(batch, soonMs);
        NoteLostRecords();
        SendTail();
        if (_isLoaded) StartRound();
        else if (_tail.Position > _openedAt) Loaded();
        CountWaiting();
    }

    /// <param name="soonMs">Records that are due before are copied at once.</param>
    private void Add(RecordBatchSlice batch, long soonMs)
    {
        NoteLostRecords();
        if ((_bytesAfterTrimPoint += batch.Bytes.Length) >= MinTrimBytes)
        {
            _trimPoints.Enqueue(_tail.Position);
            _bytesAfterTrimPoint = 0;
        }
        var isOfClient = batch.Header.BaseTimestampMs >= 0;
        if (isOfClient) (_codec, _receivedMs) = (batch.Header.Attributes.Codec, batch.Header.BaseTimestampMs);
        else if (batch.Header.BaseOffset > _openedAt) return; // This leader's own attempts have changed the schedule already.
        using var records = RecordBatchReader.Open(batch.Bytes, maxDecompressedBytes: int.MaxValue);
        foreach (var record in records)
        {
            if (!isOfClient)
            {
                if (!record.HasValue) continue;
                var attempt = DeliveryAttempt.Read(record.Value);
                _schedule!.Apply(attempt);
                _mayMissLast = false;
                _needed = NeededBy(attempt, record.Offset);
                continue;
            }
            var due = DueTime.Of(record, nowMs: batch.Header.BaseTimestampMs, defaultMs: batch.Header.MaxTimestampMs);
            if (due.Cancels)
            {
                _schedule!.Cancel(record.Key, record.Offset);
                continue;
            }
            _schedule!.Add(record.Offset, due.DueMs);
            if (due.DueMs < soonMs) _copies.Add(record);
        }
    }

    private void NoteLostRecords()
    {
        if (_tail.HasLostRecords) (_tail.HasLostRecords, _mayMissLast) = (false, _mayMissLast || !_isLoaded);
    }

    private void Loaded()
    {
        _isLoaded = true;
        _last = _schedule!.Last;
        _repeats = !_last.Sent.IsEmpty;
        Log.Loaded(_environment.Log, _log.Partition, _schedule.Count);
        _copies.Want([.. _last.Sent]);
        Copy();
    }

    private void StartRound()
    {
        if (_round is not null || _repeats || !_isLoaded) return;
        var now = NowMs;
        if (_mayMissLast) (_last, _mayMissLast) = (_last.Next(now, [], []).InNewEpoch(), false);
        // Committed records that the scheduler has not read arrived after _receivedMs. They may be due before other records that are due by now.
        var dueBy = _tail.Position < _log.HighWatermark ? Math.Min(now, _receivedMs) : now;
        _round = DeliveryRound.Next(_schedule!, _copies, _last, dueBy, now, _rules.Of(_target.Topic).MaxBatchBytes, out var isMissing);
        if (_round is not null)
        {
            _last = _round.Attempt;
            _needed = NeededBy(_last, _needed);
            Run(Step.Attempt);
        }
        if (_copies.NextMissing is null && (isMissing || _copies.AreHalfUsed))
        {
            var ahead = _schedule!.Take(now + AheadMs, MaxAhead);
            foreach (var (offset, dueMs) in ahead) _schedule.Add(offset, dueMs);
            _copies.Want([.. ahead.Select(static each => each.Offset)]);
            if (_copies.NextMissing is not null) Copy();
        }
        if (_round is not null || isMissing || dueBy < now) return; // An append or a read starts the next round.
        var waitMs = Math.Min((_schedule!.NextDueMs ?? long.MaxValue) - now, MaxTimerMs);
        if (waitMs == MaxTimerMs && !_last.Sent.IsEmpty) Run(Step.End);
        if (_schedule.NextDueMs is null) return;
        Timers.StartSingleTimer(Due.Instance, Due.Instance, TimeSpan.FromMilliseconds(waitMs));
        // A test may have advanced its clock since it was read. If that clock then stands still, the timer never fires.
        if (NowMs - now >= waitMs) Self.Tell(Due.Instance);
    }

    private void Copy()
    {
        if (_copies.NextMissing is { } offset) _copier.Read(offset);
        else if (_repeats)
        {
            _repeats = false;
            _round = DeliveryRound.Again(_last, _copies);
            if (_round.Records.Count > 0) Run(Step.Deliver);
            else EndRound(); // The log has lost all of them.
        }
        else StartRound();
    }

    private void CopyRecords()
    {
        var (wanted, read) = (_copies.NextMissing, _copier.Answer);
        if (read.Range is null && read.Error is not ErrorCode.OffsetOutOfRange && !_copier.IsAtEnd)
        {
            Timers.StartSingleTimer(new Retry(Step.Copy), new Retry(Step.Copy), RetryDelay);
            return;
        }
        var isBeyondLog = read.Range is null;
        foreach (var batch in _copier.Batches) _copies.AddFrom(batch);
        if (_copies.NextMissing is { } missing && missing == wanted && (isBeyondLog || missing < _copier.Position))
        {
            Log.RecordLost(_environment.Log, _log.Partition, missing);
            _copies.Lost();
        }
        Copy();
    }

    private void Run(Step step)
    {
        switch (step)
        {
            case Step.Open: AppendHere(step, null); break;
            case Step.Copy: Copy(); break;
            case Step.Attempt: AppendHere(step, _last); break;
            case Step.End: AppendHere(step, _last = _last.Next(NowMs, [], [])); break;
            case Step.Deliver:
                _environment.Appender.Send(new OwnAppend(AppendOrigin.Delayed, Self, step, _round!.ToBatch(_codec)), _target);
                break;
        }
    }

    /// <param name="attempt">Null: this leader begins.</param>
    private void AppendHere(Step step, DeliveryAttempt? attempt)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(-1, OptionalBytes.Null, attempt is null ? OptionalBytes.Null : attempt.ToBytes()); // A client's batch has a time here.
        _environment.Appender.Append(new OwnAppend(AppendOrigin.Control, Self, step, builder.Build()) { KnownEpoch = _epoch }, _log);
    }

    private void Appended(OwnAppend append)
    {
        var (step, error) = (append.Step, append.Error);
        if (error != ErrorCode.None && step != Step.End)
        {
            if (step == Step.Deliver && error is ErrorCode.OutOfOrderSequenceNumber or ErrorCode.InvalidProducerEpoch)
            {
                // The partition does not have the batch: it would recognize its last one.
                _round = _round! with { Attempt = _last = _last.InNewEpoch() };
                step = Step.Attempt;
            }
            else if (step == Step.Deliver && error != _reported) Log.NotDelivered(_environment.Log, _target, _reported = error);
            Timers.StartSingleTimer(new Retry(step), new Retry(step), RetryDelay);
            return;
        }
        switch (step)
        {
            case Step.Open:
                _openedAt = append.BaseOffset;
                SendTail();
                break;
            case Step.Attempt:
                _needed = NeededBy(_last, append.BaseOffset);
                if (_last.Sent.IsEmpty) EndRound();
                else Run(Step.Deliver);
                break;
            case Step.End when error == ErrorCode.None && _round is null: _needed = append.BaseOffset; break;
            case Step.Deliver: EndRound(); break;
        }
    }

    private void EndRound()
    {
        (_round, _reported) = (null, ErrorCode.None);
        StartRound();
        CountWaiting();
    }

    private void CountWaiting()
    {
        var count = _schedule!.Count;
        _environment.Waiting.Add(_log.Topic, schedulers: 0, count - _counted);
        _counted = count;
    }

    /// <summary>Deletes the records that have been delivered, as far as no earlier one waits.</summary>
    private void TrimLog()
    {
        if (!_isLoaded) return;
        var before = Offset.Min(_schedule!.ForgetBefore(_tail.Position), _needed);
        var points = _trimPoints.Count;
        while (_trimPoints.TryPeek(out var point) && point <= before) _trimPoints.Dequeue();
        if (_trimPoints.Count < points) _log.Actor.Tell(new Replica.DeleteRecords(before));
    }

    private static Offset NeededBy(DeliveryAttempt attempt, Offset at)
    {
        foreach (var offset in attempt.Sent)
            if (offset < at) at = offset;
        return at;
    }

    private sealed class OwnAppend : AppendRequest
    {
        private readonly IActorRef _scheduler;

        public OwnAppend(AppendOrigin origin, IActorRef scheduler, Step step, byte[] batch)
            : base(origin) => (_scheduler, Step, Batch, Acks, Timeout) = (scheduler, step, batch, -1, AppendTimeout);

        public Step Step { get; }

        protected override void Answered() => _scheduler.Tell(this, ActorRefs.NoSender);
    }
}
