using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal;

/// <summary>Reads a <see cref="PartitionLog"/> from any thread. It returns only batches that match their frames, and adds the corruption
/// that it meets to the log's <see cref="LogCorruption"/>.</summary>
internal static class LogReading
{
    /// <summary>A search for a timestamp decompresses at most this many bytes of one batch.</summary>
    private const int MaxDecompressedBytes = 256 << 20;

    /// <summary>Finds the batches from an offset on, as a range of one segment's file.</summary>
    /// <param name="from">The first batch of the range contains this offset, or is the next one after it.</param>
    /// <param name="upTo">The range ends before the first batch with this or a later offset.</param>
    /// <param name="maxBytes">The range has at most this size, and only whole batches.</param>
    /// <param name="minOneBatch">The range has the first batch even if that is larger than <paramref name="maxBytes"/>.</param>
    /// <param name="range">The caller disposes the range. It is empty if there are no records yet.</param>
    /// <param name="skipsEmpty">If compaction has left only batches without records in the rest of a segment, the range is of a later
    /// one. Some consumers fail if they receive no record, for example kafka-python 2.0. Followers need those batches.</param>
    /// <param name="skipsResets">Whether the skipped batches may include a producer reset. Streams and mirrors must see that batch, or
    /// they would mistake its offset for a lost record.</param>
    /// <param name="nowMs">With a time, only the headers of large batches that have just been written are checked.</param>
    /// <param name="verified">The same goes for the batches that another search has just found.</param>
    /// <returns>False if the offset is before the log's start or after its end.</returns>
    /// <exception cref="IOException">The disk can't be read.</exception>
    /// <exception cref="LogStorageException">The offset is corrupt or missing.</exception>
    public static bool TryRead(
        this PartitionLog log, Offset from, Offset upTo, int maxBytes, bool minOneBatch, out LogRange range, bool skipsEmpty = false,
        bool skipsResets = false, long? nowMs = null, VerifiedBytes verified = default)
    {
        while (true)
        {
            var version = VersionOf(log);
            var isInRange = from >= log.LogStartOffset && from <= log.LogEndOffset;
            try
            {
                var search = new RangeSearch(log, from, upTo, maxBytes, minOneBatch, nowMs, verified);
                range = (isInRange ? search.Find(version.Segments, skipsEmpty, skipsResets) : null) ?? LogRange.Empty(from);
                return isInRange;
            }
            catch (IOException) when (VersionOf(log) != version)
            {
                // Retention, compaction or a truncation has changed the files meanwhile, so the search starts again.
            }
        }
    }

    /// <summary>Finds batches for a consumer with <c>read_committed</c>, which skips the records of aborted transactions.</summary>
    /// <param name="aborted">The aborted transactions with records in the range, ordered by their first offsets.</param>
    /// <inheritdoc cref="TryRead"/>
    public static bool TryReadCommitted(
        this PartitionLog log, Offset from, Offset upTo, int maxBytes, bool minOneBatch, out LogRange range,
        out IReadOnlyList<AbortedTransaction> aborted, bool skipsResets = false, long? nowMs = null, VerifiedBytes verified = default)
    {
        while (true)
        {
            var version = VersionOf(log);
            var isStale = log.Damage.IsStale;
            aborted = [];
            if (!log.TryRead(from, upTo, maxBytes, minOneBatch, out range, skipsEmpty: true, skipsResets, nowMs, verified)) return false;
            if (!range.HasTransactions) return true;
            try
            {
                if (!isStale) aborted = log.AbortedBetween(version.Segments, range.FirstOffset, range.EndOffset);
            }
            catch (LogStorageException e) when (e.Failure == LogStorageFailure.Corrupt)
            {
                isStale = true; // The read must not fail, because these records are intact.
            }
            catch (Exception e) when (e is IOException or WouldWaitException)
            {
                range.Dispose();
                if (VersionOf(log) == version) throw;
                continue;
            }
            var isCurrent = VersionOf(log) == version;
            if (isCurrent && !isStale && !log.Damage.IsStale) return true;
            range.Dispose();
            // Compaction may have removed aborted records that are in the range, together with their markers.
            if (!isCurrent) continue;
            range = LogRange.Empty(from); // The reader waits until it is known which transactions were aborted.
            aborted = [];
            return true;
        }
    }

    /// <summary>The aborted transactions with records from one offset up to another, ordered by their first offsets.</summary>
    /// <exception cref="LogStorageException">An entry is corrupt. The log's next maintenance rebuilds it.</exception>
    internal static IReadOnlyList<AbortedTransaction> AbortedBetween(this PartitionLog log, SegmentList segments, Offset from, Offset end)
    {
        List<AbortedTransaction>? found = null;
        for (var i = segments.IndexOf(from); i < segments.Count; i++)
        {
            if (segments.All[i].Aborts is not { } aborts) continue;
            try
            {
                for (var entry = aborts.FirstFrom(from); entry < aborts.Count; entry++)
                {
                    var aborted = aborts[entry];
                    if (aborted.FirstOffset < end && aborted.HasRecords) (found ??= []).Add(aborted);
                    if (aborted.LastStableOffset >= end) return Sorted(found);
                }
            }
            catch (LogStorageException e) when (e.Failure == LogStorageFailure.Corrupt && ReferenceEquals(segments, log.Segments))
            {
                log.DistrustAborts(segments.All[i]);
                throw;
            }
        }
        return Sorted(found);
    }

    /// <summary>The log has records after the range, so the range does not grow by waiting for more.</summary>
    public static bool HasRecordsAfter(this PartitionLog log, LogRange range)
    {
        var active = log.Segments.Active;
        return range.SegmentOffset < active.BaseOffset || range.Position + range.LengthBytes < active.SizeBytes;
    }

    /// <summary>The first record whose timestamp is at or above the given one, for ListOffsets.</summary>
    /// <returns>Null if all records are older.</returns>
    /// <exception cref="IOException">The disk can't be read, or the record may be among corrupt ones.</exception>
    public static FoundRecord? OffsetForTimestamp(this PartitionLog log, long timestampMs)
    {
        while (true)
        {
            var version = VersionOf(log);
            try
            {
                return version.Segments.All.Select(segment => Search(log, segment, timestampMs)).FirstOrDefault(found => found is not null);
            }
            catch (IOException) when (VersionOf(log) != version)
            {
                // Retention, compaction or a truncation has changed the files meanwhile, so the search starts again.
            }
        }
    }

    /// <summary>The first record with the highest timestamp, for ListOffsets with -3.</summary>
    public static FoundRecord? RecordWithMaxTimestamp(this PartitionLog log) =>
        log.Segments.All.Max(segment => segment.HighestTimestampMs) is >= 0 and var highest ? log.OffsetForTimestamp(highest) : null;

    internal static LogStorageException Corrupt(this PartitionLog log, OffsetRange range) =>
        new(LogStorageFailure.Corrupt, log.Directory, $"{log.Partition}: offsets {range} are corrupt or missing.");

    private static (SegmentList Segments, int Truncations) VersionOf(PartitionLog log) => (log.Segments, log.Truncations);

    private static IReadOnlyList<AbortedTransaction> Sorted(List<AbortedTransaction>? found)
    {
        found?.Sort(static (a, b) => a.FirstOffset.CompareTo(b.FirstOffset));
        return found ?? (IReadOnlyList<AbortedTransaction>)[];
    }

    private static FoundRecord? Search(PartitionLog log, LogSegment segment, long timestampMs)
    {
        var from = log.LogStartOffset;
        if (segment.HighestTimestampMs < timestampMs || segment.EndOffset <= from) return null;
        using var walk = new SegmentWalk(
            log, segment, from > segment.BaseOffset ? FrameKey.Of(from) : FrameKey.OfTimestamp(timestampMs), 0);
        var batches = walk.Batches;
        batches.SkipsPayloads = true;
        while (true)
        {
            var isFound = walk.MoveNext();
            if (!batches.Gap.IsEmpty && batches.Gap.To > from && (!isFound || batches.Frame.MaxTimestampMs >= timestampMs))
                throw log.Corrupt(batches.Gap);
            if (!isFound) return null;
            var header = batches.Header;
            if (header.MaxTimestampMs < timestampMs || header.LastOffset < from) continue;
            // A hole has no timestamps, so the record that the caller wants may be in one just before.
            if (log.Damage.FirstFrom(header.BaseOffset + -1) is { } hole && hole.From < header.BaseOffset && IsHole(log, hole))
                throw log.Corrupt(hole);
            if (!batches.HasIntactPayload())
            {
                log.Verify(header.BaseOffset);
                throw log.Corrupt(new(header.BaseOffset, header.NextOffset));
            }
            if (FirstRecord(batches.Bytes, header, timestampMs, from) is { } found) return found;
        }
    }

    private static bool IsHole(PartitionLog log, OffsetRange corrupt)
    {
        using var frames = new FrameCursor(log.Segments.Of(corrupt.To + -1).Frames, FrameKey.Of(corrupt.To + -1));
        return frames.MoveNext() && frames.Current.IsHole;
    }

    private static FoundRecord? FirstRecord(ReadOnlySpan<byte> batch, in RecordBatchHeader header, long timestampMs, Offset from)
    {
        try
        {
            using var records = RecordBatchReader.Open(batch, MaxDecompressedBytes);
            foreach (var record in records)
                if (record.TimestampMs >= timestampMs && record.Offset >= from)
                    return new(record.Offset, record.TimestampMs, header.LeaderEpoch);
            return null;
        }
        catch (RecordFormatException)
        {
            // The broker can't read the records, but the header says that the batch has the timestamp.
            return new(Offset.Max(header.BaseOffset, from), header.MaxTimestampMs, header.LeaderEpoch);
        }
    }
}

/// <summary>A record that was found by its timestamp.</summary>
internal readonly record struct FoundRecord(Offset Offset, long TimestampMs, Epoch LeaderEpoch);
