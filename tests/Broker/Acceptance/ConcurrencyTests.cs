using System.Net;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Kafka;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>Many requests at the same time.</summary>
public sealed class ConcurrencyTests() : AcceptanceTest(onDisk: true)
{
    /// <summary>The producers write to one partition with small segments, and repeat each batch.</summary>
    [Theory]
    [InlineData("9223372036854775807")]
    [InlineData("1")]
    public async Task Each_batch_of_many_idempotent_producers_is_stored_once(string flushMessages)
    {
        const int Producers = 8, Batches = 60;
        await Client.CreateAsync("t", 1, ("segment.bytes", "4000"), ("flush.messages", flushMessages));
        await Task.WhenAll(Enumerable.Range(0, Producers).Select(ProduceAsync));
        var read = await Client.ReadAsync("t", 0);
        Assert.Equal(Enumerable.Range(0, Producers * Batches).Select(i => (long)i), read.Select(r => r.Offset));
        foreach (var records in read.GroupBy(r => r.Value!.Split(' ')[0]))
            Assert.Equal(Enumerable.Range(0, Batches).Select(i => $"{records.Key} {i}"), records.Select(r => r.Value));

        async Task ProduceAsync(int number)
        {
            using var client = await ConnectAsync();
            var (id, epoch) = await client.InitProducerAsync();
            using var raw = await RawClient.ConnectAsync(IPEndPoint.Parse(Broker.BootstrapServers));
            for (var i = 0; i < Batches; i += 5) // Five batches, and then the same five again.
            {
                var five = Enumerable.Range(i, 5).Select(sequence => Request(id, epoch, sequence, number)).ToArray();
                await raw.SendAsync([.. five, .. five]);
                for (var answers = 0; answers < 10; answers++) await raw.ReceiveCorrelationIdAsync();
            }
        }

        static byte[] Request(long id, short epoch, int sequence, int number)
        {
            var options = new RecordBatchOptions { ProducerId = id, ProducerEpoch = epoch, BaseSequence = sequence };
            var produce = TestKafkaClient.ToProduce("t", 0, TestBatch.Of(options, $"producer-{number} {sequence}"));
            return RawClient.Request(ApiKey.Produce, 9, sequence, produce);
        }
    }

    /// <summary>A deleted segment can be read until the responses that use it are complete.</summary>
    [Fact]
    public async Task A_slow_consumer_gets_all_records_although_they_are_deleted_meanwhile()
    {
        await Client.CreateAsync("t", 1, ("segment.bytes", "3000000"), ("file.delete.delay.ms", "0"));
        for (var i = 0; i < 12; i++) await Client.ProduceAsync("t", 0, new string((char)('a' + i), 1_000_000));
        using var reader = await RawClient.ConnectAsync(IPEndPoint.Parse(Broker.BootstrapServers));
        var all = new FetchRequest.Partition { PartitionMaxBytes = 50 << 20 };
        await reader.SendAsync(RawClient.Request(ApiKey.Fetch, 12, 7, TestKafkaClient.ToFetch("t", all)));
        await UntilAsync(() => reader.Socket.Available > 0); // The broker has sent a part of the response, and waits for the reader.
        Assert.Equal(ErrorCode.None, (await Client.DeleteRecordsAsync("t", 0, before: 12)).ErrorCode);
        Assert.Equal(ErrorCode.None, await Client.DeleteTopicAsync("t"));
        var fetched = Read(await reader.ReceiveAsync());
        Assert.InRange(fetched.Length, 2_000_000, int.MaxValue);
        foreach (var batch in new RecordBatches(fetched.Span))
            Assert.Equal(batch.Header.Crc, RecordBatchHeader.ComputeCrc(batch.Bytes));

        static ReadOnlyMemory<byte> Read(byte[] frame)
        {
            var wire = new WireReader((ReadOnlyMemory<byte>)frame);
            ResponseHeader.Read(ref wire, ApiKey.Fetch, 12);
            return FetchResponse.Read(ref wire, 12).Responses[0].Partitions[0].Records;
        }
    }

    /// <summary>A new topic has no records of an earlier topic with its name.</summary>
    [Fact]
    public async Task A_topic_can_be_created_and_deleted_many_times()
    {
        for (var i = 0; i < 6; i++)
        {
            await Client.CreateAsync("t", 3);
            for (var p = 0; p < 3; p++) Assert.Equal(0, await Client.ProduceAsync("t", p, $"{i}"));
            Assert.Equal([$"{i}"], await Client.ReadValuesAsync("t", i % 3));
            Assert.Equal(ErrorCode.None, await Client.DeleteTopicAsync("t"));
            Assert.Equal(ErrorCode.UnknownTopicOrPartition, await Client.ErrorOfProduceAsync("t", 0, TestBatch.Of("late")));
        }
        Assert.Empty((await Client.AskAsync(new MetadataRequest())).Topics);
    }

    /// <summary>Replicas answer on several threads while the connection still sends partitions of the same request to other
    /// replicas.</summary>
    [Fact]
    public async Task Each_request_to_many_partitions_is_answered()
    {
        const int Partitions = 32, Connections = 4, Requests = 64, Rounds = 10;
        await Client.CreateAsync("t", Partitions);
        var data = Enumerable.Range(0, Partitions).Select(p => new ProduceRequest.Partition(p, TestBatch.Of("x")));
        var produce = new ProduceRequest { Acks = 1, TimeoutMs = 60_000, TopicData = [new("t", default, [.. data])] };
        await Task.WhenAll(Enumerable.Range(0, Connections).Select(async _ =>
        {
            using var raw = await RawClient.ConnectAsync(IPEndPoint.Parse(Broker.BootstrapServers));
            for (var round = 0; round < Rounds; round++)
            {
                await raw.SendAsync([.. Enumerable.Range(0, Requests).Select(id => RawClient.Request(ApiKey.Produce, 9, id, produce))]);
                for (var id = 0; id < Requests; id++) Assert.Equal(id, await raw.ReceiveCorrelationIdAsync());
            }
        }));
    }
}
