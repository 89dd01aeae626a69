using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Shares;

namespace ActorBroker.Tests.Broker.Mirroring;

/// <summary>How readers see the batches without records that a mirror appends.</summary>
public sealed class EmptyBatchTests : MirrorTest
{
    [Theory]
    [InlineData(IsolationLevel.ReadUncommitted)]
    [InlineData(IsolationLevel.ReadCommitted)]
    public async Task A_producer_reset_at_the_end_of_a_segment_is_skipped_only_for_the_oldest_Fetch_version(IsolationLevel isolation)
    {
        await Source.Client.CreateAsync("small", 1, ("segment.bytes", "1024"));
        await Source.Client.ProduceAsync("small", 0, "old");
        await Target.CreateAsync(Source.Address);
        await Target.PromoteAsync();
        await Target.Client.ProduceAsync("small", 0, new string('x', 900)); // This batch needs a new segment.
        var fetch = TestKafkaClient.ToFetch("small", new() { Index = 0, FetchOffset = new(1), PartitionMaxBytes = 1 << 20 });

        Assert.True((await FirstBatchAsync(version: 5)).ResetsProducers);
        Assert.Equal(2, (await FirstBatchAsync(version: 4)).BaseOffset.Value);

        async Task<RecordBatchHeader> FirstBatchAsync(short version)
        {
            var response = await Target.Client.AskAsync(fetch with { IsolationLevel = isolation }, version);
            Assert.True(RecordBatchHeader.TryRead(response.Responses[0].Partitions[0].Records.Span, out var header));
            return header;
        }
    }

    [Fact]
    public async Task A_share_group_does_not_acquire_the_offsets_of_an_empty_batch()
    {
        await using var target = await MirrorBroker.StartAsync(
            ("group.share.auto.offset.reset", "earliest"), ("share.coordinator.state.topic.num.partitions", "1"));
        await Source.Client.ProduceAsync("t", 0, "old");
        await target.CreateAsync(Source.Address);
        await target.PromoteAsync();
        await target.Client.ProduceAsync("t", 0, "new");
        var member = await ShareMember.JoinAsync(target.Client, "a", "t");

        var received = await member.FetchAsync(maxRecords: 2);

        Assert.Equal(["old", "new"], received.Select(record => record.Value));
        Assert.Equal(ErrorCode.InvalidRecordState, await member.AcknowledgeAsync(1, 1, AcknowledgeType.Accept));
    }
}
