using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Streams;

namespace ActorBroker.Tests.Broker.Streams;

/// <summary>Instances of topologies with a real broker and real stores.</summary>
[Trait("Category", "Slow")]
public sealed class TopologyTests : StreamsKit
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2), Second = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task State_moves_with_its_partition_and_any_instance_answers_for_any_key()
    {
        var counts = (await CreateAsync<string>("views", 4)).Count("counts");
        var keys = Enumerable.Range(0, 20).Select(key => $"user-{key}").ToList();
        var first = await Topology.StartAsync(NewSystem("remote"), OptionsIn("first"));
        await CountAsync(first, 1);
        var second = await Topology.StartAsync(NewSystem("remote"), OptionsIn("second"));
        await UntilAsync(async () =>
            (await Broker.Client.Admin.DescribeGroupAsync("shop-counts")).Members is [{ Partitions.Count: 2 }, { Partitions.Count: 2 }]);
        await CountAsync(second, 2);
        await CountAsync(first, 3);
        await first.DisposeAsync();
        await CountAsync(second, 4);
        await Assert.ThrowsAsync<InvalidOperationException>(() => first.AskAsync(counts, keys[0]));

        var probe = Broker.CreateProbe<long>("counts");
        var seen = new Dictionary<RecordKey, long>();
        for (var i = 0; i < 4 * keys.Count; i++)
        {
            var result = await probe.ExpectRecordAsync(MaxWait);
            Assert.Equal(seen[result.Key!] = seen.GetValueOrDefault(result.Key!) + 1, result.Value);
        }
        await probe.ExpectNoRecordAsync();

        async Task CountAsync(RunningTopology instance, long expected)
        {
            await SendAsync(keys.Select(key => new Record<string>("views", key, "/")));
            foreach (var key in keys) await UntilAsync(async () => await instance.AskAsync(counts, key) == expected);
        }
    }

    [Fact]
    public async Task A_restart_reads_only_what_its_store_lacks()
    {
        var counts = (await CreateAsync<string>("views", 1)).Count("counts");
        await CountOnceAsync(counts, "first", keys: 500, expected: 1);
        await CountOnceAsync(counts, "second", keys: 1, expected: 2);
        Log.Clear();
        await using var restarted = await StartAsync("first");
        Assert.Equal((2, 1), (await restarted.AskAsync(counts, "0"), await restarted.AskAsync(counts, "499")));
        await LoggedAsync("Restored shop-counts-changelog-0");
        Assert.Contains(Log, line => Regex.IsMatch(line, @"from offset [1-9]\d\d+: \d records"));
    }

    [Theory]
    [InlineData("*.sst", true)]
    [InlineData("*.sst", false)]
    [InlineData("MANIFEST*", true)]
    [InlineData("CURRENT", false)]
    public async Task A_damaged_store_is_restored_from_the_changelog(string files, bool staysInPlace)
    {
        var counts = (await CreateAsync<string>("views", 1)).Count("counts");
        await CountOnceAsync(counts, "state", keys: 3000, expected: 1);
        // Opening the store moves its writes to a table file. The process caches only the blocks that it reads.
        await using (var opened = await StartAsync("state")) Assert.Equal(1, await opened.AskAsync(counts, "0"));
        foreach (var file in Directory.GetFiles(OptionsIn("state").StateDirectory, files, SearchOption.AllDirectories))
            if (staysInPlace)
            {
                var bytes = await File.ReadAllBytesAsync(file);
                bytes[bytes.Length / 2] ^= 0xFF;
                await File.WriteAllBytesAsync(file, bytes);
            }
            else File.Delete(file);
        await CountOnceAsync(counts, "state", keys: 3000, expected: 2);
        await LoggedAsync("is corrupt");
    }

    [Fact]
    public async Task State_that_is_larger_than_the_cache_stays_exact()
    {
        var counts = (await CreateAsync<string>("views", 2)).Count("counts");
        await SendAsync(Enumerable.Range(0, 3000).Select(n => new Record<string>("views", $"{n % 1000}", "/")));
        await using var instance = await Topology.StartAsync(NewSystem(), OptionsIn("state") with { CacheBytes = 50_000 });
        await ProcessedAsync("shop-counts", 3000);
        for (var key = 0; key < 1000; key++) Assert.Equal(3, await instance.AskAsync(counts, $"{key}"));
    }

    [Fact]
    public async Task A_step_whose_offsets_have_expired_counts_no_record_twice()
    {
        var counts = (await CreateAsync<string>("views", 1)).Count("counts");
        await CountOnceAsync(counts, "first", keys: 10, expected: 1);
        await Broker.Client.Admin.DeleteGroupAsync("shop-counts");
        await CountOnceAsync(counts, "second", keys: 10, expected: 2);
    }

    [Fact]
    public async Task A_backlog_that_is_repartitioned_has_no_late_records()
    {
        var views = await CreateAsync<string>("views", 3);
        var counts = views.Repartition("pages", page => page, partitions: 1)
            .Tumbling(100 * Second, TimeSpan.Zero).Count("counts", finalOnly: true);
        await SendAsync(Enumerable.Range(0, 3 * 3001).Select(n =>
            new Record<string>("views", null, "/") { Partition = n % 3, Timestamp = DateTimeOffset.UnixEpoch + (n / 3 * Second) }));
        await using var instance = await Topology.StartAsync(NewSystem(), OptionsIn("state") with { IdleTimeout = MaxWait });
        var probe = Broker.CreateProbe<Windowed<long>>(counts.Topic);
        for (var window = 0; window < 30; window++) Assert.Equal(300, (await probe.ExpectRecordAsync(MaxWait)).Value!.Value);
        await Broker.CreateProbe<string>(Topology.LateTopic).ExpectNoRecordAsync();
    }

    [Fact]
    public async Task A_join_reads_its_table_before_the_newer_records_of_its_stream()
    {
        var orders = await CreateAsync<int>("orders", 2);
        var users = await CreateAsync<string>("users", 2);
        var joined = orders.LeftJoinTable("joined", users, (order, user) => user is not null);
        var keys = Enumerable.Range(0, 5000).ToList();
        var start = DateTimeOffset.UtcNow - MaxWait;
        await SendAsync(keys.Select(key => new Record<int>("orders", $"{4999 - key}", key) { Timestamp = start }));
        await SendAsync(keys.Select(key => new Record<string>("users", $"{key}", $"name {key}") { Timestamp = start }));
        await using var instance = await StartAsync("state");
        var probe = Broker.CreateProbe<bool>(joined.Topic);
        foreach (var _ in keys) await probe.ExpectRecordAsync(true, MaxWait);
        Assert.Equal("name 7", await instance.AskAsync(joined, "7"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_windows_of_an_idle_partition_follow_the_clock_or_cause_a_warning(bool advances)
    {
        var views = await CreateAsync<string>("views", 1);
        var counts = views.Tumbling(60 * Second, TimeSpan.Zero).Count("counts", finalOnly: true);
        await using var instance = await Topology.StartAsync(
            NewSystem(), OptionsIn("state") with { Time = Broker.Clock, AdvancesWhenIdle = advances });
        await Broker.CreateProbe<string>("views").SendAsync("ada", "/");
        await ProcessedAsync("shop-counts", 1);
        Broker.Clock.Advance(120 * Second);
        if (advances) Assert.Equal(1, (await Broker.CreateProbe<Windowed<long>>(counts.Topic).ExpectRecordAsync(MaxWait)).Value!.Value);
        else await LoggedAsync("AdvancesWhenIdle");
    }

    [Fact]
    public async Task A_record_that_cannot_be_read_blocks_its_partition_until_a_policy_makes_it_a_dead_letter()
    {
        var counts = (await CreateAsync<int>("amounts", 2)).Count("counts");
        await SendAsync<string>([new("amounts", "ada", "one"), new("amounts", "ada", "1")]);
        var backoff = TimeSpan.FromMilliseconds(10);
        var retrying = OptionsIn("state") with { FailurePolicy = FailurePolicy.Retry with { Backoff = backoff } };
        await using (var blocked = await Topology.StartAsync(NewSystem(), retrying))
        {
            await LoggedAsync("is blocked at offset 0 of amounts-");
            Assert.Equal(0, await blocked.AskAsync(counts, "ada"));
        }
        var policy = FailurePolicy.DeadLetter(Topology.DeadLetterTopic) with { Backoff = backoff };
        await using var instance = await Topology.StartAsync(NewSystem(), retrying with { FailurePolicy = policy });
        await Broker.CreateProbe<string>(Topology.DeadLetterTopic).ExpectRecordAsync("one", MaxWait);
        await LoggedAsync("1 dead letter(s)");
        await UntilAsync(async () => await instance.AskAsync(counts, "ada") == 1);
    }

    [Fact]
    public async Task A_join_counts_the_records_that_it_drops_in_a_metric()
    {
        var dropped = 0L;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "kafka.streams.unmatched-records") listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) =>
        {
            if (tags is [{ Value: "shop-known" }]) Interlocked.Add(ref dropped, value);
        });
        listener.Start();
        var users = await CreateAsync<string>("users", 1);
        (await CreateAsync<int>("orders", 1)).JoinTable("known", users, (_, user) => user, waitForTable: true);
        await SendAsync([new Record<string>("users", "ada", "Ada")]);
        await SendAsync<int>([new("orders", "bob", 1), new("orders", "eve", 2), new("orders", "ada", 3)]);

        await using (await StartAsync("state"))
            Assert.Equal("Ada", (await Broker.CreateProbe<string>("known").ExpectRecordAsync(TimeSpan.FromMinutes(2))).Value);

        Assert.Equal(2, Interlocked.Read(ref dropped));
    }

    [Fact]
    public async Task Topics_that_do_not_fit_stop_the_start_with_the_remedy()
    {
        var orders = await CreateAsync<int>("orders", 2);
        orders.JoinTable("joined", Topology.Stream<string>("users"), (order, user) => user);
        await RefusedAsync("'users' does not exist");
        await CreateAsync<string>("users", 1);
        await RefusedAsync("'orders' has 2 and 'users' has 1");
        await Broker.Client.Admin.CreatePartitionsAsync("users", 2);
        await CreateAsync<string>("shop-joined-changelog", 2);
        await RefusedAsync("cleanup.policy=compact");

        async Task RefusedAsync(string reason) => Assert.Contains(
            reason, (await Assert.ThrowsAsync<TopologyException>(() => StartAsync("state"))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task New_partitions_of_an_input_stop_a_step_with_state()
    {
        var counts = (await CreateAsync<string>("views", 1)).Count("counts");
        await using var instance = await StartAsync("state");
        Assert.Equal(0, await instance.AskAsync(counts, "ada"));
        await Broker.Client.Admin.CreatePartitionsAsync("views", 2);
        var error = await Assert.ThrowsAsync<TopologyException>(() => instance.Completion.WaitAsync(MaxWait));
        Assert.Contains("divided into 1", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_transaction_that_fails_is_repeated_from_the_last_commit()
    {
        var counts = (await CreateAsync<string>("views", 1)).Count("counts");
        Broker.FailNextProduce("counts", ErrorCode.PolicyViolation, count: 2);
        await CountOnceAsync(counts, "state", keys: 10, expected: 1);
        await LoggedAsync("will resume from its last commit");
    }

    /// <summary>Sends a record for each key, and runs an instance until it has counted them.</summary>
    private async Task CountOnceAsync(StatefulStream<long, long> counts, string folder, int keys, long expected)
    {
        await SendAsync(Enumerable.Range(0, keys).Select(key => new Record<string>("views", $"{key}", "/")));
        await using var instance = await StartAsync(folder);
        await UntilAsync(async () => await instance.AskAsync(counts, $"{keys - 1}") >= expected);
        for (var key = 0; key < keys; key++) Assert.Equal(expected, await instance.AskAsync(counts, $"{key}"));
    }

    private Task ProcessedAsync(string group, long records) =>
        UntilAsync(async () => (await Broker.Client.Admin.ListGroupOffsetsAsync(group)).Values.Sum() == records);
}
