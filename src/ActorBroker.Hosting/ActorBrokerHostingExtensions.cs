using Akka.Hosting;
using Akka.Hosting.Logging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Hosting;

/// <summary>Adds a broker to a program's host.</summary>
public static class ActorBrokerHostingExtensions
{
    /// <summary>Runs a broker in the host. The host's start completes when the broker serves clients, and the broker stops with the
    /// host.</summary>
    /// <remarks>Other services can get the <see cref="EmbeddedBroker"/> by dependency injection. The broker uses the host's logging. If the
    /// broker stops by itself, the host stops too.</remarks>
    /// <param name="services">The host's services.</param>
    /// <param name="configure">Sets the options. It may be null.</param>
    /// <returns>The same services.</returns>
    public static IServiceCollection AddActorBroker(
        this IServiceCollection services, Action<EmbeddedBrokerOptions>? configure = null) =>
        services.AddActorBroker((options, _) => configure?.Invoke(options));

    /// <inheritdoc cref="AddActorBroker(IServiceCollection, Action{EmbeddedBrokerOptions}?)" path="/*[not(self::param)]"/>
    /// <param name="services">The host's services.</param>
    /// <param name="configure">Sets the options, and can use other services, such as the program's actor system.</param>
    public static IServiceCollection AddActorBroker(
        this IServiceCollection services, Action<EmbeddedBrokerOptions, IServiceProvider> configure)
    {
        services.AddSingleton(provider => new HostedBroker(
            () =>
            {
                var options = new EmbeddedBrokerOptions { Logging = provider.GetService<ILoggerFactory>() };
                configure(options, provider);
                return options;
            },
            provider.GetRequiredService<IHostApplicationLifetime>()));
        services.AddSingleton(provider => provider.GetRequiredService<HostedBroker>().Broker);
        services.AddHostedService(provider => provider.GetRequiredService<HostedBroker>());
        return services;
    }

    /// <summary>Runs a broker in the program's own actor system (see <see cref="EmbeddedBrokerOptions.ActorSystem"/>). Actors that are
    /// added after this call start when the broker serves clients, and get the broker from <see cref="EmbeddedBroker.Get"/>.</summary>
    /// <param name="builder">The builder of the program's actor system.</param>
    /// <param name="configure">Sets the options. It may be null.</param>
    /// <returns>The same builder.</returns>
    public static AkkaConfigurationBuilder WithEmbeddedActorBroker(
        this AkkaConfigurationBuilder builder, Action<EmbeddedBrokerOptions>? configure = null) =>
        builder.StartActors(async (system, _) =>
        {
            var logging = system.Settings.Setup.Get<LoggerFactorySetup>();
            var options = new EmbeddedBrokerOptions { Logging = logging.HasValue ? logging.Value.LoggerFactory : null };
            configure?.Invoke(options);
            options.ActorSystem = system;
            await EmbeddedBroker.StartAsync(options).ConfigureAwait(false);
        });
}
