namespace ActorBroker.Server.Commands;

/// <summary>Splits a stream into lines at <c>\n</c>; all other bytes stay as they are. This class is not thread-safe.</summary>
/// <param name="maxLineBytes">The buffer stops growing when it can hold a line of this size.</param>
internal sealed class LineReader(Stream stream, int maxLineBytes = LineReader.MaxLineBytes)
{
    /// <summary>The buffer doubles, and twice this size still fits into an array.</summary>
    public const int MaxLineBytes = 512 << 20;

    private byte[] _buffer = new byte[256 << 10];
    private int _start;
    private int _end;
    private int _searched; // This number of bytes from _start on has no \n.
    private bool _isComplete;

    /// <summary>Whether <c>\r\n</c> is also a line ending. The default is true on Windows, whose consoles and shells write it.</summary>
    public bool AcceptsCrLf { get; init; } = OperatingSystem.IsWindows();

    /// <summary>Waits for more bytes, after <see cref="TryTake"/> has found no line. Overwrites the lines taken before.</summary>
    /// <returns>False if there are no more lines.</returns>
    /// <exception cref="FormatException">A line is too long.</exception>
    public async ValueTask<bool> ReadAsync(CancellationToken cancellation)
    {
        if (_isComplete) return false;
        if (_end - _start > maxLineBytes) throw new FormatException($"An input line exceeds the limit of {maxLineBytes} bytes");
        if (_start == 0 && _end == _buffer.Length) Array.Resize(ref _buffer, 2 * _buffer.Length);
        _buffer.AsSpan(_start.._end).CopyTo(_buffer);
        _end -= _start;
        _start = 0;
        // A read from a terminal or a pipe does not end by itself when the command does.
        var read = await stream.ReadAsync(_buffer.AsMemory(_end), cancellation).AsTask().WaitAsync(cancellation);
        _end += read;
        _isComplete = read == 0;
        return !_isComplete || _end > 0; // The last line may have no \n.
    }

    public bool TryTake(out ReadOnlyMemory<byte> line)
    {
        var found = _buffer.AsSpan((_start + _searched).._end).IndexOf((byte)'\n');
        var length = found < 0 ? _end - _start : _searched + found;
        if (found < 0 && (!_isComplete || length == 0))
        {
            _searched = length;
            line = default;
            return false;
        }
        line = _buffer.AsMemory(_start, length);
        if (AcceptsCrLf && found >= 0 && line.Span is [.., (byte)'\r']) line = line[..^1];
        _start = Math.Min(_start + length + 1, _end);
        _searched = 0;
        return true;
    }
}
