using ActorBroker.Client.Connections;
using ActorBroker.Client.Hosting;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client;

/// <summary>Adds the client to a program's host.</summary>
public static class ActorBrokerClientExtensions
{
    /// <summary>Connects the program's actor system to brokers. The program starts even if no broker runs yet. Records that it sends then
    /// wait for up to <c>max.block.ms</c>.</summary>
    /// <remarks>Actors that are added after this call can use the client at once. When the host stops, the client delivers their records
    /// before the actor system stops.</remarks>
    /// <param name="builder">The builder of the program's actor system.</param>
    /// <param name="bootstrapServers">The addresses of some brokers, as HOST:PORT separated by commas. The client discovers the
    /// others.</param>
    /// <param name="settings">Other configs, which override the section <c>actorbroker.client</c> of the Akka configuration.</param>
    /// <returns>The same builder.</returns>
    /// <exception cref="ClientConfigException">A value is not allowed.</exception>
    public static AkkaConfigurationBuilder WithActorBroker(
        this AkkaConfigurationBuilder builder, string bootstrapServers, ClientSettings? settings = null) =>
        builder.With(new ClientSetup(ClientSettings.For(bootstrapServers, settings), gateway: null));

    /// <summary>Connects the program's actor system to a broker in the same process, without a socket and without serialization.</summary>
    /// <param name="builder">The builder of the program's actor system.</param>
    /// <param name="gateway">Returns <c>EmbeddedBroker.Gateway</c>. After <c>WithEmbeddedActorBroker</c>, pass <c>system =>
    /// EmbeddedBroker.Get(system).Gateway</c>.</param>
    /// <param name="settings">Configs, which override the section <c>actorbroker.client</c> of the Akka configuration.</param>
    /// <returns>The same builder.</returns>
    /// <exception cref="ClientConfigException">A value is not allowed.</exception>
    public static AkkaConfigurationBuilder WithActorBroker(
        this AkkaConfigurationBuilder builder, Func<ActorSystem, IActorRef> gateway, ClientSettings? settings = null) =>
        builder.With(new ClientSetup(settings ?? new(), gateway));

    /// <summary>Registers the <see cref="ActorBrokerClient"/> of the program's actor system for dependency injection.</summary>
    /// <returns>The same services.</returns>
    public static IServiceCollection AddActorBrokerClient(this IServiceCollection services) =>
        services.AddSingleton(provider => ActorBrokerClient.Get(provider.GetRequiredService<ActorSystem>()));

    /// <summary>Registers an <see cref="ActorBrokerClient"/> for dependency injection in a program without actors.</summary>
    /// <remarks>The program starts even if no broker runs yet. The client stops after all hosted services, when their records are delivered
    /// or the host's <c>ShutdownTimeout</c> has elapsed.</remarks>
    /// <param name="services">The host's services.</param>
    /// <param name="bootstrapServers">The addresses of some brokers, as HOST:PORT separated by commas. The client discovers the
    /// others.</param>
    /// <param name="settings">The other configs, or null for their defaults.</param>
    /// <returns>The same services.</returns>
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
