using ActorBroker.Client;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Tests.Broker.Client.Samples;

/// <summary>Each sample has a broker in this process, and a program with an actor system.</summary>
public abstract class ActorSample : IAsyncLifetime
{
    private EmbeddedBroker _broker = null!;
    private IHost _program = null!;

    /// <summary>Ends a sample that hangs.</summary>
    protected CancellationToken Limit { get; } = new CancellationTokenSource(TimeSpan.FromSeconds(60)).Token;

    public async Task InitializeAsync()
    {
        _broker = await EmbeddedBroker.StartAsync();
        var program = Host.CreateApplicationBuilder();
        program.Logging.ClearProviders();
        program.Services
            .AddAkka("shop", akka => Configure(akka.WithActorBroker(_ => _broker.Gateway, new() { ["auto.offset.reset"] = "earliest" })))
            .AddActorBrokerClient();
        _program = program.Build();
        await _program.StartAsync(Limit);
    }

    public async Task DisposeAsync()
    {
        await _program.StopAsync(Limit);
        _program.Dispose();
        await _broker.DisposeAsync();
    }

    protected abstract void Configure(AkkaConfigurationBuilder akka);

    protected T Get<T>() where T : notnull => ActivatorUtilities.GetServiceOrCreateInstance<T>(_program.Services);
}
