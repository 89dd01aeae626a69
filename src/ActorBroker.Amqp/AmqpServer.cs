using ActorBroker.Amqp.Connections;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Security;
using ActorBroker.Kafka;
using ActorBroker.Modules;
using ActorBroker.Queues;
using ActorBroker.Security;
using ActorBroker.Sockets;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Amqp;

/// <summary>Serves the connections of one listener, over TCP or in a simulator, and has what they share. Thread-safe.</summary>
internal sealed class AmqpServer(BrokerParts parts, ApiHandlers handlers, LocalQueues queues, string listener) : IAsyncDisposable
{
    private IActorRef? _actor;

    public BrokerParts Parts => parts;

    public LocalQueues Queues => queues;

    public ConnectionRegistry Registry => handlers.Connections;

    /// <summary>The clock of heartbeats and timeouts. A test that advances the broker's clock must not disconnect its clients.</summary>
    public TimeProvider Time => parts.Environment.ClientTime;

    public AmqpLogins Logins { get; } = new(parts, listener);

    public ConnectionLog Log { get; } = new(parts.LogOf<AmqpServer>(), parts.Environment.ClientTime);

    public MessageCounts Counts { get; } = new(listener);

    public ConnectionLimits Limits { get; } = new(
        BrokerConfigs.QueueMaxMessageBytes.Of(parts.Options.Settings), BrokerConfigs.AmqpVirtualHosts.Of(parts.Options.Settings));

    public TimeSpan ConsumerTimeout { get; } = BrokerConfigs.AmqpConsumerTimeout.Of(parts.Options.Settings);

    public void Start() =>
        _actor = parts.System.Start(Props.Create(() => new ListenerActor(this)), $"amqp-{Uri.EscapeDataString(listener)}");

    /// <summary>Owns the socket. Returns when the connection has ended and its work is done.</summary>
    public Task ServeAsync(ClientSocket socket, ClientConnection client)
    {
        var done = new Promise<bool>(parts.Environment.Pool);
        _actor!.Tell(new ListenerActor.Serve(socket, client, done), ActorRefs.NoSender);
        return done.Task;
    }

    public ClientContext ContextOf(ClientConnection client, KafkaPrincipal principal) => new(client)
    {
        Principal = principal,
        Authorizer = handlers.Authorizer,
        Audit = handlers.Audit,
        Rejections = handlers.Rejections,
        Quotas = handlers.Quotas is { } quotas ? new(quotas) : null,
    };

    /// <summary>Closes all connections, and returns when they have ended.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _actor, null) is not { } actor) return;
        var stopped = actor.WatchAsync();
        actor.Tell(new ListenerActor.Stop(), ActorRefs.NoSender);
        await Task.WhenAny(stopped, parts.System.ActorSystem.WhenTerminated).ConfigureAwait(false);
    }
}
