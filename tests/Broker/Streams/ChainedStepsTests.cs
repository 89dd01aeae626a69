using ActorBroker.Client;
using ActorBroker.Streams;
using Microsoft.Extensions.Time.Testing;
using static ActorBroker.Tests.Broker.Streams.StreamFaultTests;

namespace ActorBroker.Tests.Broker.Streams;

/// <summary>Steps that read the results of other steps, which run at their own speed.</summary>
[Trait("Category", "Slow")]
public sealed class ChainedStepsTests : StreamsKit
{
    private const int Keys = 200;

    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2), Second = TimeSpan.FromSeconds(1);
    private static readonly DateTimeOffset Start = DateTimeOffset.UtcNow.AddHours(-1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_join_finds_each_row_that_earlier_steps_have_yet_to_write(bool hasTwoSteps)
    {
        var users = (await CreateAsync<string>("users", 3)).Repartition("by-id", id => Slow(id), partitions: 2);
        var table = hasTwoSteps ? users.Aggregate("rows", () => "", (_, id) => id) : users;
        (await CreateAsync<string>("orders", 2)).LeftJoinTable("joined", table, (_, user) => user ?? "no row");
        await SendAsync(Backlog("users").Select((user, i) => user with { Key = null, Partition = i % 3 }));
        await SendAsync(Backlog("orders"));
        await using var instance = await StartAsync("state");
        var probe = Broker.CreateProbe<string>("joined");
        for (var i = 0; i < Keys + 10; i++)
        {
            if (i >= Keys)
                foreach (var topic in (string[])["users", "orders"]) await SendAsync([new Record<string>(topic, $"{i}", $"{i}")]);
            var result = await probe.ExpectRecordAsync(MaxWait);
            Assert.Equal($"{result.Key}", result.Value);
        }
    }

    [Fact]
    public async Task A_join_of_streams_waits_for_the_backlog_of_an_earlier_step()
    {
        var payments = (await CreateAsync<string>("payments", 1)).Aggregate("checked", () => "", (_, id) => Slow(id));
        (await CreateAsync<string>("orders", 1)).LeftJoin("paid", payments, Second, TimeSpan.Zero, (_, payment) => payment ?? "unpaid");
        await SendAsync([.. Backlog("payments"), .. Backlog("orders")]);
        await using var instance = await StartAsync("state");
        var probe = Broker.CreateProbe<string>("paid");
        for (var i = 0; i < Keys; i++) Assert.Equal($"{i}", (await probe.ExpectRecordAsync(MaxWait)).Value);
    }

    [Fact]
    public async Task A_join_of_two_earlier_steps_has_all_pairs_although_a_repartition_has_mixed_one_side()
    {
        var payments = (await CreateAsync<string>("payments", 3)).Repartition("by-id", id => Slow(id), partitions: 1)
            .Aggregate("checked", () => "", (_, id) => id);
        (await CreateAsync<string>("orders", 1)).Aggregate("priced", () => "", (_, id) => id)
            .LeftJoin("paid", payments, Second, TimeSpan.Zero, (_, payment) => payment ?? "unpaid");
        await SendAsync([.. Backlog("payments"), .. Backlog("orders")]);
        await using var instance = await StartAsync("state");
        var probe = Broker.CreateProbe<string>("paid");
        for (var i = 0; i < Keys; i++) Assert.NotEqual("unpaid", (await probe.ExpectRecordAsync(MaxWait)).Value);
    }

    [Fact]
    public async Task A_source_partition_is_not_idle_while_its_records_wait_behind_those_of_another()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        var all = (await CreateAsync<string>("views", 2)).Repartition("all", _ => "all", partitions: 1);
        await using (await StartAsync("state"))
            for (var partition = 0; partition < 2; partition++)
            {
                await SendAsync(Backlog("views").Select(view => view with { Partition = partition }));
                await UntilAsync(async () =>
                    (await Broker.Client.Admin.ListGroupOffsetsAsync("shop-all")).GetValueOrDefault(new("views", partition)) == Keys);
            }
        // By this clock each record takes a second, so the records of the first partition outlast the idle timeout.
        all.Process<long, bool>("in-time", (key, record) =>
        {
            Slowly(() => time.Advance(Second));
            key.Emit(record.Timestamp >= key.Time);
        });
        await using var instance = await Topology.StartAsync(NewSystem(), OptionsIn("state") with { Time = time });
        var probe = Broker.CreateProbe<bool>("in-time");
        for (var i = 0; i < 2 * Keys; i++) Assert.True((await probe.ExpectRecordAsync(MaxWait)).Value, $"Record {i} is late.");
    }

    [Fact]
    public async Task Windows_that_are_added_later_do_not_take_the_results_of_a_slower_source_for_late()
    {
        var counts = (await CreateAsync<string>("views", 2)).Repartition("all", _ => "all", partitions: 1).Count("counts");
        await using (var first = await Topology.StartAsync(NewSystem(), OptionsIn("state") with { IdleTimeout = MaxWait }))
            for (var partition = 0; partition < 2; partition++)
            {
                await SendAsync(Backlog("views").Select(view => view with { Partition = partition }));
                await UntilAsync(async () => await first.AskAsync(counts, "all") == (partition + 1) * Keys);
            }
        counts.Tumbling(Second, TimeSpan.Zero).Count("windows");
        await using var second = await StartAsync("state");
        await UntilAsync(async () => await Broker.Client.Admin.DescribeStreamsApplicationAsync("shop") is [.., { Lag: 0 }]);
        await Broker.CreateProbe<string>(Topology.LateTopic).ExpectNoRecordAsync();
    }

    [Fact]
    public async Task Event_time_waits_for_a_source_partition_that_was_added_while_the_steps_ran()
    {
        var all = (await CreateAsync<string>("views", 1)).Repartition("all", _ => "all");
        all.Process<long, DateTimeOffset>("times", (key, _) => key.Emit(key.Time));
        await using var instance = await Topology.StartAsync(NewSystem(), OptionsIn("state") with { IdleTimeout = MaxWait });
        var probe = Broker.CreateProbe<DateTimeOffset>("times");
        await SendAtAsync(partition: 0, Start);
        await Broker.Client.Admin.CreatePartitionsAsync("views", 2);
        await SendAtAsync(partition: 1, Start + Second);
        Assert.InRange(await SendAtAsync(partition: 0, Start + (100 * Second)), Start, Start + Second);

        async Task<DateTimeOffset> SendAtAsync(int partition, DateTimeOffset time)
        {
            await SendAsync([new Record<string>("views", null, "/") { Partition = partition, Timestamp = time }]);
            return (await probe.ExpectRecordAsync(MaxWait)).Value;
        }
    }

    [Fact]
    public async Task A_join_names_the_step_that_an_open_transaction_holds_up()
    {
        var users = (await CreateAsync<string>("users", 1)).Repartition("by-id", id => id);
        (await CreateAsync<string>("orders", 1)).LeftJoinTable("joined", users, (_, user) => user ?? "no row");
        await using var producer = Broker.Client.CreateTransactionalProducer("users");
        await using var transaction = await producer.BeginAsync();
        await (await transaction.SendAsync(new("users", "1"u8.ToArray(), "1"u8.ToArray()))).StoredAsync();
        await SendAsync([new Record<string>("orders", "1", "1")]);
        await using var instance = await Topology.StartAsync(NewSystem(), OptionsIn("state") with { IdleTimeout = Second / 10 });
        await LoggedAsync("'shop-joined' is waiting for step 'shop-by-id' to reach offset 1 of users-0");
        await transaction.AbortAsync();
        Assert.Equal("no row", (await Broker.CreateProbe<string>("joined").ExpectRecordAsync(MaxWait)).Value);
    }

    [Fact]
    public async Task A_join_does_not_wait_for_a_delayed_row()
    {
        await Broker.Client.Admin.CreateTopicAsync("users", new() { Partitions = 1, Configs = { ["delivery.delay.ms"] = "3600000" } });
        var users = Topology.Stream<string>("users").Repartition("by-id", id => id);
        (await CreateAsync<string>("orders", 1)).LeftJoinTable("joined", users, (_, user) => user ?? "no row");
        await SendAsync([new Record<string>("users", "1", "1"), new Record<string>("orders", "1", "1")]);
        await using var instance = await StartAsync("state");
        Assert.Equal("no row", (await Broker.CreateProbe<string>("joined").ExpectRecordAsync(MaxWait)).Value);
    }

    [Theory]
    [InlineData("log.message.timestamp.type", "LogAppendTime")]
    [InlineData("log.message.timestamp.before.max.ms", "600000")]
    public async Task Event_time_reaches_the_next_step_whatever_the_defaults_of_the_broker(string config, string value)
    {
        await Broker.DisposeAsync();
        BrokerConfigs[config] = value;
        await InitializeAsync();
        await CreateAsync<string>("views", 1);
        Topology.Stream<string>("views", timestamp: _ => Start).Repartition("all", _ => "all").Tumbling(Second, Second).Count("windows");
        await SendAsync(Views(1));
        await using var instance = await StartAsync("state");
        var window = Broker.CreateProbe<Windowed<long>>("windows").ExpectRecordAsync(MaxWait);
        await await Task.WhenAny(window, instance.Completion);
        Assert.InRange((await window).Value!.Start, Start - Second, Start);
    }

    [Fact]
    public async Task A_topic_between_steps_that_would_mix_their_partitions_is_refused()
    {
        (await CreateAsync<string>("views", 4)).Count("counts").Tumbling(Second, Second).Count("windows");
        await CreateAsync<long>("counts", 1);
        Assert.Contains("'counts' has 1", (await Assert.ThrowsAsync<TopologyException>(() => StartAsync("state"))).Message);
    }

    [Fact]
    public async Task A_topic_that_would_replace_event_time_is_refused_only_if_a_step_reads_it()
    {
        var counts = (await CreateAsync<string>("views", 1)).Count("counts");
        await Broker.Client.Admin.CreateTopicAsync(
            "counts", new() { Partitions = 1, Configs = { ["message.timestamp.type"] = "LogAppendTime" } });
        await (await StartAsync("state")).DisposeAsync();
        counts.Tumbling(Second, Second).Count("windows");
        var error = await Assert.ThrowsAsync<TopologyException>(() => StartAsync("state"));
        Assert.Contains("counts' requires message.timestamp.type=CreateTime", error.Message);
    }

    private static IEnumerable<Record<string>> Backlog(string topic) =>
        Enumerable.Range(0, Keys).Select(i => new Record<string>(topic, $"{i}", $"{i}") { Timestamp = Start + (i * Second) });

    private static string Slow(string id)
    {
        Slowly(() => { });
        return id;
    }
}
