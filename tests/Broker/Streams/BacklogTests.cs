using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Streams;
using static ActorBroker.Tests.Broker.Streams.StreamFaultTests;

namespace ActorBroker.Tests.Broker.Streams;

/// <summary>These tests run alone. Beside other brokers one commit can take longer than their short timeouts.</summary>
[CollectionDefinition(nameof(BacklogTests), DisableParallelization = true)]
public sealed class BacklogCollection;

/// <summary>Topologies whose backlogs outlast a timeout. Each test takes many seconds, so they belong to the second level.</summary>
[Collection(nameof(BacklogTests))]
[Trait("Category", "Process")]
public sealed class BacklogTests : StreamsKit
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    public BacklogTests() => BrokerConfigs["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "200";

    [Fact]
    public async Task A_step_stays_in_its_group_during_a_backlog_that_outlasts_max_poll_interval()
    {
        var handled = 0;
        (await CreateAsync<string>("views", 1)).Process<long, long>("slow", (_, _) => Slowly(() => handled++));
        await SendAsync(Views(5000));
        await using var instance = await Topology.StartAsync(NewSystem(settings: "max.poll.interval.ms = 5000"), OptionsIn("state"));
        await UntilAsync(() => Volatile.Read(ref handled) >= 1500);
        Assert.DoesNotContain(Log, line => line.Contains("max.poll.interval.ms", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_backlog_is_committed_in_parts_that_a_quota_allows_within_the_transaction_timeout()
    {
        var result = new string('x', 20_000);
        var counts = (await CreateAsync<string>("views", 1)).Process<long, string>("large", (key, _) =>
        {
            key.Set(key.Get() + 1);
            key.Emit(result);
        });
        await SendAsync(Views(1000, keys: 1));
        await using var client = new KafkaClient(Broker.Client.Options);
        await new QuotaAdmin(client).AlterAsync([new("client-id", "shop")], [new("producer_byte_rate", 200_000, Remove: false)], default);
        await using var instance = await Topology.StartAsync(
            NewSystem(settings: "client.id = shop, transaction.timeout.ms = 5000"),
            OptionsIn("state") with { CommitInterval = TimeSpan.FromSeconds(1) });
        await UntilAsync(async () => await instance.AskAsync(counts, "0") >= 150 || Restarts >= 3);
        Assert.InRange(Restarts, 0, 2);
        Assert.InRange(await instance.AskAsync(counts, "0"), 150, 300); // Without the quota the step would have finished.
    }

    [Fact]
    public async Task A_backlog_has_no_late_records_in_windows_that_follow_a_repartition_and_another_step()
    {
        var copies = (await CreateAsync<string>("views", 2)).Repartition("all", _ => "all", partitions: 1)
            .Process<long, string>("copies", (key, record) => key.Emit(record.Value));
        copies.Tumbling(TimeSpan.FromSeconds(1), grace: TimeSpan.Zero).Count("windows", finalOnly: true);
        var start = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeSeconds());
        await SendAsync(Enumerable.Range(0, 1000).Select(i => new Record<string>("views", null, "/")
        {
            Partition = i % 2,
            Timestamp = start.AddMilliseconds(10 * i),
        }));
        await using var instance = await Topology.StartAsync(
            NewSystem(), OptionsIn("state") with { IdleTimeout = TimeSpan.FromSeconds(10) });
        var probe = Broker.CreateProbe<Windowed<long>>("windows");
        for (var second = 0; second < 9; second++) Assert.Equal(100, (await probe.ExpectRecordAsync(MaxWait)).Value!.Value);
    }
}
