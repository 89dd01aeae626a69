using ActorBroker.Core.DeadLetters;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Shares;

namespace ActorBroker.Tests.Broker.Appending;

/// <summary>Dead letters, delayed records and the records of exchanges obey the rules of the topic that gets them.</summary>
[Trait("Category", "Slow")]
public sealed class OneWayInTests : AcceptanceTest
{
    private const int LongMs = 60_000;
    private static readonly (string, string) AcceptsDeadLetters = ("errors.deadletterqueue.group.enable", "true");

    public OneWayInTests()
    {
        Configs["group.share.auto.offset.reset"] = "earliest";
        Configs["share.coordinator.state.topic.num.partitions"] = "1";
        Configs["transaction.state.log.num.partitions"] = "1";
        Configs["group.errors.deadletterqueue.topic.name"] = "dead";
    }

    [Fact]
    public async Task A_dead_letter_waits_for_the_delay_of_its_topic_whatever_its_own_headers_said()
    {
        await Client.CreateAsync("dead", 1, AcceptsDeadLetters, ("delivery.delay.ms", "3600000"));
        using var batch = new RecordBatchBuilder();
        batch.Append(TestBatch.TimestampMs, OptionalBytes.Null, "job"u8.ToArray(), [new("ab-deliver-after", "0"u8.ToArray())]);
        await RejectAsync(batch.Build());

        // The scheduler delivers in the order of due times, so this record would follow a letter that was due at once.
        await Client.ProduceAsync("dead", 0, batch.Build());
        await UntilAsync(async () => (await Client.ReadAsync("dead", 0)).Count > 0);
        Assert.Single(await Client.ReadAsync("dead", 0));
        var waiting = ScheduledTopic.NameOf((await Client.DescribeAsync("dead")).TopicId);
        Assert.Equal(2, (await Client.ReadValuesAsync(waiting, 0)).Count(value => value == "job"));
    }

    [Theory]
    [InlineData("producer", CompressionCodec.None, CompressionCodec.None)]
    [InlineData("producer", CompressionCodec.Snappy, CompressionCodec.Snappy)]
    [InlineData("uncompressed", CompressionCodec.Snappy, CompressionCodec.None)]
    [InlineData("gzip", CompressionCodec.None, CompressionCodec.Gzip)]
    internal async Task A_dead_letter_has_the_codec_of_its_topic_or_of_its_producer(
        string setting, CompressionCodec sent, CompressionCodec stored)
    {
        await Client.CreateAsync("dead", 1, AcceptsDeadLetters, ("compression.type", setting));
        await RejectAsync(TestBatch.Of(new RecordBatchOptions { Codec = sent }, "job"));
        Assert.Equal(stored, Assert.Single(await HeadersAsync("dead")).Attributes.Codec);
    }

    [Fact]
    public async Task A_dead_letter_in_a_compacted_topic_has_a_key()
    {
        await Client.CreateAsync("dead", 1, AcceptsDeadLetters, ("cleanup.policy", "compact"));
        await RejectAsync(TestBatch.Of("job"));
        Assert.Equal(
            ("t-0@0", "job"), Assert.Single((await Client.ReadAsync("dead", 0)).Select(deadLetter => (deadLetter.Key, deadLetter.Value))));
    }

    [Fact]
    public async Task A_dead_letter_is_never_in_the_future()
    {
        await Client.CreateAsync("dead", 1, AcceptsDeadLetters, ("message.timestamp.after.max.ms", "0"));
        await RejectAsync(TestBatch.Of("job"));
        Assert.Single(await Client.ReadAsync("dead", 0));
    }

    [Fact]
    public async Task A_dead_letter_without_a_copy_is_no_tombstone()
    {
        await Client.CreateAsync("dead", 1, AcceptsDeadLetters, ("cleanup.policy", "compact"));
        await Client.AskAsync(new IncrementalAlterConfigsRequest(
            [new(ConfigResourceType.Group, "t", [new("errors.deadletterqueue.copy.record.enable", ConfigOperation.Set, "false")])]));
        await RejectAsync(TestBatch.Of("job"));
        Assert.Equal("t-0@0", Assert.Single(await Client.ReadAsync("dead", 0)).Value);
    }

    [Fact]
    public async Task A_dead_letter_enters_a_topic_only_a_limited_number_of_times()
    {
        await Client.CreateAsync("dead", 1, AcceptsDeadLetters);
        await RejectAsync(TestBatch.Of("job"));
        var member = await ShareMember.JoinAsync(Client, "m", "dead", group: "dead");
        for (var offset = 0; offset < DeadLetter.MaxPasses; offset++)
        {
            Assert.Single(await member.FetchAsync(LongMs));
            Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(offset, offset, AcknowledgeType.Reject));
        }

        await UntilAsync(() => Task.FromResult(
            Measured.Of(Broker).Any(each => each is { Name: "actorbroker_dead_letter_failures_total", Value: > 0 })));
        Assert.Equal(DeadLetter.MaxPasses, (await Client.ReadAsync("dead", 0)).Count);

        // The group has kept the record, so its letter is stored as soon as the loop is broken.
        await Client.CreateAsync("last", 1, AcceptsDeadLetters);
        await Client.AskAsync(new IncrementalAlterConfigsRequest(
            [new(ConfigResourceType.Group, "dead", [new("errors.deadletterqueue.topic.name", ConfigOperation.Set, "last")])]));
        await UntilAsync(async () => (await Client.ReadValuesAsync("last", 0)).Contains("job"));
    }

    [Fact]
    public async Task Delayed_records_that_are_due_together_arrive_in_batches_that_their_topic_accepts()
    {
        await Client.CreateAsync("t", 1, ("delivery.delay.ms", "0"), ("max.message.bytes", "1000"));
        var dueAt = System.Text.Encoding.UTF8.GetBytes($"{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + 1000}");
        using var batch = new RecordBatchBuilder();
        batch.Append(TestBatch.TimestampMs, OptionalBytes.Null, new byte[300], [new("ab-deliver-at", dueAt)]);
        for (var i = 0; i < 20; i++) await Client.ProduceAsync("t", 0, batch.Build());
        await UntilAsync(async () => (await Client.ReadAsync("t", 0)).Count == 20);
        Assert.All(await HeadersAsync("t"), header => Assert.InRange(header.TotalBytes, 0, 1000));
    }

    [Fact]
    public async Task The_records_of_an_exchange_get_the_codec_of_their_topic()
    {
        await Client.CreateAsync("t", 1, ("compression.type", "gzip"));
        await Client.CreateExchangeAsync(new() { Name = "x", NumPartitions = 1 }, "t");
        await Client.ProduceAsync("x", 0, "1");
        await UntilAsync(async () => (await HeadersAsync("t")).Count > 0);
        Assert.Equal(CompressionCodec.Gzip, (await HeadersAsync("t"))[0].Attributes.Codec);
    }

    [Fact]
    public async Task A_compressed_batch_that_no_consumer_could_read_is_refused()
    {
        await Client.CreateAsync("t", 1);
        Assert.Equal(
            ErrorCode.CorruptMessage,
            await Client.ErrorOfProduceAsync("t", 0, TestBatch.With(TestBatch.Of("a"), h => h with { Attributes = new(1) })));
    }

    [Theory]
    [InlineData("compression.type", "producer", ErrorCode.None)]
    [InlineData("compression.type", "gzip", ErrorCode.MessageTooLarge)]
    [InlineData("delivery.delay.ms", "0", ErrorCode.MessageTooLarge)]
    public async Task A_batch_that_the_broker_must_hold_in_memory_expands_to_at_most_32_MiB(string key, string value, ErrorCode error)
    {
        await Client.CreateAsync("t", 1, (key, value));
        Assert.Equal(error, await Client.ErrorOfProduceAsync("t", 0, Zeros(mebibytes: 34)));
    }

    [Fact]
    public async Task A_small_request_cannot_expand_for_long_and_its_producer_repeats_the_other_batches()
    {
        await Client.CreateAsync("t", 3);
        var batch = Zeros(mebibytes: 20);
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = LongMs,
            TopicData = [new("t", default, [new(0, batch), new(1, batch), new(2, batch)])],
        };
        var answer = await Client.AskAsync(request, version: 9);
        Assert.Equal(
            [ErrorCode.None, ErrorCode.None, ErrorCode.RequestTimedOut],
            answer.Responses[0].PartitionResponses.Select(each => each.ErrorCode));
        Assert.Equal(ErrorCode.None, await Client.ErrorOfProduceAsync("t", 2, batch));
    }

    [Fact]
    public async Task The_timestamp_limit_of_Kafka_3_applies_in_both_directions()
    {
        await Client.CreateAsync("t", 1, ("message.timestamp.difference.max.ms", "1800000"));
        foreach (var minutes in new[] { -59, 59 })
            Assert.Equal(
                ErrorCode.InvalidTimestamp,
                await Client.ErrorOfProduceAsync(
                    "t", 0, TestBatch.At(DateTimeOffset.UtcNow.AddMinutes(minutes).ToUnixTimeMilliseconds(), "a")));
    }

    [Theory]
    [InlineData("compact", ErrorCode.PolicyViolation, 0)]
    [InlineData("compact,delete", ErrorCode.None, 1)]
    public async Task DeleteRecords_needs_a_topic_that_deletes(string policy, ErrorCode error, long start)
    {
        await Client.CreateAsync("t", 1, ("cleanup.policy", policy));
        await Client.ProduceAsync("t", 0, TestBatch.Keyed("k", "v"));
        var answer = await Client.AskAsync(new DeleteRecordsRequest([new("t", [new(0, new(1))])], TimeoutMs: LongMs));
        Assert.Equal((error, start), (answer.Topics[0].Partitions[0].ErrorCode, (await Client.BoundsAsync("t", 0)).Start));
    }

    private static byte[] Zeros(int mebibytes)
    {
        using var builder = new RecordBatchBuilder(new() { Codec = CompressionCodec.Zstd });
        var value = new byte[1 << 19];
        for (var i = 0; i < 2 * mebibytes; i++) builder.Append(TestBatch.TimestampMs, OptionalBytes.Null, value);
        return builder.Build();
    }

    private async Task RejectAsync(byte[] batch)
    {
        await Client.CreateAsync("t", 1);
        await Client.ProduceAsync("t", 0, batch);
        await RejectAsync("t");
    }

    /// <summary>Returns when the group has finished the topic's first record, so its dead letter is written.</summary>
    private async Task RejectAsync(string topic)
    {
        var member = await ShareMember.JoinAsync(Client, "m", topic, group: topic);
        Assert.Single(await member.FetchAsync(LongMs));
        Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(0, 0, AcknowledgeType.Reject));
        await UntilAsync(async () => (await Client.AskAsync(new DescribeShareGroupOffsetsRequest([new(topic, [new(topic, [0])])])))
            .Groups[0].Topics[0].Partitions[0].StartOffset.Value == 1);
    }

    private async Task<List<RecordBatchHeader>> HeadersAsync(string topic)
    {
        var records = (await Client.FetchAsync(topic, 0, from: 0)).Records;
        var headers = new List<RecordBatchHeader>();
        foreach (var batch in new RecordBatches(records.Span)) headers.Add(batch.Header);
        return headers;
    }
}
