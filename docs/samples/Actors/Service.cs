using ActorBroker;
using ActorBroker.Client;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors;

/// <summary>A host with an actor system that is connected to the broker. In production, each service is a process of its own.</summary>
internal sealed class Service(IHost host) : IAsyncDisposable
{
    public static async Task<Service> StartAsync(EmbeddedBroker broker, Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders(); // Some workers fail on purpose, and their stack traces would hide the output.
        builder.Services
            .AddAkka("shop", akka => configure(akka
                // When a system stops, Akka.NET prints the events that its logger has not handled yet to the console.
                .AddHocon("akka.loglevel = OFF", HoconAddMode.Prepend)
                .WithActorBroker(_ => broker.Gateway))) // For a real broker: WithActorBroker("127.0.0.1:9092")
            .AddActorBrokerClient();
        var host = builder.Build();
        await host.StartAsync();
        return new(host);
    }

    public T Get<T>() => ActivatorUtilities.GetServiceOrCreateInstance<T>(host.Services);

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
    }
}
