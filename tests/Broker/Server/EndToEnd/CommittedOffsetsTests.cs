using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Consuming;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary>Offsets that a group commits.</summary>
public sealed class CommittedOffsetsTests : ClientTest
{
    private static readonly TopicPartition T0 = new("t", 0);

    /// <summary>Kafka's hash of the group id chooses the partition.</summary>
    [Theory]
    [InlineData("hello", 22)]
    [InlineData("payments0", 9)]
    public async Task A_commit_is_a_record_in_the_groups_partition_of_consumer_offsets(string group, int partition)
    {
        await CommitAsync(group, upTo: 1);
        await CommitAsync(group, upTo: 3);
        var log = new TopicPartition("__consumer_offsets", partition);
        var reader = Open(From(OffsetReset.Earliest));
        await reader.AssignAsync(new Dictionary<TopicPartition, Offset> { [log] = Offset.None }, Limit);
        var commits = new List<OffsetsRecord.OffsetCommitted>();
        while (commits.Count < 2)
        {
            var records = await reader.PollAsync(TimeSpan.FromMilliseconds(100), Limit);
            commits.AddRange(records.Select(r => OffsetsRecordCodec.Read(r.Key, r.Value, r.Value is not null))
                .OfType<OffsetsRecord.OffsetCommitted>());
        }
        Assert.All(commits, c => Assert.Equal((group, T0), (c.Group, c.Partition)));
        Assert.Equal([1, 3], commits.Select(c => c.Offset.Offset.Value));
    }

    [Fact]
    public async Task The_next_member_reads_uncommitted_records_again()
    {
        await ProduceAsync("t", "a", "b", "c", "d");
        await using (var first = new RecordConsumer(Client, From(OffsetReset.Earliest, "g") with { AutoCommit = false }))
        {
            first.Subscribe(["t"]);
            Assert.Equal(["a", "b"], await TakeAsync(first, 2));
            await first.CommitAsync(Limit);
            Assert.Equal(["c", "d"], await TakeAsync(first, 2));
        }
        Assert.Equal(2, (await CommittedAsync("g")).Value);
        Assert.Equal(["c", "d"], await TakeAsync(Subscribe("g", "t"), 2));
    }

    [Fact]
    public async Task With_automatic_commits_a_closed_consumer_leaves_no_record_to_be_read_again()
    {
        await ProduceAsync("t", "a", "b", "c", "d");
        await using (var first = new RecordConsumer(Client, From(OffsetReset.Earliest, "g")))
        {
            first.Subscribe(["t"]);
            Assert.Equal(["a", "b"], await TakeAsync(first, 2));
            first.FinishRead();
        }
        Assert.Equal(["c", "d"], await TakeAsync(Subscribe("g", "t"), 2));
    }

    private async Task CommitAsync(string group, int upTo)
    {
        await ProduceAsync("t", "a", "b", "c");
        var consumer = Open(From(OffsetReset.Earliest, group) with { AutoCommit = false });
        await consumer.AssignAsync(new Dictionary<TopicPartition, Offset> { [T0] = Offset.Zero }, Limit);
        await TakeAsync(consumer, upTo);
        await consumer.CommitAsync(Limit);
    }

    private async Task<Offset> CommittedAsync(string group) => (await new GroupAdmin(Client).OffsetsAsync(group, Limit))[T0];
}
