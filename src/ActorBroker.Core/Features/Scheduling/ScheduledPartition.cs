using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using static ActorBroker.Core.Scheduling.SchedulerEffect;

namespace ActorBroker.Core.Scheduling;

/// <summary>Decides when the leader of one partition of a <see cref="ScheduledTopic"/> delivers which records, in one leader epoch. The
/// caller runs the step Open, passes the log's committed batches in order, and carries out the <see cref="Effects"/>.</summary>
/// <remarks>
/// <code>
/// phase       waits for                                  next phase
/// Opening     the commit of a record without a value     Loading
/// Loading     that record, behind all of older leaders   Repeating if the last attempt had records, or else Idle
/// Repeating   the copies of that attempt's records       Delivering; Idle if the log has lost all of them
/// Idle        a due record, and its copy                 Attempting
/// Attempting  the commit of the attempt in this log      Delivering; Idle if all due records were cancelled
/// Delivering  the commit of the batch in the topic       Idle; Attempting if the topic refuses the sequence
/// </code>
/// A failed step is repeated in the same phase. From Repeating on, the caller copies the next records from the log meanwhile. An attempt is
/// committed before its batch is sent, so the next leader sends the same batch again, and the topic recognizes a duplicate.
/// </remarks>
internal sealed class ScheduledPartition(Epoch leaderEpoch)
{
    /// <summary>The producer epochs above this one are left for refused sequences, because a topic rejects one that has wrapped.</summary>
    private const short MaxOwnEpoch = short.MaxValue / 2;

    /// <summary>The scheduler copies a record into memory this long before the record is due.</summary>
    private const long AheadMs = 5000;
    private const int MaxAhead = 10_000;

    /// <summary>The log's start moves by at least this many bytes, because each move flushes the log.</summary>
    private const int MinTrimBytes = 1 << 20;

    /// <summary>The scheduler reads the clock at least this often, because the system's clock may jump and timers do not.</summary>
    private const long MaxWaitMs = 1000;

    private readonly RecordCopies _copies = new();

    /// <summary>The lowest producer epoch of this leader's attempts. The log may have lost its last attempts without a trace, and the topic
    /// would take other records with their epoch and sequence for duplicates.</summary>
    private short _ownEpoch = (short)Math.Min(leaderEpoch.Value, MaxOwnEpoch);

    /// <summary>These offsets are <see cref="MinTrimBytes"/> apart. The log's start moves when it can pass the first offset.</summary>
    private readonly Queue<Offset> _trimPoints = new();
    private long _bytesAfterTrimPoint;

    private Schedule _schedule = new(Offset.Zero);
    private bool _knowsLogStart;
    private Offset _openedAt = Offset.None;
    private DeliveryAttempt _last = DeliveryAttempt.None;

    /// <summary>The records of the phases Attempting and Delivering.</summary>
    private DeliveryRound? _round;

    /// <summary>The offset after the batches that the caller has added.</summary>
    private Offset _readUpTo;

    /// <summary>A lost part of the log may have had the last attempt. The topic would drop other records with its sequence.</summary>
    private bool _mayMissLast;

    /// <summary>The scheduler compresses its batches with the codec of the last batch that a client has sent.</summary>
    private CompressionCodec _codec;

    /// <summary>The broker received that last batch of a client at this time.</summary>
    private long _receivedMs;

    /// <summary>The broker logs an error of the topic only if it differs from this error, which it has logged last.</summary>
    private ErrorCode _reported;

    /// <summary>The next leader needs the log from this offset on, for the last attempt and its records.</summary>
    private Offset _needed = new(long.MaxValue);

    public enum Phases
    {
        Opening,
        Loading,
        Repeating,
        Idle,
        Attempting,
        Delivering,
    }

    public Phases Phase { get; private set; }

    /// <summary>The caller removes and carries out all effects after each call.</summary>
    public Queue<SchedulerEffect> Effects { get; } = new();

    /// <inheritdoc cref="Schedule.Count"/>
    public int Count => _schedule.Count;

    /// <summary>The offset of the next record that the caller must copy, or null if no copy is missing.</summary>
    public Offset? NextMissing => _copies.NextMissing;

    /// <inheritdoc cref="RecordCopies.MaxBytes"/>
    public long MaxCopyBytes { get => _copies.MaxBytes; set => _copies.MaxBytes = value; }

    public bool IsLoaded => Phase > Phases.Loading;

    /// <summary>The caller has read the log. Next it calls <see cref="Add"/> for each batch, and then <see cref="EndRead"/>.</summary>
    public void BeginRead(Offset logStart)
    {
        if (!_knowsLogStart)
        {
            _schedule = new(logStart);
            _readUpTo = logStart;
            _knowsLogStart = true;
        }
    }

    public void Add(RecordBatchSlice batch, long nowMs)
    {
        // This log is never compacted, so offsets without records are a loss that an operator has accepted.
        _mayMissLast |= !IsLoaded && (batch.Header.BaseOffset > _readUpTo || batch.Header.RecordCount == 0);
        _readUpTo = batch.Header.NextOffset;
        if ((_bytesAfterTrimPoint += batch.Bytes.Length) >= MinTrimBytes)
        {
            _trimPoints.Enqueue(batch.Header.NextOffset);
            _bytesAfterTrimPoint = 0;
        }

        // Only the batch of a client has a timestamp. The attempts of this leader have changed the schedule already.
        if (batch.Header.BaseTimestampMs >= 0) AddWaiting(batch, copyBeforeMs: IsLoaded ? nowMs + AheadMs : 0);
        else if (batch.Header.BaseOffset <= _openedAt) AddAttempts(batch);
    }

    /// <param name="position">The offset after all batches that the caller has read.</param>
    public void EndRead(Offset position, SchedulerMoment now)
    {
        if (IsLoaded) StartRound(now);
        if (IsLoaded || position <= _openedAt) return;
        _last = _schedule.Last;
        Phase = _last.Sent.IsEmpty ? Phases.Idle : Phases.Repeating;
        Effects.Enqueue(new Loaded(_schedule.Count));
        _copies.Want([.. _last.Sent]);
        Run(SchedulerStep.Copy, now);
    }

    /// <summary>The caller has read this batch after a <see cref="Copy"/>. After the last batch it runs the step Copy again.</summary>
    public void CopyFrom(RecordBatchSlice batch) => _copies.AddFrom(batch);

    /// <summary>The log does not have the record at <see cref="NextMissing"/> any more.</summary>
    public void CopyLost() => _copies.Lost();

    /// <summary>Begins a step, or repeats it after a <see cref="Retry"/>.</summary>
    public void Run(SchedulerStep step, SchedulerMoment now)
    {
        switch (step)
        {
            case SchedulerStep.Open: Effects.Enqueue(new Append(step, Attempt: null)); break;
            case SchedulerStep.Attempt: Effects.Enqueue(new Append(step, _last)); break;
            case SchedulerStep.End: Effects.Enqueue(new Append(step, _last = _last.Next(now.NowMs, [], []))); break;
            case SchedulerStep.Deliver:
                Phase = Phases.Delivering;
                Effects.Enqueue(new Deliver(_round!.ToBatch(_codec))); // Each step before this one has set the round.
                break;
            case SchedulerStep.Copy when NextMissing is { } offset: Effects.Enqueue(new Copy(offset)); break;
            case SchedulerStep.Copy when Phase == Phases.Repeating:
                _round = DeliveryRound.Again(_last, _copies);
                if (_round.Records.Count > 0) Run(SchedulerStep.Deliver, now);
                else EndRound(now);
                break;
            default: StartRound(now); break;
        }
    }

    /// <summary>The result of an <see cref="Append"/> or of a <see cref="Deliver"/>.</summary>
    public void Appended(SchedulerStep step, ErrorCode error, Offset at, SchedulerMoment now)
    {
        switch (step, error)
        {
            case (SchedulerStep.Open, ErrorCode.None):
                Phase = Phases.Loading;
                _openedAt = at;
                Effects.Enqueue(new ReadLog());
                break;
            case (SchedulerStep.Attempt, ErrorCode.None):
                _needed = NeededBy(_last, at);
                if (_last.Sent.IsEmpty) EndRound(now);
                else Run(SchedulerStep.Deliver, now);
                break;
            case (SchedulerStep.Deliver, ErrorCode.None): EndRound(now); break;
            case (SchedulerStep.Deliver, ErrorCode.OutOfOrderSequenceNumber or ErrorCode.InvalidProducerEpoch):
                // The topic does not have the batch, because it would recognize its last batch.
                Phase = Phases.Attempting;
                _round = _round! with { Attempt = _last = _last.InNewEpoch(_ownEpoch) };
                Effects.Enqueue(new Retry(SchedulerStep.Attempt));
                break;
            case (SchedulerStep.End, _): // Without this record the next leader only repeats a batch, so a failure needs no retry.
                if (error == ErrorCode.None && Phase == Phases.Idle) _needed = at;
                break;
            default:
                if (step == SchedulerStep.Deliver && error != _reported) Effects.Enqueue(new NotDelivered(_reported = error));
                Effects.Enqueue(new Retry(step));
                break;
        }
    }

    /// <summary>The offset before which the log has only delivered records, or null if a new start of the log would free too
    /// little.</summary>
    /// <param name="position">The offset after all batches that the caller has read.</param>
    public Offset? TrimBefore(Offset position)
    {
        if (!IsLoaded) return null;
        var before = Offset.Min(_schedule.ForgetBefore(position), _needed);
        var points = _trimPoints.Count;
        while (_trimPoints.TryPeek(out var point) && point <= before) _trimPoints.Dequeue();
        return _trimPoints.Count < points ? before : null;
    }

    private void AddWaiting(RecordBatchSlice batch, long copyBeforeMs)
    {
        _codec = batch.Header.Attributes.Codec;
        _receivedMs = batch.Header.BaseTimestampMs;
        using var records = RecordBatchReader.Open(batch.Bytes, maxDecompressedBytes: int.MaxValue);
        foreach (var record in records)
        {
            var due = DueTime.Of(record, nowMs: _receivedMs, defaultMs: batch.Header.MaxTimestampMs);
            if (due.Cancels) _schedule.Cancel(record.Key, record.Offset);
            else _schedule.Add(record.Offset, due.DueMs);
            if (!due.Cancels && due.DueMs < copyBeforeMs) _copies.Add(record);
        }
    }

    private void AddAttempts(RecordBatchSlice batch)
    {
        using var records = RecordBatchReader.Open(batch.Bytes, maxDecompressedBytes: int.MaxValue);
        foreach (var record in records)
        {
            if (!record.HasValue) continue;
            var attempt = DeliveryAttempt.Read(record.Value);
            _schedule.Apply(attempt);
            // The attempts of a mirror's source or a backup can be ahead of this log's leader epochs.
            var ahead = (long)attempt.Epoch + leaderEpoch.Value - batch.Header.LeaderEpoch.Value;
            _ownEpoch = (short)Math.Clamp(ahead, _ownEpoch, MaxOwnEpoch);
            _mayMissLast = false;
            _needed = NeededBy(attempt, record.Offset);
        }
    }

    private void StartRound(SchedulerMoment now)
    {
        if (Phase != Phases.Idle) return;
        if (_mayMissLast)
        {
            _last = _last.Next(now.NowMs, [], []).InNewEpoch(_ownEpoch);
            _mayMissLast = false;
        }

        // Unread records have arrived after _receivedMs. They may be due before other records that are due by now.
        var dueByMs = now.HasUnreadRecords ? Math.Min(now.NowMs, _receivedMs) : now.NowMs;
        var last = _last.Epoch < _ownEpoch ? _last with { Epoch = _ownEpoch, Sequence = 0, Sent = [] } : _last;
        _round = DeliveryRound.Next(_schedule, _copies, last, dueByMs, now.NowMs, now.MaxBatchBytes, out var isMissing);
        if (_round is not null)
        {
            Phase = Phases.Attempting;
            _last = _round.Attempt;
            _needed = NeededBy(_round.Attempt, _needed);
            Run(SchedulerStep.Attempt, now);
        }

        if (NextMissing is null && (isMissing || _copies.AreHalfUsed)) CopyAhead(now);
        if (_round is not null || isMissing || dueByMs < now.NowMs) return; // An append or a read starts the next round.
        var waitMs = Math.Min((_schedule.NextDueMs ?? long.MaxValue) - now.NowMs, MaxWaitMs);
        if (waitMs == MaxWaitMs && !_last.Sent.IsEmpty) Run(SchedulerStep.End, now);
        if (_schedule.NextDueMs is not null) Effects.Enqueue(new Wake(TimeSpan.FromMilliseconds(waitMs)));
    }

    private void CopyAhead(SchedulerMoment now)
    {
        var ahead = _schedule.Take(now.NowMs + AheadMs, MaxAhead);
        foreach (var (offset, dueMs) in ahead) _schedule.Add(offset, dueMs);
        _copies.Want([.. ahead.Select(static each => each.Offset)]);
        if (NextMissing is { } missing) Effects.Enqueue(new Copy(missing));
    }

    private void EndRound(SchedulerMoment now)
    {
        Phase = Phases.Idle;
        _round = null;
        _reported = ErrorCode.None;
        StartRound(now);
    }

    private static Offset NeededBy(DeliveryAttempt attempt, Offset at) => attempt.Sent.Aggregate(at, Offset.Min);
}
