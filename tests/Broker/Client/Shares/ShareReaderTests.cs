using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Shares;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Client.Shares;

public sealed class ShareReaderTests(ConsumerBroker broker) : IClassFixture<ConsumerBroker>, IAsyncLifetime
{
    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromMinutes(2)).Token;
    private readonly string _name = $"{Guid.NewGuid()}";

    [Fact]
    public async Task Only_a_released_record_is_delivered_again()
    {
        await broker.ProduceAsync(_name, [0, 1, 2], partition: _ => 0);
        await using var consumer = new ShareReading(broker.Options, _name, _name);
        foreach (var answer in new[] { AcknowledgeType.Accept, AcknowledgeType.Reject, AcknowledgeType.Release })
            Assert.Single(await consumer.ReceiveAsync(_limit, maxRecords: 1)).Answer = answer;
        var again = Assert.Single(await consumer.ReceiveAsync(_limit));
        Assert.Equal((2, "2", 2), (ShareReading.NumberOf(again), again.Record!.ToRecord().Key!.Text, again.DeliveryCount));
    }

    [Fact]
    public async Task A_record_without_an_answer_stops_the_consumer_and_goes_to_the_next_member()
    {
        await broker.ProduceAsync(_name, [0]);
        await using (var first = new ShareReading(broker.Options, _name, _name))
        {
            var record = Assert.Single(await first.ReceiveAsync(_limit));
            record.Answer = AcknowledgeType.Renew;
            await first.Reader.AcknowledgeAsync(_limit);
            await Assert.ThrowsAsync<InvalidOperationException>(() => first.ReceiveAsync(_limit));
        }
        await using var second = new ShareReading(broker.Options, _name, _name);
        var next = Assert.Single(await second.ReceiveAsync(_limit));
        next.Answer = AcknowledgeType.Accept;
        await second.Reader.AcknowledgeAsync(_limit);
        Assert.Empty(second.Reader.Held);
    }

    [Fact]
    public async Task A_consumer_continues_after_its_connections_break_and_finds_a_new_topic()
    {
        var program = new CrashingProgram();
        await using var consumer = new ShareReading(
            broker.Options with { Connect = (address, token) => program.ConnectAsync(address, token) }, _name, _name, $"{_name}-later");
        await broker.ProduceAsync(_name, [0]);
        Assert.Single(await consumer.ReceiveAsync(_limit)).Answer = AcknowledgeType.Accept;
        Interlocked.Exchange(ref program, new()).Crash();
        // Until the broker notices the break, it accepts the answer on a new connection. This delivery shows that the session has ended.
        await using (var other = new ShareReading(broker.Options, _name, _name))
            Assert.Equal(2, Assert.Single(await other.ReceiveAsync(_limit)).DeliveryCount);
        await broker.ProduceAsync($"{_name}-later", [1]);
        var values = new HashSet<int>();
        while (values.Count < 2)
            foreach (var record in await consumer.ReceiveAsync(_limit))
            {
                values.Add(ShareReading.NumberOf(record)); // The first record returns, because its answer was lost.
                record.Answer = AcknowledgeType.Accept;
            }
    }

    /// <summary>The gateway and REST run this code in the broker, where a megabyte of compressed batches could fill the memory.</summary>
    [Fact]
    public async Task The_limit_of_decompressed_bytes_holds_for_all_batches_of_a_response_together()
    {
        await using var client = new ActorBrokerClient(broker.Options with
        {
            Settings = new() { ["compression.type"] = "zstd", ["fetch.max.decompressed.bytes"] = "1100000" },
        });
        for (var i = 0; i < 10; i++)
            await client.CreateProducer<byte[]>().SendAsync(new(_name, null, new byte[600_000]) { Partition = i % 2 }, _limit);
        await using var consumer = new ShareReading(client.Options, _name, _name);
        for (var count = 0; count < 10;)
        {
            var records = await consumer.ReceiveAsync(_limit, maxRecords: 10);
            Assert.InRange(records.Count, 1, 2);
            foreach (var record in records) record.Answer = AcknowledgeType.Accept;
            count += records.Count;
        }
    }

    [Theory]
    [InlineData(false, "1:Gap 2:record 3:Gap 4:record 5:Gap")]
    [InlineData(true, "1:Release")]
    public void Offsets_without_a_record_are_gaps_unless_the_batch_is_damaged(bool isDamaged, string expected)
    {
        using var batch = new RecordBatchBuilder();
        foreach (var offset in new[] { 0, 2, 4 }) batch.AppendAt(offset, 0, OptionalBytes.Null, OptionalBytes.Null);
        var bytes = batch.BuildInPlace().ToArray();
        if (isDamaged) bytes[^1] ^= 1;
        var room = long.MaxValue;
        var ranges = AcquiredRange.Of(
            default, "t", new() { Records = bytes, AcquiredRecords = [new(new(1), new(6), 1)] }, 1 << 20, ref room, _ => { });
        Assert.Equal(expected, string.Join(' ', ranges.Select(range => $"{range.First}:{range.Answer?.ToString() ?? "record"}")));
        Assert.Equal(6, ranges[^1].Last.Value);
    }

    public async Task InitializeAsync()
    {
        await broker.CreateTopicAsync(_name, partitions: 2);
        await using var admin = new KafkaClient(broker.Options);
        await new ConfigAdmin(admin)
            .AlterAsync(ConfigResourceType.Group, _name, [new("share.auto.offset.reset", default, "earliest")], _limit);
    }

    public Task DisposeAsync() => Task.CompletedTask;
}
