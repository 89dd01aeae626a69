using System.Net.Sockets;
using ActorBroker.Protocol.Connections;

namespace ActorBroker.Client.Connections;

/// <summary>An encrypted connection over TCP.</summary>
internal sealed class TlsTransport(Socket socket, Stream stream) : DuplexStream
{
    /// <summary>Returns the function that connects over TCP, with or without TLS.</summary>
    /// <inheritdoc cref="ClientTls.From" path="/exception"/>
    public static Connect ConnectorOf(ClientSettings settings) => ClientTls.From(settings) is { } tls
        ? (address, cancellation) => ConnectAsync(address, tls, cancellation)
        : TcpTransport.ConnectAsync;

    public override async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        try
        {
            return await stream.ReadAsync(buffer);
        }
        catch (ObjectDisposedException e)
        {
            throw new IOException(e.Message, e);
        }
    }

    public override async ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            await stream.WriteAsync(bytes).ConfigureAwait(false);
        }
        catch (ObjectDisposedException e)
        {
            throw new IOException(e.Message, e);
        }
    }

    public override void Dispose()
    {
        socket.Dispose();
        stream.Dispose();
    }

    private static async Task<DuplexStream> ConnectAsync(HostAndPort address, ClientTls tls, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(address.Host, address.Port, cancellation);
            return new TlsTransport(
                socket, await tls.EncryptAsync(new NetworkStream(socket, ownsSocket: false), address.Host, cancellation));
        }
        catch (Exception e) // No other code can close the socket, so it is closed here even after a cancellation.
        {
            socket.Dispose();
            if (e is SocketException) throw new IOException(e.Message, e);
            throw;
        }
    }
}
