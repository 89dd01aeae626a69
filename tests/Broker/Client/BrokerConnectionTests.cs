using System.Net;
using System.Net.Sockets;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Connections;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Client;

public sealed class BrokerConnectionTests
{
    private static readonly CancellationToken None = CancellationToken.None;

    [Fact]
    public async Task A_client_connects_although_a_broker_stops_before_it_answers()
    {
        await using var broker = new FakeBroker();
        var requests = 0;
        broker.On<MetadataRequest, MetadataResponse>(
            _ => ++requests == 1 ? null : new() { Brokers = [new(new(1), broker.Address.Host, broker.Address.Port, null)] });
        await using var client = await ActorBrokerClient.ConnectAsync($"kafka://{broker.Address}");
        Assert.Equal(2, requests);
    }

    /// <summary>Such a broker names no coordinator, and closes the connection at a request for metadata.</summary>
    [Fact]
    public async Task A_client_finds_its_coordinator_although_its_first_broker_is_cut_off_from_the_others()
    {
        await using FakeBroker cutOff = new(), other = new();
        cutOff.On<FindCoordinatorRequest, FindCoordinatorResponse>(
            _ => new(0, [FindCoordinatorResponse.Coordinator.None("g", ErrorCode.CoordinatorNotAvailable, "none")]));
        other.HasTopic("t", 1);
        other.On<FindCoordinatorRequest, FindCoordinatorResponse>(
            _ => new(0, [new("g", new(1), other.Address.Host, other.Address.Port, ErrorCode.None, null)]));
        await using var client = new KafkaClient(other.ClientOptions with { BootstrapServers = [cutOff.Address, other.Address] });

        var connection = await Retry.RunAsync(client.Options, new Coordinator(client, CoordinatorType.Group, "g").ConnectAsync, None);

        Assert.Equal(other.Address, connection.Address);
    }

    [Fact]
    public async Task Requests_have_the_highest_version_that_both_sides_support()
    {
        await using var broker = new FakeBroker();
        broker.HasTopic("t", 1);
        broker.On<ApiVersionsRequest, ApiVersionsResponse>(
            _ => new() { ApiKeys = [new(ApiKey.ApiVersions, 0, 3), new(ApiKey.Metadata, 2, 7)] });
        await using var client = new KafkaClient(broker.ClientOptions);

        await client.RefreshAsync(["t"], None);

        Assert.Contains((ApiKey.Metadata, (short)7), broker.Requests);
    }

    [Fact]
    public async Task ApiVersions_is_repeated_in_version_0_if_the_broker_refuses_version_3()
    {
        await using var broker = new FakeBroker();
        broker.HasTopic("t", 1);
        broker.OnRaw(ApiKey.ApiVersions, frame =>
        {
            var wire = new WireReader(frame);
            var header = RequestHeader.Read(ref wire);
            using var writer = new WireWriter();
            writer.Int32(header.CorrelationId);
            var answer = header.Version == 0
                ? ApiVersionsResponse.Advertised()
                : ApiVersionsResponse.UnsupportedVersion() with { ApiKeys = [new(ApiKey.ApiVersions, 0, 0)] };
            answer.Write(writer, 0);
            return writer.WrittenSpan.ToArray();
        });
        await using var client = new KafkaClient(broker.ClientOptions);

        await client.RefreshAsync(["t"], None);

        Assert.Equal([(ApiKey.ApiVersions, (short)3), (ApiKey.ApiVersions, (short)0)], broker.Requests.Take(2));
    }

    [Fact]
    public async Task Without_a_common_version_the_error_names_the_versions_of_the_broker()
    {
        await using var broker = new FakeBroker();
        broker.On<ApiVersionsRequest, ApiVersionsResponse>(_ => new() { ApiKeys = [new(ApiKey.Metadata, 90, 99)] });
        await using var client = new KafkaClient(broker.ClientOptions);

        var error = await Assert.ThrowsAsync<KafkaException>(() => client.RefreshAsync([], None));

        Assert.Equal(ErrorCode.UnsupportedVersion, error.Code);
        Assert.Contains("90-99", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_response_that_can_not_be_decoded_is_an_error_that_names_the_protocol()
    {
        await using var broker = new FakeBroker();
        broker.OnRaw(ApiKey.ApiVersions, frame => [.. frame.Span.Slice(4, 4), 0, 0, 0x7F, 0xFF, 0xFF, 0xFF]);
        await using var client = new KafkaClient(broker.ClientOptions);
        var error = await Assert.ThrowsAsync<InvalidDataException>(() => client.RefreshAsync([], None));
        Assert.Contains("does not speak the Kafka protocol", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_of_another_protocol_is_an_error_that_names_the_protocol()
    {
        using var web = new TcpListener(IPAddress.Loopback, 0);
        web.Start();
        await using var client = new KafkaClient(new([new("127.0.0.1", ((IPEndPoint)web.LocalEndpoint).Port)]));
        var refreshing = client.RefreshAsync([], None);
        using var connection = await web.AcceptSocketAsync();
        await connection.SendAsync("HTTP/1.1 400 Bad Request\r\n"u8.ToArray());
        var error = await Assert.ThrowsAsync<InvalidDataException>(() => refreshing);
        Assert.Contains("does not speak the Kafka protocol", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task When_a_connection_breaks_all_requests_in_flight_fail()
    {
        await using var broker = new FakeBroker();
        broker.HasTopic("t", 1);
        broker.OnRaw(ApiKey.ListGroups, _ => []);
        broker.OnRaw(ApiKey.DescribeCluster, _ => null);
        await using var client = new KafkaClient(broker.ClientOptions);
        var connection = await client.AnyAsync(None);

        var first = connection.SendAsync(new ListGroupsRequest(), None);
        var second = connection.SendAsync(new DescribeClusterRequest(), None);

        await Assert.ThrowsAsync<IOException>(() => first);
        await Assert.ThrowsAsync<IOException>(() => second);
        Assert.True(connection.IsBroken);
        Assert.NotSame(connection, await client.AnyAsync(None));
    }

    [Fact]
    public async Task When_a_response_handler_fails_the_other_requests_in_flight_fail_too()
    {
        await using var broker = new FakeBroker();
        broker.OnRaw(ApiKey.DescribeCluster, _ => []);
        broker.On<ListGroupsRequest, ListGroupsResponse>(_ => new(ErrorCode.None, []));
        await using var client = new KafkaClient(broker.ClientOptions);
        var connection = await client.AnyAsync(None);
        var inFlight = connection.SendAsync(new DescribeClusterRequest(), None);
        await connection.SendAsync(new ListGroupsRequest(), version: 0, new FailingHandler());
        await Assert.ThrowsAsync<IOException>(() => inFlight);
    }

    [Fact]
    public async Task A_request_that_the_broker_does_not_read_fails_in_time()
    {
        await using var broker = new FakeBroker();
        BlockedTransport? transport = null;
        await using var client = new KafkaClient(broker.ClientOptions with
        {
            RequestTimeout = TimeSpan.FromMilliseconds(100),
            Connect = async (address, cancellation) => transport = new(await TcpTransport.ConnectAsync(address, cancellation)),
        });
        var connection = await client.AnyAsync(None);
        transport!.IsBlocked = true;
        var requests = Enumerable.Range(0, 2).Select(_ => connection.SendAsync(new ListGroupsRequest(), None)).ToList();
        foreach (var request in requests)
            Assert.True(Retry.IsRetriable(await Assert.ThrowsAnyAsync<Exception>(() => request.WaitAsync(TimeSpan.FromMinutes(1)))));
        Assert.True(connection.IsBroken);
    }

    [Fact]
    public async Task The_next_bootstrap_server_is_tried_when_one_does_not_accept_connections()
    {
        await using var broker = new FakeBroker();
        broker.HasTopic("t", 2);
        await using var client = new KafkaClient(
            broker.ClientOptions with { BootstrapServers = [new("127.0.0.1", 1), broker.Address] });

        var metadata = await client.RefreshAsync(null, None);

        Assert.Equal(2, metadata.RequireTopic("t").Partitions.Length);
    }

    [Fact]
    public async Task If_no_bootstrap_server_answers_a_command_fails_at_once_and_the_error_names_all_of_them()
    {
        await using var client = new KafkaClient(new([new("127.0.0.1", 1), new("127.0.0.1", 2)]) { IsCommand = true });
        var error = await Assert.ThrowsAsync<NoBrokerException>(
            () => Retry.RunAsync(client.Options, token => client.RefreshAsync(null, token), None));
        Assert.Contains("127.0.0.1:1:", error.Message, StringComparison.Ordinal);
        Assert.Contains("127.0.0.1:2:", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_fails_soon_with_the_reason_if_the_broker_closes_each_connection_at_the_first_request()
    {
        await using var broker = new FakeBroker();
        await using var client = new KafkaClient(broker.ClientOptions with { IsCommand = true, RetryTimeout = TimeSpan.FromHours(1) });
        var error = await Assert.ThrowsAnyAsync<IOException>(
            () => Retry.RunAsync(client.Options, token => client.RefreshAsync(null, token), None).WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.Contains("SASL authentication", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_next_bootstrap_server_is_tried_when_one_does_not_answer()
    {
        using var starting = new TcpListener(IPAddress.Loopback, 0);
        starting.Start();
        await using var broker = new FakeBroker();
        broker.HasTopic("t", 1);
        HostAndPort silent = new("127.0.0.1", ((IPEndPoint)starting.LocalEndpoint).Port);
        await using var client = new KafkaClient(
            broker.ClientOptions with { BootstrapServers = [silent, broker.Address], ConnectTimeout = TimeSpan.FromSeconds(1) });
        await Retry.RunAsync(client.Options, token => client.RefreshAsync(["t"], token), None);
    }

    [Fact]
    public async Task Another_broker_is_asked_when_a_connected_one_stops_answering()
    {
        await using var silent = new FakeBroker();
        await using var other = new FakeBroker();
        other.HasTopic("t", 1);
        silent.OnRaw(ApiKey.Metadata, _ =>
        {
            silent.OnRaw(ApiKey.ApiVersions, _ => []);
            return [];
        });
        await using var client = new KafkaClient(new([silent.Address, other.Address])
        {
            RequestTimeout = TimeSpan.FromSeconds(1),
            ConnectTimeout = TimeSpan.FromSeconds(1),
        });
        // The client uses it first.
        await Retry.RunAsync(client.Options, token => client.ConnectionAsync(silent.Address, Purpose.General, token), None);
        await Assert.ThrowsAsync<TimeoutException>(() => client.RefreshAsync(["t"], None));
        Assert.Equal("t", (await Retry.RunAsync(client.Options, token => client.RefreshAsync(["t"], token), None)).Response.Topics[0].Name);
    }

    [Fact]
    public async Task A_closed_client_does_not_connect_again()
    {
        await using var broker = new FakeBroker();
        broker.HasTopic("t", 1);
        var client = new KafkaClient(broker.ClientOptions);
        await client.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.RefreshAsync(["t"], None));
        Assert.Empty(broker.Requests);
    }

    [Fact]
    public async Task A_client_closes_at_once_although_a_broker_does_not_answer()
    {
        using var starting = new TcpListener(IPAddress.Loopback, 0);
        starting.Start();
        var client = new KafkaClient(
            new([new("127.0.0.1", ((IPEndPoint)starting.LocalEndpoint).Port)]) { ConnectTimeout = TimeSpan.FromMinutes(10) });
        var connecting = client.AnyAsync(None);
        using var connection = await starting.AcceptSocketAsync();
        await client.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connecting);
    }

    [Fact]
    public async Task Responses_that_arrive_at_the_same_time_do_not_remove_each_others_topics()
    {
        await using var broker = new FakeBroker();
        broker.On<MetadataRequest, MetadataResponse>(request => new()
        {
            Brokers = [new(new(1), broker.Address.Host, broker.Address.Port, null)],
            Topics = [new() { Name = request.Topics![0].Name }],
        });
        await using var client = new KafkaClient(broker.ClientOptions);
        var topics = Enumerable.Range(0, 500).Select(i => $"t{i}").ToList();
        await Task.WhenAll(topics.Select(topic => Task.Run(() => client.RefreshAsync([topic], None))));
        Assert.DoesNotContain(topics, topic => client.Metadata.Topic(topic) is null);
    }

    [Fact]
    public async Task Requests_are_retried_when_the_broker_closes_connections_after_its_first_response()
    {
        await using var broker = new FakeBroker();
        var answers = 0;
        broker.On<MetadataRequest, MetadataResponse>(_ => ++answers < 3 ? null : new() { ClusterId = "back" });
        await using var client = new KafkaClient(broker.ClientOptions);

        var metadata = await Retry.RunAsync(client.Options, token => client.RefreshAsync([], token), None);

        Assert.Equal("back", metadata.Response.ClusterId);
    }

    [Theory]
    [InlineData(ErrorCode.UnknownTopicOrPartition, "UNKNOWN_TOPIC_OR_PARTITION")]
    [InlineData(ErrorCode.None, "NONE")]
    [InlineData((ErrorCode)999, "UNKNOWN_ERROR_CODE")]
    public void Errors_have_Kafkas_names(ErrorCode code, string name) => Assert.Equal(name, ErrorTexts.NameOf(code));

    private sealed class FailingHandler : IResponseHandler
    {
        public void Received(ReadOnlyMemory<byte> frame) => throw new NotSupportedException();

        public void Failed(Exception error)
        {
            // It is not called after Received.
        }
    }

    /// <summary>A TCP connection whose window may be full.</summary>
    private sealed class BlockedTransport(DuplexStream transport) : DuplexStream
    {
        private readonly TaskCompletionSource _disposed = new();

        public bool IsBlocked { get; set; }

        public override ValueTask<int> ReceiveAsync(Memory<byte> buffer) => transport.ReceiveAsync(buffer);

        public override async ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
        {
            if (IsBlocked) await _disposed.Task;
            await transport.SendAsync(bytes);
        }

        public override void Dispose()
        {
            transport.Dispose();
            _disposed.TrySetResult();
        }
    }
}
