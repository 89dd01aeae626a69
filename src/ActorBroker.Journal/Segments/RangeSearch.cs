using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Segments;

/// <summary>Finds and verifies the batches of one <see cref="LogReading.TryRead"/>.</summary>
internal readonly struct RangeSearch(
    PartitionLog log, Offset from, Offset upTo, int maxBytes, bool minOneBatch, long? nowMs, VerifiedBytes verified)
{
    /// <returns>Null if there are no batches, or none that fit.</returns>
    /// <exception cref="LogStorageException">The first batch is corrupt or missing.</exception>
    public LogRange? Find(SegmentList segments, bool skipsEmpty, bool skipsResets)
    {
        if (from >= upTo) return null;
        var corrupt = log.Damage.FirstFrom(from);
        if (corrupt?.From <= from) throw log.Corrupt(corrupt.Value);
        for (var i = segments.IndexOf(from); i < segments.Count && segments.All[i].BaseOffset < upTo; i++)
        {
            var segment = segments.All[i];
            if (segment.EndOffset <= from) continue;
            var range = Find(segment, corrupt, skipsResets, nowMs, out var hasMore, out var isSkippable);
            var isLast = segment.EndOffset >= upTo || segment.EndOffset >= log.LogEndOffset || segment == segments.Active;
            if (hasMore || isLast || (range is not null && !(skipsEmpty && isSkippable))) return range;
            range?.Dispose();
        }
        return null;
    }

    /// <param name="hasMore">True if the search has stopped before the segment's end.</param>
    /// <param name="isSkippable">True if the range has nothing that a consumer needs.</param>
    private LogRange? Find(
        LogSegment segment, OffsetRange? corrupt, bool skipsResets, long? freshAtMs, out bool hasMore, out bool isSkippable)
    {
        using var walk = new SegmentWalk(log, segment, FrameKey.Of(from), maxBytes);
        var batches = walk.Batches;
        // A closed segment can be copied from another replica. Without its active segment, the log is unusable.
        if (batches.IsFileMissing && !walk.IsClosed)
            throw new LogStorageException(LogStorageFailure.Inaccessible, segment.Path, $"{log.Partition}: {segment.Path} is missing.");
        batches.SkipsPayloads = true;
        var bound = Offset.Min(upTo, corrupt?.From ?? upTo);
        var found = default(Found);
        hasMore = true;
        while (found.IsEmpty || found.EndOffset < bound)
        {
            var isFound = walk.MoveNext();
            var header = batches.Header;
            if (batches.SkippedBytes > 0 && !found.IsEmpty) break;
            if (batches.Gap is { IsEmpty: false } gap && gap.To > from)
            {
                if (gap.From < upTo) throw log.Corrupt(gap);
                break;
            }
            hasMore = isFound;
            if (!isFound) break;
            if (header.NextOffset <= from) continue;
            var lengthBytes = batches.EndPosition - (found.IsEmpty ? batches.Position : found.Position);
            if (header.LastOffset >= upTo || (lengthBytes > maxBytes && !(found.IsEmpty && minOneBatch))) break;
            var written = new VerifiedBytes(segment, segment.WrittenFrom, long.MaxValue, batches.Frame.WrittenMs);
            // A frame has only the time of its last batch.
            var isNew = batches.EndPosition == batches.Frame.End && Covers(written, segment, batches, freshAtMs);
            var isFresh = isNew || Covers(verified, segment, batches, freshAtMs);
            if (header.LastOffset >= bound || (!isFresh && !batches.HasIntactPayload()))
            {
                log.Verify(header.BaseOffset);
                if (found.IsEmpty) throw log.Corrupt(new(header.BaseOffset, header.NextOffset));
                break;
            }
            if (found.IsEmpty) found = new() { Position = batches.Position, FirstOffset = header.BaseOffset };
            found.LengthBytes = (int)lengthBytes;
            found.EndOffset = header.NextOffset;
            found.HasRecords |= header.RecordCount > 0;
            found.HasResets |= header.ResetsProducers;
            found.HasTransactions |= header.Attributes.IsTransactional;
            if (batches.IsPayloadChecked) continue;
            found.IsBacklog |= !isNew;
            if (isFresh) found.TrustedSinceMs = Math.Min(found.TrustedSinceMs ?? long.MaxValue, isNew ? written.AtMs : verified.AtMs);
        }
        isSkippable = !found.HasRecords && (skipsResets || !found.HasResets);
        if (found.IsEmpty) return null;
        var range = new LogRange(segment, segment.Acquire(), found.Position, found.LengthBytes, found.FirstOffset, found.EndOffset)
        {
            HasRecords = found.HasRecords,
            HasTransactions = found.HasTransactions,
            IsBacklog = found.IsBacklog,
            Verified = (found.TrustedSinceMs ?? nowMs) is { } atMs
                ? new(segment, found.Position, found.Position + found.LengthBytes, atMs)
                : default,
        };
        if (found.TrustedSinceMs is null || range.IsInMemory) return range;
        range.Dispose();
        return Find(segment, corrupt, skipsResets, freshAtMs: null, out hasMore, out isSkippable);
    }

    private static bool Covers(in VerifiedBytes bytes, LogSegment segment, BatchWalk batch, long? nowMs) =>
        nowMs is { } now && bytes.Covers(segment, batch.Position, batch.EndPosition, now);

    private struct Found
    {
        public long Position;
        public int LengthBytes;
        public Offset FirstOffset;
        public Offset EndOffset;
        public bool HasRecords;
        public bool HasResets;
        public bool HasTransactions;
        public bool IsBacklog;

        /// <summary>The earliest time at which a batch was written or verified whose records were not read now, or null.</summary>
        public long? TrustedSinceMs;

        public readonly bool IsEmpty => LengthBytes == 0;
    }
}
