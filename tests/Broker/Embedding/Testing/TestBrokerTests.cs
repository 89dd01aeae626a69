using ActorBroker.Client;
using ActorBroker.Hosting.Options;
using ActorBroker.Protocol;
using ActorBroker.TestKit;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Embedding.Testing;

/// <summary>The tests share a broker, and each has its own topic.</summary>
public sealed class TestBrokerTests(TestBrokerTests.Shared shared) : IClassFixture<TestBrokerTests.Shared>
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(50);

    private readonly TestBroker _broker = shared.Broker;
    private readonly string _topic = Guid.NewGuid().ToString("N");

    [Fact]
    public async Task A_probe_creates_no_topic_and_gets_the_records_of_a_later_one_and_of_new_partitions()
    {
        var probe = Probe<string>();
        probe.ExpectNoRecord(Moment);
        Assert.True(await _broker.Client.Admin.CreateTopicAsync(_topic));
        await probe.SendAsync("key", "first");
        Assert.Equal("key", probe.ExpectRecord("first").Key);
        await _broker.Client.Admin.CreatePartitionsAsync(_topic, 2);
        await using var program = await ActorBrokerClient.ConnectAsync(_broker.BootstrapServers);
        await program.CreateProducer<string>().SendAsync(new(_topic, null, "second") { Partition = 1 });
        Assert.Equal("second", probe.ExpectRecord(record => record.Partition == 1).Value);
    }

    [Fact]
    public async Task A_probe_reads_a_topic_that_was_created_again_from_its_start()
    {
        var probe = Probe<string>();
        await probe.SendAsync(null, "old");
        await probe.ExpectRecordAsync("old");
        await _broker.Client.Admin.DeleteTopicAsync(_topic);
        await _broker.Client.Admin.CreateTopicAsync(_topic);
        await probe.SendAsync(null, "new");
        await Assert.ThrowsAsync<RecordExpectationException>(() => probe.ExpectNoRecordAsync(TimeSpan.Zero));
        await probe.SendAsync(null, "next");
        await probe.ExpectRecordAsync("next");
        await probe.ExpectNoRecordAsync(Moment);
    }

    [Fact]
    public async Task A_failed_expectation_says_what_the_topic_has()
    {
        var probe = Probe<byte[]>();
        Assert.Contains("none arrived", Assert.Throws<RecordExpectationException>(() => probe.ExpectRecord(Moment)).Message);
        await probe.SendAsync("k", [1, 2]);
        await probe.SendAsync("k", [3]);
        probe.ExpectRecord([1, 2]);
        Assert.Equal(
            $"Expected the value 0x04 in '{_topic}', but the record at offset 1 of partition 0 has key k and value 0x03.",
            Assert.Throws<RecordExpectationException>(() => probe.ExpectRecord([4])).Message);
    }

    [Fact]
    public async Task No_record_is_expected_in_vain_also_if_the_probe_has_not_read_it_yet()
    {
        await using var broker = await TestBroker.StartAsync(); // Probes run as long as their broker.
        await broker.Client.CreateProducer<string>().SendAsync(new(_topic, null, "early"));
        // The probes start together, so that their expectations meet them in each step of their start.
        var failures = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Task.Run(
            () => Assert.ThrowsAsync<RecordExpectationException>(() => Probe<string>(broker).ExpectNoRecordAsync(TimeSpan.Zero)))));
        Assert.All(failures, failure => Assert.Contains("early", failure.Message));
    }

    [Fact]
    public async Task A_record_that_is_not_of_the_type_fails_the_expectation_with_the_reason()
    {
        await _broker.Client.CreateProducer<string>().SendAsync(new(_topic, null, "no number"));
        var probe = Probe<int>();
        Assert.Throws<DeserializationException>(() => probe.ExpectRecord());
        Assert.Throws<DeserializationException>(() => probe.ExpectNoRecord());
    }

    [Fact]
    public async Task A_probe_gets_only_the_records_of_committed_transactions()
    {
        var probe = Probe<string>();
        await using var producer = _broker.Client.CreateTransactionalProducer(_topic);
        await using (var aborted = await producer.BeginAsync()) await aborted.SendAsync(new Record<string>(_topic, null, "aborted"));
        await using var committed = await producer.BeginAsync();
        await committed.SendAsync(new Record<string>(_topic, null, "committed"));
        await probe.ExpectNoRecordAsync(Moment);
        await committed.CommitAsync();
        await probe.ExpectRecordAsync("committed");
        await probe.ExpectNoRecordAsync(Moment);
    }

    [Fact]
    public async Task The_next_produce_to_the_topic_fails_and_the_one_after_it_is_stored()
    {
        var probe = Probe<string>();
        _broker.FailNextProduce(_topic);
        await _broker.Client.CreateProducer<string>().SendAsync(new($"{_topic}-other", null, "passes"));
        Assert.Equal(ErrorCode.PolicyViolation, (await Assert.ThrowsAsync<KafkaException>(() => probe.SendAsync(null, "fails"))).Code);
        await probe.SendAsync(null, "stored");
        Assert.Equal(0, (await probe.ExpectRecordAsync("stored")).Offset);
    }

    [Fact]
    public async Task After_retriable_failures_the_record_is_stored_once()
    {
        var probe = Probe<string>();
        _broker.FailNextProduce(_topic, ErrorCode.NotEnoughReplicas, count: 2);
        _broker.FailNextProduce(_topic, ErrorCode.MessageTooLarge);
        Assert.Equal(ErrorCode.MessageTooLarge, (await Assert.ThrowsAsync<KafkaException>(() => probe.SendAsync(null, "fails"))).Code);
        _broker.FailNextProduce(_topic, ErrorCode.NotLeaderOrFollower);
        await probe.SendAsync(null, "once");
        await probe.ExpectRecordAsync("once");
        await probe.ExpectNoRecordAsync(Moment);
    }

    [Fact]
    public async Task A_produce_of_a_Kafka_client_fails_too()
    {
        using var producer = new Confluent.Kafka.ProducerBuilder<string, string>(
            new Confluent.Kafka.ProducerConfig { BootstrapServers = _broker.BootstrapServers, EnableIdempotence = true }).Build();
        await _broker.Client.Admin.CreateTopicAsync(_topic);
        _broker.FailNextProduce(_topic);
        var failure = await Assert.ThrowsAsync<Confluent.Kafka.ProduceException<string, string>>(
            () => producer.ProduceAsync(_topic, new() { Value = "fails" }));
        Assert.Equal(Confluent.Kafka.ErrorCode.PolicyViolation, failure.Error.Code);
        await producer.ProduceAsync(_topic, new() { Value = "stored" });
        await Probe<string>().ExpectRecordAsync("stored");
    }

    [Fact]
    public async Task A_delayed_record_comes_when_the_clock_has_advanced_and_its_consumer_stays_in_its_group()
    {
        await using var broker = await TestBroker.StartAsync();
        await broker.Client.Admin.CreateTopicAsync("t", new() { Configs = { ["delivery.delay.ms"] = "0" } });
        await using var consumer = broker.Client.CreateConsumer<string>("g");
        consumer.Subscribe("t");
        await consumer.JoinedAsync();
        var member = Assert.Single((await broker.Client.Admin.DescribeGroupAsync("g")).Members).Id;
        var probe = broker.CreateProbe<string>("t");
        broker.FailNextProduce("t");
        await Assert.ThrowsAsync<KafkaException>(() => probe.SendAsync(null, "fails"));
        await broker.Client.CreateProducer<string>().SendAsync(new("t", null, "later") { Delay = TimeSpan.FromHours(3) });
        broker.Clock.Advance(TimeSpan.FromHours(2));
        await probe.ExpectNoRecordAsync();
        broker.Clock.Advance(TimeSpan.FromHours(1));
        await probe.ExpectRecordAsync("later", Clients.MaxWait);
        Assert.Equal(member, Assert.Single((await broker.Client.Admin.DescribeGroupAsync("g")).Members).Id);
    }

    [Fact]
    public async Task The_lock_of_a_share_group_ends_when_the_clock_advances_and_retention_follows()
    {
        await using var broker = await TestBroker.StartAsync(options => options.Configs["group.share.auto.offset.reset"] = "earliest");
        await broker.CreateProbe<string>("t").SendAsync(null, "job");
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(25)); // Less than the lock's 30 seconds.
        await using var silent = new ShareReading(broker.Client.Options, "g", "t");
        Assert.Single(await silent.ReceiveAsync(timeout.Token));
        broker.Clock.Advance(TimeSpan.FromMinutes(1));
        await using var other = new ShareReading(broker.Client.Options, "g", "t");
        Assert.Equal(2, Assert.Single(await other.ReceiveAsync(timeout.Token)).DeliveryCount);

        broker.Clock.Advance(TimeSpan.FromDays(400));
        await using var reader = broker.Client.CreateConsumer<string>(new ConsumerOptions());
        await reader.AssignAsync([new("t", 0)]);
        while (reader.Position(new("t", 0)) != 1) await reader.SeekToBeginningAsync(timeout.Token);
    }

    /// <summary>The broker's periodic timers do so, and a test may advance the clock twice in a row.</summary>
    [Fact]
    public async Task A_timer_that_starts_again_in_its_callback_does_not_miss_an_advance_meanwhile()
    {
        await using var broker = await TestBroker.StartAsync();
        var ticks = 0;
        var hour = TimeSpan.FromHours(1);
        ITimer? timer = null;
        timer = broker.Clock.CreateTimer(_ => Tick(), null, hour, Timeout.InfiniteTimeSpan);
        broker.Clock.Advance(hour);
        await UntilAsync(() => Volatile.Read(ref ticks) == 2);
        await timer.DisposeAsync();

        void Tick()
        {
            if (Interlocked.Increment(ref ticks) > 1) return;
            broker.Clock.Advance(hour);
            timer!.Change(hour, Timeout.InfiniteTimeSpan);
        }
    }

    [Fact]
    public async Task A_timer_of_the_clock_fires_once_when_an_advance_passes_its_time()
    {
        await using var broker = await TestBroker.StartAsync();
        using var fired = new SemaphoreSlim(0);
        var hour = TimeSpan.FromHours(1);
        await using var timer = broker.Clock.CreateTimer(_ => fired.Release(), null, hour, hour);
        broker.Clock.Advance(0.9 * hour);
        Assert.False(await fired.WaitAsync(Moment));
        for (var i = 0; i < 2; i++)
        {
            broker.Clock.Advance(5 * hour);
            Assert.True(await fired.WaitAsync(Clients.MaxWait));
            Assert.False(await fired.WaitAsync(Moment));
        }
        Assert.Throws<ArgumentOutOfRangeException>(() => broker.Clock.Advance(-hour));

        var probe = broker.CreateProbe<string>("t");
        await broker.DisposeAsync();
        Assert.Throws<ObjectDisposedException>(() => probe.ExpectRecord());
    }

    [Fact]
    public Task Options_that_would_have_no_effect_are_refused() =>
        Assert.ThrowsAsync<BrokerConfigException>(() => TestBroker.StartAsync(options => options.Time = TimeProvider.System));

    private TopicProbe<T> Probe<T>(TestBroker? broker = null)
    {
        var probe = (broker ?? _broker).CreateProbe<T>(_topic);
        probe.DefaultTimeout = Clients.MaxWait;
        return probe;
    }

    public sealed class Shared : IAsyncLifetime
    {
        public TestBroker Broker { get; private set; } = null!;

        public async Task InitializeAsync() => Broker = await TestBroker.StartAsync();

        public async Task DisposeAsync() => await Broker.DisposeAsync();
    }
}
