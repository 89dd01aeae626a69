using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;
using ActorBroker.Server.Monitoring;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Server.Commands;

/// <summary>A leader that is missing or hangs must not hide the results of other partitions, and must not look like an empty
/// result.</summary>
[Trait("Category", "Slow")]
public sealed class UnavailableLeaderTests : IAsyncLifetime
{
    private static readonly TopicPartition First = new("orders", 0);
    private static readonly TopicPartition Second = new("orders", 1);

    /// <summary>The tests wait this long for a failure, and a busy machine must not need it for a success.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(15);

    private readonly FakeBroker _broker = new();
    private readonly List<string> _warnings = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _broker.DisposeAsync();

    [Fact]
    public async Task A_deletion_reports_the_partitions_that_lost_records_although_another_failed()
    {
        _broker.HasTopic("orders", partitions: 2, leaderless: 1);
        _broker.On<DeleteRecordsRequest, DeleteRecordsResponse>(_ => new([new("orders", [new(0, new(5), ErrorCode.None)])]));
        await using var client = new KafkaClient(_broker.ClientOptions with { RetryTimeout = Limit, RetryBackoff = Limit / 20 });

        var results = await new TopicAdmin(client).DeleteRecordsAsync(
            new Dictionary<TopicPartition, Offset> { [First] = new(5), [Second] = new(5) }, default);

        Assert.Equal((new Offset(5), ErrorCode.None), (results[First].LowWatermark, results[First].ErrorCode));
        Assert.Equal(ErrorCode.LeaderNotAvailable, results[Second].ErrorCode);
        Assert.Single(_broker.Requests, request => request.Key == ApiKey.DeleteRecords);
    }

    [Fact]
    public async Task A_leader_that_hangs_makes_only_its_own_offsets_unknown()
    {
        await using var hanging = new FakeBroker();
        hanging.OnRaw(ApiKey.ListOffsets, _ => []);
        _broker.On<MetadataRequest, MetadataResponse>(_ => new()
        {
            Brokers = [new(new(1), "127.0.0.1", _broker.Address.Port, null), new(new(2), "127.0.0.1", hanging.Address.Port, null)],
            Topics = [new() { Name = "orders", Partitions = [new() { LeaderId = new(1) }, new() { Index = 1, LeaderId = new(2) }] }],
        });
        await using var client = new KafkaClient(_broker.ClientOptions);
        var topics = await EmptyTopicsAsync(client);

        var logs = await LogRanges.ReadAsync(new(client, Limit, _warnings.Add), topics, skipped: [], default);

        Assert.Equal((new LogRange(0, 0), null), (logs.Of(First), logs.Of(Second)));
        Assert.Equal(["broker 2 did not respond in time"], _warnings);
    }

    [Fact]
    public async Task A_topic_without_a_leader_may_have_dead_letters()
    {
        _broker.HasTopic("orders", partitions: 2, leaderless: 1);
        await using var client = new KafkaClient(_broker.ClientOptions);
        var topics = await EmptyTopicsAsync(client);

        var topic = Assert.Single(await LogRanges.WithoutEmptyAsync(client, topics, default));

        Assert.False(await DeadLetterTopics.HasDeadLettersAsync(client, topic, _warnings.Add, default));
        Assert.Equal(["Could not check 'orders' for dead letters: a partition has no leader"], _warnings);
    }

    /// <summary>Makes the broker report that its partition is empty.</summary>
    private async Task<MetadataResponse.Topic[]> EmptyTopicsAsync(KafkaClient client)
    {
        _broker.On<ListOffsetsRequest, ListOffsetsResponse>(
            _ => new([new("orders", [ListOffsetsResponse.Partition.None(0) with { Offset = Offset.Zero }])]));
        return (await client.RefreshAsync(["orders"], default)).Response.Topics;
    }
}
