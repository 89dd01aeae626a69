using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal;

/// <summary>Appends to a <see cref="PartitionLog"/>: the owner stages batches, which fixes their offsets, and then writes all staged
/// batches together.</summary>
internal static class LogAppending
{
    extension(PartitionLog log)
    {
        public int StagedCount => log.Staged.Count;

        /// <summary>Writing the staged batches starts a new segment, which takes longer than a write.</summary>
        public bool WritingRolls => log.Staged.StartsSegment;

        /// <summary>True if a write will probably wait for the disk. A file that was closed as idle must be opened, and may need its last
        /// page again. The first batch of a leader epoch needs a new manifest.</summary>
        public bool WritingMayWait => log.Flushes.IsBehind || log.Local.MustOpenFile || !log.Manifest.Covers(log.NextOffset);

        /// <summary>Assigns offsets and leader epoch to a client's batch and, with <c>LogAppendTime</c>, the time: they are patched into
        /// its bytes. The batch is in the log after <see cref="WriteStaged"/>; until then the bytes must not change.</summary>
        /// <param name="batch">One whole, valid batch.</param>
        /// <exception cref="ArgumentException">The log has a higher leader epoch: the caller is no longer the leader.</exception>
        public LogAppendInfo Stage(Memory<byte> batch, in RecordBatchHeader header, Epoch leaderEpoch, long nowMs)
        {
            if (leaderEpoch < log.Epochs.Latest)
                throw new ArgumentException(
                    $"{log.Partition}: a batch with leader epoch {leaderEpoch} can't follow epoch {log.Epochs.Latest}",
                    nameof(leaderEpoch));
            var placed = header with { BaseOffset = log.NextOffset, LeaderEpoch = leaderEpoch };
            RecordBatchPatch.AssignOffset(batch.Span, placed.BaseOffset, leaderEpoch);
            var isLogAppendTime = log.Config.TimestampType == TimestampType.LogAppendTime && !log.Config.IsMirrored;
            if (isLogAppendTime)
            {
                RecordBatchPatch.StampLogAppendTime(batch.Span, nowMs);
                placed = placed with { MaxTimestampMs = nowMs };
            }
            AddStaged(log, batch, placed, nowMs);
            return new(placed.BaseOffset, placed.LastOffset, isLogAppendTime ? nowMs : -1);
        }

        /// <summary>Stages batches of the leader unchanged: they keep its offsets, epochs and timestamps.</summary>
        /// <remarks>If the last of several batches follows a gap, nothing confirms its offset, so it is left for the next fetch. A leader
        /// of 0.2.0 checks only the batch with which a response begins.</remarks>
        /// <param name="leaderEpoch">The epoch of the fetch. A leader that is deposed while it responds may send its successor's batches,
        /// which need not continue the same history.</param>
        /// <returns>False if the bytes are not whole, valid batches that continue this log. Nothing is staged then.</returns>
        public bool TryStageFromLeader(ReadOnlyMemory<byte> batches, long nowMs, Epoch? leaderEpoch = null)
        {
            var next = log.NextOffset;
            batches = EmptyBatches.StartingAt(next, batches);
            var epoch = log.Epochs.Latest;
            var bytes = 0;
            var confirmedBytes = 0;
            foreach (var batch in new RecordBatches(batches.Span))
            {
                if (batch.Header.BaseOffset < next || batch.Header.LeaderEpoch < epoch || !batch.Header.Fits(batch.Bytes.Length))
                    return false;
                if (batch.Header.LeaderEpoch > leaderEpoch || batch.Header.Crc != RecordBatchHeader.ComputeCrc(batch.Bytes)) return false;
                confirmedBytes = bytes > 0 && batch.Header.BaseOffset > next ? bytes : bytes + batch.Bytes.Length;
                next = batch.Header.NextOffset;
                epoch = batch.Header.LeaderEpoch;
                bytes += batch.Bytes.Length;
            }
            if (bytes != batches.Length) return false;
            foreach (var batch in new RecordBatches(batches.Span[..confirmedBytes]))
                AddStaged(log, batches.Slice(batch.Position, batch.Bytes.Length), batch.Header, nowMs);
            return true;
        }

        /// <summary>Writes all staged batches with one call for each segment.</summary>
        /// <exception cref="LogStorageException">The log has the batches below its end. The other staged batches are dropped.</exception>
        public void WriteStaged(long nowMs)
        {
            var staged = log.Staged;
            if (staged.Count == 0) return;
            try
            {
                log.ThrowIfUnusable();
                log.Local.CutTornWrite();
                log.Manifest.Save();
                for (var first = 0; first < staged.Count;)
                {
                    if (staged[first].SegmentStart is { } start) log.Roll(start, staged.TakeSnapshot(), nowMs);
                    var segment = log.Segments.Active;
                    var before = segment.SizeBytes;
                    first += log.Local.Write(staged, first, nowMs);
                    log.Flushes.Written(segment.SizeBytes - before, hasCreatedFiles: before == 0);
                    log.Transactions.LogChanged();
                }
                Invariant.Holds(log.LogEndOffset == staged.EndOffset);
                staged.Clear(log.LogEndOffset);
                log.Transactions.Publish();
            }
            catch (Exception e) when (LogStorageException.IsStorageError(e))
            {
                log.DropStaged();
                throw log.Failed(e, "Appending to");
            }
        }

        /// <summary>Stages and writes one batch.</summary>
        public LogAppendInfo Append(Memory<byte> batch, in RecordBatchHeader header, Epoch leaderEpoch, long nowMs)
        {
            var appended = log.Stage(batch, header, leaderEpoch, nowMs);
            log.WriteStaged(nowMs);
            return appended;
        }

        /// <summary>Closes the active segment, and starts an empty one at the log's end.</summary>
        internal void Roll(long nowMs)
        {
            log.Local.CutTornWrite();
            log.Roll(log.LogEndOffset, log.Producers.ToSnapshot(), nowMs);
        }

        /// <summary>Resets the epochs and the producers to what the log has, after a failed write.</summary>
        internal void DropStaged()
        {
            var haveProducers = log.Staged.HaveProducers;
            var before = log.Staged.EpochsBefore;
            log.Staged.Clear(log.LogEndOffset);
            // An epoch that a leader has begun at the log's end stays: the leader needs it to compare its followers' logs.
            var hasBegun = before.Entries is [.., var last] && last.StartOffset == log.LogEndOffset;
            log.Epochs = hasBegun ? before : log.Epochs.TruncatedTo(log.LogEndOffset);
            try
            {
                if (haveProducers) log.Transactions.DropStaged();
            }
            catch (Exception e) when (LogStorageException.IsStorageError(e))
            {
                log.Fail(e);
            }
        }

        private void Roll(Offset baseOffset, IReadOnlyList<ProducerSnapshotEntry> producers, long nowMs)
        {
            var closed = log.Segments.Active;
            Invariant.Holds(baseOffset > closed.BaseOffset && baseOffset >= closed.EndOffset);
            if (closed.HasFiles) log.UnlessDiskIsFull(closed.WriteOut);
            log.Transactions.WriteSnapshot(baseOffset, producers);
            var segments = log.Segments.With(LogSegment.Empty(log.Place, new(baseOffset), nowMs));
            log.Manifest.Commit(segments, log.NextOffset);
            log.Local.Publish(segments);
            log.Flushes.Rolled();
            segments.Active.CreateFiles();
            Log.Rolled(log.Logger, log.Directory, baseOffset.Value);
        }
    }

    private static void AddStaged(PartitionLog log, ReadOnlyMemory<byte> bytes, in RecordBatchHeader placed, long nowMs)
    {
        if (log.Staged.Count == 0) log.Staged.EpochsBefore = log.Epochs;
        log.Staged.Add(bytes, placed, log.Segments.Active, log.Transactions, log.Config, nowMs);
        log.Epochs = log.Epochs.Assign(placed.LeaderEpoch, placed.BaseOffset);
        if (placed.ResetsProducers) log.Flushes.ResetStaged(placed.NextOffset);
    }
}

/// <summary>The offsets of an appended batch.</summary>
/// <param name="LogAppendTimeMs">The broker's time in the batch, or -1 if the batch has the producer's times.</param>
internal readonly record struct LogAppendInfo(Offset BaseOffset, Offset LastOffset, long LogAppendTimeMs);
