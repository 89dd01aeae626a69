using ActorBroker.Client;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Tests.Broker.Client.Support;

internal static class Programs
{
    public static Task<IHost> StartAsync(this ConsumerBroker broker, Action<AkkaConfigurationBuilder> configure) =>
        StartAsync($"{broker.Options.BootstrapServers[0]}", configure);

    /// <summary>Runs the health check of the host's client.</summary>
    public static Task<HealthCheckResult> CheckHealthAsync(this IHost host)
    {
        var check = new ActorBrokerHealthCheck(ActorBrokerClient.Get(host.Services.GetRequiredService<ActorSystem>()));
        return check.CheckHealthAsync(new() { Registration = new("actorbroker", check, failureStatus: null, tags: null) });
    }

    /// <summary>Starts a host with Akka.NET and a client of the broker, without logs.</summary>
    public static async Task<IHost> StartAsync(string broker, Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddAkka("program", akka => configure(akka
            .AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }", HoconAddMode.Append)
            .WithActorBroker(broker, new() { ["fetch.max.wait.ms"] = "50" })));
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
