using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Integrity;

/// <summary>What a <see cref="BatchWalk"/> knows about its segment without reading it.</summary>
/// <param name="BaseOffset">The segment's base offset.</param>
/// <param name="SizeBytes">The position at which the walk ends.</param>
internal readonly record struct WalkBounds(Offset BaseOffset, long SizeBytes)
{
    /// <summary>The position of the first batch to read, and the lowest offset that it may have. By default the walk starts at the
    /// segment's start.</summary>
    public (long Position, Offset Offset)? Start { get; init; }

    /// <summary>No batch ends after this offset, or null if that is unknown.</summary>
    public Offset? EndOffset { get; init; }

    /// <summary>The segment is closed, so its last batch ends exactly at <see cref="EndOffset"/>, even after compaction.</summary>
    public bool IsClosed { get; init; }

    /// <summary>The log's leader epochs. After a power cut they may be outdated from <see cref="FlushedEnd"/> on.</summary>
    public LeaderEpochs Epochs { get; init; } = LeaderEpochs.Empty;

    /// <summary>From this offset on, invalid bytes may be a torn write, so they end the walk.</summary>
    public Offset FlushedEnd { get; init; } = new(long.MaxValue);

    /// <summary>Below this offset the walk steps over invalid bytes even if they were not flushed.</summary>
    public Offset CommittedEnd { get; init; }

    /// <summary>The walk steps over all invalid bytes that an intact batch follows.</summary>
    public bool AlwaysSkips { get; init; }

    /// <summary>The log is not compacted, so a batch may skip offsets only if the next batch or the end of the segment confirms them. Such
    /// gaps are from an earlier cleanup policy.</summary>
    public bool DistrustsGaps { get; init; }

    /// <summary>An unflushed last batch with a higher leader epoch is corrupt, even if <see cref="Epochs"/> are lost. Null means that any
    /// epoch is possible.</summary>
    public Epoch? HighestEpoch { get; init; }

    /// <summary>No batch has a lower leader epoch.</summary>
    public Epoch FirstEpoch { get; init; } = Epoch.None;

    /// <summary>The position after which the caller expects to stop, or null if it reads to the end.</summary>
    public long? NeededEnd { get; init; }
}

/// <summary>
/// Iterates over the intact batches of a segment, skipping corrupt bytes. Recovery, reads, scrubbing and repair all rely on this class to
/// determine what is intact.
/// </summary>
/// <remarks>A batch's CRC covers neither its offset nor its leader epoch. So these are checked against the batches on both sides, the end
/// of the segment, and the log's leader epochs.</remarks>
internal sealed class BatchWalk(ILogFile file, WalkBounds bounds) : IDisposable
{
    /// <summary>A follower of a compacted log starts a segment after a gap only if the gap is too large for an index entry.</summary>
    private const long LargestMissingRange = int.MaxValue / 2;

    private const int PageBytes = 4096;

    private readonly ChunkReader _chunk = new(file, bounds.SizeBytes, bounds.NeededEnd);
    private Epoch _epoch = bounds.FirstEpoch;

    /// <summary>True if the last batch contradicts <see cref="WalkBounds.Epochs"/>.</summary>
    private bool _contradictsEpochs;

    /// <summary>The current batch.</summary>
    public RecordBatchHeader Header { get; private set; }

    /// <summary>The start of the current batch. After the last batch, it is the end of the segment.</summary>
    public long Position { get; private set; }

    /// <summary>The end of the last intact batch.</summary>
    public long EndPosition { get; private set; } = bounds.Start?.Position ?? 0;

    /// <summary>The offset after the last intact batch.</summary>
    public Offset NextOffset { get; private set; } = bounds.Start?.Offset ?? bounds.BaseOffset;

    /// <summary>The corrupt bytes directly before <see cref="Position"/>.</summary>
    public long SkippedBytes { get; private set; }

    /// <summary>The corrupt or missing offsets directly before <see cref="Position"/>. The range is usually empty.</summary>
    public OffsetRange Gap { get; private set; }

    /// <summary>True if the disk has failed to read a block, which the walk has then treated as corrupt.</summary>
    public bool HasUnreadableBlocks => _chunk.HasUnreadableBlocks;

    /// <inheritdoc cref="ChunkReader.UnreadableEnd"/>
    public long UnreadableEnd => _chunk.UnreadableEnd;

    /// <summary>The current batch's bytes, which are valid until the next call.</summary>
    public ReadOnlySpan<byte> Bytes => _chunk.At(Position, (int)Header.TotalBytes)[..(int)Header.TotalBytes];

    /// <returns>False after the last intact batch. <see cref="Gap"/> and <see cref="SkippedBytes"/> then describe the rest of the
    /// segment.</returns>
    /// <exception cref="IOException">The disk has failed.</exception>
    public bool MoveNext()
    {
        var position = EndPosition;
        var isFound = IsIntact(position, out var header, out var suspectEnd) || TrySkip(ref position, suspectEnd, out header);
        Position = isFound ? position : bounds.SizeBytes;
        SkippedBytes = Position - EndPosition;
        if (!isFound)
        {
            var end = bounds.EndOffset ?? NextOffset;
            var isMissing = SkippedBytes > 0 || (bounds.IsClosed && end - NextOffset <= LargestMissingRange);
            Gap = new(NextOffset, isMissing ? end : NextOffset);
            return false;
        }
        Gap = new(NextOffset, SkippedBytes > 0 ? header.BaseOffset : NextOffset);
        Header = header;
        EndPosition = position + header.TotalBytes;
        NextOffset = header.NextOffset;
        _epoch = header.LeaderEpoch;
        _contradictsEpochs = ContradictsEpochs(header);
        return true;
    }

    /// <summary>Returns whether the skipped bytes show a write that never reached the disk. File systems return zeros for those: from the
    /// former end of the file, where a batch begins, or for whole pages.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public bool HasSkippedUnwritten()
    {
        var start = Position - SkippedBytes;
        if (IsZero(start, RecordBatchHeader.LeaderEpochAt)) return true;
        for (var page = (start + PageBytes - 1) / PageBytes * PageBytes; page + PageBytes <= Position; page += PageBytes)
            if (IsZero(page, PageBytes))
                return true;
        return false;

        bool IsZero(long position, int count) => !_chunk.At(position, count)[..count].ContainsAnyExcept((byte)0);
    }

    public void Dispose() => _chunk.Dispose();

    private bool TrySkip(ref long position, long suspectEnd, out RecordBatchHeader header)
    {
        header = default;
        if (position >= bounds.SizeBytes) return false;
        if (NextOffset < Offset.Max(bounds.FlushedEnd, bounds.CommittedEnd)) return Resynchronize(ref position, suspectEnd, out header);
        return bounds.AlwaysSkips && Resynchronize(ref position, suspectEnd, out header) && !IsWithinTornBatch(position);
    }

    /// <summary>The records of an incomplete last batch may contain batches. If instead only its length is corrupt, its CRC matches the
    /// bytes up to the next batch.</summary>
    private bool IsWithinTornBatch(long position) =>
        RecordBatchHeader.TryRead(_chunk.At(EndPosition, RecordBatchHeader.SizeBytes), out var last)
        && last.Magic == RecordBatchHeader.CurrentMagic && last.BaseOffset == NextOffset && last.LeaderEpoch >= _epoch
        && EndPosition + last.TotalBytes > bounds.SizeBytes && CrcOf(EndPosition, position) != last.Crc;

    /// <summary>Finds the next intact batch: where the corrupt batch says that it ends, or else at any byte.</summary>
    /// <param name="suspectEnd">The end of batches that have valid CRCs and can't be trusted, or 0.</param>
    private bool Resynchronize(ref long position, long suspectEnd, out RecordBatchHeader header)
    {
        var declaredEnd = suspectEnd > 0 ? suspectEnd : TryPeek(position, out var corrupt) ? position + corrupt.TotalBytes : 0;
        var afterSkipped = NextOffset + MinOffsetsAt(position);
        for (position = Math.Max(position + 1, suspectEnd); position + RecordBatchHeader.SizeBytes <= bounds.SizeBytes; position++)
        {
            var bytes = _chunk.At(position, RecordBatchHeader.SizeBytes);
            if (bytes.Length < RecordBatchHeader.SizeBytes) break;
            var distance = bytes[RecordBatchHeader.MagicAt..].IndexOf(RecordBatchHeader.CurrentMagic);
            position += distance < 0 ? bytes.Length - RecordBatchHeader.MagicAt - 1 : distance;
            if (distance < 0) continue;
            if (!IsIntact(position, out header, out suspectEnd))
            {
                if (suspectEnd > 0) afterSkipped += MinOffsetsAt(position);
                continue;
            }
            // The skipped bytes had at least one offset, so a batch that continues without a gap has a corrupt offset.
            if (header.BaseOffset == NextOffset) continue;
            // A record's value may itself be a batch. Such a batch is not followed by another one, and does not begin directly after the
            // header of the batch around it. That is where a batch begins after the placeholder of a repair.
            if (position == EndPosition + RecordBatchHeader.SizeBytes) return true;
            var end = position + header.TotalBytes;
            var endsAtBoundary = end == bounds.SizeBytes || TryPeek(end, out _) || header.NextOffset == bounds.FlushedEnd;
            if (position != declaredEnd && !endsAtBoundary) continue;
            var continuesSkipped = position == declaredEnd || header.BaseOffset == afterSkipped;
            if (IsLowered(header, end, afterSkipped)) position = end - 1;
            else if (!continuesSkipped && EndOfDoubtfulBatches(header, end) is { } doubtfulEnd) position = doubtfulEnd - 1;
            else return true;
        }
        header = default;
        return false;
    }

    /// <summary>Returns how many offsets a corrupt batch has at least, unless both of the fields that tell it are corrupt.</summary>
    private long MinOffsetsAt(long position) =>
        RecordBatchHeader.TryRead(_chunk.At(position, RecordBatchHeader.SizeBytes), out var corrupt)
            ? Math.Min(corrupt.LastOffsetDelta + 1L, corrupt.RecordCount)
            : 0;

    /// <summary>Returns true if a batch overlaps the offsets of the skipped batches, although the gap that follows it has room for it after
    /// them. That gap would otherwise pass for the result of compaction.</summary>
    private bool IsLowered(in RecordBatchHeader header, long endPosition, Offset afterSkipped)
    {
        if (header.BaseOffset >= afterSkipped) return false;
        var following = TryPeek(endPosition, out var successor) ? successor.BaseOffset : bounds.EndOffset;
        return following > afterSkipped + header.LastOffsetDelta;
    }

    /// <summary>Checks a batch that follows unreadable headers, so that no predecessor confirms its offset. In a log that is not compacted,
    /// that offset is in doubt if a gap follows the batch and one flipped bit explains the gap.</summary>
    /// <returns>The end of the batches that can't be trusted, or null if there are none.</returns>
    private long? EndOfDoubtfulBatches(in RecordBatchHeader header, long endPosition)
    {
        if (!bounds.DistrustsGaps || !TryPeek(endPosition, out var successor) || successor.BaseOffset <= header.NextOffset) return null;
        var withoutGap = header.BaseOffset.Value + (successor.BaseOffset - header.NextOffset);
        if (!long.IsPow2(withoutGap ^ header.BaseOffset.Value)) return null;

        // The successor's offset may be the corrupt one instead, unless something confirms it.
        var successorEnd = endPosition + successor.TotalBytes;
        if (TryPeek(successorEnd, out var third)) return third.BaseOffset == successor.NextOffset ? endPosition : null;
        return EndsSegment(successor, successorEnd) ? endPosition : successorEnd;
    }

    private bool IsIntact(long position, out RecordBatchHeader header, out long suspectEnd)
    {
        suspectEnd = 0;
        if (!TryPeek(position, out header) || header.BaseOffset < NextOffset || header.LeaderEpoch < _epoch) return false;
        if (header.NextOffset > bounds.EndOffset || header.LastOffset - bounds.BaseOffset > int.MaxValue) return false;
        if (CrcOf(position, position + header.TotalBytes) != header.Crc) return false;
        var skipsOffsets = header.BaseOffset > NextOffset;
        var contradictsEpochs = ContradictsEpochs(header);
        if (!skipsOffsets && !contradictsEpochs && header.LeaderEpoch == _epoch) return true;

        suspectEnd = position + header.TotalBytes;
        if (!TryPeek(suspectEnd, out var successor))
        {
            var isUnconfirmed = bounds.DistrustsGaps && !EndsSegment(header, suspectEnd);
            var hasWrongOffset = skipsOffsets && position == EndPosition && (isUnconfirmed || Overshoots(header));
            return !hasWrongOffset && !HasImpossibleEpoch(header) && (!contradictsEpochs || _contradictsEpochs);
        }
        if (skipsOffsets && successor.BaseOffset < header.NextOffset)
        {
            // Either offset may be the wrong one, unless the successor fits the offset that this batch would have without its jump.
            if (successor.BaseOffset != NextOffset + header.LastOffsetDelta + 1) suspectEnd += successor.TotalBytes;
            return false;
        }
        if (contradictsEpochs) return _contradictsEpochs || RefutesEpochs(header, successor, suspectEnd + successor.TotalBytes);
        return successor.LeaderEpoch >= header.LeaderEpoch || header.LeaderEpoch == _epoch || !KnownEpochOf(header).IsNone;
    }

    /// <summary>If two batches contradict the epochs, the file of the epochs is wrong, unless the third batch returns to a lower epoch that
    /// the file confirms.</summary>
    private bool RefutesEpochs(in RecordBatchHeader first, in RecordBatchHeader second, long thirdPosition)
    {
        if (second.LeaderEpoch < first.LeaderEpoch || !ContradictsEpochs(second)) return false;
        return !TryPeek(thirdPosition, out var third) || third.LeaderEpoch >= second.LeaderEpoch || ContradictsEpochs(third);
    }

    /// <summary>Returns true if the batch ends where the segment is known to end.</summary>
    private bool EndsSegment(in RecordBatchHeader header, long endPosition) =>
        endPosition == bounds.SizeBytes && bounds.EndOffset is { } end && end <= bounds.FlushedEnd
        && (header.NextOffset == end || !bounds.IsClosed);

    /// <summary>Returns true if nothing shows that the log ever reached the end of this batch. A flush ends between two batches, so no
    /// batch can lie across its end.</summary>
    private bool Overshoots(in RecordBatchHeader header) =>
        header.NextOffset > (NextOffset < bounds.FlushedEnd ? bounds.FlushedEnd : bounds.CommittedEnd);

    private bool HasImpossibleEpoch(in RecordBatchHeader header) =>
        header.LeaderEpoch > bounds.HighestEpoch && header.NextOffset > bounds.FlushedEnd && KnownEpochOf(header).IsNone;

    private Epoch KnownEpochOf(in RecordBatchHeader header) => bounds.Epochs.At(header.LastOffset);

    private bool ContradictsEpochs(in RecordBatchHeader header) =>
        KnownEpochOf(header) is { IsNone: false } known && known != header.LeaderEpoch;

    private bool TryPeek(long position, out RecordBatchHeader header)
    {
        header = default;
        return position < bounds.SizeBytes
            && RecordBatchHeader.TryRead(_chunk.At(position, RecordBatchHeader.SizeBytes), out header)
            && BatchCursor.IsPlausible(header, bounds.SizeBytes - position);
    }

    /// <summary>Reads the batch in chunks, because a corrupt length may claim gigabytes.</summary>
    /// <returns>Null if the file ends before <paramref name="end"/>.</returns>
    private uint? CrcOf(long position, long end)
    {
        var crc = 0u;
        for (var at = position + RecordBatchHeader.CrcCoversFrom; at < end;)
        {
            var part = _chunk.At(at, 1);
            if (part.IsEmpty) return null;
            if (part.Length > end - at) part = part[..(int)(end - at)];
            crc = Crc32C.Append(crc, part);
            at += part.Length;
        }
        return crc;
    }
}
