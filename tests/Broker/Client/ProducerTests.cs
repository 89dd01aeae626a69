using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Client;

public sealed class ProducerTests : IAsyncLifetime
{
    private readonly FakeBroker _broker = new();
    private readonly KafkaClient _client;
    private readonly List<byte[]> _batches = [];
    private readonly Queue<ErrorCode> _errors = new();

    public ProducerTests()
    {
        _broker.HasTopic("t", 3);
        _broker.On<ProduceRequest, ProduceResponse>(Store);
        _broker.On<InitProducerIdRequest, InitProducerIdResponse>(_ => new(ErrorCode.None, 77, 0));
        _client = new(_broker.ClientOptions);
    }

    [Fact]
    public async Task Each_record_of_a_batch_gets_its_own_offset()
    {
        var deliveries = await SendAsync(new() { Linger = TimeSpan.FromMinutes(1) }, ["a", "b", "c"]);
        Assert.Equal([0, 1, 2], await OffsetsAsync(deliveries));
        Assert.Single(_batches);
    }

    [Fact]
    public async Task Retriable_errors_are_retried_without_changing_the_order()
    {
        _errors.Enqueue(ErrorCode.NotLeaderOrFollower);
        _errors.Enqueue(ErrorCode.NotEnoughReplicas);
        var deliveries = await SendAsync(new() { BatchBytes = 1 }, ["a", "b", "c"]);
        await OffsetsAsync(deliveries);
        Assert.Equal(["a", "a", "a", "b", "c"], _batches.Select(b => ValuesOf(b).Single()));
        Assert.True(_broker.Requests.Count(r => r.Key == ApiKey.Metadata) >= 2);
    }

    [Fact]
    public async Task An_error_that_can_not_be_retried_fails_only_its_batch()
    {
        _errors.Enqueue(ErrorCode.MessageTooLarge);
        var deliveries = await SendAsync(new() { BatchBytes = 1 }, ["a", "b"]);
        Assert.Equal(
            ErrorCode.MessageTooLarge, (await Assert.ThrowsAsync<KafkaException>(() => deliveries[0].OffsetAsync())).Code);
        await deliveries[1].OffsetAsync();
    }

    [Fact]
    public async Task A_batch_is_repeated_with_the_same_sequence_number_after_a_lost_response()
    {
        var isFirst = true;
        _broker.On<ProduceRequest, ProduceResponse>(request =>
        {
            var response = Store(request);
            if (!isFirst) return response;
            isFirst = false;
            return null; // Stored, but the connection breaks.
        });
        await OffsetsAsync(await SendAsync(new() { Idempotent = true, BatchBytes = 1 }, ["a", "b"]));

        var headers = _batches.ConvertAll(b => RecordBatchHeader.TryRead(b, out var header) ? header : default);
        Assert.Equal([0, 0, 1], headers.Select(h => h.BaseSequence));
        Assert.All(headers, h => Assert.Equal(77, h.ProducerId));
        Assert.Equal(_batches[0], _batches[1]);
    }

    [Fact]
    public async Task After_a_batch_that_failed_the_next_one_has_a_new_epoch_and_sequence_0()
    {
        _errors.Enqueue(ErrorCode.None);
        _errors.Enqueue(ErrorCode.InvalidRecord);
        await SendAsync(new() { BatchBytes = 1, MaxInFlight = 1 }, ["a", "b", "c", "d"]);
        var headers = _batches.ConvertAll(b => RecordBatchHeader.TryRead(b, out var header) ? header : default);
        Assert.Equal([(0, 0), (0, 1), (1, 0), (1, 1)], headers.Select(h => ((int)h.ProducerEpoch, h.BaseSequence)));
    }

    [Fact]
    public void The_strict_order_preset_is_idempotent_with_acks_all_and_one_request_in_flight() =>
        Assert.True(new ProducerOptions(ClientSettings.StrictOrder) is { Acks: -1, Idempotent: true, MaxInFlight: 1 });

    [Fact]
    public async Task Strict_order_without_retries_reports_an_error_instead_of_sending_a_batch_again()
    {
        var settings = ClientSettings.StrictOrder;
        settings["retries"] = "0";
        _errors.Enqueue(ErrorCode.None);
        _errors.Enqueue(ErrorCode.NotEnoughReplicas);
        var deliveries = await SendAsync(new(settings) { BatchBytes = 1 }, ["a", "b", "c"]);
        await Assert.ThrowsAsync<KafkaException>(() => deliveries[1].OffsetAsync());
        Assert.Equal(["a", "b", "c"], _batches.Select(b => ValuesOf(b).Single()));
    }

    [Fact]
    public async Task With_acks_0_the_producer_does_not_wait_for_a_response()
    {
        _broker.OnRaw(ApiKey.Produce, _ => []);
        var deliveries = await SendAsync(new(ClientSettings.AtMostOnce), ["a"]);
        Assert.Equal(Offset.None, await deliveries[0].OffsetAsync());
    }

    [Fact]
    public async Task A_partition_that_does_not_exist_is_an_error()
    {
        await using var producer = new RecordProducer(_client, new());
        await Assert.ThrowsAsync<KafkaException>(
            async () => await producer.SendAsync(new("t", null, new byte[] { 1 }, Partition: 3), CancellationToken.None));
    }

    [Fact]
    public async Task With_a_full_buffer_the_sender_waits_and_all_records_are_delivered()
    {
        var deliveries = await SendAsync(
            new() { BufferBytes = 200, BatchBytes = 100, Linger = TimeSpan.Zero },
            [.. Enumerable.Range(0, 200).Select(i => $"value {i}")]);
        Assert.Equal(Enumerable.Range(0, 200).Select(i => (long)i), await OffsetsAsync(deliveries));
    }

    [Theory]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    internal async Task Batches_are_compressed(CompressionCodec codec)
    {
        await OffsetsAsync(await SendAsync(new() { Codec = codec, Linger = TimeSpan.FromMinutes(1) }, ["a", "b"]));
        Assert.Equal(["a", "b"], ValuesOf(_batches.Single()));
        Assert.Equal(codec, RecordBatchHeader.TryRead(_batches[0], out var header) ? header.Attributes.Codec : default);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _broker.DisposeAsync();
    }

    private async Task<List<Delivery>> SendAsync(ProducerOptions options, string[] values)
    {
        await using var producer = new RecordProducer(_client, options);
        var deliveries = new List<Delivery>();
        foreach (var value in values)
            deliveries.Add(
                await producer.SendAsync(
                    new("t", null, System.Text.Encoding.UTF8.GetBytes(value), Partition: 1), CancellationToken.None));
        await producer.FlushAsync(CancellationToken.None);
        return deliveries;
    }

    private static async Task<List<long>> OffsetsAsync(List<Delivery> deliveries)
    {
        var offsets = new List<long>();
        foreach (var delivery in deliveries) offsets.Add((await delivery.OffsetAsync()).Value);
        return offsets;
    }

    private ProduceResponse Store(ProduceRequest request)
    {
        var partition = request.TopicData.Single().PartitionData.Single();
        var error = _errors.TryDequeue(out var next) ? next : ErrorCode.None;
        var first = _batches.Sum(b => ValuesOf(b).Count);
        _batches.Add(partition.Records!.Value.ToArray());
        var answer = new ProduceResponse.Partition { Index = partition.Index, ErrorCode = error, BaseOffset = new(first) };
        return new() { Responses = [new("t", TopicId.None, [answer])] };
    }

    private static List<string> ValuesOf(byte[] batch)
    {
        var values = new List<string>();
        using var reader = RecordBatchReader.Open(batch, int.MaxValue);
        foreach (var record in reader) values.Add(System.Text.Encoding.UTF8.GetString(record.Value));
        return values;
    }
}
