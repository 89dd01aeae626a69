using System.Net;
using System.Net.Sockets;
using ActorBroker.Configuration;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;
using ActorBroker.Sockets;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Kafka;

/// <summary>Accepts clients on one port. The port is bound first, so that it is known. Disposal closes the connections.</summary>
internal interface IClientListener : IAsyncDisposable
{
    /// <summary>The bound address, with the actual port.</summary>
    IPEndPoint Address { get; }

    /// <summary>The number of open connections.</summary>
    int ConnectionCount { get; }

    /// <summary>The counts of single messages, or null if the protocol has batches.</summary>
    MessageCounts? Messages => null;

    void Start();
}

/// <summary>Accepts Kafka clients on one TCP port.</summary>
internal sealed class KafkaListener : IClientListener
{
    private readonly string _name;
    private readonly TimeProvider _time;
    private readonly PortListener _port;
    private readonly ClientConnections _connections;

    /// <inheritdoc cref="PortListener(string, IPEndPoint, SocketOptions, TimeProvider, ILogger)"/>
    public KafkaListener(
        string name, IPEndPoint address, SocketOptions options, ApiHandlers handlers, TimeProvider time, ILogger log)
    {
        _name = name;
        _time = time;
        _port = new PortListener(name, address, options, time, log);
        _connections = new ClientConnections(name, options, handlers, time, log);
    }

    public IPEndPoint Address => _port.Address;

    /// <inheritdoc cref="ClientConnections.Limits"/>
    public Func<(int All, int PerHost)> Limits
    {
        init => _connections.Limits = value;
    }

    /// <summary>Limits the connections too, whatever the configured limits allow.</summary>
    public FileHandles Handles
    {
        init => _connections.Handles = value;
    }

    /// <inheritdoc cref="ClientConnections.Logins"/>
    public Logins? Logins
    {
        init => _connections.Logins = value;
    }

    /// <summary>The listener's TLS, or null if the connections are not encrypted.</summary>
    public ListenerTls? Tls { get; init; }

    public int ConnectionCount => _connections.Count;

    /// <summary>The buffers of all connections.</summary>
    public SocketBufferPool Buffers => _connections.Buffers;

    public void Start() => _port.Start(Serve);

    /// <summary>Closes all connections and returns when none is served any more.</summary>
    public async ValueTask DisposeAsync()
    {
        await _port.DisposeAsync().ConfigureAwait(false);
        await _connections.DisposeAsync().ConfigureAwait(false);
    }

    private bool Serve(Socket socket)
    {
        var remote = (IPEndPoint)socket.RemoteEndPoint!;
        var client = remote.ToString();
        var host = AddressText.Of(remote.Address);
        if (!_connections.HasHandle(socket, client) || _connections.LimitFor(client, host) is not null) return false;
        var local = (IPEndPoint)socket.LocalEndPoint!;
        var accepted = (ClientSocket?)Tls?.Open(socket) ?? new TcpClientSocket(socket);
        accepted.Status = new(ClientProtocol.Kafka, _name, remote, local, _time) { IsEncrypted = Tls is not null };
        _connections.Serve(accepted, client, host, AddressText.Of(local.Address));
        return true;
    }
}
