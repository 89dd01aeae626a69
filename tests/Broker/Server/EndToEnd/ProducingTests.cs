using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary>The client's producer with a broker in memory: to which partition it sends each record.</summary>
public sealed class ProducingTests : ClientTest
{
    [Fact]
    public async Task A_record_with_a_partition_is_sent_there_whatever_its_key()
    {
        await CreateAsync("t", 5);
        var went = await ProduceAsync(Enumerable.Range(0, 5).Select(p => Record("t", "v", "the same key", p)));
        Assert.Equal([0, 1, 2, 3, 4], went.Select(w => w.Partition));
    }

    /// <summary>The partitions that Kafka's Java producer chooses, of 10.</summary>
    [Theory]
    [InlineData("21", 0)]
    [InlineData("foobar", 6)]
    [InlineData("a-little-bit-long-string", 2)]
    [InlineData("a-little-bit-longer-string", 9)]
    [InlineData("lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8", 7)]
    public async Task A_key_has_the_same_partition_as_with_the_Java_producer(string key, int partition)
    {
        await CreateAsync("t", 10);
        Assert.Equal(partition, (await ProduceAsync([Record("t", "v", key)])).Single().Partition);
    }

    [Fact]
    public async Task Records_without_a_key_are_spread_over_the_partitions_one_by_one_or_by_batches()
    {
        await CreateAsync("t", 3);
        var inTurn = new ProducerOptions { Partitioner = new RoundRobinPartitioner() };
        var went = await ProduceAsync(Enumerable.Range(0, 30).Select(i => Record("t", $"{i}")), inTurn);
        Assert.All(went.GroupBy(w => w.Partition), g => Assert.Equal(10, g.Count()));

        var sticky = new ProducerOptions { Linger = TimeSpan.FromMinutes(1) };
        went = await ProduceAsync(Enumerable.Range(0, 30).Select(i => Record("t", $"{i}")), sticky);
        Assert.Single(went.Distinct());
    }

    [Fact]
    public async Task A_custom_partitioner_chooses_the_partitions()
    {
        await CreateAsync("t", 4);
        var records = new[] { "d", "a", "c", "b" }.Select(key => Record("t", "v", key));
        var went = await ProduceAsync(records, new ProducerOptions { Partitioner = new ByFirstLetter() });
        Assert.Equal([3, 0, 2, 1], went.Select(w => w.Partition));
    }

    [Fact]
    public async Task Records_with_the_same_key_stay_in_order()
    {
        await CreateAsync("t", 3);
        var records = Enumerable.Range(0, 60).Select(i => Record("t", $"order {i % 7}: step {i / 7}", $"order {i % 7}")).ToList();
        var went = await ProduceAsync(records);
        for (var order = 0; order < 7; order++) Assert.Single(went.Where((_, i) => i % 7 == order).Distinct());
        var consumer = Open(From(OffsetReset.Earliest));
        await consumer.AssignAsync(Enumerable.Range(0, 3).ToDictionary(p => new TopicPartition("t", p), _ => Offset.None), Limit);
        var read = await TakeAsync(consumer, 60);
        for (var order = 0; order < 7; order++)
        {
            var steps = read.Where(v => v.StartsWith($"order {order}:", StringComparison.Ordinal)).ToList();
            Assert.Equal(Enumerable.Range(0, order < 4 ? 9 : 8).Select(s => $"order {order}: step {s}"), steps);
        }
    }

    [Fact]
    public async Task An_idempotent_producer_creates_the_topic_that_a_new_group_then_reads()
    {
        await using (var producer = new RecordProducer(Client, new() { Idempotent = true }))
        {
            await producer.SendAsync(Record("new", "hello"), Limit);
            await producer.FlushAsync(Limit);
        }

        await using var consumer = new RecordConsumer(Client, From(OffsetReset.Earliest, "readers") with { AutoCommit = false });
        consumer.Subscribe(["new"]);
        Assert.Equal(["hello"], await TakeAsync(consumer, 1));
        await consumer.CommitAsync(Limit);
    }

    /// <summary>The broker refuses a sequence number after a missing one.</summary>
    [Fact]
    public async Task An_idempotent_producer_sends_the_records_after_a_refused_one()
    {
        await new TopicAdmin(Client).CreateAsync(
            new() { Name = "small", NumPartitions = 1, ReplicationFactor = 1, Configs = [new("max.message.bytes", "1000")] }, Limit);
        await using var producer = new RecordProducer(Client, new() { Idempotent = true, BatchBytes = 1 });
        var deliveries = new List<Delivery>();
        foreach (var value in new[] { "a", new string('x', 2000), "b", "c", new string('y', 2000), "d" })
            deliveries.Add(await producer.SendAsync(Record("small", value), Limit));
        await producer.FlushAsync(Limit);

        foreach (var large in new[] { deliveries[1], deliveries[4] })
            Assert.Equal(ErrorCode.MessageTooLarge, (await Assert.ThrowsAsync<KafkaException>(large.OffsetAsync)).Code);
        var offsets = await Task.WhenAll(new[] { 0, 2, 3, 5 }.Select(i => deliveries[i].OffsetAsync()));
        Assert.Equal([0, 1, 2, 3], offsets.Select(o => o.Value));
    }

    [Fact]
    public async Task A_client_connects_if_one_of_its_bootstrap_servers_answers()
    {
        await using var client = new KafkaClient(new([new("127.0.0.1", 1), Address]));
        var metadata = await client.RefreshAsync(null, Limit);
        Assert.Equal([Address], metadata.Brokers);
    }

    private sealed class ByFirstLetter : IPartitioner
    {
        public int PartitionOf(string topic, OptionalBytes key, int partitions, ReadOnlySpan<int> available) => key.Span[0] - 'a';
    }
}
