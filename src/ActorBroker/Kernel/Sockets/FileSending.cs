using System.Net.Sockets;
using System.Threading.Tasks.Sources;
using ActorBroker.Journal.Segments;

namespace ActorBroker.Sockets;

/// <summary>Sends file ranges by <c>sendfile</c>, from the page cache to the socket without a copy in this process. Calls must not
/// overlap.</summary>
internal sealed class FileSending : IValueTaskSource
{
    /// <summary>Smaller ranges are sent faster from a buffer.</summary>
    private const int MinBytes = 128 << 10;

    private readonly Socket _socket;
    private readonly SocketAsyncEventArgs _args = new();
    private readonly SendPacketsElement[] _elements = new SendPacketsElement[1];
    private ManualResetValueTaskSourceCore<bool> _core;

    public FileSending(Socket socket)
    {
        _socket = socket;
        _args.Completed += (_, _) => Complete();
    }

    /// <summary>Returns whether this is a large range of a real file, on a system with <c>sendfile</c>.</summary>
    public static bool Suits(LogRange range) => range.LengthBytes >= MinBytes && range.Handle is not null && OperatingSystem.IsLinux();

    /// <summary>Returns when the kernel has taken all bytes of the range.</summary>
    /// <exception cref="SocketException">The connection is closed.</exception>
    /// <exception cref="EndOfStreamException">The file is shorter than the range: the response can't be completed.</exception>
    public async ValueTask SendAsync(LogRange range)
    {
        // The handle belongs to the log. So the stream is not disposed, and its finalizer must not close the handle.
        var file = new FileStream(range.Handle!, FileAccess.Read, bufferSize: 0);
#pragma warning disable CA1816 // The rule allows this call only in Dispose, for the object itself. Here it protects the log's handle.
        GC.SuppressFinalize(file);
#pragma warning restore CA1816
        _elements[0] = new SendPacketsElement(file, range.Position, range.LengthBytes);
        _args.SendPacketsElements = _elements;
        _core.Reset();
        if (_socket.SendPacketsAsync(_args)) await new ValueTask(this, _core.Version).ConfigureAwait(false);
        else ThrowOnFailure();
        if (_args.BytesTransferred < range.LengthBytes)
            throw new EndOfStreamException($"{range.LengthBytes - _args.BytesTransferred} bytes are missing at the end of a segment");
    }

    private void Complete()
    {
        try
        {
            ThrowOnFailure();
            _core.SetResult(true);
        }
        catch (SocketException e)
        {
            _core.SetException(e);
        }
    }

    private void ThrowOnFailure()
    {
        if (_args.SocketError != SocketError.Success) throw new SocketException((int)_args.SocketError);
    }

    void IValueTaskSource.GetResult(short token) => _core.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);
}
