using System.Buffers.Binary;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Frames;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Integrity;

/// <summary>Confirms the offsets and epochs of batches whose tags are lost or were never written. Their own CRCs don't cover these
/// fields.</summary>
/// <remarks>If the sum of the tags is known and matches, it confirms all of them. Otherwise each field needs a second witness: the
/// manifest's epochs, or the batch before or after it.</remarks>
internal sealed class UntaggedBatches
{
    private readonly ChunkReader _chunk;
    private readonly Frame _frame;
    private readonly LeaderEpochs _epochs;
    private readonly IReadOnlyList<Offset> _knownEnds;
    private readonly bool _matchesDigest;

    /// <summary>True if the digest shows that a batch is wrong, and nothing shows which.</summary>
    private readonly bool _areAllInDoubt;

    /// <summary>The epoch of the last confirmed batch.</summary>
    private Epoch _epoch;

    /// <summary>The position of a batch that overlaps its predecessor. Either offset may be the wrong one.</summary>
    private long _overlapping = -1;

    /// <summary>The end of a batch that reaches past the last byte, or null. Unless only its length is corrupt, all that follows are its
    /// records.</summary>
    private Offset? _afterIncomplete;

    /// <summary>The places where the offsets go back, or null until a batch has followed a gap. There usually are none.</summary>
    private List<(long Position, Offset Offset)>? _setbacks;

    /// <summary>The offset from which the file's bytes allow gaps, or null until a batch has followed one.</summary>
    private Offset? _gapsFrom;

    public UntaggedBatches(ChunkReader chunk, in Frame frame, LeaderEpochs epochs, IReadOnlyList<Offset> knownEnds)
    {
        _chunk = chunk;
        _frame = frame;
        _epochs = epochs;
        _knownEnds = knownEnds;
        _epoch = frame.Kind == FrameKind.Unknown ? frame.Epoch : Epoch.None;
        _matchesDigest = frame.Kind == FrameKind.Summary && MatchesDigest();
        _areAllInDoubt = frame.Kind == FrameKind.Summary && !_matchesDigest && AllLookIntact();
    }

    /// <inheritdoc cref="BatchWalk.UnverifiedEpochs"/>
    public LeaderEpochs? UnverifiedEpochs { get; init; }

    /// <inheritdoc cref="BatchWalk.FlushedEnd"/>
    public Offset? FlushedEnd { get; init; }

    /// <param name="header">A batch whose CRC is right.</param>
    /// <param name="last">The position and the offset at which the last intact batch ends.</param>
    public bool Confirms(long position, in RecordBatchHeader header, (long Position, Offset Offset) last)
    {
        if (_matchesDigest || _areAllInDoubt) return _matchesDigest;
        if (header.BaseOffset > last.Offset && IsFilledLater(new(last.Offset, header.BaseOffset), position)) return false;
        var continues = last == (position, header.BaseOffset);
        if (!continues && last.Position == position && !MayHaveGapAt(last.Offset)) return false;
        var end = position + header.TotalBytes;
        if (_frame.Kind == FrameKind.Summary && end == _frame.End && header.NextOffset < _frame.To) return false;
        var successor = HeaderAt(end);
        if (!ConfirmsEpoch(header, successor) || header.NextOffset > _frame.To
            || header.BaseOffset != (_afterIncomplete ?? header.BaseOffset))
            return false;
        var following = successor?.BaseOffset ?? (end == _frame.End ? _frame.To : Offset.None);
        // Without any record, a batch between two gaps is what compaction leaves.
        var fitsGap = successor?.BaseOffset > header.NextOffset && position != _overlapping && MayHaveGapAt(header.NextOffset);
        if (continues || following == header.NextOffset || (successor is null && _knownEnds.Contains(header.NextOffset)) || fitsGap)
        {
            _epoch = header.LeaderEpoch;
            _afterIncomplete = null;
            return true;
        }
        if (position != _overlapping) _overlapping = end;
        return false;
    }

    /// <summary>Returns where a corrupt batch ends, if its length leads to another header. Its records are not searched then, because a
    /// value may itself contain batches.</summary>
    public long? EndOfCorrupt(long position, bool followsIntact)
    {
        if (HeaderAt(position) is { } corrupt)
        {
            var end = position + corrupt.TotalBytes;
            return _matchesDigest || HeaderAt(end)?.BaseOffset == corrupt.NextOffset ? end : null;
        }
        if (followsIntact && RecordBatchHeader.TryRead(_chunk.At(position, RecordBatchHeader.SizeBytes), out var cut)
            && cut.Fits(int.MaxValue))
            _afterIncomplete = cut.NextOffset;
        return null;
    }

    /// <summary>Returns whether batches after a position have offsets of a gap before it. The batch there is misdirected then.</summary>
    private bool IsFilledLater(OffsetRange gap, long position) =>
        (_setbacks ??= FindSetbacks(position)).Exists(setback => setback.Position > position && gap.Contains(setback.Offset));

    /// <summary>A misdirected write looks like a gap, but leaves bad bytes in its own place, or a digest that does not
    /// match.</summary>
    private bool MayHaveGapAt(Offset offset) =>
        _frame.Kind == FrameKind.Unknown && (FlushedEnd is not { } flushed || offset >= (_gapsFrom ??= FindGapsFrom(flushed)));

    private Offset FindGapsFrom(Offset flushed)
    {
        var position = 0L;
        var next = Offset.Zero;
        for (; HeaderAt(position) is { } header && header.BaseOffset >= next; next = header.NextOffset) position += header.TotalBytes;
        if (position == _frame.End) return Offset.Zero;
        var rest = _chunk.At(position, RecordBatchHeader.SizeBytes);
        var isTorn = RecordBatchHeader.TryRead(rest, out var cut)
            ? cut.Fits(int.MaxValue) && cut.BaseOffset >= next
            : rest.Length < sizeof(long) || BinaryPrimitives.ReadInt64BigEndian(rest) >= next.Value;
        return isTorn ? flushed : new(long.MaxValue);
    }

    private List<(long Position, Offset Offset)> FindSetbacks(long position)
    {
        List<(long, Offset)> found = [];
        for (var next = _frame.From; position < _frame.End;)
        {
            if (HeaderAt(position) is not { } header)
            {
                position++;
                continue;
            }
            var end = position + header.TotalBytes;
            var following = HeaderAt(end)?.BaseOffset;
            var isSetback = header.BaseOffset < next && following == header.NextOffset;
            // The bytes may only look like a header, unless another one follows.
            if ((isSetback || following is null) && _chunk.CrcOf(position, header) != header.Crc)
            {
                position++;
                continue;
            }
            if (isSetback) found.Add((position, header.BaseOffset));
            next = isSetback ? header.NextOffset : Offset.Max(next, header.NextOffset);
            position = end;
        }
        return found;
    }

    private bool ConfirmsEpoch(in RecordBatchHeader header, RecordBatchHeader? successor)
    {
        var epoch = header.LeaderEpoch;
        var recorded = _epochs.At(header.LastOffset);
        if (epoch < _epoch || (_frame.Kind == FrameKind.Summary && epoch > _frame.Epoch)) return false;
        if (!recorded.IsNone && epoch <= _epochs.Latest) return epoch == recorded;
        // The manifest is lost or outdated.
        if (epoch == _epoch || epoch == UnverifiedEpochs?.At(header.LastOffset)) return true;
        if (successor is { } next) return next.LeaderEpoch >= epoch;
        return epoch == _frame.Epoch || (UnverifiedEpochs?.At(header.LastOffset) ?? recorded).IsNone;
    }

    private bool MatchesDigest()
    {
        var digest = _frame.DigestBefore;
        var position = _frame.Start;
        for (; HeaderAt(position) is { } header; position += header.TotalBytes)
            digest += Frame.TagOf(_chunk.At(position, RecordBatchHeader.SizeBytes), position);
        return position == _frame.End && digest == _frame.Digest;
    }

    private bool AllLookIntact()
    {
        var position = _frame.Start;
        for (var next = _frame.From; HeaderAt(position) is { } header; position += header.TotalBytes, next = header.NextOffset)
        {
            var hasWrongEpoch = _epochs.At(header.LastOffset) is { IsNone: false } recorded && recorded != header.LeaderEpoch;
            if (header.BaseOffset < next || header.NextOffset > _frame.To || hasWrongEpoch || _chunk.CrcOf(position, header) != header.Crc)
                return false;
        }
        return position == _frame.End;
    }

    private RecordBatchHeader? HeaderAt(long position) =>
        position < _frame.End && RecordBatchHeader.TryRead(_chunk.At(position, RecordBatchHeader.SizeBytes), out var header)
            && header.Fits(_frame.End - position)
            ? header
            : null;
}
