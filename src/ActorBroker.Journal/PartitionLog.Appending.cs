using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal;

/// <summary>
/// Appending: the owner stages batches, which fixes their offsets, and then writes all staged batches together.
/// </summary>
internal sealed partial class PartitionLog
{
    private readonly StagedBatches _staged;
    private bool _tailIsTorn;
    private LeaderEpochs _epochsBeforeStaged = LeaderEpochs.Empty;

    /// <summary>The producers at the log's end after the last failed write, or null if the log has changed since. On a full disk each
    /// append fails, and must not read the log again.</summary>
    private IReadOnlyList<ProducerSnapshotEntry>? _producersAtEnd;

    public int StagedCount => _staged.Count;

    /// <summary>The offset that the next staged record gets.</summary>
    public Offset NextOffset => _staged.EndOffset;

    /// <summary>Writing the staged batches starts a new segment, which takes longer than a write.</summary>
    public bool WritingRolls => _staged.StartsSegment;

    /// <summary>True if a write will probably wait for the disk: the kernel slows down a writer that is far ahead of the disk. A file
    /// that was closed as idle must be opened, and may need its last page again. The first batch of a leader epoch replaces a
    /// file.</summary>
    public bool WritingMayWait =>
        (_writeBack.IsBehind && !Config.HasFlushRule) || (Active.SizeBytes > 0 && !Active.LogFile.IsOpen) || !_epochs.IsSaved;

    /// <summary>
    /// Assigns offsets and leader epoch to a client's batch and, with <c>LogAppendTime</c>, the time: they are patched into its
    /// bytes. The batch is in the log after <see cref="WriteStaged"/>; until then the bytes must not change.
    /// </summary>
    /// <param name="batch">One whole, valid batch.</param>
    /// <exception cref="ArgumentException">The log has a higher leader epoch: the caller is no longer the leader.</exception>
    public LogAppendInfo Stage(Memory<byte> batch, in RecordBatchHeader header, Epoch leaderEpoch, long nowMs)
    {
        // Recovery treats a batch with a lower epoch as damaged.
        if (leaderEpoch < Epochs.Latest)
            throw new ArgumentException(
                $"{Partition}: a batch with leader epoch {leaderEpoch} can't follow epoch {Epochs.Latest}", nameof(leaderEpoch));
        var placed = header with { BaseOffset = _staged.EndOffset, LeaderEpoch = leaderEpoch };
        RecordBatchPatch.AssignOffset(batch.Span, placed.BaseOffset, leaderEpoch);
        var isLogAppendTime = Config.TimestampType == TimestampType.LogAppendTime && !Config.IsMirrored;
        if (isLogAppendTime)
        {
            RecordBatchPatch.StampLogAppendTime(batch.Span, nowMs);
            placed = placed with { MaxTimestampMs = nowMs };
        }
        AddStaged(batch, placed, nowMs);
        return new(placed.BaseOffset, placed.LastOffset, isLogAppendTime ? nowMs : -1);
    }

    /// <summary>Stages batches of the leader unchanged: they keep its offsets, epochs and timestamps.</summary>
    /// <remarks>If the last of several batches follows a gap, nothing confirms its offset, so it is left for the next fetch. The leader
    /// checks the batch with which a response begins.</remarks>
    /// <returns>False if the bytes are not whole, valid batches that continue this log. Nothing is staged then.</returns>
    public bool TryStageFromLeader(ReadOnlyMemory<byte> batches, long nowMs)
    {
        var next = _staged.EndOffset;
        var epoch = Epochs.Latest;
        var bytes = 0;
        var confirmedBytes = 0;
        foreach (var batch in new RecordBatches(batches.Span))
        {
            if (batch.Header.BaseOffset < next || batch.Header.LeaderEpoch < epoch) return false;
            if (batch.Header.LastOffsetDelta < 0) return false;
            if (batch.Header.Crc != RecordBatchHeader.ComputeCrc(batch.Bytes)) return false;
            confirmedBytes = bytes > 0 && batch.Header.BaseOffset > next ? bytes : bytes + batch.Bytes.Length;
            next = batch.Header.NextOffset;
            epoch = batch.Header.LeaderEpoch;
            bytes += batch.Bytes.Length;
        }
        if (bytes != batches.Length) return false;
        foreach (var batch in new RecordBatches(batches.Span[..confirmedBytes]))
            AddStaged(batches.Slice(batch.Position, batch.Bytes.Length), batch.Header, nowMs);
        return true;
    }

    /// <summary>Writes all staged batches with one call for each segment.</summary>
    /// <exception cref="LogStorageException">
    /// The log has the batches below <see cref="LogEndOffset"/>. The other staged batches are dropped.
    /// </exception>
    public void WriteStaged(long nowMs)
    {
        if (_staged.Count == 0) return;
        try
        {
            ThrowIfUnusable();
            TruncateTornTail();
            SaveEpochs();
            LowerCheckpoint();
            for (var first = 0; first < _staged.Count;)
            {
                if (_staged[first].SegmentStart is { } start) Roll(start, _staged.TakeSnapshot(), nowMs);
                first += WriteGroup(first, nowMs);
            }
            _staged.Clear(LogEndOffset);
            PublishTransactions();
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            DropStaged();
            throw Failed(e, "Appending to");
        }
    }

    /// <summary>Stages and writes one batch.</summary>
    public LogAppendInfo Append(Memory<byte> batch, in RecordBatchHeader header, Epoch leaderEpoch, long nowMs)
    {
        var appended = Stage(batch, header, leaderEpoch, nowMs);
        WriteStaged(nowMs);
        return appended;
    }

    private void AddStaged(ReadOnlyMemory<byte> bytes, in RecordBatchHeader placed, long nowMs)
    {
        if (_staged.Count == 0)
        {
            _epochsBeforeStaged = Epochs;
            _isAsClosed = false;
        }

        _staged.Add(bytes, placed, Active, Producers, Config, nowMs);
        _epochs.Epochs = Epochs.Assign(placed.LeaderEpoch, placed.BaseOffset);
    }

    /// <summary>Writes the staged batches up to the next one that starts a segment.</summary>
    private int WriteGroup(int first, long nowMs)
    {
        var segment = Active;
        var file = segment.Acquire();
        int count;
        try
        {
            _tailIsTorn = true;
            count = _staged.WriteGroup(first, file, segment.SizeBytes);
            _tailIsTorn = false;
        }
        finally
        {
            segment.Release();
        }

        // Readers on other threads take the segment's size before the log's end (see LogReading), so here the order is reversed.
        Volatile.Write(ref _logEnd, _staged[first + count - 1].LastOffset.Value + 1);
        _producersAtEnd = null;
        var before = segment.SizeBytes;
        for (var i = first; i < first + count; i++) segment.Added(_staged[i], Config.IndexIntervalBytes, nowMs);
        _writeBack.Add(segment.SizeBytes - before);
        AddAborted(segment);
        return count;
    }

    private void AddAborted(LogSegment segment)
    {
        try
        {
            while (_staged.TryTakeAborted(LogEndOffset, out var aborted)) segment.AddAborted(aborted);
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            // Consumers would read the aborted records. Recovery builds the index again.
            Fail(e);
            throw;
        }
    }

    private void Roll(Offset baseOffset, IReadOnlyList<ProducerSnapshotEntry> producers, long nowMs)
    {
        Active.Seal();
        WriteSnapshot(baseOffset, producers);
        Publish(_segments.With(LogSegment.Create(_files, Directory, baseOffset, nowMs)));
        _namesAreUnflushed = true;
        _rollsSinceFlush++;
        Log.Rolled(_logger, Directory, baseOffset.Value);
    }

    /// <summary>Truncates the bytes that a failed write left after the last whole batch.</summary>
    private void TruncateTornTail()
    {
        if (!_tailIsTorn) return;
        Active.TruncateTail();
        _tailIsTorn = false;
        Flush(); // Otherwise batches of the failed write may follow the next ones after a power cut.
    }

    /// <summary>Resets the epochs and the producers to what the log has, after a failed write.</summary>
    private void DropStaged()
    {
        var haveProducers = _staged.HaveProducers;
        _staged.Clear(LogEndOffset);
        try
        {
            // An epoch that a leader has begun at the log's end stays: the leader needs it to compare its followers' logs.
            var hasBegun = _epochsBeforeStaged.Entries is [.., var last] && last.StartOffset == LogEndOffset;
            _epochs.Epochs = hasBegun ? _epochsBeforeStaged : Epochs.TruncatedTo(LogEndOffset);
            if (!haveProducers) return;
            if (_producersAtEnd is { } known) Producers.Load(known);
            else
            {
                ProducerReplay.Run(_snapshots, Segments, new(LogStartOffset, LogEndOffset), Producers, Damage);
                _producersAtEnd = Producers.ToSnapshot();
            }
            PublishTransactions();
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            Fail(e);
        }
    }
}

/// <summary>The offsets of an appended batch.</summary>
/// <param name="LogAppendTimeMs">The broker's time in the batch, or -1 if the batch has the producer's times.</param>
internal readonly record struct LogAppendInfo(Offset BaseOffset, Offset LastOffset, long LogAppendTimeMs);
