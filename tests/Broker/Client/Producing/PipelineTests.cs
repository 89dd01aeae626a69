using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Client.Producing;

/// <summary>The stages of a producer: interceptors, serializer, partitioner, batches, requests.</summary>
public sealed class PipelineTests : IAsyncLifetime
{
    private readonly StoringBroker _broker = new(partitions: 3);

    [Fact]
    public async Task Interceptors_change_and_drop_records_and_see_each_acknowledgement()
    {
        var interceptor = new Shouting();
        await using var client = Connect(new() { Interceptors = { new Failing(), interceptor } });
        var producer = client.CreateProducer<string>();

        Assert.Equal(new Stored("t", 1, 0), await producer.SendAsync(new("t", null, "hello") { Partition = 1 }));
        Assert.Equal(-1, (await producer.SendAsync(new("t", null, "secret"))).Partition);

        Assert.Equal(["HELLO"], _broker.ValuesOf(1));
        await UntilAsync(() => interceptor.Acknowledged.Contains((new("t", 1), 0, null)));
        Assert.Equal(1, interceptor.Dropped);
    }

    [Fact]
    public async Task A_partitioner_of_the_program_chooses_and_its_exception_fails_only_one_record()
    {
        await using var client = Connect(new() { Partitioner = new ByLength() });
        var producer = client.CreateProducer<string>();
        Assert.Equal(2, (await producer.SendAsync(new("t", "ab", "v"))).Partition);
        await Assert.ThrowsAsync<NotSupportedException>(() => producer.SendAsync(new("t", null, "v")));
        Assert.Equal(
            ErrorCode.UnknownTopicOrPartition,
            (await Assert.ThrowsAsync<KafkaException>(() => producer.SendAsync(new("t", "abcd", "v")))).Code);
        Assert.Equal(1, (await producer.SendAsync(new("t", "a", "v"))).Partition);
    }

    [Fact]
    public async Task A_request_has_the_batches_of_all_partitions_that_the_broker_leads()
    {
        await using var client = Connect(new() { ["linger.ms"] = "600000", ["delivery.timeout.ms"] = "700000" });
        var producer = client.CreateProducer<string>();
        for (var i = 0; i < 30; i++) await producer.EnqueueAsync(new("t", null, $"{i}") { Partition = i % 3 });
        await producer.FlushAsync();
        Assert.Equal(1, _broker.Requests);
        Assert.All(Enumerable.Range(0, 3), p => Assert.Equal(10, _broker.ValuesOf(p).Count));
    }

    [Fact]
    public async Task Five_requests_are_in_flight_and_the_sixth_waits_for_an_answer()
    {
        await using var client = Connect(new() { ["batch.size"] = "1" });
        var producer = client.CreateProducer<string>();
        await producer.SendAsync(new("t", null, "first") { Partition = 0 });
        var gate = new TaskCompletionSource();
        _broker.Gate = gate.Task;
        var sending = Enumerable.Range(0, 20).Select(i => producer.SendAsync(new("t", null, $"{i}") { Partition = 0 })).ToList();
        await UntilAsync(() => _broker.MaxInFlight == 5);
        gate.SetResult();
        Assert.Equal(Enumerable.Range(1, 20), (await Task.WhenAll(sending)).Select(s => (int)s.Offset));
        Assert.Equal(5, _broker.MaxInFlight);
    }

    [Fact]
    public async Task Records_have_the_context_of_their_trace_and_measurements_have_OpenTelemetrys_names()
    {
        var ended = new ConcurrentBag<Activity>();
        var measured = new ConcurrentDictionary<string, double>();
        // A listener is for the whole process, and each sampled record gets a header that other tests do not expect.
        var isThisTest = new AsyncLocal<bool> { Value = true };
        using var traces = new ActivityListener
        {
            ShouldListenTo = source => source.Name == ClientTelemetry.Name,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) =>
                isThisTest.Value ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = ended.Add,
        };
        ActivitySource.AddActivityListener(traces);
        using var metrics = new MeterListener
        {
            InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Meter.Name == ClientTelemetry.Name) listener.EnableMeasurementEvents(instrument);
            },
        };
        metrics.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Add(instrument, value, tags));
        metrics.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Add(instrument, value, tags));
        metrics.Start();

        await using var client = Connect(new() { ["client.id"] = "measured" });
        var old = new RecordHeader("traceparent", "of the record that was read"u8.ToArray());
        await client.CreateProducer<string>().SendAsync(new("t", "k", "v") { Headers = [old, new("other", null)] });
        metrics.RecordObservableInstruments();

        var headers = _broker.HeadersOf("v");
        Assert.Equal(["other", "traceparent"], headers.Select(h => h.Key));
        var id = Encoding.ASCII.GetString(headers[1].Value!);
        await UntilAsync(
            () => ended.Any(a => a.Id == id && a.DisplayName == "send t" && Equals(a.GetTagItem("messaging.kafka.offset"), 0L)));
        await UntilAsync(() => measured.ContainsKey("messaging.client.operation.duration")); // The last measurement.
        Assert.Equal(1, measured["messaging.client.sent.messages"]);
        Assert.All(
            ["messaging.client.operation.duration", "batch-size-avg", "record-queue-time-avg", "buffer-available-bytes",
                "requests-in-flight"],
            name => Assert.Contains(name, measured));

        void Add(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            if (tags.ToArray().Contains(new("messaging.client.id", "measured"))) measured[instrument.Name] = value;
        }
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _broker.DisposeAsync();

    private ActorBrokerClient Connect(ClientSettings settings) =>
        new(new ClientOptions(settings) { BootstrapServers = [_broker.Address] });

    /// <summary>Changes values to capital letters, and drops secrets.</summary>
    private sealed class Shouting : IProducerInterceptor
    {
        public ConcurrentBag<(TopicPartition, long, Exception?)> Acknowledged { get; } = [];

        public int Dropped { get; private set; }

        public Record<T>? OnSend<T>(Record<T> record)
        {
            if (record is not Record<string> { Value: { } text } ofText) return record;
            if (text != "secret") return (Record<T>)(object)(ofText with { Value = text.ToUpperInvariant() });
            Dropped++;
            return null;
        }

        public void OnAcknowledged(TopicPartition partition, long offset, Exception? error) => Acknowledged.Add((partition, offset, error));
    }

    private sealed class Failing : IProducerInterceptor
    {
        public Record<T>? OnSend<T>(Record<T> record) => throw new NotSupportedException();

        public void OnAcknowledged(TopicPartition partition, long offset, Exception? error) => throw new NotSupportedException();
    }

    private sealed class ByLength : IPartitioner
    {
        public int PartitionOf(string topic, OptionalBytes key, int partitions, ReadOnlySpan<int> available) =>
            key.HasValue ? key.Span.Length : throw new NotSupportedException();
    }
}
