using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary>The client's consumer with a broker in memory. <see cref="GroupTests"/> has groups of several members.</summary>
[Trait("Category", "Slow")]
public sealed class ConsumingTests : ClientTest
{
    private static readonly TopicPartition T0 = new("t", 0);

    [Fact]
    public async Task Each_group_reads_all_records_and_the_members_of_a_group_share_them()
    {
        await CreateAsync("t", 2);
        var one = Subscribe("group1", "t");
        var two = Subscribe("group1", "t");
        var alone = Subscribe("group2", "t");
        await UntilAsync(() => one.Assigned.Count == 1 && two.Assigned.Count == 1 && alone.Assigned.Count == 2, one, two, alone);
        await ProduceAsync("t", [.. Enumerable.Range(0, 20).Select(i => $"{i}")]);
        var read = await Task.WhenAll(TakeAsync(one, 10), TakeAsync(two, 10), TakeAsync(alone, 20));
        var all = Enumerable.Range(0, 20).Select(i => $"{i}").Order().ToList();
        Assert.Equal(all, read[0].Concat(read[1]).Order());
        Assert.Equal(all, read[2].Order());
    }

    [Fact]
    public async Task A_consumer_that_assigns_its_own_partitions_does_not_rebalance_the_group()
    {
        await CreateAsync("t", 2);
        var rebalances = 0;
        await using var member = new RecordConsumer(Client, From(OffsetReset.Earliest, "g"))
        {
            OnAssigned = _ =>
            {
                rebalances++;
                return Task.CompletedTask;
            },
        };
        member.Subscribe(["t"]);
        await UntilAsync(() => member.Assigned.Count == 2, member);
        var byHand = Open(From(OffsetReset.Earliest, "g") with { AutoCommit = false });
        await byHand.AssignAsync(new Dictionary<TopicPartition, Offset> { [T0] = Offset.Zero }, Limit);
        await ProduceAsync([Record("t", "for both", partition: 0)]);
        Assert.Equal(["for both"], await TakeAsync(byHand, 1));
        Assert.Equal(["for both"], await TakeAsync(member, 1));
        Assert.Equal((2, 1), (member.Assigned.Count, rebalances));
    }

    [Fact]
    public async Task A_consumer_can_seek_back_and_read_records_again()
    {
        await CreateAsync("t");
        await ProduceAsync("t", "a", "b", "c", "d");
        var consumer = Open(From(OffsetReset.Earliest));
        await consumer.AssignAsync(new Dictionary<TopicPartition, Offset> { [T0] = Offset.None }, Limit);
        Assert.Equal(["a", "b"], await TakeAsync(consumer, 2));
        consumer.Seek(T0, Offset.Zero);
        Assert.Equal(["a", "b", "c", "d"], await TakeAsync(consumer, 4));
    }

    [Fact]
    public async Task A_group_description_has_client_id_host_and_assignment_of_each_member()
    {
        await CreateAsync("t", 2);
        var consumer = Open(From(OffsetReset.Earliest, "g"), clientId: "reader-7");
        consumer.Subscribe(["t"]);
        await UntilAsync(() => consumer.Assigned.Count == 2, consumer);
        var group = await new GroupAdmin(Client).DescribeAsync("g", Limit);
        var member = Assert.Single(group.Group.Members);
        Assert.Equal(("Stable", "reader-7"), (group.Group.GroupState, member.ClientId));
        Assert.Contains("127.0.0.1", member.ClientHost, StringComparison.Ordinal);
        Assert.Equal([T0, new("t", 1)], group.Assignments[member.MemberId].OrderBy(p => p.Partition));
    }

    [Fact]
    public async Task A_consumer_can_subscribe_to_several_topics()
    {
        foreach (var topic in new[] { "a", "b", "c" })
        {
            await CreateAsync(topic);
            await ProduceAsync(topic, topic);
        }
        var consumer = Subscribe("g", "a", "c");
        Assert.Equal(["a", "c"], (await TakeAsync(consumer, 2)).Order());
        Assert.Equal(["a", "c"], consumer.Assigned.Select(p => p.Topic).Order());
    }

    [Fact]
    public async Task A_subscription_by_pattern_includes_topics_that_are_created_later()
    {
        await CreateAsync("order-1");
        await CreateAsync("reorder-1");
        var consumer = Open(From(OffsetReset.Earliest, "g"));
        consumer.Subscribe(new Subscription([], "order-.*"));
        await UntilAsync(() => consumer.Assigned.Count == 1, consumer);
        await CreateAsync("order-2");
        await ProduceAsync("order-2", "new");
        Assert.Equal(["new"], await TakeAsync(consumer, 1));
        Assert.Equal(["order-1", "order-2"], consumer.Assigned.Select(p => p.Topic).Order());
    }

    [Fact]
    public async Task An_assigned_partition_is_read_from_the_given_offset()
    {
        await CreateAsync("t");
        await ProduceAsync("t", "a", "b", "c");
        var consumer = Open(From(OffsetReset.Latest));
        await consumer.AssignAsync(new Dictionary<TopicPartition, Offset> { [T0] = new(1) }, Limit);
        Assert.Equal(["b", "c"], await TakeAsync(consumer, 2));
    }

    [Theory]
    [InlineData(OffsetReset.Latest, "new")]
    [InlineData(OffsetReset.Earliest, "old")]
    internal async Task Without_a_committed_offset_the_reset_policy_decides_where_a_consumer_starts(OffsetReset policy, string first)
    {
        await CreateAsync("t");
        await ProduceAsync("t", "old");
        var consumer = Open(From(policy, "g"));
        consumer.Subscribe(["t"]);
        await UntilAsync(() => consumer.Assigned.Count == 1, consumer);
        // The lag is known when the position is.
        if (policy == OffsetReset.Latest) await UntilAsync(() => consumer.Lags().Count == 1, consumer);
        else consumer.Seek(T0, Offset.Zero); // The polls above have read the record.
        await ProduceAsync("t", "new");
        Assert.Equal(first, (await TakeAsync(consumer, 1))[0]);
    }

    [Fact]
    public async Task The_reset_policy_decides_what_happens_to_a_position_outside_of_the_log()
    {
        await CreateAsync("t");
        await ProduceAsync("t", "a", "b");
        async Task<RecordConsumer> AtAsync(OffsetReset policy)
        {
            var consumer = Open(From(policy));
            await consumer.AssignAsync(new Dictionary<TopicPartition, Offset> { [T0] = new(99) }, Limit);
            return consumer;
        }

        Assert.Equal(["a", "b"], await TakeAsync(await AtAsync(OffsetReset.Earliest), 2));
        var latest = await AtAsync(OffsetReset.Latest);
        Assert.Empty(await PollAsync(latest));
        var none = await AtAsync(OffsetReset.None);
        var error = await Assert.ThrowsAsync<KafkaException>(async () =>
        {
            while (true) await PollAsync(none);
        });
        Assert.Equal(ErrorCode.OffsetOutOfRange, error.Code);
    }
}
