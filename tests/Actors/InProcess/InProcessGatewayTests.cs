using ActorBroker.Client.Connections;
using ActorBroker.Hosting.Options;
using ActorBroker.InProcess;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Handlers.Metadata;
using ActorBroker.Protocol.Connections;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.InProcess;

/// <summary>The test is a client in the broker's process.</summary>
public sealed class InProcessGatewayTests() : TestKit("akka.test.single-expect-default = 30s"), IAsyncLifetime
{
    private readonly ClientConnections _connections = new(
        "PLAINTEXT", OptionsLoader.Load().Sockets, new ApiHandlers(null!, [new ApiVersionsHandler()]), TimeProvider.System,
        NullLogger.Instance);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _connections.DisposeAsync();

    [Fact]
    public void Clients_in_the_process_have_the_same_limits()
    {
        _connections.Limits = static () => (int.MaxValue, 1);
        Open();
        ExpectMsg<InProcessConnector.Opened>();
        Open();
        Assert.Contains("max.connections.per.ip", ExpectMsg<InProcessConnector.Refused>().Reason, StringComparison.Ordinal);
    }

    /// <summary>A client that has lost its connection connects again while the broker stops.</summary>
    [Fact]
    public async Task A_broker_that_has_stopped_ends_new_connections()
    {
        await _connections.DisposeAsync();
        Assert.Equal(0, await Open().ReceiveAsync(new byte[1]));
        AwaitCondition(() => _connections.Count == 0);
    }

    private DuplexStream Open()
    {
        var (client, broker) = InProcessStream.Create();
        Sys.ActorOf(InProcessGateway.Props(_connections, "here", 1)).Tell(new InProcessConnector.Open(broker), TestActor);
        return client;
    }
}
