using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Shares;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Client.Shares;

public sealed class ShareConsumerTests(ConsumerBroker broker) : IClassFixture<ConsumerBroker>, IAsyncLifetime
{
    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromMinutes(2)).Token;
    private readonly string _name = $"{Guid.NewGuid()}";
    private readonly ActorBrokerClient _client = new(broker.Options);

    [Fact]
    public async Task Only_a_released_record_is_delivered_again()
    {
        await broker.ProduceAsync(_name, [0, 1, 2], partition: _ => 0);
        await using var consumer = _client.CreateShareConsumer<int>(_name, [_name]);
        foreach (var answer in new Action<SharedRecord<int>>[] { r => r.Accept(), r => r.Reject(), r => r.Release() })
            answer(Assert.Single(await consumer.ReceiveAsync(maxRecords: 1, _limit)));
        var again = Assert.Single(await consumer.ReceiveAsync(cancellation: _limit));
        Assert.Equal((2, "2", 2), (again.Record.Value, again.Record.Key!.Text, again.DeliveryCount));
    }

    [Fact]
    public async Task A_record_without_an_answer_stops_the_consumer_and_goes_to_the_next_member()
    {
        await broker.ProduceAsync(_name, [0]);
        await using (var first = _client.CreateShareConsumer<int>(_name, [_name]))
        {
            var record = Assert.Single(await first.ReceiveAsync(cancellation: _limit));
            record.Renew();
            await first.CommitAsync(_limit);
            await Assert.ThrowsAsync<InvalidOperationException>(() => first.ReceiveAsync(cancellation: _limit));
        }
        await using var second = _client.CreateShareConsumer<int>(_name, [_name]);
        var next = Assert.Single(await second.ReceiveAsync(cancellation: _limit));
        next.Accept();
        await second.CommitAsync(_limit);
        Assert.Throws<InvalidOperationException>(next.Release);
    }

    [Fact]
    public async Task A_consumer_continues_after_its_connections_break_and_finds_a_new_topic()
    {
        var program = new CrashingProgram();
        await using var client = new ActorBrokerClient(
            broker.Options with { Connect = (address, token) => program.ConnectAsync(address, token) });
        await using var consumer = client.CreateShareConsumer<int>(_name, [_name, $"{_name}-later"]);
        await broker.ProduceAsync(_name, [0]);
        Assert.Single(await consumer.ReceiveAsync(cancellation: _limit)).Accept();
        Interlocked.Exchange(ref program, new()).Crash();
        // Until the broker notices the break, it accepts the answer on a new connection. This delivery shows that the session has ended.
        await using (var other = _client.CreateShareConsumer<int>(_name, [_name]))
            Assert.Equal(2, Assert.Single(await other.ReceiveAsync(cancellation: _limit)).DeliveryCount);
        await broker.ProduceAsync($"{_name}-later", [1]);
        var values = new HashSet<int>();
        while (values.Count < 2)
            foreach (var record in await consumer.ReceiveAsync(cancellation: _limit))
            {
                values.Add(record.Record.Value); // The first record returns, because its answer was lost.
                record.Accept();
            }
    }

    [Fact]
    public async Task A_value_that_the_serializer_refuses_fails_only_its_record()
    {
        await _client.CreateProducer<string>().SendAsync(new(_name, null, "no number"), _limit);
        await using var consumer = _client.CreateShareConsumer<int>(_name, [_name]);
        var record = Assert.Single(await consumer.ReceiveAsync(cancellation: _limit));
        Assert.Throws<InvalidDataException>(() => record.Record);
        record.Reject();
        await consumer.CommitAsync(_limit);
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
        await using var consumer = client.CreateShareConsumer<byte[]>(_name, [_name]);
        for (var count = 0; count < 10;)
        {
            var records = await consumer.ReceiveAsync(maxRecords: 10, _limit);
            Assert.InRange(records.Count, 1, 2);
            foreach (var record in records) record.Accept();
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

    public async Task DisposeAsync() => await _client.DisposeAsync();
}
