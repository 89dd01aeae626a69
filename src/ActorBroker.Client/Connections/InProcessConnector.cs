using System.Runtime.CompilerServices;
using ActorBroker.Protocol.Connections;
using Akka.Actor;

namespace ActorBroker.Client.Connections;

/// <summary>Connects to the broker in this process by its gateway, and to the other brokers of its cluster over TCP.</summary>
/// <param name="user">The user whose permissions the broker gives the client, or null for an anonymous client.</param>
/// <param name="address">The address of the user, if it is not this process.</param>
internal sealed class InProcessConnector(IActorRef firstGateway, Connect toOthers, string? user = null, string? address = null)
{
    /// <summary>The bootstrap server of such a client: the broker in this process.</summary>
    public static readonly HostAndPort Address = new("in-process", 0);

    /// <summary>All clients share the watcher of a gateway, because Akka keeps it until the gateway stops.</summary>
    private static readonly ConditionalWeakTable<IActorRef, Task> Stopped = new();

    private static readonly ConditionalWeakTable<IActorRef, IActorRef> Successors = new();

    private IActorRef _gateway = firstGateway;
    private HostAndPort _inMetadata = Address;

    /// <summary>Asks the gateway for a connection. The reply is <see cref="Opened"/> or <see cref="Refused"/>.</summary>
    /// <param name="Stream">The broker's end of the connection.</param>
    /// <param name="User">The user that the client acts for, or null for an anonymous client.</param>
    /// <param name="Address">The address of this user without the port, or null for this process.</param>
    /// <param name="Throttled">See <see cref="InProcessConnector.Throttled"/>.</param>
    public sealed record Open(DuplexStream Stream, string? User = null, string? Address = null, Action<TimeSpan>? Throttled = null)
        : INoSerializationVerificationNeeded
    {
        /// <inheritdoc cref="InProcessConnector.IsBroker"/>
        public bool IsBroker { get; init; }
    }

    /// <summary>The broker serves the connection.</summary>
    /// <param name="Host">The host that, with <paramref name="Port"/>, names this broker in Metadata responses on this connection.</param>
    public sealed record Opened(string Host, int Port) : INoSerializationVerificationNeeded;

    /// <param name="Reason">A sentence for the client's error.</param>
    public sealed record Refused(string Reason) : INoSerializationVerificationNeeded;

    /// <summary>The broker in this process calls this with each pause that a quota imposes on the client.</summary>
    public Action<TimeSpan>? Throttled { get; init; }

    /// <summary>True if the client is a part of the broker in this process, which then grants it all permissions.</summary>
    public bool IsBroker { get; init; }

    /// <summary>Redirects the clients of an old gateway to the gateway of the broker's new actor system.</summary>
    public static void Replace(IActorRef old, IActorRef gateway)
    {
        if (!old.IsNobody()) Successors.AddOrUpdate(old, gateway);
    }

    public static ClientOptions OptionsFor(IActorRef gateway, ClientSettings settings) =>
        OptionsFor(gateway, settings, TlsTransport.ConnectorOf(settings));

    /// <inheritdoc cref="InProcessConnector(IActorRef, Connect, string, string)"/>
    public static ClientOptions OptionsFor(
        IActorRef gateway, ClientSettings settings, Connect toOthers, string? user = null, string? address = null) =>
        new(settings) { BootstrapServers = [Address], Connect = new InProcessConnector(gateway, toOthers, user, address).ConnectAsync };

    /// <inheritdoc cref="Connect"/>
    public async Task<DuplexStream> ConnectAsync(HostAndPort broker, CancellationToken cancellation)
    {
        if (broker != Address && broker != _inMetadata) return await toOthers(broker, cancellation).ConfigureAwait(false);
        var gateway = _gateway;
        while (Successors.TryGetValue(gateway, out var next)) _gateway = gateway = next;
        var stopped = Stopped.GetValue(gateway, static actor => actor.WatchAsync());
        var (client, served) = InProcessStream.Create();
        try
        {
            var answer = gateway.Ask(new Open(served, user, address, Throttled) { IsBroker = IsBroker }, cancellation);
            if (await Task.WhenAny(answer, stopped).ConfigureAwait(false) == stopped)
                throw new IOException("The in-process broker has stopped");
            switch (await answer.ConfigureAwait(false))
            {
                case Opened opened:
                    _inMetadata = new(opened.Host, opened.Port);
                    return client;
                case Refused refused: throw new IOException(refused.Reason);
                case var other: throw new IOException($"{gateway} is not a broker gateway: it responded with {other}");
            }
        }
        catch // The caller gets the exception, and no connection.
        {
            client.Dispose(); // The gateway may already serve the other end.
            throw;
        }
    }
}
