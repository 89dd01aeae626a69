using System.Buffers;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Frames;

/// <summary>What a search of the frames looks for.</summary>
internal readonly struct FrameKey
{
    private readonly Field _field;
    private readonly long _value;

    private FrameKey(Field field, long value)
    {
        _field = field;
        _value = value;
    }

    private enum Field
    {
        Position,
        Offset,
        Timestamp,
    }

    public static FrameKey Start => default;

    public static FrameKey Of(Offset offset) => new(Field.Offset, offset.Value);

    public static FrameKey OfPosition(long position) => new(Field.Position, position);

    public static FrameKey OfTimestamp(long timestampMs) => new(Field.Timestamp, timestampMs);

    public bool IsAfter(in Frame frame) => _field switch
    {
        Field.Position => frame.End <= _value,
        Field.Offset => frame.To.Value <= _value,
        _ => frame.MaxTimestampMs < _value,
    };

    /// <summary>Returns true if the key is certainly after all frames before this one.</summary>
    public bool IsNotBefore(in Frame frame) =>
        _field == Field.Position ? frame.Start <= _value : _field == Field.Offset && frame.From.Value <= _value;
}

/// <summary>Iterates over the frames of a segment, from the one that contains a key. They tile the segment even if the file is damaged: a
/// <see cref="FrameKind.Summary"/> stands in for each run of corrupt frames.</summary>
internal sealed class FrameCursor : IDisposable
{
    private const int BlockFrames = 32;

    private readonly FrameFile? _file;
    private readonly FrameView _view;
    private readonly FrameKey _key;
    private byte[]? _block;
    private int _blockStart;
    private int _blockCount;
    private Frame _current;

    /// <summary>The number of the next frame to read.</summary>
    private int _next;

    public FrameCursor(FrameFile file, FrameKey key)
    {
        _file = file;
        _view = file.View;
        _key = key;
        if (key.IsNotBefore(_view.Last)) StartAtLast();
        else (_next, _current) = Search(file, _view, key);
    }

    /// <summary>Iterates over one frame that is in no file.</summary>
    public FrameCursor(in Frame only)
    {
        _view = new(1, only);
        StartAtLast();
    }

    /// <summary>Before the first <see cref="MoveNext"/>, only its end and its <see cref="Frame.To"/> mean anything.</summary>
    public ref readonly Frame Current => ref _current;

    /// <summary>The segment's last frame when the cursor was created.</summary>
    public ref readonly Frame Last => ref _view.Last;

    /// <summary>Returns the segment as it was after the last intact frame before a key.</summary>
    public static FrameView Before(FrameFile file, FrameKey key)
    {
        var view = file.View;
        if (key.IsAfter(view.Last)) return view;
        var (count, last) = Search(file, view, key);
        return new(count, last);
    }

    public bool MoveNext()
    {
        while (Advance())
            if (!_key.IsAfter(_current)) return true;
        return false;
    }

    public void Dispose()
    {
        if (_block is { } block) ArrayPool<byte>.Shared.Return(block);
        _block = null;
    }

    /// <summary>A corrupt frame sends the search to the left, so it may end too early, but never too late.</summary>
    private static (int Count, Frame Last) Search(FrameFile file, FrameView view, FrameKey key)
    {
        Span<byte> entry = stackalloc byte[Frame.EntryBytes];
        var before = Frame.Empty(file.BaseOffset, view.Last.WrittenMs);
        var low = 0;
        var high = view.Count - 1;
        // Most readers are near the end, whose frames are in memory.
        for (var middle = file.FirstInMemory; low < high; middle = low + ((high - low) / 2))
        {
            if (middle >= high) continue;
            file.Read(middle, entry);
            if (file.TryOpen(entry, middle, out var frame) && frame.End <= view.Last.Start && key.IsAfter(frame))
            {
                before = frame;
                low = middle + 1;
            }
            else high = middle;
        }
        return (low, before);
    }

    private void StartAtLast()
    {
        _next = Math.Max(_view.Count - 1, 0);
        _current.End = _view.Last.Start;
        _current.To = _view.Last.From;
    }

    private bool Advance()
    {
        for (; _next < _view.Count; _next++)
        {
            if (!TryRead(_next, out var frame)) continue;
            var follows = frame.Start == _current.End && frame.From == _current.To;
            if (follows) _next++;
            else _file!.IsDamaged = true;
            _current = follows ? frame : Frame.Between(_current, frame);
            return true;
        }
        return false;
    }

    /// <summary>An intact frame that does not fit between its neighbours is outdated: a write was lost, or the owner is
    /// truncating.</summary>
    private bool TryRead(int index, out Frame frame)
    {
        frame = _view.Last;
        if (index == _view.Count - 1) return true;
        if (index >= _blockStart + _blockCount)
        {
            _block ??= ArrayPool<byte>.Shared.Rent(BlockFrames * Frame.EntryBytes);
            var count = Math.Min(BlockFrames, _view.Count - 1 - index);
            _file!.Read(index, _block.AsSpan(0, count * Frame.EntryBytes));
            _blockStart = index;
            _blockCount = count;
        }
        return _file!.TryOpen(_block.AsSpan((index - _blockStart) * Frame.EntryBytes), index, out frame)
            && frame.Start >= _current.End && frame.From >= _current.To && frame.End <= _view.Last.Start && frame.To <= _view.Last.From;
    }
}
