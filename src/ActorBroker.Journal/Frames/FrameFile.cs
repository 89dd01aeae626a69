using System.Buffers.Binary;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Frames;

/// <summary>How far a log was flushed. It is written after the flush, so it may be too low, but never too high.</summary>
/// <param name="Truncations">See <see cref="Recovery.LogCheckpoint"/>.</param>
internal readonly record struct FlushedMark(int Truncations, Offset End);

/// <summary>The frames that readers see. Immutable.</summary>
/// <param name="count">The number of frames, including the last.</param>
internal sealed class FrameView(int count, in Frame last)
{
    public readonly int Count = count;

    /// <summary>The summary of the segment. It is always in memory, so damage to the file can't shorten the segment.</summary>
    public readonly Frame Last = last;
}

/// <summary>The <c>.frames</c> file of a segment: a <see cref="FlushedMark"/> and a <see cref="SegmentLabel"/>, and then the frames.
/// The last frame grows with each append, and is overwritten in place. One owner writes, and any thread may read.</summary>
internal sealed class FrameFile
{
    private readonly SegmentLabel _label;

    /// <summary>All frames except the last.</summary>
    private readonly EntryFile _entries;
    private FrameView _view;
    private Frame _last;
    private int _count;
    private bool _isLastWritten = true;

    /// <summary>True if the last frame takes no further batch, so that a torn write can't destroy it.</summary>
    private bool _isLastFinal = true;

    /// <summary>True if an unflushed frame has a gap or a hole, which the batches alone could not confirm.</summary>
    private bool _hasGap;
    private volatile bool _isDamaged;
    private bool _lacksLabel;
    private volatile Origin _origin;

    public FrameFile(ILogFileSystem files, string path, SegmentLabel label, Offset baseOffset, FrameView known)
    {
        _label = label;
        _lacksLabel = known.Count == 0;
        _origin = known.Count == 0 ? Origin.Trusted : Origin.Unchecked;
        _entries = new(files, path, EnvelopeKind.Frame, label.Salt, Frame.EntryBytes, reserved: 1);
        _entries.Expect(Math.Max(known.Count - 1, 0));
        BaseOffset = baseOffset;
        _view = known;
        _last = known.Last;
        _count = known.Count;
    }

    private enum Origin
    {
        /// <summary>The manifest has sealed the segment, and the label has not been read yet.</summary>
        Unchecked,
        Trusted,

        /// <summary>The file is of a deleted topic with the same name, so its frames would pass their checksums.</summary>
        OtherTopic,
    }

    public Offset BaseOffset { get; }

    /// <summary>The label that <see cref="Load"/> has found, if it is that of another segment.</summary>
    public SegmentLabel? ForeignLabel { get; private set; }

    public SharedFile Shared => _entries.Shared;

    public FrameView View => Volatile.Read(ref _view);

    /// <summary>True if a reader has met a corrupt frame, so the file must be rebuilt.</summary>
    public bool IsDamaged
    {
        get => _isDamaged;
        set => _isDamaged = value;
    }

    /// <summary>The frames from this one on need no read.</summary>
    public int FirstInMemory => _entries.FirstInMemory;

    public static long BytesOf(int frames) => (frames + 1L) * Frame.EntryBytes;

    /// <summary>Returns whether the frames have counted every abort marker that the segment has ever had. Any thread may call it.</summary>
    public bool CountsAllAborts()
    {
        using var frames = new FrameCursor(this, FrameKey.Start);
        while (frames.MoveNext())
            if (frames.Current.Kind is not (FrameKind.Batches or FrameKind.CountedHole)) return false;
        return true;
    }

    /// <summary>Finds the last intact frame of a segment that the manifest has not sealed.</summary>
    /// <returns>The mark, or null if it is missing or corrupt.</returns>
    public FlushedMark? Load(long fileBytes)
    {
        Span<byte> entry = stackalloc byte[Frame.EntryBytes];
        for (var count = (int)Math.Min(fileBytes / Frame.EntryBytes, int.MaxValue) - 1; count > 0; count--)
        {
            _entries.ReadFile(BytesOf(count - 1), entry);
            if (!TryOpen(entry, count - 1, out var last)) continue;
            _entries.Expect(count - 1);
            _last = last;
            _count = count;
            break;
        }
        Publish();
        _entries.ReadFile(0, entry);
        var label = SegmentLabel.Read(entry);
        _lacksLabel = label != _label;
        ForeignLabel = label?.Conflicts(_label) == true ? label : null;
        return Envelope.TryOpen(entry, EnvelopeKind.FlushedMark, _label.Salt, out var mark)
            ? new(BinaryPrimitives.ReadInt32BigEndian(mark), new(BinaryPrimitives.ReadInt64BigEndian(mark[sizeof(int)..])))
            : null;
    }

    /// <summary>Records a batch at the segment's end. Readers see it after <see cref="Publish"/>.</summary>
    public void Add(in StagedBatch batch, long nowMs)
    {
        if (_isLastFinal || _last.IsFull || batch.Epoch != _last.Epoch) BeginFrame();
        _hasGap |= batch.BaseOffset > _last.To;
        _last.Add(batch, nowMs);
        _isLastWritten = false;
    }

    /// <summary>Records corrupt bytes at the segment's end.</summary>
    /// <param name="aborts">The abort markers that are known to be among them.</param>
    /// <param name="hasAllAborts">True if they can have had no others.</param>
    public void AddHole(long bytes, Offset to, int aborts, bool hasAllAborts = false)
    {
        Invariant.Holds(bytes > 0 && to >= _last.To);
        BeginFrame();
        _last.Kind = hasAllAborts ? FrameKind.CountedHole : FrameKind.Hole;
        _last.End += bytes;
        _last.To = to;
        _last.Aborts += aborts;
        _hasGap = true;
    }

    /// <summary>Records that the segment ends within a gap that compaction has left.</summary>
    public void SkipTo(Offset end)
    {
        if (end <= _last.To) return;
        BeginFrame();
        _last.To = end;
        _isLastFinal = true;
        _hasGap = true;
    }

    public void Publish() => Volatile.Write(ref _view, new(_count, _last));

    /// <summary>Removes the frames after those of an earlier view, durably.</summary>
    public void Rewind(FrameView kept)
    {
        Invariant.Holds(kept.Count <= _count);
        if (kept.Count > _entries.Count) Append(_last);
        _entries.Truncate(kept.Count);
        _last = kept.Last;
        _count = kept.Count;
        _isLastWritten = true;
        _isLastFinal = true;
    }

    /// <summary>Writes the new frames, without a flush.</summary>
    public void WriteOut()
    {
        if (_lacksLabel && _count > 0)
        {
            Shared.Write(_label.ToBytes(), SegmentLabel.Position);
            _lacksLabel = false;
        }
        if (_isLastWritten)
        {
            _entries.WriteOut();
            return;
        }
        Span<byte> entry = stackalloc byte[Frame.EntryBytes];
        _last.Write(entry[Envelope.HeaderBytes..], BaseOffset);
        _entries.WriteOut(entry);
        _isLastWritten = true;
    }

    /// <summary>Includes the file in the flush of its closed segment, even if this process writes nothing to it.</summary>
    public void AssumeUnflushed() => _entries.IsUnflushed = true;

    /// <summary>Adds the written frames to a flush, if they are needed. Those of the active segment usually are not: recovery can frame
    /// consecutive batches again, and a second flush would double the cost of each write.</summary>
    public void FlushIn(PendingFlush flush, bool isClosed)
    {
        if (!isClosed && !_hasGap) return;
        _entries.FlushIn(flush);
        _isLastFinal = true;
        _hasGap = false;
    }

    /// <summary>Writes the mark to the open file, on any thread.</summary>
    public void WriteMark(ILogFile file, FlushedMark mark)
    {
        Span<byte> entry = stackalloc byte[Envelope.HeaderBytes + sizeof(int) + sizeof(long)];
        BinaryPrimitives.WriteInt32BigEndian(entry[Envelope.HeaderBytes..], mark.Truncations);
        BinaryPrimitives.WriteInt64BigEndian(entry[^sizeof(long)..], mark.End.Value);
        Envelope.Seal(entry, EnvelopeKind.FlushedMark, _label.Salt);
        file.Write(entry, 0);
    }

    /// <inheritdoc cref="EntryFile.Read"/>
    public void Read(int first, Span<byte> entries)
    {
        if (_origin == Origin.Unchecked && first < FirstInMemory) _origin = ReadOrigin();
        if (_origin == Origin.OtherTopic && first < FirstInMemory) entries.Clear();
        else _entries.Read(first, entries);
    }

    public bool TryOpen(ReadOnlySpan<byte> entry, int index, out Frame frame)
    {
        var isIntact = _entries.TryOpen(entry, index, out var content);
        frame = isIntact ? Frame.Read(content, BaseOffset) : default;
        return isIntact;
    }

    private Origin ReadOrigin()
    {
        Span<byte> slot = stackalloc byte[Frame.EntryBytes];
        _entries.ReadFile(0, slot);
        return SegmentLabel.Read(slot) is { } label && label.Salt == _label.Salt && label.Conflicts(_label)
            ? Origin.OtherTopic
            : Origin.Trusted;
    }

    private void BeginFrame()
    {
        if (_count > _entries.Count) Append(_last);
        _last = _last.Next();
        _count++;
        _isLastWritten = false;
        _isLastFinal = false;
    }

    private void Append(in Frame frame)
    {
        Span<byte> entry = stackalloc byte[Frame.EntryBytes];
        frame.Write(entry[Envelope.HeaderBytes..], BaseOffset);
        _entries.Append(entry);
    }
}
