using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Core.Quotas;
using ActorBroker.Core.Security;
using ActorBroker.Diagnostics;
using ActorBroker.Gateway.Remoting;
using ActorBroker.Kafka;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Connections;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;
using ActorBroker.Sockets;
using ActorBroker.Threads;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Remote.Transport;

namespace ActorBroker.Gateway;

/// <summary>
/// Accepts connections from applications that use standard Akka.Remote. It runs a separate actor system, so their messages never delay
/// inter-broker traffic or reach the broker's actors. That system starts in parallel with the broker, and peers that connect early wait for
/// it.
/// </summary>
internal sealed class AkkaListener : IClientListener
{
    /// <summary>A stopping broker waits this long for subscribers to confirm, to commit and to leave their groups.</summary>
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(4);

    private readonly GatewayParts _parts;
    private readonly PortListener _port;
    private readonly ClientConnections _limits;
    private readonly ListenerTls? _tls;
    private readonly PeerSlots _slots;
    private readonly ConnectionCounts _counts = new();
    private readonly ConcurrentDictionary<long, Task> _served = new();
    // This source is never disposed, because a connection may outlive the listener.
    private readonly CancellationTokenSource _stopping = new();
    private readonly TransportSetup _transport = new();
    private readonly Task<ActorSystem> _system;
    private Task _started = Task.CompletedTask;
    private long _ids;

    /// <param name="limits">Only decides whether a connection is accepted. It serves no connections.</param>
    /// <param name="tls">The listener's TLS, or null if the connections are not encrypted.</param>
    /// <exception cref="SocketException">The address is in use, or does not belong to this machine.</exception>
    public AkkaListener(IPEndPoint address, GatewayParts parts, ClientConnections limits, ListenerTls? tls)
    {
        _port = new PortListener(parts.Listener.Name, address, parts.Options.Sockets, parts.Time, parts.Log);
        var config = parts.Options.Config.GetValue("akka-gateway").AtKey("akka");
        _parts = parts;
        _limits = limits;
        _tls = tls;
        _slots = new(config.GetTimeSpan("akka.remote.retry-gate-closed-for"), parts.Time);
        _system = CreateSystemAsync(BootstrapSetup.Create().WithConfig(config)
            .And(new LoggingSetup(new ThrottledLogging(parts.Environment.Logging, parts.Time))).And(_transport));
    }

    /// <summary>Is called if the listener can't serve peers any more. Otherwise the broker would still pass its health checks.</summary>
    public required Action Failed { get; init; }

    public IPEndPoint Address => _port.Address;

    public int ConnectionCount => _counts.All;

    public void Start() => _started = StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _started.ConfigureAwait(false);
        await _port.DisposeAsync().ConfigureAwait(false);
        await Task.WhenAll(_served.Values).WaitAsync(StopLimit, _parts.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _limits.DisposeAsync().ConfigureAwait(false);
        await ((Task)_system).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_system.IsCompletedSuccessfully) await (await _system.ConfigureAwait(false)).Terminate().ConfigureAwait(false);
    }

    private async Task<ActorSystem> CreateSystemAsync(ActorSystemSetup setup)
    {
        await _parts.Environment.Pool.SwitchTo();
        return TimeProviderScheduler.CreateSystem(TimeProvider.System, () => ActorSystem.Create(PeerPaths.SystemName, setup));
    }

    private async Task StartAsync()
    {
        try
        {
            var system = await _system.ConfigureAwait(false);
            var associations = await _transport.Listener.Task.WaitAsync(_stopping.Token).ConfigureAwait(false);
            _ = system.WhenTerminated.ContinueWith(_ => Fail(null), TaskScheduler.Default);
            _port.Start(socket => Accept(socket, system, associations));
        }
        catch (Exception e) // The settings of the actor system are wrong.
        {
            Fail(e);
        }
    }

    private void Fail(Exception? cause)
    {
        if (_stopping.IsCancellationRequested) return;
        Kafka.Log.ListenerFailed(_parts.Log, cause, _parts.Listener.Name);
        Failed();
    }

    private bool Accept(Socket socket, ActorSystem system, IAssociationEventListener associations)
    {
        var address = (IPEndPoint)socket.RemoteEndPoint!;
        var name = address.ToString();
        var host = AddressText.Of(address.Address);
        var id = ++_ids;
        if (!_limits.HasHandle(socket, name) || _limits.LimitFor(name, host, _counts) is not null) return false;
        var local = socket.LocalEndPoint!;
        _counts.Add(host);
        (_served[id] = ServeAsync(socket, id, address, local, system, associations)).ContinueWith(
            served =>
            {
                _served.TryRemove(id, out _);
                _counts.Remove(host);
            },
            TaskScheduler.Default);
        return true;
    }

    /// <summary>Returns when the connection has ended and its work is done, so that the connection limits also bound that work.</summary>
    private async Task ServeAsync(
        Socket socket, long id, IPEndPoint address, EndPoint local, ActorSystem system, IAssociationEventListener associations)
    {
        await _parts.Environment.Pool.SwitchTo(); // The accepting loop must not read this peer's frames.
        var slot = _slots.Take();
        var paths = new PeerPaths(slot, id);
        var host = "/" + AddressText.Of(address.Address);
        using var memory = new ClientMemory(_parts.Memory, host, PeerConnection.ConnectionBytes, MemoryUse.Gateway);
        Peer? peer = null;
        IActorRef? actor = null;
        var status = new ConnectionStatus(ClientProtocol.Akka, _parts.Listener.Name, address, local, _parts.Time)
        {
            IsEncrypted = _tls is not null,
        };
        try
        {
            if (!memory.TryStart()) throw PeerConnection.NoMemory();
            using var encrypted = _tls?.Open(socket);
            var user = encrypted is null ? null : await encrypted.OpenAsync().ConfigureAwait(false);
            var uid = (ulong)(_parts.Environment.NewId() % (int.MaxValue - 1)) + 1;
            using var connection = new PeerConnection(
                encrypted?.Stream ?? new NetworkStream(socket), paths, uid, _parts.Options.Sockets.AuthenticationTimeout, _parts.Time,
                memory, status);
            _parts.Connections.Add(status, _ => connection.Close(null));
            using var stop = _stopping.Token.Register(() =>
            {
                if (Volatile.Read(ref actor) is { } running) running.Tell(new PeerActor.BrokerStopping(), ActorRefs.NoSender);
                else connection.Close(null);
            });
            var refusal = await connection.RunAsync(associations, peerSystem =>
            {
                status.ClientId = peerSystem;
                if (_parts.Logins is null)
                {
                    status.User = (user ?? KafkaPrincipal.Anonymous).Name;
                    connection.ConfirmLogin(user?.Name ?? host);
                }
                var started = new Peer(connection, address, peerSystem, user?.Name, status);
                actor = system.ActorOf(PeerActor.Props(_parts, started), paths.ActorName);
                peer = started;
                return actor;
            }).ConfigureAwait(false);
            if (refusal is not null) _parts.ReportRefusal(address, refusal.Message);
        }
        catch (Exception e) // Only this connection fails.
        {
            if (e is not StreamEndedException) _parts.ReportRefusal(address, e.Message);
        }
        _parts.Connections.Remove(status);
        socket.Dispose();
        if (peer is not null) await peer.Done.Task.ConfigureAwait(false);
        _slots.Return(slot);
    }
}
