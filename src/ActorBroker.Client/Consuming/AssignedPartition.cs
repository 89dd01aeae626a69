using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client.Consuming;

/// <summary>A partition of a consumer, with its fetched records and three offsets: the next to fetch, the next to deliver, and the end of
/// the records that the application has finished.</summary>
/// <remarks>The invariant is Committable ≤ Position ≤ Next. The lock of <see cref="ConsumerPartitions"/> guards all state.</remarks>
internal sealed class AssignedPartition(TopicPartition id)
{
    /// <summary>The fetched records in offset order. The application may be reading the first entry.</summary>
    private readonly Queue<FetchedRecords> _fetched = new();

    /// <summary>The leader epochs of the fetched records from the committable offset on, each with its first offset.</summary>
    private readonly List<(Offset First, Epoch Epoch)> _epochs = [];
    private Offset _position = Offset.None;
    private Offset _finished = Offset.None;
    private int _dropped;
    private long _steps;
    private (Offset Position, Offset Committable, long Finished)? _progress;
    private long _progressAt;
    private bool _isPausedByApplication;

    /// <summary>The last record that could not be deserialized, or null if there was none since the last seek.</summary>
    private (Offset Offset, RecordFailure Failure)? _unreadable;

    /// <summary>Whether that record waits for its next attempt.</summary>
    private bool _isBackingOff;

    /// <summary>The first record that a loop had not finished when it exited, or None. The next loop begins there.</summary>
    private Offset _abandoned = Offset.None;

    public TopicPartition Id { get; } = id;

    /// <summary>The id by which the group has assigned the topic, or None if only its name is known.</summary>
    public TopicId TopicId { get; init; }

    /// <summary>The offset of the next fetch, or None if it must be looked up (see <see cref="WasOutOfRange"/>).</summary>
    public Offset Next { get; private set; } = Offset.None;

    /// <summary>The leader epoch of the last fetched record, which lets the leader detect a truncation (KIP-320).</summary>
    public Epoch LastEpoch => _epochs.Count == 0 ? Epoch.None : _epochs[^1].Epoch;

    /// <summary>Whether the last position was outside the log. The lookup then ignores the committed offset.</summary>
    public bool WasOutOfRange { get; private set; }

    public bool IsPaused => _isPausedByApplication || _isBackingOff;

    /// <summary>Whether workers or a stream step have paused the partition behind a failing key.</summary>
    public bool IsBlockedByKey { get; set; }

    /// <summary>Whether the partition makes no progress until a failing record succeeds.</summary>
    public bool IsBlocked => IsBlockedByKey || (_unreadable is { } unreadable && Position <= unreadable.Offset);

    /// <summary>Whether a position outside the log is an error, whatever <c>auto.offset.reset</c> says.</summary>
    public bool FailsOutOfRange { get; set; }

    /// <summary>From this offset on, records that compaction has removed cause an <see cref="OffsetGapException"/>. With null, they are
    /// skipped.</summary>
    public Offset? FailsAtGapsFrom { get; set; }

    /// <summary>The application prepares to read the partition, and may still set its position.</summary>
    public bool IsStarting { get; set; }

    /// <summary>The group revokes the partition. The member releases it when the application has finished its records.</summary>
    public bool IsRevoking { get; private set; }

    /// <summary>The leader is unknown until the metadata are requested again.</summary>
    public bool IsStale { get; set; }

    /// <summary>The last offset at which a fetch got KAFKA_STORAGE_ERROR, or None. The consumer retries there until a repair.</summary>
    public Offset StorageErrorAt { get; private set; } = Offset.None;

    /// <summary>The error that the application gets instead of records. Nothing is fetched until the application has received it.</summary>
    public Exception? Error { get; set; }

    /// <summary>The size of the fetched records that the application has not begun to read.</summary>
    public long WaitingBytes { get; private set; }

    /// <summary>The end of the readable records at the last fetch: the high watermark, or with read_committed the last stable
    /// offset.</summary>
    public Offset End { get; private set; } = Offset.None;

    /// <summary>The last commit of this consumer, or the offset at which it started. It is None after a seek, until the next
    /// commit.</summary>
    public Offset Committed { get; set; } = Offset.None;

    /// <summary>The tracker while the application finishes records in any order, otherwise null.</summary>
    public OffsetTracker? Tracker { get; private set; }

    /// <summary>The offset after the last record that the application has received.</summary>
    public Offset Position => _fetched.TryPeek(out var reading) ? reading.Accepted : _position;

    /// <summary>The application has finished all records before this offset.</summary>
    public Offset Committable => Tracker?.Committable ?? (_abandoned.IsNone ? Finished : _abandoned);

    private Offset Finished => _fetched.TryPeek(out var reading) ? reading.Finished : _finished;

    /// <summary>The number of records that the application has not received, or null if it is unknown.</summary>
    public long? Lag => End.IsNone || Position.IsNone ? null : Math.Max(0, End - Position);

    public bool IsReadable => !IsPaused && !IsRevoking && !IsStarting && _fetched.Count > 0;

    public bool NeedsLookup => Next.IsNone && Error is null && !IsRevoking && !IsStale;

    /// <summary>The application has received records that it must finish before another member may get the partition.</summary>
    public bool HasUnfinished => Tracker is { } tracker && tracker.Unfinished > _dropped;

    /// <param name="maxWaitingBytes">The partition is not fetched while this many bytes wait in memory.</param>
    public bool IsFetchable(long maxWaitingBytes) =>
        !Next.IsNone && Error is null && !IsPaused && !IsRevoking && !IsStarting && !IsStale && WaitingBytes < maxWaitingBytes;

    /// <summary>Returns the leader epoch of the last record before an offset, or None. Epochs are known from the committable offset
    /// on.</summary>
    public Epoch EpochBefore(Offset offset)
    {
        for (var i = _epochs.Count - 1; i >= 0; i--)
            if (_epochs[i].First < offset) return _epochs[i].Epoch;
        return Epoch.None;
    }

    /// <summary>Sets the position. None means that the position must be looked up.</summary>
    public void Seek(Offset offset)
    {
        FetchFrom(offset);
        _position = offset;
        _finished = offset;
        _abandoned = Offset.None;
        Committed = Offset.None;
        Error = null;
        Tracker = null;
        WasOutOfRange = false;
        _unreadable = null;
        _isBackingOff = false;
    }

    public void Pause(bool isPaused)
    {
        _isPausedByApplication = isPaused;
        StopReader();
    }

    /// <summary>Returns the failed attempts to deserialize a record, or null if there were none.</summary>
    public RecordFailure? FailureAt(Offset record) =>
        _unreadable is { } unreadable && unreadable.Offset == record ? unreadable.Failure : null;

    /// <summary>Pauses the partition at a record that can't be deserialized, until <see cref="EndBackoff"/> or a seek.</summary>
    /// <returns>False if a seek has dropped the fetched records.</returns>
    public bool TryBackOff(FetchedRecords from, Offset record, RecordFailure failure)
    {
        if (!_fetched.TryPeek(out var reading) || reading != from) return false;
        _unreadable = (record, failure);
        _isBackingOff = true;
        StopReader();
        return true;
    }

    /// <summary>Does nothing if a seek has ended the backoff of this failure already.</summary>
    public void EndBackoff(RecordFailure failure)
    {
        if (!ReferenceEquals(_unreadable?.Failure, failure)) return;
        _isBackingOff = false;
        StopReader();
    }

    public void Revoke()
    {
        IsRevoking = true;
        StopReader();
    }

    /// <summary>Returns the oldest fetched records, which the application begins or continues to read.</summary>
    public FetchedRecords Read()
    {
        var records = _fetched.Peek();
        if (!records.IsBegun) WaitingBytes -= records.SizeBytes;
        records.IsBegun = true;
        return records;
    }

    /// <summary>Removes fetched records that the application has received completely.</summary>
    public void Remove(FetchedRecords records)
    {
        if (!_fetched.TryPeek(out var first) || first != records) return; // A seek has dropped these records.
        _fetched.Dequeue();
        _position = records.Accepted;
        _finished = records.Finished;
        Tracker?.SkipTo(_position);
        if (records.IsDamaged) FetchFrom(_position); // Another replica or the next response may be intact.
    }

    /// <summary>Tracks a record that the application has received and will finish later.</summary>
    /// <param name="from">The fetched records that contain the record. If a seek has dropped them, the record is not tracked.</param>
    /// <param name="record">The offset of the record.</param>
    public void Track(FetchedRecords from, Offset record)
    {
        if (_fetched.TryPeek(out var reading) && reading == from) (Tracker ??= new(Finished)).Receive(record);
    }

    /// <summary>The application is about to process a record that it has received before.</summary>
    /// <param name="closesGaps">True if a revocation must wait until the record is finished, instead of dropping it.</param>
    /// <returns>False if the record belongs to another member.</returns>
    public bool Begin(bool closesGaps)
    {
        _steps++;
        if (!IsRevoking || closesGaps) return true;
        _dropped++;
        return false;
    }

    /// <summary>Ends the tracking and seeks back to the first unfinished record.</summary>
    public void EndTracking()
    {
        if (Tracker is { } tracker) Rewind(tracker.Committable);
    }

    /// <summary>A loop has exited without finishing what it received last. Does nothing if a seek has dropped these records.</summary>
    public void Abandon(FetchedRecords records)
    {
        if (_fetched.TryPeek(out var reading) && reading == records) _abandoned = records.Finished;
    }

    /// <summary>Seeks back to the abandoned records, except those that the application has committed.</summary>
    public void ReadAbandonedAgain()
    {
        if (_abandoned.IsNone) return;
        var first = Offset.Max(_abandoned, Committed);
        _abandoned = Offset.None;
        if (first < Position) Rewind(first);
    }

    /// <summary>Marks a tracked record as finished.</summary>
    /// <returns>False if the record was not received since the last seek.</returns>
    public bool Finish(Offset record)
    {
        if (Tracker?.Finish(record) != true) return false;
        _steps++;
        return true;
    }

    /// <summary>Returns the time since the application last made progress.</summary>
    /// <param name="hasRecords">Whether the application has unfinished records.</param>
    public TimeSpan StuckFor(bool hasRecords, TimeProvider time)
    {
        var progress = (Position, Committable, _steps);
        if (!hasRecords || progress != _progress)
        {
            _progress = progress;
            _progressAt = time.GetTimestamp();
        }

        return time.GetElapsedTime(_progressAt);
    }

    /// <summary>Handles the answer to a fetch.</summary>
    /// <param name="from">The offset of the request.</param>
    public FetchResult Receive(Offset from, in FetchResponse.Partition answer, ConsumerOptions options)
    {
        var head = answer.Head;
        // The end counts for any position, and a fetch session does not repeat it.
        if (head is { ErrorCode: ErrorCode.None, DivergingEpoch: null })
            End = options.IsolationLevel == IsolationLevel.ReadCommitted ? head.LastStableOffset : head.HighWatermark;
        if (Next != from || IsRevoking) return FetchResult.Ok; // The position has changed since the request.
        switch (head.ErrorCode)
        {
            case ErrorCode.None when head.DivergingEpoch is { } end:
                if (options.OffsetReset == OffsetReset.None)
                    return Fail(ErrorCode.OffsetOutOfRange, $"the log was truncated to offset {end.EndOffset}");
                Seek(Offset.Min(Position, end.EndOffset));
                return FetchResult.Truncated;
            case ErrorCode.None:
                if (!answer.Records.IsEmpty) Add(from, answer, options);
                return FetchResult.Ok;
            case ErrorCode.OffsetOutOfRange when options.OffsetReset != OffsetReset.None && !FailsOutOfRange:
                Seek(Offset.None);
                WasOutOfRange = true;
                return FetchResult.OutOfRange;
            case ErrorCode.KafkaStorageError when StorageErrorAt != from:
                StorageErrorAt = from;
                IsStale = true;
                return FetchResult.StorageError;
            case var error when ErrorTexts.IsRetriable(error):
                IsStale = true;
                return FetchResult.Stale;
            case var error:
                return Fail(error, ErrorTexts.SentenceOf(error));
        }

        FetchResult Fail(ErrorCode error, string reason)
        {
            Error = new KafkaException(error, $"{Id} at offset {from}: {reason}");
            return FetchResult.Ok;
        }
    }

    private void Add(Offset from, in FetchResponse.Partition answer, ConsumerOptions options)
    {
        var next = from;
        while (_epochs.Count > 1 && _epochs[1].First < Committable) _epochs.RemoveAt(0);
        foreach (var batch in new RecordBatches(answer.Records.Span))
        {
            // The header does not say which records a batch has lost, so those before the position count too.
            // The promotion of a mirrored topic appends a batch that never had records.
            var lacksRecords = batch.Header.RecordCount <= batch.Header.LastOffsetDelta && !batch.Header.ResetsProducers;
            if (next >= FailsAtGapsFrom && (batch.Header.BaseOffset > next || lacksRecords))
            {
                Error = new OffsetGapException(Id, next);
                return;
            }
            next = batch.Header.NextOffset;
            if (batch.Header.LeaderEpoch != LastEpoch) _epochs.Add((batch.Header.BaseOffset, batch.Header.LeaderEpoch));
        }
        if (next <= from)
        {
            Error = new CorruptRecordException(Id, from.Value, from.Value + 1, "the response does not contain a complete batch");
            return;
        }
        var aborted = options.IsolationLevel == IsolationLevel.ReadCommitted ? answer.Head.AbortedTransactions : null;
        _fetched.Enqueue(new(Id, from, next, answer.Records, aborted, options.MaxDecompressedBytes) { Owner = this });
        Next = next;
        WaitingBytes += answer.Records.Length;
    }

    private void Rewind(Offset offset)
    {
        var committed = Committed;
        Seek(offset);
        Committed = committed;
    }

    /// <summary>Drops the fetched records.</summary>
    private void FetchFrom(Offset offset)
    {
        while (_fetched.TryDequeue(out var dropped)) dropped.IsStopped = true;
        _epochs.Clear();
        Next = offset;
        WaitingBytes = 0;
    }

    private void StopReader()
    {
        if (_fetched.TryPeek(out var reading)) reading.IsStopped = IsPaused || IsRevoking;
    }
}

/// <summary>A partition lacks records that the consumer needs.</summary>
internal sealed class OffsetGapException(TopicPartition partition, Offset offset)
    : Exception($"Records in partition '{partition}' at or after offset {offset} were removed, probably by compaction.")
{
    public TopicPartition Partition => partition;
}

internal enum FetchResult
{
    Ok,

    /// <summary>The broker no longer leads the partition, or can't serve it now.</summary>
    Stale,

    /// <summary>The first storage error at this offset. Further ones count as <see cref="Stale"/>.</summary>
    StorageError,

    /// <summary>The offset is before the start or after the end of the log.</summary>
    OutOfRange,

    /// <summary>A leader without the last records was elected, so they are lost. The consumer continues where the logs diverge.</summary>
    Truncated,
}
