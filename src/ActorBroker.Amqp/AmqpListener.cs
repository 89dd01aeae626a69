using System.Net;
using System.Net.Sockets;
using ActorBroker.Amqp.Management;
using ActorBroker.Hosting;
using ActorBroker.Kafka;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Sockets;

namespace ActorBroker.Amqp;

/// <summary>Accepts TCP connections within the broker's limits, and passes them to an <see cref="AmqpServer"/>.</summary>
internal sealed class AmqpListener : IClientListener
{
    private readonly ListenerParts _parts;
    private readonly AmqpServer _server;
    private readonly PortListener _port;
    private readonly ConnectionCounts _counts = new();
    private long _ids;

    private AmqpListener(ListenerParts parts)
    {
        _parts = parts;
        var (broker, _, handlers, queues) = parts.FrontEnd;
        _server = new(broker, handlers, queues, parts.Name);
        _port = new(parts.Name, parts.Address, broker.Options.Sockets, _server.Time, broker.LogOf<AmqpListener>());
    }

    public IPEndPoint Address => _port.Address;

    public int ConnectionCount => _counts.All;

    public MessageCounts Messages => _server.Counts;

    /// <exception cref="SocketException">The address is in use, or does not belong to this machine.</exception>
    public static AmqpListener Bind(ListenerParts parts) => new(parts);

    public void Start()
    {
        _server.Start();
        _server.Queues.FrontEnds = [.. _server.Queues.FrontEnds, new AmqpManagement(_server)];
        _port.Start(Accept);
    }

    public async ValueTask DisposeAsync()
    {
        await _port.DisposeAsync().ConfigureAwait(false);
        await _server.DisposeAsync().ConfigureAwait(false);
        await _parts.Limits.DisposeAsync().ConfigureAwait(false);
    }

    private bool Accept(Socket socket)
    {
        var remote = (IPEndPoint)socket.RemoteEndPoint!;
        var local = (IPEndPoint)socket.LocalEndPoint!;
        var address = remote.ToString();
        var host = AddressText.Of(remote.Address);
        if (!_parts.Limits.HasHandle(socket, address) || _parts.Limits.LimitFor(address, host, _counts) is not null) return false;
        // A consumer without heartbeats may be idle forever, so only TCP can detect that its machine is gone.
        socket.TrySet(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, 1);
        var accepted = (ClientSocket?)_parts.Tls?.Open(socket) ?? new TcpClientSocket(socket);
        accepted.Status = new(ClientProtocol.Amqp, _parts.Name, remote, local, _server.Time) { IsEncrypted = _parts.Tls is not null };
        var served = _server.ServeAsync(accepted, new(++_ids, address, "/" + host, _parts.Name, AddressText.Of(local.Address)));
        _counts.Add(host);
        served.ContinueWith(_ => _counts.Remove(host), TaskScheduler.Default);
        return true;
    }
}
