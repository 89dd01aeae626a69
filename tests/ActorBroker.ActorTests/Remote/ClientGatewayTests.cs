using ActorBroker.Hosting.Options;
using ActorBroker.Kafka;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Actors;
using ActorBroker.Remote;
using Akka.Actor;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.ActorTests.Remote;

/// <summary>The test is the client: its actor opens sessions, and it has the other end of their connection.</summary>
public sealed class ClientGatewayTests() : TestKit("akka.test.single-expect-default = 30s"), IAsyncLifetime
{
    private static readonly Session.Open Open = new(1, 1, 1, "here", 1000);

    private readonly ClientConnections _connections = new(
        "AKKA", BrokerOptions.Load().Sockets, new ApiHandlers(null!, [new ApiVersionsHandler()]), TimeProvider.System, NullLogger.Instance);
    private SocketPair? _client;
    private IActorRef _gateway = null!; // InitializeAsync sets it.

    public async Task InitializeAsync()
    {
        _client = await SocketPair.ConnectAsync();
        _gateway = Sys.ActorOf(ClientGateway.Props(_connections, _ => _client?.Association));
    }

    public async Task DisposeAsync()
    {
        await _connections.DisposeAsync();
        _client?.Dispose();
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(2, 5)]
    public void A_client_without_a_common_version_is_refused(short min, short max)
    {
        _gateway.Tell(Open with { MinVersion = min, MaxVersion = max }, TestActor);
        Assert.Equal(ErrorCode.UnsupportedVersion, ExpectMsg<Session.Refused>().Error);
        Assert.Equal(0, _connections.Count);
    }

    [Fact]
    public void A_client_can_not_ask_for_all_memory_of_the_broker()
    {
        _gateway.Tell(Open with { WindowBytes = int.MaxValue }, TestActor);
        Assert.Equal(ErrorCode.InvalidRequest, ExpectMsg<Session.Refused>().Error);
    }

    [Fact]
    public void A_client_whose_connection_was_lost_gets_no_session()
    {
        (var client, _client) = (_client, null);
        _gateway.Tell(Open, TestActor);
        ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        Assert.Equal(0, _connections.Count);
        client!.Dispose();
    }

    [Fact]
    public void The_sessions_of_a_lost_client_end()
    {
        _gateway.Tell(Open with { MaxVersion = 9 }, TestActor);
        Assert.Equal(1, ExpectMsg<Session.Opened>().Version);
        AwaitCondition(() => _connections.Count == 1);
        _client!.Dispose();
        AwaitCondition(() => _connections.Count == 0);
    }

    [Fact]
    public void An_id_opens_only_one_session_so_all_sessions_end_with_their_connection()
    {
        _gateway.Tell(Open, TestActor);
        _gateway.Tell(Open, TestActor);
        ExpectMsg<Session.Opened>();
        Assert.Equal(ErrorCode.InvalidRequest, ExpectMsg<Session.Refused>().Error);
        _client!.Dispose();
        AwaitCondition(() => _connections.Count == 0);
    }

    [Fact]
    public void Clients_in_the_process_have_the_same_limits()
    {
        _connections.Limits = static () => (int.MaxValue, 1);
        var gateway = Sys.ActorOf(InProcessGateway.Props(_connections, "here", 1));
        gateway.Tell(new Session.OpenInProcess(InProcessStream.Create().Broker), TestActor);
        ExpectMsg<Session.OpenedInProcess>();
        gateway.Tell(new Session.OpenInProcess(InProcessStream.Create().Broker), TestActor);
        Assert.Contains("max.connections.per.ip", ExpectMsg<Session.Refused>().Reason, StringComparison.Ordinal);
    }

    /// <summary>A client that has lost its session connects again while the broker stops.</summary>
    [Fact]
    public async Task A_listener_that_has_stopped_ends_new_sessions()
    {
        await _connections.DisposeAsync();
        _gateway.Tell(Open, TestActor);
        ExpectMsg<Session.Opened>();
        Assert.Equal(StreamFrame.Close, (await _client!.ReceiveAsync()).Kind);
        AwaitCondition(() => _connections.Count == 0);
    }

    [Fact]
    public async Task A_session_ends_when_its_client_sends_no_valid_requests()
    {
        _gateway.Tell(Open, TestActor);
        ExpectMsg<Session.Opened>();
        await _client!.SendAsync(StreamFrame.Bytes, Open.Id, 0xFF, 0, 0, 0, 0);
        Assert.Equal(StreamFrame.Close, (await _client!.ReceiveAsync()).Kind);
        AwaitCondition(() => _connections.Count == 0);
    }
}
