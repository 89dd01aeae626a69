using System.Net;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Kafka;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>Idempotent producers, and acks.</summary>
public sealed class ProducerTests : AcceptanceTest
{
    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public async Task An_acknowledged_record_can_be_read(short acks)
    {
        await Client.CreateAsync("t", 1);
        for (var i = 0; i < 5; i++)
        {
            Assert.Equal(i, await Client.ProduceAsync("t", 0, TestBatch.Of($"{i}"), acks));
            Assert.Equal([$"{i}"], await Client.ReadValuesAsync("t", 0, i));
        }
    }

    [Fact]
    public async Task With_acks_0_a_record_is_stored_before_the_next_request_is_answered()
    {
        await Client.CreateAsync("t", 1);
        using var raw = await RawClient.ConnectAsync(IPEndPoint.Parse(Broker.BootstrapServers));
        var unacknowledged = TestKafkaClient.ToProduce("t", 0, TestBatch.Of("x"), acks: 0);
        await raw.SendAsync(RawClient.Request(ApiKey.Produce, 9, 1, unacknowledged), RawClient.ApiVersions(2));
        Assert.Equal(2, await raw.ReceiveCorrelationIdAsync());
        Assert.Equal(["x"], await Client.ReadValuesAsync("t", 0));
    }

    [Fact]
    public async Task A_repeated_batch_is_stored_once_and_gets_the_same_offset()
    {
        await Client.CreateAsync("t", 1);
        var producer = await Client.InitProducerAsync();
        for (var sequence = 0; sequence < 10; sequence += 2)
            for (var attempt = 0; attempt < 3; attempt++)
                Assert.Equal(sequence, await Client.ProduceAsync("t", 0, Batch(producer, sequence)));
        // As in Kafka, the broker detects repetitions of the last five batches.
        Assert.Equal(2, await Client.ProduceAsync("t", 0, Batch(producer, 2)));
        Assert.Equal(10, (await Client.ReadAsync("t", 0)).Count);
    }

    /// <summary>A local store reuses the sequences of a rejected batch, and expects the same rejection when it replays that batch.
    /// </summary>
    [Fact]
    public async Task An_invalid_batch_is_rejected_again_after_another_batch_has_used_its_sequences()
    {
        await Client.CreateAsync("t", 1, ("max.message.bytes", "70"));
        var producer = await Client.InitProducerAsync();
        Assert.Equal(ErrorCode.MessageTooLarge, await Client.ErrorOfProduceAsync("t", 0, Batch(producer, 0)));
        await Client.AlterAsync("t", "max.message.bytes", "1000");
        await Client.ProduceAsync("t", 0, Batch(producer, 0));
        await Client.AlterAsync("t", "max.message.bytes", "70");

        Assert.Equal(ErrorCode.MessageTooLarge, await Client.ErrorOfProduceAsync("t", 0, Batch(producer, 0)));
    }

    [Fact]
    public async Task A_gap_in_a_producers_sequence_is_refused()
    {
        await Client.CreateAsync("t", 1);
        var producer = await Client.InitProducerAsync();
        await Client.ProduceAsync("t", 0, Batch(producer, 0));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, await Client.ErrorOfProduceAsync("t", 0, Batch(producer, 3)));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, await Client.ErrorOfProduceAsync("t", 0, Batch(producer, 1)));
        Assert.Equal(2, await Client.ProduceAsync("t", 0, Batch(producer, 2)));
    }

    [Fact]
    public async Task A_producer_of_an_old_epoch_is_fenced()
    {
        await Client.CreateAsync("t", 1);
        var (id, _) = await Client.InitProducerAsync();
        await Client.ProduceAsync("t", 0, Batch((id, 3), 0));
        Assert.Equal(ErrorCode.InvalidProducerEpoch, await Client.ErrorOfProduceAsync("t", 0, Batch((id, 2), 0)));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, await Client.ErrorOfProduceAsync("t", 0, Batch((id, 4), 2)));
        Assert.Equal(2, await Client.ProduceAsync("t", 0, Batch((id, 4), 0)));
    }

    [Fact]
    public async Task Each_producer_gets_its_own_id()
    {
        using var other = await ConnectAsync();
        var ids = new List<long>();
        for (var i = 0; i < 50; i++) ids.AddRange([(await Client.InitProducerAsync()).Id, (await other.InitProducerAsync()).Id]);
        Assert.Equal(100, ids.Distinct().Count());
    }

    /// <summary>The producer sends all requests before it reads a response.</summary>
    [Fact]
    public async Task Batches_in_flight_are_stored_in_the_order_of_their_sequence()
    {
        await Client.CreateAsync("t", 1);
        var producer = await Client.InitProducerAsync();
        using var raw = await RawClient.ConnectAsync(IPEndPoint.Parse(Broker.BootstrapServers));
        await raw.SendAsync([.. Enumerable.Range(0, 100).Select(i =>
            RawClient.Request(ApiKey.Produce, 9, i, TestKafkaClient.ToProduce("t", 0, Batch(producer, 2 * i))))]);
        for (var i = 0; i < 100; i++) Assert.Equal(i, await raw.ReceiveCorrelationIdAsync());
        Assert.Equal(Enumerable.Range(0, 200).Select(i => $"{i}"), await Client.ReadValuesAsync("t", 0));
    }

    [Theory]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    internal async Task Compressed_batches_are_stored_unchanged(CompressionCodec codec)
    {
        await Client.CreateAsync("t", 1);
        var values = Enumerable.Range(0, 100).Select(i => $"value {i} of many that look alike").ToArray();
        var batch = TestBatch.Of(new RecordBatchOptions { Codec = codec }, values);
        Assert.InRange(batch.Length, 1, 2_000);
        await Client.ProduceAsync("t", 0, batch);
        Assert.Equal(values, await Client.ReadValuesAsync("t", 0));
        RecordBatchPatch.AssignOffset(batch, Offset.Zero, Epoch.Zero);
        Assert.Equal(batch, (await Client.FetchAsync("t", 0, 0)).Records.ToArray());
    }

    /// <summary>Two records.</summary>
    private static byte[] Batch((long Id, short Epoch) producer, int sequence) =>
        TestBatch.Of(
            new RecordBatchOptions { ProducerId = producer.Id, ProducerEpoch = producer.Epoch, BaseSequence = sequence },
            $"{sequence}", $"{sequence + 1}");
}
