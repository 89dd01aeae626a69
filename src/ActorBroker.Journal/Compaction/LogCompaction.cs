using System.Collections.Immutable;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Journal.Compaction;

/// <summary>
/// Incrementally compacts part of a log. It reads immutable closed segments and writes the surviving records to new files, so the log's
/// owner can keep appending. The owner only has to swap in the new segments: <see cref="LogCompacting.Replace"/>.
/// </summary>
/// <remarks>Any thread may run a step, but only one step runs at a time. <see cref="Dispose"/> removes unfinished files, and must not run
/// during a step.</remarks>
internal sealed class LogCompaction : IDisposable
{
    private const int ChunkBytes = 1 << 20;

    private readonly PartitionLog _log;
    private readonly LogConfig _config;
    private readonly CompactionRange _range;
    private readonly SegmentList _segments;
    private readonly BatchReader _reader = new(ChunkBytes);
    private readonly PooledBuffer _output = new(initialBytes: ChunkBytes);
    private readonly IEnumerator<CompactionStep> _steps;

    /// <summary>Records from here on are kept: the end of the range, or the first record whose key had no room in the table.</summary>
    private Offset _upTo;

    /// <param name="maxKeyBytes">The table of keys has at most this size. If it is full, later records are not compacted this time.</param>
    public LogCompaction(PartitionLog log, CompactionRange range, long maxKeyBytes, long nowMs)
    {
        _log = log;
        _config = log.Config;
        _range = range;
        _segments = log.Segments;
        _upTo = range.To;
        _steps = (range.Finished is { } finished ? RemoveFinished(finished, nowMs) : RemoveReplaced(maxKeyBytes, nowMs)).GetEnumerator();
    }

    public PartitionLog Log => _log;

    /// <summary>The log was closed or truncated since the range was found, or its owner has stopped, so this compaction is of no use any
    /// more. That also explains a failed step.</summary>
    public bool IsOutdated => _log.IsClosed || _log.IsAbandoned || _log.Truncations != _range.Truncations;

    /// <summary>Reads about a megabyte of batches, and writes their remaining records.</summary>
    /// <returns>Null if the compaction is done or outdated.</returns>
    /// <exception cref="LogStorageException">The disk has failed or is full, or a batch is damaged.</exception>
    public CompactionStep? Continue()
    {
        if (IsOutdated) return null;
        try
        {
            return _steps.MoveNext() ? _steps.Current : null;
        }
        catch (IOException) when (IsOutdated || _log.FirstSegmentOffset != _segments.All[0].BaseOffset)
        {
            return null; // The next compaction starts with the records that are left.
        }
        catch (RecordFormatException e)
        {
            throw new LogStorageException(
                LogStorageFailure.Corrupt, _log.Directory, $"{_log.Directory} contains a corrupt batch: {e.Message}", e);
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            throw LogStorageException.From(e, _log.Directory, "Compacting");
        }
    }

    public void Dispose()
    {
        _steps.Dispose();
        _reader.Dispose();
        _output.Dispose();
    }

    /// <summary>Offsets don't tell how many bytes are finished, so a trial run over the range's last segment measures them first.</summary>
    private IEnumerable<CompactionStep> RemoveFinished(FinishedRecords finished, long nowMs)
    {
        var first = _segments.IndexOf(_range.From);
        var count = _segments.IndexOf(_range.To);
        if (count == 0) yield break; // Retention has deleted the range.
        using var cleaner = BatchCleaner.Of(finished, RecentBatches());
        var due = _segments.All[count - 1];
        var finishedBytes = 0L;
        for (var position = 0L; position < due.SizeBytes;)
        {
            var read = Clean(due, ref position, cleaner, isLast: true);
            finishedBytes += read - _output.Length;
            yield return new(read, null);
        }

        if (finishedBytes <= due.SizeBytes * _config.MinCleanableDirtyRatio)
        {
            due.SkippedCompaction = SkippedCompaction.After(
                due.SkippedCompaction, finished.ProgressIn(new(due.BaseOffset, _range.To)), nowMs);
            yield break;
        }

        foreach (var step in Rewrite(first, count, cleaner, nowMs)) yield return step;
    }

    private IEnumerable<CompactionStep> RemoveReplaced(long maxKeyBytes, long nowMs)
    {
        _log.Compaction.AdvanceRemovedBelow(_range.RemovableBelow);
        var latest = new LatestOffsets(maxKeyBytes, _range.To - _range.From);
        var aborted = _log.AbortedBetween(_segments, _segments.All[0].BaseOffset, _range.To);
        var transactions = new CompactedTransactions(aborted);
        var count = _segments.IndexOf(_range.To); // The range ends where this segment starts.
        for (var i = _segments.IndexOf(_range.From); i < count; i++)
            for (var position = 0L; position < _segments.All[i].SizeBytes && _upTo == _range.To;)
                yield return new(AddKeys(_segments.All[i], ref position, transactions, latest), null);

        using var cleaner = new BatchCleaner(
            latest, _upTo, _range.RemovableBelow, RecentBatches(), new CompactedTransactions(aborted), nowMs, _config.DeleteRetentionMs,
            _config.CompactsBySequence);
        count = Math.Min(count, _segments.IndexOf(_upTo + -1) + 1);
        foreach (var step in Rewrite(first: 0, count, cleaner, nowMs)) yield return step;
    }

    private Dictionary<long, (Offset Oldest, Offset Newest)>? RecentBatches() =>
        ProducerSnapshots.RecentBatchesAt(_log.Place, _segments.Active.BaseOffset);

    /// <summary>Replaces the segments from index <paramref name="first"/> to before index <paramref name="count"/>.</summary>
    private IEnumerable<CompactionStep> Rewrite(int first, int count, BatchCleaner cleaner, long nowMs)
    {
        while (first < count)
        {
            if (_segments.All[first].LogFile.IsDeleted)
            {
                first++; // Retention has deleted the segment.
                continue;
            }
            var next = first + CompactionPolicy.GroupAt(_segments.All, first, count, _config);
            var sources = _segments.All[first..next];
            CheckSpace(sources);
            using var writer = new SegmentWriter(_log, sources[0].BaseOffset, _range.Truncations, nowMs);
            var compacted = new CompactedSegment(
                _log, sources, _range.Truncations, next == count && _range.Finished is null ? _upTo : null, writer.Segment);
            try
            {
                foreach (var source in sources)
                    for (var position = 0L; position < source.SizeBytes;)
                    {
                        var read = Clean(source, ref position, cleaner, isLast: source == sources[^1]);
                        writer.Add(_output.WrittenSpan, marker => AbortAt(source, marker), source.LastWriteMs);
                        writer.WriteOut();
                        yield return new(read + _output.Length, null);
                    }
                writer.Finish(sources[^1].EndOffset);
                while (_config.HasKeyIndex && compacted.Segment.Keys.IsBehind(isActive: false))
                {
                    compacted.Segment.Keys.Advance(isActive: false); // Otherwise the next search would wait for the whole segment.
                    yield return new(ChunkBytes, null);
                }
                compacted.PendingRemovals = cleaner.PendingRemovals;
                yield return new(0, compacted);
            }
            finally
            {
                if (!compacted.IsOfLog) compacted.Segment.Unlink();
            }
            first = next;
        }
    }

    /// <summary>A compaction must not take the last free space of the disk, which the logs' owners need for appends.</summary>
    private void CheckSpace(ImmutableArray<LogSegment> sources)
    {
        var needed = sources.Sum(source => source.SizeBytes);
        var free = _log.Files.SpaceOf(_log.Directory).UsableBytes;
        if (free < 0 || free >= needed) return; // A negative number means that the free space is unknown.
        throw new LogStorageException(
            LogStorageFailure.DiskFull, _log.Directory,
            $"Compacting {_log.Directory} requires {needed} bytes, but only {free} are free. Free up disk space or reduce retention.");
    }

    /// <returns>How many bytes were read.</returns>
    private int AddKeys(LogSegment segment, ref long position, CompactedTransactions transactions, LatestOffsets latest)
    {
        var batches = Read(segment, ref position);
        position += batches.Length;
        foreach (var batch in new RecordBatches(batches))
        {
            if (transactions.IsAborted(batch.Header) || batch.Header.LastOffset < _range.From || batch.Header.Attributes.IsControl)
                continue;
            using var records = RecordBatchReader.Open(batch.Bytes, BatchCleaner.MaxDecompressedBytes);
            foreach (var record in records)
            {
                if (record.Offset < _range.From || !record.HasKey) continue;
                // With compaction.strategy=sequence, the table has the sequence numbers up to which markers delete.
                var value = _config.CompactsBySequence ? new(KeyHeaders.OfStored(record, batch.Header).DeleteTo) : record.Offset;
                if ((_config.CompactsBySequence && value == Offset.Zero) || latest.TryRaise(record.Key, value)) continue;
                _upTo = record.Offset;
                return batches.Length;
            }
        }
        return batches.Length;
    }

    /// <summary>Writes the remaining records of some batches to <see cref="_output"/>.</summary>
    /// <returns>How many bytes were read.</returns>
    private int Clean(LogSegment segment, ref long position, BatchCleaner cleaner, bool isLast)
    {
        var batches = Read(segment, ref position);
        _output.Clear();
        foreach (var batch in new RecordBatches(batches))
        {
            var endsSegment = isLast && position + batch.Position + batch.Bytes.Length == segment.SizeBytes;
            cleaner.Clean(batch.Bytes, batch.Header, endsSegment || (_range.Finished is not null && StartsEpoch(batch.Header)), _output);
        }

        position += batches.Length;
        return batches.Length;
    }

    /// <summary>A queue keeps such a batch, so that a follower that copies its log learns exactly where each leader epoch begins.</summary>
    private bool StartsEpoch(in RecordBatchHeader batch) => _log.Epochs.At(batch.BaseOffset + -1) != _log.Epochs.At(batch.LastOffset);

    /// <summary>Corrupt batches end the compaction, which would turn their offsets into an ordinary gap.</summary>
    private ReadOnlySpan<byte> Read(LogSegment segment, ref long position) =>
        _reader.Read(
            segment, ref position, _log.LogStartOffset,
            gap => _log.MarkCorrupt(gap, segment.Path, () => !IsOutdated && !segment.LogFile.IsDeleted));

    private Abort? AbortAt(LogSegment source, Offset marker)
    {
        var aborts = source.Aborts ?? throw new InvalidOperationException($"{source} has no entry for the abort marker at {marker}.");
        try
        {
            return aborts.TryRead(aborts.FirstFrom(marker)) is { } abort && abort.Marker == marker
                ? abort
                : throw _log.Corrupt(new(marker, marker + 1));
        }
        catch (LogStorageException e) when (e.Failure == LogStorageFailure.Corrupt && !source.LogFile.IsDeleted)
        {
            _log.DistrustAborts(source);
            throw;
        }
    }
}

/// <summary>What a step of a compaction has done.</summary>
/// <param name="Bytes">The bytes that the step has read and written.</param>
/// <param name="Compacted">The log's owner puts it into the log before the next step.</param>
internal readonly record struct CompactionStep(long Bytes, CompactedSegment? Compacted);

/// <summary>A segment with what compaction has left of one or more others.</summary>
internal sealed class CompactedSegment
{
    internal CompactedSegment(
        PartitionLog log, ImmutableArray<LogSegment> sources, int truncations, Offset? cleanedUpTo, LogSegment segment)
    {
        Log = log;
        Sources = sources;
        Truncations = truncations;
        CleanedUpTo = cleanedUpTo;
        Segment = segment;
    }

    public PartitionLog Log { get; }

    internal ImmutableArray<LogSegment> Sources { get; }

    /// <inheritdoc cref="CompactionRange.Truncations"/>
    internal int Truncations { get; }

    /// <summary>Only the last segment of a compaction by key has the offset at which the compaction ends.</summary>
    internal Offset? CleanedUpTo { get; }

    /// <summary>What the compaction has kept in this segment and those before it.</summary>
    internal PendingRemovals PendingRemovals { get; set; } = PendingRemovals.None;

    internal LogSegment Segment { get; }

    /// <summary>The files belong to the log, also if replacing the segments has failed.</summary>
    public bool IsOfLog { get; internal set; }
}
