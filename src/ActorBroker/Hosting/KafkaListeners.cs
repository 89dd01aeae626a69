using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using ActorBroker.Configuration;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Gateway;
using ActorBroker.Gateway.Requests;
using ActorBroker.InProcess;
using ActorBroker.Kafka;
using ActorBroker.Modules;
using ActorBroker.Queues;
using ActorBroker.Security;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Hosting;

/// <summary>What the front ends get from the broker.</summary>
internal sealed record FrontEndParts(BrokerParts Broker, BrokerEnvironment Environment, ApiHandlers Handlers, LocalQueues Queues)
{
    public ISchemaRegistry? Schemas { get; init; }
}

/// <summary>What a listener from another package gets from the broker.</summary>
/// <param name="Limits">Only decides whether a connection is accepted. The listener disposes it.</param>
/// <param name="Tls">The listener's TLS, or null if the connections are not encrypted.</param>
internal sealed record ListenerParts(string Name, IPEndPoint Address, FrontEndParts FrontEnd, ClientConnections Limits, ListenerTls? Tls);

/// <summary>A <see cref="KafkaListener"/> or <see cref="AkkaListener"/> for each entry of <c>listeners</c>, and a gateway for clients in
/// this process.</summary>
internal sealed class KafkaListeners : IKafkaListeners
{
    private readonly ImmutableArray<(ListenerOptions Options, IClientListener Listener)> _all;
    private readonly int _between; // This is the index of the listener that other brokers use.
    private readonly BrokerOptions _options;
    private readonly BrokerSystem _system;
    private readonly ClientConnections _inProcess;
    private readonly MetadataAnnouncer _announcer;

    private KafkaListeners(
        ImmutableArray<(ListenerOptions, IClientListener)> all, int between, BrokerParts broker, ClientConnections inProcess,
        MetadataAnnouncer announcer)
    {
        _all = all;
        _between = between;
        _options = broker.Options;
        _system = broker.System;
        _inProcess = inProcess;
        _announcer = announcer;
    }

    public ImmutableArray<BrokerEndpoint> Endpoints => [.. _all.Select(l => l.Options.Advertised is var (host, port)
        ? new BrokerEndpoint(l.Options.Name, host, port)
        : new BrokerEndpoint(l.Options.Name, l.Options.IsWildcard ? "" : l.Options.Host, l.Listener.Address.Port))];

    public string LocalAddress
    {
        get
        {
            var host = LocalHost;
            var port = _all[0].Listener.Address.Port;
            return host.Contains(':', StringComparison.Ordinal) ? $"[{host}]:{port}" : $"{host}:{port}";
        }
    }

    public IActorRef Gateway { get; private set; } = ActorRefs.Nobody;

    public IEnumerable<(string Listener, int Count)> Connections => _all.Select(each => (each.Options.Name, each.Listener.ConnectionCount));

    public IEnumerable<MessageCounts> Messages => _all.Select(each => each.Listener.Messages).OfType<MessageCounts>();

    private ISchemaRegistry? Schemas { get; init; }

    private string LocalHost => _all[0].Options is { IsWildcard: false, Host: var host } ? host : "127.0.0.1";

    /// <exception cref="IOException">An address is in use, or does not belong to this machine. A later start may succeed.</exception>
    public static KafkaListeners Bind(FrontEndParts frontEnd)
    {
        var (parts, environment, handlers, _) = frontEnd;
        var options = parts.Options;
        var bound = ImmutableArray.CreateBuilder<(ListenerOptions, IClientListener)>();
        var log = environment.Logging.CreateLogger<KafkaListener>();
        KafkaListeners? all = null;
        var peerClients = new PeerClients(options, () => all!.Gateway);
        var outcomes = new ProduceOutcomes(environment.ClientTime);
        var readers = new ReaderSlots(options.MaxGatewayReaders);
        try
        {
            foreach (var listener in options.Listeners) bound.Add((listener, Bind(listener)));
            // Clients in this process reach other brokers at the same listener as this broker does.
            var between = Math.Max(0, options.Listeners.Select(listener => listener.Name).ToList().IndexOf(options.InterBroker.Listener));
            var inProcess = Connections(options.Listeners[between]);
            return all = new KafkaListeners(
                bound.ToImmutable(), between, parts, inProcess,
                new MetadataAnnouncer(parts.Metadata, inProcess, environment.ClientTime))
            {
                Schemas = frontEnd.Schemas,
            };
        }
        catch (Exception e) when (e is SocketException or CryptographicException or IOException or UnauthorizedAccessException)
        {
            foreach (var (_, listener) in bound) listener.DisposeAsync().AsTask().GetAwaiter().GetResult();
            var failed = options.Listeners[bound.Count];
            if (e is not SocketException)
                throw new IOException($"Failed to load the certificates for listener {failed.Name}: {e.Message}", e);
            throw new IOException(
                $"listeners: failed to listen on {failed.Name}://{failed.Host}:{failed.Port}: {e.Message}. Choose a different address with "
                + "the listeners setting or 'actorbroker serve --listen'.", e);
        }

        IClientListener Bind(ListenerOptions listener)
        {
            var address = new IPEndPoint(AddressOf(listener), listener.Port);
            // A listener's constructor binds its port, so anything that can fail must come first or the port would stay bound.
            var tls = TlsOf(listener);
            if (listener.IsAmqp) return environment.AmqpListener!(new(listener.Name, address, frontEnd, Connections(listener), tls));
            if (listener.IsSchemaRegistry) return frontEnd.Schemas!.Bind(new(listener.Name, address, frontEnd, Connections(listener), tls));
            var logins = LoginsOf(listener);
            return listener.IsAkka
                ? new AkkaListener(
                    address,
                    new(listener, options, environment, logins, peerClients, outcomes, readers, parts.Memory, handlers.Connections),
                    Connections(listener), tls)
                {
                    Failed = () => parts.System.StopAsync(BrokerFailedReason.Instance),
                }
                : new KafkaListener(listener.Name, address, options.Sockets, handlers, environment.ClientTime, log)
                {
                    Limits = Limits,
                    Logins = logins,
                    Tls = tls,
                };
        }

        ListenerTls? TlsOf(ListenerOptions listener) => listener.Tls is { } tls
            ? new ListenerTls(listener.Name, tls, options.Sockets.AuthenticationTimeout, environment.ClientTime, environment.Pool, log)
            : null;

        Logins? LoginsOf(ListenerOptions listener) =>
            listener.Sasl is { } sasl ? new Logins(sasl, parts.Metadata, environment.ClientTime, environment.Pool, log) : null;

        ClientConnections Connections(ListenerOptions listener) =>
            new(listener.Name, options.Sockets, handlers, environment.ClientTime, log) { Limits = Limits };

        (int, int) Limits() => (Current(BrokerConfigs.MaxConnections), Current(BrokerConfigs.MaxConnectionsPerIp));

        int Current(DynamicKey<int> key) => key.Of(parts.Metadata.Current, options.Id, options.Settings);
    }

    public void Open()
    {
        var own = Endpoints[_between];
        Gateway = _system.Start(InProcessGateway.Props(_inProcess, own.Host.Length == 0 ? LocalHost : own.Host, own.Port), "gateway");
        Schemas?.Open(LocalClients.OwnOptionsOf(_options, Gateway));
        foreach (var (_, listener) in _all) listener.Start();
    }

    public async ValueTask DisposeAsync()
    {
        _announcer.Dispose();
        if (Schemas is { } schemas) await schemas.DisposeAsync().ConfigureAwait(false);
        // Listeners for Akka come last in the list. They stop first, because their subscribers commit through the other connections.
        foreach (var (_, listener) in _all.Reverse()) await listener.DisposeAsync().ConfigureAwait(false);
        await _inProcess.DisposeAsync().ConfigureAwait(false);
    }

    private static IPAddress AddressOf(ListenerOptions listener)
    {
        if (listener.Host.Length == 0) return Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;
        if (IPAddress.TryParse(listener.Host, out var address)) return address;
        var found = Dns.GetHostAddresses(listener.Host);
        // Clients try IPv4 first for a name such as localhost.
        return Array.Find(found, a => a.AddressFamily == AddressFamily.InterNetwork) ?? found[0];
    }
}
