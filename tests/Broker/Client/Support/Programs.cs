using ActorBroker.Client;
using Akka.Hosting;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Tests.Broker.Client.Support;

internal static class Programs
{
    public static Task<IHost> StartAsync(this ConsumerBroker broker, Action<AkkaConfigurationBuilder> configure) =>
        StartAsync($"{broker.Options.BootstrapServers[0]}", configure);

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
