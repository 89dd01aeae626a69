using System.Net;
using System.Net.Sockets;
using ActorBroker.Configuration;
using ActorBroker.Diagnostics;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Sockets;

/// <summary>Accepts TCP connections on one address.</summary>
internal sealed class PortListener : IAsyncDisposable
{
    private static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(100);

    private readonly string _name;
    private readonly SocketOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Socket _socket;
    private readonly CancellationTokenSource _stopping = new();
    private Task _accepting = Task.CompletedTask;

    /// <summary>Binds the address; clients wait in the backlog until <see cref="Start"/>.</summary>
    /// <param name="name">The listener's name, for example <c>PLAINTEXT</c>.</param>
    /// <param name="address">The address to bind. Port 0 means any free port.</param>
    /// <exception cref="SocketException">The address is in use, or does not belong to this machine.</exception>
    public PortListener(string name, IPEndPoint address, SocketOptions options, TimeProvider time, ILogger log)
    {
        _name = name;
        _options = options;
        _time = time;
        _log = log;
        _socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        if (address.Address.Equals(IPAddress.IPv6Any)) _socket.DualMode = true; // As in Kafka, all interfaces include those of IPv4.
        // ReuseAddress is not set, because on Linux it also sets SO_REUSEPORT, and two brokers would share a port. A port in TIME_WAIT can
        // be bound without it.
        SetBufferSize(SocketOptionName.ReceiveBuffer, options.ReceiveBufferBytes); // Accepted sockets inherit this size.
        SetBufferSize(SocketOptionName.SendBuffer, options.SendBufferBytes);
        try
        {
            _socket.Bind(address);
            _socket.Listen(options.Backlog);
        }
        catch
        {
            _socket.Dispose();
            throw;
        }
        Address = (IPEndPoint)_socket.LocalEndPoint!;
    }

    /// <summary>The bound address, with the actual port.</summary>
    public IPEndPoint Address { get; }

    /// <param name="serve">Serves and owns the connection, unless it throws or returns false to refuse the connection.</param>
    public void Start(Func<Socket, bool> serve)
    {
        Log.Listening(_log, _name, Address);
        _accepting = AcceptAsync(serve);
    }

    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested) return;
        await _stopping.CancelAsync().ConfigureAwait(false);
        _socket.Dispose();
        await _accepting.ConfigureAwait(false);
        _stopping.Dispose();
    }

    private async Task AcceptAsync(Func<Socket, bool> serve)
    {
        var failures = new RepeatedEvent(_time);
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                Accept(await _socket.AcceptAsync(_stopping.Token).ConfigureAwait(false), serve);
            }
            catch (Exception) when (_stopping.IsCancellationRequested) // Disposal has closed the socket.
            {
                return;
            }
            catch (Exception e)
            {
                // For example, no file handle is free, or the client has already closed the connection.
                if (failures.Occurred(out _)) Log.AcceptFailed(_log, e, _name);
                await Task.Delay(Retry, _time).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Linux caps an excessive size, but macOS rejects it.</summary>
    private void SetBufferSize(SocketOptionName buffer, int? size)
    {
        if (size is { } bytes && !_socket.TrySet(SocketOptionLevel.Socket, buffer, bytes)) Log.BufferRejected(_log, _name, buffer, bytes);
    }

    private void Accept(Socket socket, Func<Socket, bool> serve)
    {
        try
        {
            socket.TrySet(SocketOptionLevel.Tcp, SocketOptionName.NoDelay, 1);
            if (_options.SendBufferBytes is { } bytes) socket.TrySet(SocketOptionLevel.Socket, SocketOptionName.SendBuffer, bytes);
            if (!serve(socket)) socket.Dispose();
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
