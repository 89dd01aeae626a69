using ActorBroker.Client.Connections;
using ActorBroker.Client.Streams;
using Akka;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Hosting;

/// <summary>The client of an actor system. It starts when a class first asks for it, and stops before the system does.</summary>
/// <remarks>The client flushes its records in two phases of the coordinated shutdown. <c>service-requests-done</c> comes before a broker in
/// the same system stops. <c>before-actor-system-terminate</c> is the last phase with running actors, and later records are refused. Each
/// flush waits no longer than the phase's timeout. Earlier, in <c>service-unbind</c>, the sources of streams commit and leave their
/// groups.</remarks>
internal sealed class SystemClient : IExtension
{
    /// <summary>The client gives up this long before a phase's timeout, so that Akka does not report the phase as failed.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(500);

    private SystemClient(ExtendedActorSystem system)
    {
        var setup = system.Settings.Setup.Get<ClientSetup>().GetOrElse(new(new(), gateway: null));
        var configured = system.Settings.Config.GetConfig(ClientKeys.Section) is { } section ? ClientKeys.Of(section) : [];
        var settings = setup.Settings.With(configured.Concat(setup.Settings.Given));
        var options = setup.Gateway is { } gateway ? InProcessConnector.OptionsFor(gateway(system), settings) : new ClientOptions(settings);
        Client = new ActorBrokerClient(options with { Logging = LoggingOf(system) });
        var shutdown = CoordinatedShutdown.Get(system);
        var isUnreachable = false;
        Add(CoordinatedShutdown.PhaseServiceUnbind, "close-actorbroker-sources", _ => Sources.CloseAsync());
        Add(CoordinatedShutdown.PhaseServiceRequestsDone, "flush-actorbroker-client", async limit =>
        {
            await Client.FlushAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            isUnreachable = limit.IsCancellationRequested;
        });
        Add(
            CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "stop-actorbroker-client",
            limit => Client.CloseAsync(isUnreachable ? new(canceled: true) : limit)); // The client waits only once for unreachable brokers.
        // The system may terminate without a coordinated shutdown.
        system.RegisterOnTermination(() => _ = Client.CloseAsync(new(canceled: true)));

        void Add(string phase, string name, Func<CancellationToken, Task> stop) => shutdown.AddTask(phase, name, async () =>
        {
            using var limit = new CancellationTokenSource(shutdown.Timeout(phase) - Margin);
            await stop(limit.Token).ConfigureAwait(false);
            return Done.Instance;
        });
    }

    public ActorBrokerClient Client { get; }

    public RunningSources Sources { get; } = new();

    public static SystemClient Get(ActorSystem system) => system.WithExtension<SystemClient, Provider>();

    /// <summary>The logging of the host whose container created the system, or that of the system.</summary>
    private static ILoggerFactory LoggingOf(ActorSystem system) =>
        system.Settings.Setup.Get<DependencyResolverSetup>() is { HasValue: true, Value.DependencyResolver: var services }
            && services.GetService<ILoggerFactory>() is { } logging ? logging : new SystemLogging(system);

    public sealed class Provider : ExtensionIdProvider<SystemClient>
    {
        public override SystemClient CreateExtension(ExtendedActorSystem system) => new(system);
    }
}

/// <summary>What a program passes to the client of its actor system.</summary>
/// <param name="settings">The settings, which override the Akka configuration.</param>
/// <param name="gateway">Finds the broker in this process. It is null if the client connects by address.</param>
internal sealed class ClientSetup(ClientSettings settings, Func<ActorSystem, IActorRef>? gateway) : Setup
{
    public ClientSettings Settings => settings;

    public Func<ActorSystem, IActorRef>? Gateway => gateway;
}
