using System.Threading.Tasks.Sources;

namespace ActorBroker.Protocol.Connections;

/// <summary>A connection between a client and a broker in the same process. The reader copies the bytes from the writer's buffer, and
/// nothing is serialized.</summary>
internal sealed class InProcessStream : DuplexStream, IValueTaskSource
{
    private readonly Lock _gate = new();
    private readonly Inbox _inbox;
    private ManualResetValueTaskSourceCore<bool> _sending = new() { RunContinuationsAsynchronously = true };
    private InProcessStream _other = null!;
    private int _unread; // The other side has not read this many of the sent bytes.
    private bool _isDisposed;

    private InProcessStream(bool continuesOnPool) => _inbox = new Inbox(count => _other.Read(count), continuesOnPool);

    /// <summary>The two ends of a new connection.</summary>
    public static (DuplexStream Client, DuplexStream Broker) Create()
    {
        // The broker works on another thread than the client, which meanwhile prepares its next request.
        var client = new InProcessStream(continuesOnPool: false);
        var broker = new InProcessStream(continuesOnPool: true);
        client._other = broker;
        broker._other = client;
        return (client, broker);
    }

    public override ValueTask<int> ReceiveAsync(Memory<byte> buffer) => _inbox.ReceiveAsync(buffer);

    public override ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty) return ValueTask.CompletedTask;
        lock (_gate)
        {
            if (_isDisposed) return ValueTask.FromException(Ended());
            _sending.Reset();
            _unread = bytes.Length;
        }
        _other._inbox.Add(bytes);
        return new ValueTask(this, _sending.Version);
    }

    public override void AnnounceMetadata() => _other.MetadataChanged?.Invoke();

    public override void Dispose()
    {
        Close();
        _other.Close();
    }

    /// <summary>Ends this side. If a send is still waiting, the other side must not read further, because the writer gets its buffer
    /// back.</summary>
    private void Close()
    {
        bool isSending;
        lock (_gate)
        {
            if (_isDisposed) return;
            _isDisposed = true;
            isSending = _unread > 0;
            _unread = 0;
        }
        if (isSending) _other._inbox.Fail(Ended());
        else _other._inbox.Complete();
        if (isSending) _sending.SetException(Ended());
    }

    private void Read(int count)
    {
        lock (_gate)
        {
            if (count == 0 || _unread == 0) return;
            _unread -= count;
            if (_unread > 0) return;
        }
        _sending.SetResult(true);
    }

    private static StreamEndedException Ended() => new("the in-process connection was closed");

    void IValueTaskSource.GetResult(short token) => _sending.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _sending.GetStatus(token);

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _sending.OnCompleted(continuation, state, token, flags);
}
