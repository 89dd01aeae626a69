using ActorBroker.Client;
using Akka.Actor;

namespace ActorBroker.Tests.Broker.Client.Samples;

/// <summary>Each sample has a broker in this process, and a client as a program would have it.</summary>
public abstract class Sample : IAsyncLifetime
{
    private EmbeddedBroker _broker = null!;

    protected ActorBrokerClient Client { get; private set; } = null!;

    protected IActorRef Gateway => _broker.Gateway;

    /// <summary>Ends a sample that hangs.</summary>
    protected CancellationToken Limit { get; } = new CancellationTokenSource(TimeSpan.FromSeconds(60)).Token;

    public async Task InitializeAsync()
    {
        _broker = await EmbeddedBroker.StartAsync();
        Client = await ActorBrokerClient.ConnectAsync(_broker.Gateway, new() { ["auto.offset.reset"] = "earliest" });
    }

    public async Task DisposeAsync()
    {
        await Client.DisposeAsync();
        await _broker.DisposeAsync();
    }
}
