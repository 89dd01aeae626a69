using System.Buffers;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Tests.Broker.Client.Support;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Broker.Client.Producing;

/// <summary>Each fault is an exception with a type, or is repaired. None lets a caller wait forever.</summary>
public sealed class ProducerFaultTests : IAsyncLifetime
{
    private readonly StoringBroker _broker = new(partitions: 1);
    private readonly TaskCompletionSource _gate = new();

    [Fact]
    public async Task While_the_buffer_is_full_a_record_waits_for_max_block_ms()
    {
        _broker.Gate = _gate.Task;
        var time = new FakeTimeProvider();
        await using var client = Connect(new() { ["buffer.memory"] = "50", ["max.block.ms"] = "200" }, time: time);
        var producer = client.CreateProducer<string>();
        var delivery = await producer.EnqueueAsync(new("t", null, "first"));
        var second = producer.EnqueueAsync(new("t", null, "second")).AsTask();
        time.Advance(TimeSpan.FromMilliseconds(200));
        var error = await Assert.ThrowsAsync<KafkaException>(() => second);
        Assert.Equal(ErrorCode.RequestTimedOut, error.Code);
        Assert.Contains("buffer.memory", error.Message, StringComparison.Ordinal);
        _gate.SetResult();
        await delivery.StoredAsync();
        await producer.SendAsync(new("t", null, "third"));
        Assert.Equal(["first", "third"], _broker.ValuesOf(0));
    }

    [Fact]
    public async Task A_cancelled_record_that_waits_for_the_buffer_is_not_sent_and_the_others_keep_their_order()
    {
        _broker.Gate = _gate.Task;
        await using var client = Connect(new() { ["buffer.memory"] = "50" });
        var producer = client.CreateProducer<string>();
        await producer.EnqueueAsync(new("t", null, "0"));
        using var cancellation = new CancellationTokenSource();
        var cancelled = producer.EnqueueAsync(new("t", null, "cancelled"), cancellation.Token);
        var waiting = Enumerable.Range(1, 50).Select(i => producer.SendAsync(new("t", null, $"{i}"))).ToList();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await cancelled);
        _gate.SetResult();
        await Task.WhenAll(waiting);
        Assert.Equal(Enumerable.Range(0, 51).Select(i => $"{i}"), _broker.ValuesOf(0));
    }

    [Fact]
    public async Task Cancellation_ends_the_wait_for_an_acknowledgement()
    {
        _broker.Gate = _gate.Task;
        await using var client = Connect(new());
        using var cancellation = new CancellationTokenSource();
        var sending = client.CreateProducer<string>().SendAsync(new("t", null, "v"), cancellation.Token);
        await UntilAsync(() => _broker.MaxInFlight == 1);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending);
        _gate.SetResult();
    }

    [Fact]
    public async Task A_closed_client_fails_the_records_that_are_not_delivered()
    {
        _broker.Gate = _gate.Task;
        var client = Connect(new() { ["buffer.memory"] = "50" });
        var producer = client.CreateProducer<string>();
        var inFlight = producer.SendAsync(new("t", null, "in flight"));
        await UntilAsync(() => _broker.MaxInFlight == 1);
        var waiting = producer.SendAsync(new("t", null, "waits for the buffer"));
        await client.CloseAsync(new(canceled: true));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => inFlight);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => producer.SendAsync(new("t", null, "late")));
    }

    [Fact]
    public async Task A_serializer_that_throws_or_blocks_delays_only_its_own_record()
    {
        await using var client = Connect(new());
        using var serializer = new BlockingSerializer();
        var producer = client.CreateProducer(serializer);
        await Assert.ThrowsAsync<FormatException>(() => producer.SendAsync(new("t", null, "throw")));
        var blocked = Task.Run(() => producer.SendAsync(new("t", null, "block")));
        await UntilAsync(() => serializer.IsBlocking);
        await client.CreateProducer<string>().SendAsync(new("t", null, "other"));
        serializer.Release();
        await blocked;
        Assert.Equal(["other", "block"], _broker.ValuesOf(0));
    }

    [Fact]
    public async Task An_interceptor_that_blocks_does_not_take_the_threads_of_the_program()
    {
        using var interceptor = new BlockingInterceptor();
        var settings = new ClientSettings();
        settings.Interceptors.Add(interceptor);
        await using var client = Connect(settings);
        var producer = client.CreateProducer<string>();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        for (var i = 0; i < 200; i++) await producer.SendAsync(new("t", null, "v"), limit.Token);
        interceptor.Release();
        await UntilAsync(() => interceptor.Calls == 200);
    }

    [Fact]
    public async Task A_record_above_max_request_size_is_refused()
    {
        await using var client = Connect(new() { ["max.request.size"] = "1000" });
        var producer = client.CreateProducer<byte[]>();
        var error = await Assert.ThrowsAsync<KafkaException>(() => producer.SendAsync(new("t", null, new byte[1000])));
        Assert.Equal(ErrorCode.MessageTooLarge, error.Code);
        await producer.SendAsync(new("t", null, new byte[800]));
    }

    [Theory]
    [InlineData("none")]
    [InlineData("zstd")]
    public async Task Of_a_batch_that_is_too_large_for_the_broker_only_the_large_record_fails(string compression)
    {
        _broker.Refuse = batch => batch.RecordCount > 4 || batch.MaxTimestampMs == 7 ? ErrorCode.MessageTooLarge : ErrorCode.None;
        await using var client = Connect(
            new() { ["linger.ms"] = "600000", ["delivery.timeout.ms"] = "700000", ["compression.type"] = compression });
        var producer = client.CreateProducer<string>();
        var deliveries = new List<Delivery>();
        for (var i = 0; i < 50; i++)
            deliveries.Add(await producer.EnqueueAsync(
                new("t", null, $"{i}") { Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(i == 20 ? 7 : 0) }));
        await producer.FlushAsync();
        for (var i = 0; i < 50; i++)
            if (i == 20) await Assert.ThrowsAsync<KafkaException>(deliveries[i].StoredAsync);
            else Assert.Equal(i < 20 ? i : i - 1, (await deliveries[i].StoredAsync()).Offset);
        Assert.Equal(Enumerable.Range(0, 50).Where(i => i != 20).Select(i => $"{i}"), _broker.ValuesOf(0));
    }

    [Fact]
    public async Task A_record_that_the_broker_refuses_for_delivery_timeout_ms_fails_with_the_last_error()
    {
        _broker.Refuse = _ => ErrorCode.NotEnoughReplicas;
        var time = new JumpingTime();
        await using var client = Connect(new() { ["retry.backoff.ms"] = "10" }, time: time);
        var sending = client.CreateProducer<string>().SendAsync(new("t", null, "v"));
        await UntilAsync(() => _broker.Requests > 2);
        time.Jump(TimeSpan.FromMinutes(3));
        var error = await Assert.ThrowsAsync<KafkaException>(() => sending);
        Assert.Equal(ErrorCode.NotEnoughReplicas, error.Code);
    }

    [Fact]
    public async Task A_broker_that_does_not_answer_gets_the_records_again_on_a_new_connection()
    {
        _broker.Gate = _gate.Task;
        await using var client = Connect(new() { ["request.timeout.ms"] = "300" });
        var sending = client.CreateProducer<string>().SendAsync(new("t", null, "v"));
        await UntilAsync(() => _broker.Requests >= 2);
        _gate.SetResult();
        await sending;
    }

    [Fact]
    public async Task A_request_fails_in_time_although_connecting_took_longer()
    {
        _broker.Gate = _gate.Task;
        var settings = new ClientSettings { ["request.timeout.ms"] = "100" };
        await using var client = new ActorBrokerClient(new ClientOptions(settings)
        {
            BootstrapServers = [_broker.Address],
            Connect = async (address, cancellation) =>
            {
                await Task.Delay(300, cancellation);
                return await TcpTransport.ConnectAsync(address, cancellation);
            },
        });
        var sending = client.CreateProducer<string>().SendAsync(new("t", null, "v"));
        await UntilAsync(() => _broker.Requests >= 2);
        _gate.SetResult();
        await sending;
    }

    [Fact]
    public async Task Records_fail_at_delivery_timeout_ms_even_if_the_broker_does_not_answer()
    {
        _broker.Gate = _gate.Task;
        var time = new FakeTimeProvider();
        await using var client = Connect(new() { ["delivery.timeout.ms"] = "200" }, time: time);
        var producer = client.CreateProducer<string>();
        var sending = producer.SendAsync(new("t", null, "v"));
        await UntilAsync(() => _broker.MaxInFlight == 1);
        time.Advance(TimeSpan.FromMilliseconds(200));
        await Assert.ThrowsAsync<KafkaException>(() => sending);
        _gate.SetResult();
        await producer.SendAsync(new("t", null, "next"));
    }

    [Fact]
    public async Task Records_that_fail_without_a_request_make_room_in_the_buffer()
    {
        _broker.HasTopic(isLed: false);
        var time = new JumpingTime();
        await using var client = Connect(new() { ["buffer.memory"] = "50" }, time: time);
        var producer = client.CreateProducer<string>();
        var first = producer.SendAsync(new("t", null, "first"));
        await UntilAsync(() => _broker.MetadataRequests >= 2);
        var second = producer.SendAsync(new("t", null, "second"));
        time.Jump(TimeSpan.FromMinutes(3));
        var error = await Assert.ThrowsAsync<KafkaException>(() => first);
        Assert.Equal(ErrorCode.LeaderNotAvailable, error.Code);
        _broker.HasTopic(isLed: true);
        await second;
    }

    [Fact]
    public async Task A_record_of_a_producer_without_an_id_fails_with_the_reason()
    {
        using var log = new LogLines();
        var time = new JumpingTime();
        _broker.RefuseProducers();
        // The producer must not ask again, because a jump would time that request out, and the timeout would be the last reason.
        await using var client = Connect(new() { ["retry.backoff.ms"] = $"{int.MaxValue}" }, log, time);
        var producer = client.CreateProducer<string>();
        var sending = producer.SendAsync(new("t", null, "v"));
        await UntilAsync(() => log.Count(LogLevel.Warning) == 1);
        await UntilAsync(() =>
        {
            time.JumpWithTimers(TimeSpan.FromMinutes(3)); // Only the producer's timer can find the expired batch.
            return sending.IsCompleted;
        });
        var error = await Assert.ThrowsAsync<KafkaException>(() => sending);
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, error.Code);
    }

    [Fact]
    public async Task An_outage_is_logged_once_when_it_begins_and_once_when_it_ends()
    {
        using var log = new LogLines();
        _broker.RefuseProducers();
        await using var client = Connect(new() { ["retry.backoff.ms"] = "1" }, log);
        var sending = client.CreateProducer<string>().SendAsync(new("t", null, "v"));
        await UntilAsync(() => log.Count(LogLevel.Debug) > 3);
        _broker.AcceptProducers();
        await sending;
        await UntilAsync(() => log.Count(LogLevel.Information) == 1);
        Assert.Equal(1, log.Count(LogLevel.Warning));
    }

    [Fact]
    public async Task A_producer_without_a_leader_requests_metadata_until_the_topic_has_one()
    {
        _broker.HasTopic(isLed: false);
        await using var client = Connect(new());
        var sending = client.CreateProducer<string>().SendAsync(new("t", null, "v"));
        await UntilAsync(() => _broker.MetadataRequests >= 2);
        _broker.HasTopic(isLed: false, ErrorCode.UnknownTopicOrPartition); // As from a broker that has just started.
        var before = _broker.MetadataRequests;
        await UntilAsync(() => _broker.MetadataRequests >= before + 3);
        _broker.HasTopic(isLed: true);
        await sending;
    }

    [Fact]
    public async Task A_flush_does_not_wait_for_a_record_whose_caller_has_given_up()
    {
        _broker.Gate = _gate.Task;
        await using var client = Connect(new() { ["buffer.memory"] = "50" });
        var producer = client.CreateProducer<string>();
        await producer.EnqueueAsync(new("t", null, "first"));
        using var cancellation = new CancellationTokenSource();
        var cancelled = producer.EnqueueAsync(new("t", null, "cancelled"), cancellation.Token);
        var flushing = producer.FlushAsync();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await cancelled);
        _gate.SetResult();
        await flushing.WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task Dispose_also_fails_records_whose_time_is_over()
    {
        var time = new JumpingTime();
        await using var client = new KafkaClient(new([_broker.Address]) { Time = time });
        var producer = new RecordProducer(client, new() { Linger = TimeSpan.FromHours(1) });
        var delivery = await producer.SendAsync(new("t", null, new byte[1]), CancellationToken.None);
        time.Jump(TimeSpan.FromHours(2));
        await producer.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => delivery.StoredAsync().WaitAsync(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public async Task A_disposed_producer_with_a_full_buffer_does_no_more_work()
    {
        _broker.HasTopic(isLed: false);
        var time = new JumpingTime();
        await using var client = new KafkaClient(new([_broker.Address]) { Time = time });
        var producer = new RecordProducer(client, new() { BufferBytes = 50 });
        await producer.SendAsync(new("t", null, new byte[1]), CancellationToken.None);
        var waiting = producer.SendAsync(new("t", null, new byte[1]), CancellationToken.None).AsTask();
        await producer.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
        var before = time.Reads;
        await Task.Delay(50);
        Assert.InRange(time.Reads - before, 0, 10);
    }

    /// <summary>As in a window or an actor, whose thread is blocked.</summary>
    [Fact]
    public async Task A_caller_that_blocks_its_own_thread_gets_its_answer()
    {
        await using var client = Connect(new());
        var producer = client.CreateProducer<string>();
        var answered = new TaskCompletionSource<long>();
        new Thread(() =>
        {
            SynchronizationContext.SetSynchronizationContext(new BlockedContext());
            answered.SetResult(producer.SendAsync(new("t", null, "v")).GetAwaiter().GetResult().Offset);
        })
        { IsBackground = true }.Start();
        Assert.Equal(0, await answered.Task.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _gate.TrySetResult();
        await _broker.DisposeAsync();
    }

    private ActorBrokerClient Connect(ClientSettings settings, ILoggerFactory? log = null, TimeProvider? time = null) =>
        new(new ClientOptions(settings)
        {
            BootstrapServers = [_broker.Address],
            Logging = log ?? NullLoggerFactory.Instance,
            Time = time ?? TimeProvider.System,
        });

    private sealed class BlockedContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
            // Never runs it, because the thread waits.
        }
    }

    private sealed class BlockingInterceptor : IProducerInterceptor, IDisposable
    {
        private readonly ManualResetEventSlim _released = new();

        public int Calls { get; private set; }

        public void Release() => _released.Set();

        public void OnAcknowledged(TopicPartition partition, long offset, Exception? error)
        {
            _released.Wait();
            Calls++;
        }

        public void Dispose() => _released.Dispose();
    }

    private sealed class BlockingSerializer : ISerializer<string>, IDisposable
    {
        private readonly ManualResetEventSlim _released = new();

        public bool IsBlocking { get; private set; }

        public void Release() => _released.Set();

        public void Serialize(string value, IBufferWriter<byte> output)
        {
            if (value == "throw") throw new FormatException();
            IsBlocking = true;
            _released.Wait();
            Serializers.Default<string>().Serialize(value, output);
        }

        public string Deserialize(ReadOnlySpan<byte> bytes) => throw new NotSupportedException();

        public void Dispose() => _released.Dispose();
    }
}
