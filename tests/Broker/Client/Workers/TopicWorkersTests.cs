using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using System.Threading.Channels;
using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Workers;
using ActorBroker.Protocol.Records;
using Akka.Actor;
using Akka.Delivery;
using Akka.TestKit;

namespace ActorBroker.Tests.Broker.Client.Workers;

/// <summary>The actor that gives records to workers, message by message and in virtual time. The test is the only worker.</summary>
public sealed class TopicWorkersTests()
    : Akka.TestKit.Xunit2.TestKit("""akka.scheduler.implementation = "Akka.TestKit.TestScheduler, Akka.TestKit" """)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private readonly Source _source = new();
    private readonly ConcurrentQueue<Record<byte[]>> _deadLetters = [];
    private readonly ConcurrentQueue<Exception> _stopCauses = [];
    private Exception? _storeFails;

    private TestScheduler Scheduler => (TestScheduler)Sys.Scheduler;

    [Fact]
    public async Task A_worker_gets_the_next_record_of_its_key_when_it_has_confirmed_the_last_one()
    {
        Start();
        _source.Send("a", "a1");
        _source.Send("a", "a2");
        var a1 = await DeliveryAsync("a1");
        Assert.Equal(("orders-0", 0), (a1.ProducerId, a1.SeqNr));
        _source.Send("b", "b1");
        Confirm(await DeliveryAsync("b1"));
        await UntilAsync(() => _source.Finished.SequenceEqual([2L]));
        Confirm(a1);
        await DeliveryAsync("a2");
    }

    [Fact]
    public async Task A_key_whose_worker_throws_waits_and_is_tried_again_by_a_new_worker_while_others_go_on()
    {
        Start();
        _source.Send("a", "a1");
        await DeliveryAsync("a1");
        var first = LastSender;
        first.Tell(new FormatException("no address"));
        _source.Send("a", "a2");
        _source.Send("b", "b1");
        Confirm(await DeliveryAsync("b1"));
        Confirm(await LaterAsync("a1"));
        Assert.NotEqual(first, LastSender);
        await DeliveryAsync("a2");
    }

    [Fact]
    public async Task A_record_that_fails_too_often_goes_to_the_dead_letter_topic_with_the_reason()
    {
        _storeFails = new KafkaException(Protocol.ErrorCode.NotEnoughReplicas);
        Start(new() { FailurePolicy = FailurePolicy.DeadLetter("dead", maxAttempts: 2) });
        _source.Send("a", "a1");
        _source.Send("a", "a2");
        (await DeliveryAsync("a1")).ConfirmTo.Tell(new Status.Failure(new FormatException("busy")));
        (await LaterAsync("a1")).ConfirmTo.Tell(new Status.Failure(new FormatException("no address")));
        await UntilAsync(() => _deadLetters.Count == 1);
        Assert.Empty(_source.Finished);

        _storeFails = null;
        await LaterAsync("a2");
        Assert.Equal([0L], _source.Finished);
        var dead = _deadLetters.Last();
        Assert.Equal(("dead", "a", "a1"), (dead.Topic, dead.Key?.Text, Encoding.UTF8.GetString(dead.Value!)));
        Assert.Equal(
            ["orders", "0", "0", "workers", "2", "no address", "failed", "System.FormatException", "dead"],
            dead.Headers.Select(header => Encoding.UTF8.GetString(header.Value!)));
    }

    [Fact]
    public async Task By_default_a_record_is_never_dropped_even_if_it_is_rejected()
    {
        Start();
        _source.Send("a", "a1");
        for (var i = 0; i < 6; i++) (await LaterAsync("a1")).ConfirmTo.Tell(Rejected.Instance);
        var last = await LaterAsync("a1");
        Assert.Empty(_source.Finished);
        Confirm(last);
        await UntilAsync(() => _source.Finished.Count == 1);
    }

    [Fact]
    public async Task The_skip_policy_logs_the_record_after_its_last_attempt_and_continues()
    {
        Start(new() { FailurePolicy = FailurePolicy.Skip(maxAttempts: 2) });
        _source.Send("a", "a1");
        _source.Send("a", "a2");
        Fail(await DeliveryAsync("a1"));
        await EventFilter.Warning(contains: "attempt 2 failed; skipping")
            .ExpectOneAsync(MaxWait, async () => Fail(await LaterAsync("a1")));
        await DeliveryAsync("a2");
        Assert.Equal([0L], _source.Finished);
    }

    [Fact]
    public async Task A_rejected_record_has_no_further_attempts()
    {
        Start(new() { FailurePolicy = FailurePolicy.DeadLetter("dead") });
        _source.Send("a", "a1");
        (await DeliveryAsync("a1")).ConfirmTo.Tell(Rejected.Instance);
        await UntilAsync(() => _source.Finished.Count == 1);
        var info = DeadLetterInfo.Read([.. Assert.Single(_deadLetters).Headers]);
        Assert.Equal(DeadLetterReason.Rejected, info?.Reason);
        Assert.Null(info?.ExceptionType);
    }

    [Fact]
    public async Task The_stop_policy_lets_other_keys_finish_and_never_finishes_the_failed_record()
    {
        var workers = Start(new() { FailurePolicy = FailurePolicy.Stop() });
        await WatchAsync(workers);
        _source.Send("a", "a1");
        var a1 = await DeliveryAsync("a1");
        _source.Send("b", "b1");
        var b1 = await DeliveryAsync("b1");
        await EventFilter.Error(contains: "stopping the consumer").ExpectOneAsync(MaxWait, () =>
        {
            Fail(b1);
            return Task.CompletedTask;
        });
        Assert.False(_source.IsDisposed);
        Confirm(a1);
        await ExpectTerminatedAsync(workers, MaxWait);
        Assert.Single(_stopCauses);
        Assert.Equal([0L], _source.Finished);
        Assert.True(_source.IsDisposed);
    }

    [Theory]
    [InlineData(2, 1000)]
    [InlineData(1000, 1)]
    public async Task A_partition_that_is_paused_behind_a_failing_key_is_reported_until_the_key_succeeds(int maxWaiting, int maxAhead)
    {
        var workers = Start(new() { MaxWaitingRecords = maxWaiting, MaxOffsetsAhead = maxAhead });
        _source.Send("a", "a1");
        _source.Send("a", "a2");
        var a1 = await DeliveryAsync("a1");
        await LaterAsync(() => _source.IsPaused);
        Scheduler.Advance(TimeSpan.FromSeconds(1));
        await workers.Ask<ActorIdentity>(new Identify(null), MaxWait);
        Assert.False(_source.IsBlocked); // So far the key is only slow.

        await EventFilter.Warning(contains: "orders-0 is blocked in group 'workers' by a failing record at offset 0, key a")
            .ExpectOneAsync(MaxWait, () =>
            {
                Fail(a1);
                return LaterAsync(() => _source.IsBlocked);
            });
        Confirm(await LaterAsync("a1"));
        await LaterAsync(() => !_source.IsBlocked);
    }

    [Fact]
    public async Task Each_attempt_continues_the_trace_of_the_record()
    {
        const string Trace = "4bf92f3577b34da6a3ce929d0e0e4736";
        var ended = new ConcurrentQueue<Activity>();
        using var traces = new ActivityListener
        {
            ShouldListenTo = source => source.Name == ClientTelemetry.Name,
            // A listener is for the whole process, and each sampled record gets a header that other tests do not expect.
            Sample = (ref ActivityCreationOptions<ActivityContext> options) =>
                options.Parent.TraceId.ToHexString() == Trace ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = activity =>
            {
                if (activity.TraceId.ToHexString() == Trace) ended.Enqueue(activity);
            },
        };
        ActivitySource.AddActivityListener(traces);
        Start();
        _source.Send("a", "a1", new RecordHeader("traceparent", Encoding.ASCII.GetBytes($"00-{Trace}-00f067aa0ba902b7-01")));
        (await DeliveryAsync("a1")).ConfirmTo.Tell(new Status.Failure(new FormatException("busy")));
        Confirm(await LaterAsync("a1"));
        await UntilAsync(() => ended.Count == 2);
        Assert.Equal([ActivityStatusCode.Error, ActivityStatusCode.Unset], ended.Select(activity => activity.Status));
        Assert.All(ended, activity => Assert.Equal("00f067aa0ba902b7", activity.ParentSpanId.ToHexString()));
    }

    [Fact]
    public async Task A_second_confirmation_does_not_count_for_the_next_record()
    {
        Start();
        _source.Send("a", "a1");
        _source.Send("a", "a2");
        var a1 = await DeliveryAsync("a1");
        Confirm(a1);
        Confirm(a1);
        Confirm(await DeliveryAsync("a2"));
        await UntilAsync(() => _source.Finished.SequenceEqual([0L, 1L]));
    }

    [Fact]
    public async Task A_record_that_is_not_confirmed_in_time_is_tried_again()
    {
        var workers = Start(new() { ConfirmTimeout = TimeSpan.FromSeconds(10) });
        _source.Send("a", "a1");
        var late = await DeliveryAsync("a1");
        // The clock waits for the actor, and stops at the second attempt. Otherwise that could time out before the test gets it.
        await UntilAsync(async () =>
        {
            Scheduler.Advance(TimeSpan.FromSeconds(1));
            await workers.Ask<ActorIdentity>(new Identify(null), MaxWait);
            return _source.Attempts == 2;
        });
        var again = await DeliveryAsync("a1");
        Confirm(late);
        Assert.Empty(_source.Finished);
        Confirm(again);
        await UntilAsync(() => _source.Finished.Count == 1);
    }

    [Fact]
    public async Task Values_that_the_serializer_refuses_go_to_the_dead_letter_topic()
    {
        Start(
            new() { FailurePolicy = FailurePolicy.DeadLetter("dead", maxAttempts: 1) },
            new JsonSerializer<string>(System.Text.Json.JsonSerializerOptions.Web));
        _source.Send("a", "{");
        await UntilAsync(() => _deadLetters.Count == 1);
    }

    [Fact]
    public async Task Records_of_a_partition_that_goes_to_another_member_are_dropped_except_those_in_progress()
    {
        Start();
        _source.Send("a", "a1");
        _source.Send("a", "a2");
        var a1 = await DeliveryAsync("a1");
        _source.Revoke();
        await UntilAsync(() => _source.Dropped.SequenceEqual([1L]));
        Confirm(a1);
        await UntilAsync(() => _source.Finished.SequenceEqual([0L]));
    }

    [Fact]
    public async Task Before_a_partition_goes_to_another_member_gaps_between_its_processed_records_are_closed()
    {
        Start();
        _source.Send("a", "a1");
        _source.Send("a", "a2");
        var a1 = await DeliveryAsync("a1");
        _source.Send("b", "b1");
        Confirm(await DeliveryAsync("b1"));
        _source.Revoke();
        Confirm(a1);
        Confirm(await DeliveryAsync("a2"));
        await UntilAsync(() => _source.Finished.Order().SequenceEqual([0L, 1L, 2L]));
    }

    [Fact]
    public async Task A_partition_is_paused_while_too_many_of_its_records_wait()
    {
        Start(new() { MaxWaitingRecords = 2 });
        _source.Send("a", "a1");
        _source.Send("a", "a2");
        var a1 = await DeliveryAsync("a1");
        await UntilAsync(() => _source.IsPaused);
        Confirm(a1);
        await UntilAsync(() => !_source.IsPaused);
    }

    [Fact]
    public async Task A_partition_is_paused_while_its_first_unconfirmed_record_is_too_far_behind()
    {
        Start(new() { MaxOffsetsAhead = 2 });
        _source.Send("a", "a1");
        var a1 = await DeliveryAsync("a1");
        _source.Send("b", "b1");
        Confirm(await DeliveryAsync("b1"));
        _source.Send("c", "c1");
        Confirm(await DeliveryAsync("c1"));
        await LaterAsync(() => _source.IsPaused);
        Confirm(a1);
        await LaterAsync(() => !_source.IsPaused);
    }

    [Fact]
    public async Task A_graceful_stop_waits_for_the_records_in_progress()
    {
        var workers = Start();
        _source.Send("a", "a1");
        _source.Send("a", "a2");
        var a1 = await DeliveryAsync("a1");
        var stopping = workers.GracefulStop(MaxWait, new StopGracefully(TimeSpan.FromSeconds(5)));
        await ExpectNoMsgAsync(TimeSpan.FromMilliseconds(50));
        Assert.False(_source.IsDisposed);
        Confirm(a1);
        Assert.True(await stopping);
        Assert.Equal([0L], _source.Finished);
        Assert.True(_source.IsDisposed);
    }

    [Fact]
    public async Task A_graceful_stop_does_not_wait_for_ever()
    {
        var workers = Start();
        _source.Send("a", "a1");
        await DeliveryAsync("a1");
        workers.Tell(new StopGracefully(TimeSpan.FromSeconds(5)));
        await LaterAsync(() => _source.IsDisposed);
    }

    [Fact]
    public async Task A_worker_without_a_handler_for_its_deliveries_is_reported_and_fails_at_once()
    {
        Start(new() { DeliversRecords = true, FailurePolicy = FailurePolicy.DeadLetter("dead", maxAttempts: 1) });
        // The log line about the dead letter repeats this text after its own.
        var report = new Regex("^akka://.* no handler for ConsumerController.Delivery<Record<String>>");
        await EventFilter.Error(report).ExpectOneAsync(MaxWait, () =>
        {
            _source.Send("a", "a1");
            return UntilAsync(() => !_deadLetters.IsEmpty);
        });
    }

    [Fact]
    public async Task A_worker_that_does_not_confirm_is_reported_long_before_its_timeout()
    {
        Start();
        var warnings = CreateTestProbe();
        Sys.EventStream.Subscribe(warnings, typeof(Akka.Event.Warning));
        _source.Send("a", "a1");
        await DeliveryAsync("a1");
        await LaterAsync(() => warnings.HasMessages);
        Assert.Contains(
            "orders-0 at offset 0 is still unconfirmed after 30", $"{(await warnings.ExpectMsgAsync<Akka.Event.Warning>()).Message}");
    }

    private IActorRef Start(WorkerOptions? options = null, ISerializer<string>? serializer = null)
    {
        var test = TestActor;
        return Sys.ActorOf(Props.Create(() => new TopicWorkers<string>(
            report => _source.For(report), serializer ?? Serializers.Default<string>(), _ => Props.Create(() => new Worker(test)),
            options ?? new(), record => StoreAsync(record), cause => _stopCauses.Enqueue(cause))));
    }

    private Task<Stored> StoreAsync(Record<byte[]> record)
    {
        _deadLetters.Enqueue(record);
        return _storeFails is { } error ? Task.FromException<Stored>(error) : Task.FromResult(new Stored(record.Topic, 0, 0));
    }

    private async Task<ConsumerController.Delivery<string>> DeliveryAsync(string message)
    {
        var delivery = await ExpectMsgAsync<ConsumerController.Delivery<string>>(MaxWait);
        Assert.Equal(message, delivery.Message);
        return delivery;
    }

    private static void Confirm(ConsumerController.Delivery<string> delivery) =>
        delivery.ConfirmTo.Tell(ConsumerController.Confirmed.Instance);

    private static void Fail(ConsumerController.Delivery<string> delivery) =>
        delivery.ConfirmTo.Tell(new Status.Failure(new FormatException("no address")));

    private async Task<ConsumerController.Delivery<string>> LaterAsync(string message)
    {
        await LaterAsync(() => HasMessages);
        return await DeliveryAsync(message);
    }

    /// <summary>Time passes until the condition holds, as an actor may start its timer late.</summary>
    private Task LaterAsync(Func<bool> condition) => UntilAsync(() =>
    {
        if (condition()) return true;
        Scheduler.Advance(TimeSpan.FromSeconds(1));
        return false;
    });

    /// <summary>Passes its messages to the test, which answers for it. It throws what the test sends.</summary>
    private sealed class Worker : ReceiveActor
    {
        public Worker(IActorRef test)
        {
            Receive<ConsumerController.Delivery<string>>(delivery => test.Tell(delivery));
            Receive<Exception>(error => throw error);
        }
    }

    /// <summary>Partition 0 of a topic.</summary>
    private sealed class Source : IWorkSource
    {
        private readonly Channel<Record<byte[]>> _records = Channel.CreateUnbounded<Record<byte[]>>();
        private Action<PartitionChange>? _report;
        private long _next;

        public ConcurrentQueue<long> Finished { get; } = [];

        public ConcurrentQueue<long> Dropped { get; } = [];

        public int Attempts { get; private set; }

        public bool IsPaused { get; private set; }

        public bool IsBlocked { get; private set; }

        public bool IsDisposed { get; private set; }

        public Source For(Action<PartitionChange> report)
        {
            _report = report;
            return this;
        }

        public void Send(string key, string value, params RecordHeader[] headers) => Assert.True(_records.Writer.TryWrite(
            new("orders", key, Encoding.UTF8.GetBytes(value)) { Partition = 0, Offset = _next++, Headers = headers }));

        public void Revoke() => _report!(new(0, PartitionChangeKind.Revoking));

        public IAsyncEnumerable<Record<byte[]>> ReadAsync(CancellationToken cancellation) => _records.Reader.ReadAllAsync(cancellation);

        public bool Begin(Record<byte[]> record)
        {
            Attempts++;
            return true;
        }

        public Activity? Trace(Record<byte[]> record) => ConsumerTraces.Start(record, "group");

        public void Drop(Record<byte[]> record) => Dropped.Enqueue(record.Offset);

        public string Topic => "orders";

        public string Group => "workers";

        public void Finish(Record<byte[]> record, long startedAt, bool hasFailed) => Finished.Enqueue(record.Offset);

        public void Pause(int partition) => IsPaused = true;

        public void Resume(int partition) => IsPaused = false;

        public void SetBlocked(int partition, bool isBlocked) => IsBlocked = isBlocked;

        public ValueTask DisposeAsync()
        {
            IsDisposed = true;
            return ValueTask.CompletedTask;
        }
    }
}
