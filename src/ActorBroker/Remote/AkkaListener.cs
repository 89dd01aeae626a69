using System.Globalization;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Sockets;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Actors;
using ActorBroker.Security;
using ActorBroker.Threads;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Remote;

/// <summary>
/// Accepts clients over Akka.Remote. It has an actor system of its own, so that their bytes do not delay the messages between brokers. The system
/// starts while the broker does, and clients that connect before wait.
/// </summary>
internal sealed class AkkaListener : IClientListener
{
    private readonly string _name;
    private readonly ILogger _log;
    private readonly PortListener _port;
    private readonly ClientConnections _connections;
    private readonly ListenerTls? _tls;
    private readonly RepeatedEvent _refused;
    private readonly TimeProvider _time;
    private readonly TimeSpan _loginTimeout;
    private readonly ConnectionCounts _open = new(); // Over TCP. Each can have many sessions, which are counted too.
    private readonly SocketConnections _sockets = new();
    private readonly Task<ActorSystem> _system;
    private Task _started = Task.CompletedTask;
    private volatile bool _isDisposed;

    /// <param name="tls">Null: the connections are not encrypted.</param>
    /// <inheritdoc cref="PortListener(string, IPEndPoint, SocketOptions, TimeProvider, ILogger)"/>
    public AkkaListener(
        ListenerOptions listener, IPEndPoint address, BrokerOptions options, BrokerEnvironment environment, ClientConnections connections, ListenerTls? tls)
    {
        (_name, _log) = (listener.Name, environment.Logging.CreateLogger<AkkaListener>());
        _port = new PortListener(listener.Name, address, options.Sockets, environment.ClientTime, _log);
        (_connections, _tls, _refused) = (connections, tls, new RepeatedEvent(environment.ClientTime));
        (_time, _loginTimeout) = (environment.ClientTime, options.Sockets.AuthenticationTimeout);
        // Clients may use any other address that leads to this port, see ClientRefProvider.
        var own = ConfigurationFactory.ParseString(string.Create(
            CultureInfo.InvariantCulture, $"akka.remote.client-tcp {{ hostname = \"{Dns.GetHostName()}\", port = {Address.Port} }}"));
        var setup = BootstrapSetup.Create()
            .WithConfig(own.WithFallback(SessionSerializer.Config).WithFallback(options.Config.GetValue("akka-clients").AtKey("akka")))
            .And(new LoggingSetup(new ThrottledLogging(environment.Logging, _time))).And(_sockets);
        _system = CreateSystemAsync(environment.Pool, setup);
    }

    /// <summary>Called if the listener can't serve clients any more. A broker that ran on without it would pass its health
    /// checks.</summary>
    public required Action Failed { get; init; }

    public IPEndPoint Address => _port.Address;

    public int ConnectionCount => _connections.Count;

    public void Start() => _started = StartAsync();

    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        await _started.ConfigureAwait(false);
        await _port.DisposeAsync().ConfigureAwait(false);
        await _connections.DisposeAsync().ConfigureAwait(false);
        await ((Task)_system).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_system.IsCompletedSuccessfully) await (await _system.ConfigureAwait(false)).Terminate().ConfigureAwait(false);
    }

    private static async Task<ActorSystem> CreateSystemAsync(WorkPool pool, ActorSystemSetup setup)
    {
        await pool.SwitchTo();
        return TimeProviderScheduler.CreateSystem(TimeProvider.System, () => ActorSystem.Create(Session.SystemName, setup));
    }

    private async Task StartAsync()
    {
        try
        {
            var system = await _system.ConfigureAwait(false);
            var gateway = system.ActorOf(ClientGateway.Props(_connections, _sockets.Find), Session.GatewayName);
            _ = Task.WhenAny(gateway.WatchAsync(), system.WhenTerminated).ContinueWith(_ => Fail(null), TaskScheduler.Default);
            _port.Start(Accept);
        }
        catch (Exception e) // The settings of the actor system are wrong.
        {
            Fail(e);
        }
    }

    private void Fail(Exception? cause)
    {
        if (_isDisposed) return;
        Kafka.Log.ListenerFailed(_log, cause, _name);
        Failed();
    }

    private bool Accept(Socket socket)
    {
        var client = (IPEndPoint)socket.RemoteEndPoint!;
        var (name, host) = (client.ToString(), AddressText.Of(client.Address));
        if (!_connections.HasHandle(socket, name) || _connections.LimitFor(name, host, _open) is not null) return false;
        _open.Add(host);
        _ = ServeAsync(socket, client, host);
        return true;
    }

    /// <summary>Returns when the connection has ended. A client needs a session, and its login, in time.</summary>
    private async Task ServeAsync(Socket socket, IPEndPoint client, string host)
    {
        TlsSocket? encrypted = null;
        try
        {
            encrypted = _tls?.Open(socket);
            var user = encrypted is null ? null : await encrypted.OpenAsync().ConfigureAwait(false);
            var association = _sockets.Accept!(encrypted?.Stream ?? new NetworkStream(socket, ownsSocket: true), client, user?.Name);
            await Task.WhenAny(association.LoggedIn, association.Closed).WaitAsync(_loginTimeout, _time).ConfigureAwait(false);
            await association.Closed.ConfigureAwait(false);
            if (association.Refusal is { } why) Report(client, why);
        }
        catch (Exception e) // Only this connection fails.
        {
            var why = e is TimeoutException ? $"no session, or no login, within {_loginTimeout.TotalSeconds:0.#} s" : e.Message.TrimEnd('.');
            if (e is not StreamEndedException) Report(client, why);
        }
        finally
        {
            encrypted?.Dispose();
            socket.Dispose();
            _open.Remove(host);
        }
    }

    private void Report(IPEndPoint client, string why)
    {
        if (_refused.Occurred(out var count)) Kafka.Log.AkkaRefused(_log, client, _name, why.TrimEnd('.'), count);
    }
}
