using System.Threading.Tasks.Sources;

namespace ActorBroker.Protocol.Connections;

/// <summary>Keeps received bytes until a reader takes them. It is thread-safe, for one reader at a time.</summary>
/// <param name="read">The inbox calls this action with the number of bytes that the reader has taken, before the reader gets them.</param>
/// <param name="continuesOnPool">A waiting reader continues on the thread pool, instead of within <see cref="Add"/>.</param>
internal sealed class Inbox(Action<int> read, bool continuesOnPool) : IValueTaskSource<int>
{
    private readonly Lock _gate = new();
    private readonly Queue<ReadOnlyMemory<byte>> _chunks = new();
    private ManualResetValueTaskSourceCore<int> _waiting = new() { RunContinuationsAsynchronously = continuesOnPool };
    private ReadOnlyMemory<byte> _first;
    private Memory<byte> _buffer;
    private bool _isWaiting;
    private bool _isComplete;
    private StreamEndedException? _failure;

    /// <inheritdoc cref="DuplexStream.ReceiveAsync"/>
    public ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        int count;
        lock (_gate)
        {
            if (_failure is not null) return ValueTask.FromException<int>(_failure);
            if (_first.IsEmpty)
            {
                if (_isComplete) return new(0);
                _waiting.Reset();
                _isWaiting = true;
                _buffer = buffer;
                return new(this, _waiting.Version);
            }
            count = Take(buffer.Span);
        }
        read(count);
        return new(count);
    }

    /// <param name="chunk">The chunk must not change until the reader has read it.</param>
    public void Add(ReadOnlyMemory<byte> chunk)
    {
        if (chunk.IsEmpty) return;
        int count;
        lock (_gate)
        {
            if (_failure is not null) return;
            if (!_isWaiting)
            {
                Keep(chunk);
                return;
            }
            count = Math.Min(chunk.Length, _buffer.Length);
            chunk.Span[..count].CopyTo(_buffer.Span);
            if (count < chunk.Length) Keep(chunk[count..]);
            _isWaiting = false;
            _buffer = default;
        }
        read(count);
        _waiting.SetResult(count);
    }

    /// <summary>No more bytes follow. The reader gets those that are left.</summary>
    public void Complete()
    {
        lock (_gate)
        {
            if (_failure is not null) return;
            _isComplete = true;
            if (!_isWaiting) return;
            _isWaiting = false;
            _buffer = default;
        }
        _waiting.SetResult(0);
    }

    /// <summary>Drops the bytes that are left, and the reader gets the exception. Has no effect after <see cref="Complete"/>.</summary>
    public void Fail(StreamEndedException failure)
    {
        lock (_gate)
        {
            if (_isComplete || _failure is not null) return;
            _failure = failure;
            _first = default;
            _chunks.Clear();
            if (!_isWaiting) return;
            _isWaiting = false;
            _buffer = default;
        }
        _waiting.SetException(failure);
    }

    private void Keep(ReadOnlyMemory<byte> chunk)
    {
        if (_first.IsEmpty) _first = chunk;
        else _chunks.Enqueue(chunk);
    }

    private int Take(Span<byte> buffer)
    {
        var taken = 0;
        while (taken < buffer.Length && !_first.IsEmpty)
        {
            var count = Math.Min(_first.Length, buffer.Length - taken);
            _first.Span[..count].CopyTo(buffer[taken..]);
            taken += count;
            _first = _first[count..];
            if (_first.IsEmpty) _chunks.TryDequeue(out _first);
        }
        return taken;
    }

    int IValueTaskSource<int>.GetResult(short token) => _waiting.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _waiting.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _waiting.OnCompleted(continuation, state, token, flags);
}
