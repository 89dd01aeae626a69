using ActorBroker.Client.Connections;
using ActorBroker.Client.Hosting;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client;

/// <summary>Extension methods for adding the client to an application host.</summary>
public static class ActorBrokerClientExtensions
{
    /// <summary>
    /// Connects the application's actor system to a cluster. The application starts even if no broker is running yet; records sent in the
    /// meantime wait for up to <c>max.block.ms</c>.
    /// </summary>
    /// <remarks>
    /// Actors that are added after this call can use the client immediately. When the host stops, the client delivers their records before
    /// the actor system stops.
    /// </remarks>
    /// <param name="builder">The actor system builder.</param>
    /// <param name="bootstrapServers">A comma-separated list of HOST:PORT broker addresses. The client discovers the remaining
    /// brokers.</param>
    /// <param name="settings">Settings that override the <c>actorbroker.client</c> section of the Akka configuration.</param>
    /// <returns>The same builder, for chaining.</returns>
    /// <exception cref="ClientConfigException">A setting has an invalid value.</exception>
    public static AkkaConfigurationBuilder WithActorBroker(
        this AkkaConfigurationBuilder builder, string bootstrapServers, ClientSettings? settings = null) =>
        builder.With(new ClientSetup(ClientSettings.For(bootstrapServers, settings), gateway: null));

    /// <summary>Connects the application's actor system to a broker in the same process, bypassing sockets and serialization.</summary>
    /// <param name="builder">The actor system builder.</param>
    /// <param name="gateway">Returns <c>EmbeddedBroker.Gateway</c>. After <c>WithEmbeddedActorBroker</c>, pass <c>system =>
    /// EmbeddedBroker.Get(system).Gateway</c>.</param>
    /// <param name="settings">Settings that override the <c>actorbroker.client</c> section of the Akka configuration.</param>
    /// <returns>The same builder, for chaining.</returns>
    /// <exception cref="ClientConfigException">A setting has an invalid value.</exception>
    public static AkkaConfigurationBuilder WithActorBroker(
        this AkkaConfigurationBuilder builder, Func<ActorSystem, IActorRef> gateway, ClientSettings? settings = null) =>
        builder.With(new ClientSetup(settings ?? new(), gateway));

    /// <summary>Registers the <see cref="ActorBrokerClient"/> of the application's actor system for dependency injection.</summary>
    /// <returns>The same service collection, for chaining.</returns>
    public static IServiceCollection AddActorBrokerClient(this IServiceCollection services) =>
        services.AddSingleton(provider => ActorBrokerClient.Get(provider.GetRequiredService<ActorSystem>()));

    /// <summary>Registers an <see cref="ActorBrokerClient"/> for dependency injection in an application that does not use actors.</summary>
    /// <remarks>
    /// The application starts even if no broker is running yet. The client stops after all hosted services, once their records have been
    /// delivered or the host's <c>ShutdownTimeout</c> has elapsed.
    /// </remarks>
    /// <param name="services">The host's services.</param>
    /// <param name="bootstrapServers">A comma-separated list of HOST:PORT broker addresses. The client discovers the remaining
    /// brokers.</param>
    /// <param name="settings">Additional settings, or null to use the defaults.</param>
    /// <returns>The same service collection, for chaining.</returns>
    public static IServiceCollection AddActorBrokerClient(
        this IServiceCollection services, string bootstrapServers, ClientSettings? settings = null) =>
        services
            .AddSingleton(provider => new ActorBrokerClient(
                new ClientOptions(ClientSettings.For(bootstrapServers, settings)) with
                {
                    Logging = provider.GetRequiredService<ILoggerFactory>(),
                }))
            .AddHostedService(provider => new HostedClient(provider.GetRequiredService<ActorBrokerClient>()));

    private static AkkaConfigurationBuilder With(this AkkaConfigurationBuilder builder, ClientSetup setup) =>
        builder.AddSetup(setup).StartActors((system, _) => ActorBrokerClient.Get(system));

    /// <summary>Starts the client, so that wrong settings stop the program, and closes it after the other hosted services.</summary>
    private sealed class HostedClient(ActorBrokerClient client) : IHostedLifecycleService
    {
        public Task StoppedAsync(CancellationToken cancellationToken) => client.CloseAsync(cancellationToken);

        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
