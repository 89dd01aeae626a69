using System.Net.Sockets;
using ActorBroker.Protocol.Connections;

namespace ActorBroker.Client.Connections;

/// <summary>Opens a connection to a broker.</summary>
/// <exception cref="IOException">No broker answers at this address.</exception>
internal delegate Task<DuplexStream> Connect(HostAndPort address, CancellationToken cancellation);

/// <summary>A connection over TCP, as Kafka's clients have it.</summary>
internal sealed class TcpTransport(Socket socket) : DuplexStream
{
    public static async Task<DuplexStream> ConnectAsync(HostAndPort address, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(address.Host, address.Port, cancellation);
            return new TcpTransport(socket);
        }
        catch (Exception e) // No other code can close the socket, so it is closed here even after a cancellation.
        {
            socket.Dispose();
            if (e is SocketException) throw new IOException(e.Message, e);
            throw;
        }
    }

    public override async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        try
        {
            return await socket.ReceiveAsync(buffer, SocketFlags.None);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            throw new IOException(e.Message, e);
        }
    }

    public override async ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            while (bytes.Length > 0) bytes = bytes[await socket.SendAsync(bytes, SocketFlags.None).ConfigureAwait(false)..];
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            throw new IOException(e.Message, e);
        }
    }

    public override void Dispose() => socket.Dispose();
}
