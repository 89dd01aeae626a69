using System.Net;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Kafka;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>Invalid requests get Kafka's error code or a closed connection, and other clients are served.</summary>
public sealed class BadRequests : AcceptanceTest
{
    [Theory]
    [InlineData(999, 0)]
    [InlineData(-1, 0)]
    [InlineData(4, 1)]
    [InlineData((short)ApiKey.Metadata, 99)]
    [InlineData((short)ApiKey.Metadata, -1)]
    [InlineData((short)ApiKey.Produce, 2)]
    [InlineData((short)ApiKey.Fetch, 3)]
    [InlineData((short)ApiKey.CreateTopics, 1)]
    public async Task An_unknown_API_or_version_closes_only_its_connection(short key, short version)
    {
        using var raw = await RawAsync();
        await raw.SendAsync(RawClient.Request((ApiKey)key, version, 1, new ApiVersionsRequest("", "")));
        Assert.True(await raw.IsClosedByBrokerAsync());
        Assert.Empty((await Client.AskAsync(new MetadataRequest())).Topics);
    }

    [Fact]
    public async Task A_hundred_requests_that_are_sent_at_once_get_responses_in_their_order()
    {
        await Client.CreateAsync("t", 1);
        using var raw = await RawAsync();
        var fetch = TestKafkaClient.ToFetch("t", new FetchRequest.Partition { PartitionMaxBytes = 1000 });
        await raw.SendAsync([.. Enumerable.Range(0, 100).Select(i => (i % 5) switch
        {
            0 => RawClient.Request(ApiKey.Produce, 9, i, TestKafkaClient.ToProduce("t", 0, TestBatch.Of($"{i}"))),
            1 => RawClient.Request(ApiKey.Produce, 9, i, TestKafkaClient.ToProduce("t", 0, TestBatch.Of($"{i}"), acks: 1)),
            2 => RawClient.Request(ApiKey.Metadata, 12, i, new MetadataRequest()),
            3 => RawClient.Request(ApiKey.Fetch, 12, i, fetch),
            _ => RawClient.ApiVersions(i),
        })]);
        for (var i = 0; i < 100; i++) Assert.Equal(i, await raw.ReceiveCorrelationIdAsync());
        Assert.Equal(Enumerable.Range(0, 100).Where(i => i % 5 < 2).Select(i => $"{i}"), await Client.ReadValuesAsync("t", 0));
    }

    /// <summary>The broker completes each request before it handles the next one.</summary>
    [Fact]
    public async Task Requests_that_are_sent_at_once_take_effect_in_their_order()
    {
        using var raw = await RawAsync();
        await raw.SendAsync(
            RawClient.Request(ApiKey.CreateTopics, 5, 1, new CreateTopicsRequest([new() { Name = "t", NumPartitions = 1 }])),
            RawClient.Request(ApiKey.Produce, 9, 2, TestKafkaClient.ToProduce("t", 0, TestBatch.Of("a"))),
            RawClient.Request(ApiKey.DeleteTopics, 3, 3, new DeleteTopicsRequest([new("t")], 60_000)),
            RawClient.Request(ApiKey.Metadata, 4, 4, new MetadataRequest()));
        Assert.Equal("1, 2, 3", await raw.ReceiveCorrelationIdsAsync(3));
        Assert.Empty(Metadata(await raw.ReceiveAsync()).Topics);

        static MetadataResponse Metadata(byte[] frame)
        {
            var wire = new WireReader(frame.AsSpan(4));
            return MetadataResponse.Read(ref wire, 4);
        }
    }

    [Fact]
    public async Task Half_a_request_and_a_half_closed_connection_do_not_affect_other_clients()
    {
        await Client.CreateAsync("t", 1);
        using var raw = await RawAsync();
        var request = RawClient.Request(ApiKey.Produce, 9, 1, TestKafkaClient.ToProduce("t", 0, TestBatch.Of("never")));
        await raw.Socket.SendAsync(request.AsMemory(0, request.Length - 1));
        await Client.ProduceAsync("t", 0, "other");
        raw.Socket.Shutdown(System.Net.Sockets.SocketShutdown.Send);
        Assert.True(await raw.IsClosedByBrokerAsync());
        Assert.Equal(["other"], await Client.ReadValuesAsync("t", 0));
    }

    /// <summary>The consumer decides where it continues, see <c>auto.offset.reset</c>.</summary>
    [Theory]
    [InlineData(-5)]
    [InlineData(4)]
    [InlineData(long.MaxValue)]
    public async Task A_fetch_outside_of_the_log_gets_OffsetOutOfRange(long offset)
    {
        await Client.CreateAsync("t", 1);
        await Client.ProduceAsync("t", 0, "a", "b", "c");
        Assert.Equal(ErrorCode.OffsetOutOfRange, (await Client.FetchAsync("t", 0, offset)).Head.ErrorCode);
        Assert.Equal(ErrorCode.None, (await Client.FetchAsync("t", 0, 3)).Head.ErrorCode);
    }

    [Fact]
    public async Task A_request_with_a_later_leader_epoch_is_refused()
    {
        await Client.CreateAsync("t", 1);
        await Client.ProduceAsync("t", 0, "a");
        var epoch = (await Client.DescribeAsync("t")).Partitions[0].LeaderEpoch;
        Assert.Equal(ErrorCode.None, await Client.ErrorOfFetchAsync("t", 0, epoch));
        Assert.Equal(ErrorCode.UnknownLeaderEpoch, await Client.ErrorOfFetchAsync("t", 0, epoch.Next()));
        Assert.Equal(ErrorCode.UnknownLeaderEpoch, (await Client.TryOffsetAsync("t", 0, 0, leader: epoch.Next())).ErrorCode);
        Assert.Equal(ErrorCode.UnknownLeaderEpoch, (await Client.EndOfEpochAsync("t", 0, leader: epoch.Next(), epoch)).ErrorCode);
        Assert.Equal(new Offset(1), (await Client.EndOfEpochAsync("t", 0, epoch, epoch)).EndOffset);
    }

    private Task<RawClient> RawAsync() => RawClient.ConnectAsync(IPEndPoint.Parse(Broker.BootstrapServers));
}
