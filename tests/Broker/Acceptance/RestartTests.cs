using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>The broker stops cleanly and starts again with its data.</summary>
public sealed class RestartTests() : AcceptanceTest(onDisk: true)
{
    [Fact]
    public async Task Topics_configs_and_records_survive_a_restart()
    {
        var created = await Client.CreateAsync("t", 3, ("retention.ms", "-1"), ("segment.bytes", "500"));
        for (var i = 0; i < 60; i++) await Client.ProduceAsync("t", i % 3, TestBatch.Keyed($"key {i}", $"value {i}"));
        var before = await ReadAllAsync();
        await RestartAsync();
        var topic = await Client.DescribeAsync("t");
        Assert.Equal((created.TopicId, 3), (topic.TopicId, topic.Partitions.Length));
        Assert.Equal("-1", (await Client.ConfigAsync(ConfigResourceType.Topic, "t", "retention.ms")).Value);
        Assert.Equal(before, await ReadAllAsync());
        Assert.Equal(20, await Client.ProduceAsync("t", 0, "next"));

        async Task<List<TestRecord>> ReadAllAsync() =>
            [.. await Client.ReadAsync("t", 0), .. await Client.ReadAsync("t", 1), .. await Client.ReadAsync("t", 2)];
    }

    /// <summary>The broker took the first message of such a snapshot for an empty cluster, and refused its own partitions.</summary>
    [Fact]
    public async Task A_broker_restarts_with_more_metadata_than_one_message_has()
    {
        await Client.CreateAsync("t", 1);
        await Client.ProduceAsync("t", 0, "x");
        foreach (var users in Enumerable.Range(0, 5500).Chunk(500))
            await Client.AskAsync(new AlterClientQuotasRequest([.. users.Select(
                user => new AlterClientQuotasRequest.Entry([new("user", $"u{user}")], [new("producer_byte_rate", 5, Remove: false)]))]));
        await RestartAsync();
        Assert.Equal(["x"], await Client.ReadValuesAsync("t", 0));
    }

    [Fact]
    public async Task After_a_restart_deleted_records_stay_deleted_and_their_offsets_are_not_reused()
    {
        await Client.CreateAsync("t", 1);
        await Client.ProduceAsync("t", 0, "a", "b", "c");
        await Client.DeleteRecordsAsync("t", 0, before: 2);
        await RestartAsync();
        Assert.Equal((2, 3), await Client.BoundsAsync("t", 0));
        await Client.DeleteRecordsAsync("t", 0, before: -1);
        await RestartAsync();
        Assert.Equal((3, 3), await Client.BoundsAsync("t", 0));
        Assert.Equal(3, await Client.ProduceAsync("t", 0, "d"));
    }

    [Fact]
    public async Task After_a_restart_deleted_topics_stay_deleted()
    {
        var first = await Client.CreateAsync("t", 1);
        await Client.ProduceAsync("t", 0, "x");
        await Client.DeleteTopicAsync("t");
        await RestartAsync();
        Assert.Empty((await Client.AskAsync(new MetadataRequest())).Topics);
        Assert.NotEqual(first.TopicId, (await Client.CreateAsync("t", 1)).TopicId);
        Assert.Equal((0, 0), await Client.BoundsAsync("t", 0));
    }

    [Fact]
    public async Task Committed_offsets_survive_a_restart()
    {
        await Client.CreateAsync("t", 2);
        var groups = Enumerable.Range(0, 10).Select(i => $"group-{i}").ToList();
        foreach (var group in groups)
        {
            await Client.FindCoordinatorAsync(group);
            Assert.Equal(ErrorCode.None, await Client.CommitAsync(group, "t", 0, 1, "old"));
            Assert.Equal(ErrorCode.None, await Client.CommitAsync(group, "t", 0, 40 + group[^1], "by " + group));
        }
        await RestartAsync();
        foreach (var group in groups)
        {
            await Client.FindCoordinatorAsync(group);
            var found = await Client.CommittedAsync(group, "t", 0);
            Assert.Equal((new Offset(40 + group[^1]), "by " + group), (found.CommittedOffset, found.Metadata));
            Assert.Equal(Offset.None, (await Client.CommittedAsync(group, "t", 1)).CommittedOffset);
        }
        Assert.Equal(groups, (await Client.AskAsync(new ListGroupsRequest())).Groups.Select(g => g.GroupId).Order());
    }

    [Fact]
    public async Task Repeated_batches_are_detected_after_a_restart()
    {
        await Client.CreateAsync("t", 1);
        var (id, epoch) = await Client.InitProducerAsync();
        for (var sequence = 0; sequence < 3; sequence++) await Client.ProduceAsync("t", 0, Batch(sequence));
        await RestartAsync();
        Assert.Equal(2, await Client.ProduceAsync("t", 0, Batch(2)));
        // A new leader refuses the first gap of a producer with a retriable error.
        Assert.Equal(ErrorCode.NotEnoughReplicas, await Client.ErrorOfProduceAsync("t", 0, Batch(4)));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, await Client.ErrorOfProduceAsync("t", 0, Batch(4)));
        Assert.Equal(3, await Client.ProduceAsync("t", 0, Batch(3)));
        Assert.Equal(4, (await Client.ReadAsync("t", 0)).Count);
        Assert.NotEqual(id, (await Client.InitProducerAsync()).Id);

        byte[] Batch(int sequence)
        {
            var options = new RecordBatchOptions { ProducerId = id, ProducerEpoch = epoch, BaseSequence = sequence };
            return TestBatch.Of(options, $"{sequence}");
        }
    }

    /// <summary>Clients with the old leader epoch get an error.</summary>
    [Fact]
    public async Task Each_restart_starts_a_new_leader_epoch()
    {
        await Client.CreateAsync("t", 1);
        await Client.ProduceAsync("t", 0, "a");
        var before = (await Client.DescribeAsync("t")).Partitions[0].LeaderEpoch;
        await RestartAsync();
        var after = (await Client.DescribeAsync("t")).Partitions[0].LeaderEpoch;
        Assert.True(after > before);
        Assert.Equal(ErrorCode.FencedLeaderEpoch, await Client.ErrorOfFetchAsync("t", 0, before));
        Assert.Equal(ErrorCode.None, await Client.ErrorOfFetchAsync("t", 0, after));
        await Client.ProduceAsync("t", 0, "b");
        Assert.Equal(new Offset(1), (await Client.EndOfEpochAsync("t", 0, after, before)).EndOffset);
        Assert.Equal(new Offset(2), (await Client.EndOfEpochAsync("t", 0, after, after)).EndOffset);
    }
}
