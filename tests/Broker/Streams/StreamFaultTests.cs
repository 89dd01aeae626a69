using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Streams;
using ActorBroker.Streams.Running;

namespace ActorBroker.Tests.Broker.Streams;

/// <summary>Topologies under backlogs, outages and limits, and with other features of the broker.</summary>
[Trait("Category", "Slow")]
public sealed class StreamFaultTests : StreamsKit
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    public StreamFaultTests()
    {
        BrokerConfigs["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "200";
        BrokerConfigs["log.cleaner.backoff.ms"] = "100";
    }

    private AdminClient Admin => Broker.Client.Admin;

    [Fact]
    public async Task A_slow_handler_gets_the_records_of_all_partitions_in_turn()
    {
        var handled = new int[2];
        (await CreateAsync<string>("views", 2))
            .Process<long, long>("slow", (_, record) => Slowly(() => handled[record.Partition!.Value]++));
        await SendAsync(Views(20_000));
        await using var instance = await StartAsync("state");
        await UntilAsync(() => handled.Min() >= 100 || handled.Max() >= 2000);
        Assert.InRange(handled.Min(), 100, int.MaxValue);
    }

    [Fact]
    public async Task A_key_that_is_larger_than_the_cache_does_not_need_a_commit_for_each_record()
    {
        (await CreateAsync<string>("views", 1)).Process<long, long>("slots", (key, record) => key.Set(1, slot: record.Offset));
        await SendAsync(Views(2000, keys: 1));
        await using var instance = await Topology.StartAsync(NewSystem(), OptionsIn("state") with { CacheBytes = 1000 });
        await UntilAsync(async () => (await Admin.ListGroupOffsetsAsync("shop-slots")).Values.Sum() == 2000);
        await using var client = new KafkaClient(Broker.Client.Options);
        // Each commit adds its progress and its marker to the changelog.
        var end = await CommittedReader.EndsAsync(client, [new("shop-slots-changelog", 0)], default);
        Assert.InRange(end.Values.Single().Value, 2000, 3000);
    }

    [SkippableFact]
    [Trait("Category", "Process")]
    public async Task With_a_full_disk_a_step_warns_and_counts_exactly_when_there_is_room_again()
    {
        var counts = (await CreateAsync<string>("views", 1)).Count("counts");
        using var disk = SmallDisk.TryMount(OptionsIn("disk").StateDirectory, megabytes: 4);
        Skip.If(disk is null, "Only root can mount a tmpfs");
        await using var instance = await StartAsync("disk");
        await SendAsync(Views(1000));
        await UntilAsync(async () => await instance.AskAsync(counts, "999") == 1);
        disk.Fill();
        await SendAsync(Views(5000));
        await LoggedAsync("No space left on device");
        disk.Empty();
        await UntilAsync(async () => await instance.AskAsync(counts, "4999") == 1);
        for (var key = 0; key < 5000; key++) Assert.Equal(key < 1000 ? 2 : 1, await instance.AskAsync(counts, $"{key}"));
    }

    [Fact]
    public async Task An_instance_stops_soon_although_no_broker_answers_its_commit()
    {
        TaskCompletionSource entered = new(TaskCreationOptions.RunContinuationsAsynchronously), proceeds = new();
        (await CreateAsync<string>("views", 1)).Process<long, long>("held", (key, _) =>
        {
            entered.TrySetResult();
            proceeds.Task.Wait(MaxWait);
            key.Emit(1);
        });
        var instance = await Topology.StartAsync(
            NewSystem(settings: "transaction.timeout.ms = 2000, default.api.timeout.ms = 600000"), OptionsIn("state"));
        await SendAsync(Views(1));
        await entered.Task.WaitAsync(MaxWait);
        await Broker.DisposeAsync();
        proceeds.SetResult();
        await instance.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(45));
        await instance.Completion;
    }

    [Fact]
    public async Task An_offset_of_a_deleted_input_skips_no_records_of_the_new_topic()
    {
        var counts = (await CreateAsync<string>("views", 1)).Count("counts");
        await CountAsync(counts, records: 3, expected: 3);
        await Admin.DeleteTopicAsync("views");
        await CreateAsync<string>("views", 1);
        // A transaction names its topics, so a commit that is being retried gives the old offset to the new topic.
        await UntilAsync(async () => (await Admin.ListGroupOffsetsAsync("shop-counts")).Count == 0);
        await SendAsync(Views(4, keys: 1));
        await Admin.AlterGroupOffsetsAsync("shop-counts", new Dictionary<TopicPartition, long> { [new("views", 0)] = 3 });
        Assert.Contains("'views' was deleted", (await Assert.ThrowsAsync<TopologyException>(() => StartAsync("state"))).Message);
        await CountAsync(counts, records: 1, expected: 8, failsOnDataLoss: false);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_input_that_is_created_again_stops_a_running_step_or_is_read_from_its_start(bool failsOnDataLoss)
    {
        var counts = (await CreateAsync<string>("views", 1)).Count("counts");
        await using var instance = await Topology.StartAsync(NewSystem(), OptionsIn("state") with { FailOnDataLoss = failsOnDataLoss });
        await SendAsync(Views(3, keys: 1));
        await UntilAsync(async () => await instance.AskAsync(counts, "0") == 3);
        await Admin.DeleteTopicAsync("views");
        await LoggedAsync("'views' was deleted; step");
        await CreateAsync<string>("views", 1);
        await SendAsync(Views(5, keys: 1));
        if (failsOnDataLoss) await Assert.ThrowsAsync<TopologyException>(() => instance.Completion.WaitAsync(MaxWait));
        else await UntilAsync(async () => await instance.AskAsync(counts, "0") == 8);
    }

    [Fact]
    public async Task The_topics_of_a_step_accept_the_records_that_max_request_size_allows()
    {
        var large = new string('x', 2_000_000);
        var states = (await CreateAsync<string>("views", 1)).Aggregate("large", () => "", (_, _) => large);
        await SendAsync(Views(1));
        await using var instance = await Topology.StartAsync(NewSystem(settings: "max.request.size = 3000000"), OptionsIn("state"));
        await UntilAsync(async () => await instance.AskAsync(states, "0") == large || Restarts > 0);
        Assert.Equal(0, Restarts);
    }

    [Theory]
    [InlineData("delivery.delay.ms", "1000")]
    [InlineData("max.message.bytes", "64")]
    [InlineData("message.timestamp.before.max.ms", "1000")]
    public async Task An_output_that_refuses_the_results_stops_the_instance_and_loses_nothing(string config, string value)
    {
        var counts = (await CreateAsync<string>("views", 1)).Count("counts");
        await Admin.CreateTopicAsync("counts", new() { Configs = { [config] = value } });
        await SendAsync(Views(1).Select(view => view with { Timestamp = DateTimeOffset.UtcNow.AddHours(-1) }));
        await using (var instance = await StartAsync("state"))
        {
            await UntilAsync(() => instance.Completion.IsCompleted || Restarts > 2);
            Assert.Contains("counts-0", Assert.IsType<TopologyException>(instance.Completion.Exception?.InnerException).Message);
        }
        await Admin.DeleteTopicAsync("counts");
        await CountAsync(counts, records: 1, expected: 2);
    }

    [Fact]
    public async Task A_repartition_reads_the_new_partitions_of_its_input()
    {
        var counts = (await CreateAsync<string>("views", 1)).Repartition("all", _ => "all").Count("counts");
        await using var instance = await StartAsync("state");
        await SendAsync(Views(10));
        await UntilAsync(async () => await instance.AskAsync(counts, "all") == 10);
        await Admin.CreatePartitionsAsync("views", 3);
        await SendAsync(Views(9).Select((view, i) => view with { Partition = i % 3 }));
        await UntilAsync(async () => await instance.AskAsync(counts, "all") == 19);
    }

    [Fact]
    public async Task A_step_skips_aborted_records_and_waits_for_open_transactions()
    {
        var counts = (await CreateAsync<string>("views", 1)).Count("counts");
        await using var instance = await StartAsync("state");
        await using var producer = Broker.Client.CreateTransactionalProducer("views");
        foreach (var commits in (bool[])[false, true, false])
        {
            await using var transaction = await producer.BeginAsync();
            await (await transaction.SendAsync(new("views", "0"u8.ToArray(), "/"u8.ToArray()))).StoredAsync();
            await SendAsync(Views(1));
            if (commits) await transaction.CommitAsync();
        }
        // The offset passes the last marker too, so the group has no lag.
        await UntilAsync(async () => (await Admin.ListGroupOffsetsAsync("shop-counts")).Values.Sum() == 9);
        Assert.Equal(4, await instance.AskAsync(counts, "0"));
    }

    [Theory]
    [InlineData("classic")]
    [InlineData("consumer")]
    public async Task Static_members_share_a_state_directory_and_answer_for_each_other_after_a_restart(string protocol)
    {
        var counts = (await CreateAsync<string>("views", 2)).Count("counts");
        await using var first = await StartStaticAsync("first");
        Assert.Equal(0, await first.AskAsync(counts, "0")); // The query waits until the group exists.
        for (var round = 1; round <= 2; round++)
        {
            await using var second = await StartStaticAsync("second");
            await UntilAsync(async () =>
                (await Admin.DescribeGroupAsync("shop-counts")).Members is [{ Partitions.Count: 1 }, { Partitions.Count: 1 }]);
            await SendAsync(Views(10));
            for (var key = 0; key < 10; key++) await UntilAsync(async () => await first.AskAsync(counts, $"{key}") == round);
        }

        Task<RunningTopology> StartStaticAsync(string id) => Topology.StartAsync(
            NewSystem("remote", $"group.instance.id = {id}, group.protocol = {protocol}"),
            OptionsIn("shared") with { QueryTimeout = TimeSpan.FromSeconds(40) });
    }

    [Fact]
    public async Task A_store_that_has_missed_a_compacted_tombstone_does_not_keep_its_key()
    {
        var sums = (await CreateAsync<string>("views", 1)).Aggregate("sums", () => "", (sum, view) => view == "end" ? null : sum + view);
        await Admin.CreateTopicAsync("shop-sums-changelog", new()
        {
            Partitions = 1,
            Configs =
            {
                ["cleanup.policy"] = "compact", ["segment.ms"] = "50", ["delete.retention.ms"] = "1", ["min.cleanable.dirty.ratio"] = "0",
            },
        });
        await using (var instance = await StartAsync("old"))
        {
            await SendAsync(Views(1));
            await UntilAsync(async () => await instance.AskAsync(sums, "0") == "/");
        }
        await using (var instance = await StartAsync("new"))
        {
            await SendAsync([new Record<string>("views", "0", "end")]);
            await UntilAsync(async () => await instance.AskAsync(sums, "0") == "");
            await UntilAsync(async () =>
            {
                await SendAsync([new Record<string>("views", "other", "end")]);
                var first = await Broker.CreateProbe<byte[]>("shop-sums-changelog").ExpectRecordAsync(MaxWait);
                return first.Key!.Bytes.Span[0] != '0' && first.Offset > 4;
            });
        }
        await using var returned = await StartAsync("old");
        Assert.Equal("", await returned.AskAsync(sums, "0"));
    }

    internal static IEnumerable<Record<string>> Views(int count, int keys = int.MaxValue) =>
        Enumerable.Range(0, count).Select(i => new Record<string>("views", $"{i % keys}", "/"));

    /// <summary>Blocks for five milliseconds, as a handler that calls a database does.</summary>
    internal static void Slowly(Action work)
    {
        Task.Delay(5).Wait();
        work();
    }

    /// <summary>Sends records of one key, and runs an instance until it has processed the whole topic.</summary>
    private async Task CountAsync(StatefulStream<long, long> counts, int records, long expected, bool failsOnDataLoss = true)
    {
        await SendAsync(Views(records - 1, keys: 1));
        var last = await Broker.Client.CreateProducer<string>().SendAsync(new("views", "0", "/"));
        await using var instance = await Topology.StartAsync(NewSystem(), OptionsIn("state") with { FailOnDataLoss = failsOnDataLoss });
        await UntilAsync(async () => (await Admin.ListGroupOffsetsAsync("shop-counts")).Values.Sum() == last.Offset + 1);
        Assert.Equal(expected, await instance.AskAsync(counts, "0"));
    }
}
