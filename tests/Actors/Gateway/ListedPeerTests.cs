using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Messages;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Actors.Gateway;

public sealed class ListedPeerTests : IAsyncLifetime
{
    /// <summary>The test has its own broker, because it throttles and disconnects the peer.</summary>
    private readonly GatewayFixture _fixture = new();

    public Task InitializeAsync() => _fixture.InitializeAsync();

    public Task DisposeAsync() => _fixture.DisposeAsync();

    [Fact]
    public async Task A_peer_is_listed_once_with_its_throttling_and_can_be_closed()
    {
        await using var client = new KafkaClient(InProcessConnector.OptionsFor(_fixture.Broker.Gateway, new()));
        var admin = new ConnectionAdmin(client);
        var topic = await _fixture.TopicAsync();
        await client.SendToAnyAsync(
            new AlterClientQuotasRequest([new([new("client-id", "shop")], [new("producer_byte_rate", 1, false)])]), CancellationToken.None);
        _fixture.Peer.Gateway.Tell(new Produce(topic, [new(null, new byte[10_000])]));
        await UntilAsync(async () => await ListAsync() is [{ IsThrottled: true, ThrottledMs: > 0, BytesInPerSecond: > 0 }]);

        var peer = Assert.Single(await ListAsync());
        Assert.Equal((ClientProtocol.Akka, "AKKA", "ANONYMOUS", "shop"), (peer.Protocol, peer.Listener, peer.User, peer.ClientName));
        Assert.Single((await admin.CloseAnyAsync(peer.Name, "", CancellationToken.None)).Items);
        await UntilAsync(async () => !(await ListAsync()).Exists(each => each.Name == peer.Name));

        async Task<List<ListConnectionsResponse.Connection>> ListAsync() =>
            (await admin.ListAvailableAsync(ClientProtocol.Any, host: null, CancellationToken.None)).Items.ConvertAll(each => each.Value);
    }
}
