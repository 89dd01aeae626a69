using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Integrity;

/// <summary>Iterates over the intact batches of a segment, skipping corrupt bytes. Every reader of a segment uses this class, so
/// <see cref="IsIntact"/> is the only definition of an intact batch.</summary>
internal sealed class BatchWalk : IDisposable
{
    /// <summary>Reading a header fetches about this much anyway, so the records of smaller batches are always checked.</summary>
    private const int SmallBytes = 4 << 10;

    private readonly FrameCursor _frames;
    private readonly LeaderEpochs _epochs;
    private readonly ChunkReader _chunk;
    private readonly Action? _close;

    /// <summary>The position at which the next batch may start.</summary>
    private long _next;

    /// <summary>The number of the next tag in the current frame.</summary>
    private int _tag;

    /// <summary>Null unless the current frame lacks the tags of its batches.</summary>
    private UntaggedBatches? _untagged;
    private bool _isInFrame;

    /// <summary>True if the log has a later epoch within the current frame, which may then be from before a truncation.</summary>
    private bool _mayBeReplaced;

    /// <param name="neededBytes">The bytes that the caller expects to read, or null for the whole segment.</param>
    /// <param name="close">Runs when the walk is disposed.</param>
    public BatchWalk(ILogFile file, FrameCursor frames, LeaderEpochs epochs, long? neededBytes = null, Action? close = null)
    {
        _frames = frames;
        _epochs = epochs;
        _close = close;
        _chunk = new(file, frames.Last.End, frames.Current.End + Frame.FullBytes + neededBytes);
        EndPosition = frames.Current.End;
        NextOffset = frames.Current.To;
    }

    /// <summary>Leaves the records of large batches to <see cref="HasIntactPayload"/>. Their headers are checked all the same.</summary>
    public bool SkipsPayloads { get; set; }

    /// <summary>False if <see cref="SkipsPayloads"/> has left out the current batch's records.</summary>
    public bool IsPayloadChecked { get; private set; }

    public bool IsFileMissing { get; init; }

    /// <summary>Offsets at which batches are known to end, for bytes without frames.</summary>
    public IReadOnlyList<Offset> KnownEnds { get; init; } = [];

    /// <summary>Epochs from a file without a checksum, which can confirm a batch's new epoch. If there are none, nothing contradicts
    /// that epoch. Null if the log's own epochs should be complete.</summary>
    public LeaderEpochs? UnverifiedEpochs { get; init; }

    /// <summary>If set, a gap without a frame counts as corruption when the file has bad bytes. A gap is flushed with its frame, so only
    /// one from this offset on may be followed by a torn write.</summary>
    public Offset? FlushedEnd { get; set; }

    /// <summary>The frame of the current batch.</summary>
    public ref readonly Frame Frame => ref _frames.Current;

    /// <summary>The current batch.</summary>
    public RecordBatchHeader Header { get; private set; }

    /// <summary>The start of the current batch. After the last batch, it is the end of the segment.</summary>
    public long Position { get; private set; }

    /// <summary>The end of the last intact batch.</summary>
    public long EndPosition { get; private set; }

    /// <summary>The offset after the last intact batch.</summary>
    public Offset NextOffset { get; private set; }

    /// <summary>The corrupt bytes directly before <see cref="Position"/>.</summary>
    public long SkippedBytes { get; private set; }

    /// <summary>The corrupt or missing offsets directly before <see cref="Position"/>. The range is usually empty.</summary>
    public OffsetRange Gap { get; private set; }

    /// <summary>True if the disk has failed to read a block, which the walk has then treated as corrupt.</summary>
    public bool HasUnreadableBlocks => _chunk.HasUnreadableBlocks;

    /// <summary>The current batch's bytes, which are valid until the next call.</summary>
    public ReadOnlySpan<byte> Bytes => _chunk.Exactly(Position, (int)Header.TotalBytes);

    /// <summary>Walks over the bytes of a file that follow its last frame.</summary>
    /// <param name="end">The offset at which the segment must end, or null if that is unknown.</param>
    /// <inheritdoc cref="KnownEnds"/>
    public static BatchWalk Unframed(
        ILogFile file, in Frame last, Offset? end, LeaderEpochs epochs, Offset[] knownEnds, LeaderEpochs? unverifiedEpochs = null)
    {
        var rest = last.Next() with
        {
            Kind = FrameKind.Unknown, End = Math.Max(file.LengthBytes, last.End), To = end ?? new(long.MaxValue),
        };
        return new(file, new(rest), epochs) { KnownEnds = knownEnds, UnverifiedEpochs = unverifiedEpochs };
    }

    /// <returns>False after the last intact batch. <see cref="Gap"/> and <see cref="SkippedBytes"/> then describe the rest of the
    /// segment.</returns>
    /// <exception cref="IOException">The disk has failed.</exception>
    public bool MoveNext()
    {
        var hasLoss = false;
        while (_isInFrame || EnterFrame(isFirst: !hasLoss))
        {
            for (; _next < Frame.End; _next = NextCandidate())
            {
                if (!IsIntact(_next, out var header))
                {
                    hasLoss = true;
                    continue;
                }
                Stop(_next, header.BaseOffset, hasLoss);
                Header = header;
                EndPosition = _next += header.TotalBytes;
                NextOffset = header.NextOffset;
                return true;
            }
            _isInFrame = false;
        }
        Stop(_frames.Last.End, _frames.Last.To, hasLoss);
        return false;
    }

    /// <summary>Checks the current batch's records, if <see cref="SkipsPayloads"/> has left them out.</summary>
    public bool HasIntactPayload() => IsPayloadChecked || _chunk.CrcOf(Position, Header) == Header.Crc;

    public void Dispose()
    {
        _chunk.Dispose();
        _frames.Dispose();
        _close?.Invoke();
    }

    /// <summary>A batch is intact if its header is one that the frame has recorded, and its records match the CRC in that header.</summary>
    private bool IsIntact(long position, out RecordBatchHeader header)
    {
        var isLarge = SkipsPayloads && Frame is { Kind: FrameKind.Batches, Count: 1 } && Frame.End - position > SmallBytes;
        var bytes = _chunk.At(position, RecordBatchHeader.SizeBytes, readsAhead: !isLarge);
        if (!RecordBatchHeader.TryRead(bytes, out header) || !header.Fits(Frame.End - position)) return false;
        var tag = _untagged is null ? Frame.IndexOf(Frame.TagOf(bytes, position), _tag) : 0;
        if (tag < 0 || header.BaseOffset < NextOffset) return false;
        if (_mayBeReplaced && header.LeaderEpoch < _epochs.At(header.BaseOffset)) return false;
        IsPayloadChecked = !SkipsPayloads || header.TotalBytes <= SmallBytes || _untagged is not null;
        if (IsPayloadChecked && _chunk.CrcOf(position, header) != header.Crc) return false;
        _tag = tag + 1;
        return _untagged?.Confirms(position, header, last: (EndPosition, NextOffset)) ?? true;
    }

    /// <param name="isFirst">True if no corrupt bytes precede the frame, so the walk may have stepped over earlier frames.</param>
    private bool EnterFrame(bool isFirst)
    {
        if (!_frames.MoveNext()) return false;
        if (isFirst && Frame.Start > EndPosition)
        {
            EndPosition = Frame.Start;
            NextOffset = Frame.From;
        }
        _isInFrame = true;
        _next = Frame.Start;
        _tag = 0;
        _mayBeReplaced = Frame.Kind == FrameKind.Batches && Frame.Epoch < _epochs.At(Frame.To + -1);
        _untagged = Frame.Kind is FrameKind.Summary or FrameKind.Unknown
            ? new(_chunk, Frame, _epochs, KnownEnds) { UnverifiedEpochs = UnverifiedEpochs, FlushedEnd = FlushedEnd }
            : null;
        return true;
    }

    /// <summary>Returns the next position in the frame at which a batch may start, after one at which no intact batch does.</summary>
    private long NextCandidate()
    {
        if (Frame.IsHole) return Frame.End;
        if (_untagged?.EndOfCorrupt(_next, followsIntact: _next == EndPosition) is { } end) return end;
        var bytes = _chunk.At(_next + 1, RecordBatchHeader.SizeBytes);
        if (bytes.Length < RecordBatchHeader.SizeBytes) return Frame.End;
        var distance = bytes[RecordBatchHeader.MagicAt..].IndexOf(RecordBatchHeader.CurrentMagic);
        return _next + 1 + (distance < 0 ? bytes.Length - RecordBatchHeader.MagicAt : distance);
    }

    private void Stop(long position, Offset offset, bool hasLoss)
    {
        Position = position;
        Gap = new(NextOffset, hasLoss ? offset : NextOffset);
        SkippedBytes = hasLoss ? position - EndPosition : 0;
    }
}
