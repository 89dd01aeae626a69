using System.IO.Pipelines;
using System.Net.Sockets;
using ActorBroker.Core.Security;
using ActorBroker.Security;
using ActorBroker.Sockets;
using Microsoft.AspNetCore.Connections;

namespace ActorBroker.SchemaRegistry.Http;

/// <summary>An accepted connection, in the form that Kestrel needs. It owns the socket and the stream.</summary>
internal sealed class RegistryConnection : DefaultConnectionContext, IDuplexPipe
{
    private readonly Socket _socket;
    private readonly Stream _stream;
    private readonly Action _closed;

    /// <param name="stream">The decrypted bytes of the socket.</param>
    /// <param name="closed">Is called when the connection is disposed.</param>
    public RegistryConnection(Socket socket, Stream stream, ClientConnection client, ConnectionStatus status, Action closed)
    {
        _socket = socket;
        _stream = stream;
        _closed = closed;
        Client = client;
        Status = status;
        Input = PipeReader.Create(stream, new(leaveOpen: true));
        Output = PipeWriter.Create(stream, new(leaveOpen: true));
        Transport = new CountedPipe(this, status);
        Features.Set(this);
    }

    public ClientConnection Client { get; }

    public ConnectionStatus Status { get; }

    /// <summary>The user that the client's certificate names, or null.</summary>
    public KafkaPrincipal? Certified { get; set; }

    public PipeReader Input { get; }

    public PipeWriter Output { get; }

    public override void Abort(ConnectionAbortedException abortReason)
    {
        _socket.Dispose();
        Input.CancelPendingRead();
    }

    public override async ValueTask DisposeAsync()
    {
        _socket.Dispose();
        await _stream.DisposeAsync().ConfigureAwait(false);
        _closed();
        await base.DisposeAsync().ConfigureAwait(false);
    }
}
