using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Admin.Applications;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Streams;
using Akka.Actor;

namespace ActorBroker.Tests.Broker.Streams;

/// <summary>Changed topologies, resets and lost input, with a real broker.</summary>
[Trait("Category", "Slow")]
public sealed class RedeploymentTests : StreamsKit
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    private ActorSystem? _system;

    public RedeploymentTests() => BrokerConfigs["log.cleaner.backoff.ms"] = "100";

    private AdminClient Admin => Broker.Client.Admin;

    private StreamsOptions Options => OptionsIn("state") with { PurgeInterval = TimeSpan.FromMilliseconds(50) };

    [Fact]
    public async Task A_new_step_after_a_purged_repartition_is_rejected_until_a_reset_rebuilds_both()
    {
        await CreateOrdersAsync(partitions: 2, orders: 100);
        var before = Orders().Repartition("by-city", _ => "Oslo").Count("counts");
        await using (var running = await StartAsync(before))
        {
            await UntilAsync(async () => await running.AskAsync(before, "Oslo") == 100);
            await UntilAsync(async () => (await ExtentAsync("shop-by-city-repartition")).Starts.Sum() > 0);
            var error = await Assert.ThrowsAsync<InvalidOperationException>(() => Admin.ResetStreamsApplicationAsync("shop"));
            Assert.Contains("is running", error.Message);
        }
        var after = Orders().Repartition("by-city", _ => "Oslo").Count("renamed");
        Assert.Contains("streams reset shop --step by-city --execute", await RejectionAsync(after));
        Assert.DoesNotContain("renamed", await Admin.ListTopicsAsync());

        var partial = await Admin.ResetStreamsApplicationAsync("shop", new() { Steps = ["counts"], DryRun = true });
        Assert.Contains("Also reset step 'by-city'", Assert.Single(partial.Obstacles));
        var plan = await Admin.ResetStreamsApplicationAsync("shop", new() { Steps = ["by-city"], DryRun = true });
        Assert.Equal(["by-city", "counts"], plan.Steps);
        Assert.Empty(plan.DeletedTopics.Except(await Admin.ListTopicsAsync()));

        await Admin.ResetStreamsApplicationAsync("shop", new() { Steps = ["by-city"] });
        await using var rebuilt = await StartAsync(after);
        await UntilAsync(async () => await rebuilt.AskAsync(after, "Oslo") == 100);
        Assert.Equal(["shop"], await Admin.ListStreamsApplicationsAsync());
        await UntilAsync(async () => await Admin.DescribeStreamsApplicationAsync("shop")
            is [{ Name: "by-city", Lag: 0, InternalTopics.Count: 2 }, { Name: "renamed", Lag: 0, State: StreamsStepState.Running }]);
    }

    [Fact]
    public async Task After_a_reset_the_next_step_and_a_table_see_only_the_rebuilt_results()
    {
        await CreateOrdersAsync(partitions: 2, orders: 10);
        await CountAsync(Orders().Repartition("keys", _ => "old").Count("counts").Count("updates"), "old", 10);
        await using var table = await Broker.Client.OpenTableAsync<long>("counts");
        Assert.Equal(10, table["old"]);
        await Admin.ResetStreamsApplicationAsync("shop");
        var updates = Orders().Repartition("keys", _ => "new").Count("counts").Count("updates");
        await CountAsync(updates, "new", 10);
        await CountAsync(updates, "old", 0);
        await table.CatchUpAsync();
        Assert.Equal([KeyValuePair.Create((RecordKey)"new", 10L)], table);
    }

    [Fact]
    public async Task An_interrupted_reset_prevents_the_start_until_another_one_has_finished()
    {
        await CreateOrdersAsync(partitions: 1, orders: 3);
        var counts = Orders().Count("counts");
        await CountAsync(counts, "0", 1);
        Broker.FailNextProduce("counts");
        await Assert.ThrowsAsync<KafkaException>(() => Admin.ResetStreamsApplicationAsync("shop"));
        Assert.Contains("has not finished", await RejectionAsync(counts));
        await Admin.ResetStreamsApplicationAsync("shop");
        await CountAsync(counts, "0", 1);
    }

    [Fact]
    public async Task A_migration_converts_all_state_once_and_updates_the_table_but_not_the_next_step()
    {
        await CreateOrdersAsync(partitions: 2, orders: 500);
        var before = Orders().Aggregate("sums", () => new Euros(0), (sum, price) => new Euros(sum.Amount + price)).Count("updates");
        var sums = Orders().Aggregate("sums", () => new Cents(0), (sum, price) => new Cents(sum.Value + (100 * price)));
        var updates = sums.Count("updates");
        await using (await StartAsync(before))
        {
            await ProcessedAsync();
            Assert.Contains("'$.amount' was removed and '$.value' was added", await RejectionAsync(updates));
            sums.MigrateState((Euros old) => new Cents(100 * old.Amount));
            Assert.Contains("while other instances are running", await RejectionAsync(updates));
        }
        await SendAsync([new Record<int>("orders", "7", 1)]);
        // Instances that start together agree on one migration.
        var instances = await Task.WhenAll(Enumerable.Range(0, 3).Select(
            instance => updates.Topology.StartAsync(System, OptionsIn($"state-{instance}") with { CacheBytes = 10_000 })));
        await ProcessedAsync();
        Assert.Equal(new Cents(200), await instances[0].AskAsync(sums, "7"));
        Assert.Equal(2, await instances[0].AskAsync(updates, "7"));
        await using var table = await Broker.Client.OpenTableAsync<Cents>("sums");
        Assert.Equal(501 * 100, table.Values.Sum(sum => sum.Value));
        foreach (var instance in instances) await instance.DisposeAsync();
        Assert.Contains("stored as Cents", await RejectionAsync(before));
    }

    [Fact]
    public async Task Records_that_were_deleted_stop_each_step_that_needs_them_unless_the_loss_is_accepted()
    {
        await CreateOrdersAsync(partitions: 1, orders: 3);
        var counts = Orders().Count("counts");
        await CountAsync(counts, "0", 1);
        await SendAsync(Enumerable.Repeat(new Record<int>("orders", "0", 1), 3));
        await DeleteRecordsAsync("orders", before: 5);
        Assert.Contains("offsets 3 to 4 of orders-0 were deleted", await FailureAsync(counts));
        Assert.Contains("oldest records of its input 'orders' have been deleted", await RejectionAsync(Orders().Count("renamed")));
        await CountAsync(counts, "0", 2, Options with { FailOnDataLoss = false });

        await Assert.ThrowsAsync<InvalidOperationException>(() => Admin.ResetStreamsApplicationAsync("shop"));
        await Admin.ResetStreamsApplicationAsync("shop", new() { AcceptDataLoss = true });
        await CountAsync(counts, "0", 1);
        await CountAsync(new Topology("another").Stream<int>("orders").Count("first-deployment"), "0", 1);
    }

    [Fact]
    public async Task A_step_does_not_miss_updates_that_compaction_has_removed()
    {
        await CreateOrdersAsync(partitions: 1, orders: 1);
        await CountAsync(Orders().Count("counts"), "0", 1);
        await Admin.AlterConfigsAsync(
            ConfigResourceType.Topic, "counts",
            new() { ["min.compaction.lag.ms"] = "0", ["segment.ms"] = "50", ["min.cleanable.dirty.ratio"] = "0" });
        await using (await StartAsync(Orders().Count("counts")))
            await UntilAsync(async () =>
            {
                await SendAsync([new Record<int>("orders", "0", 1)]);
                return (await Broker.CreateProbe<long>("counts").ExpectRecordAsync(MaxWait)).Value > 1;
            });
        var updates = Orders().Count("counts").Count("updates");
        Assert.Contains("compaction", await FailureAsync(updates));
        var plan = await Admin.ResetStreamsApplicationAsync("shop", new() { Steps = ["updates"], DryRun = true });
        Assert.Contains("Also reset step 'counts'", Assert.Single(plan.Obstacles));
        await Admin.ResetStreamsApplicationAsync("shop", new() { Steps = ["updates"], AcceptDataLoss = true });
        await Admin.AlterConfigsAsync(ConfigResourceType.Topic, "counts", new() { ["min.compaction.lag.ms"] = "3600000" });
        await using var running = await StartAsync(updates);
        await UntilAsync(async () => await running.AskAsync(updates, "0") > 0);
    }

    [Fact]
    public async Task A_renamed_step_stops_on_a_compacted_input_but_a_new_application_and_a_table_read_what_is_left()
    {
        await CreateOrdersAsync(partitions: 1, orders: 0);
        await SendAsync(Enumerable.Range(0, 3).Select(price => new Record<int>("orders", "tea", price)));
        await CountAsync(Orders().Count("counts"), "tea", 3);
        await Admin.AlterConfigsAsync(
            ConfigResourceType.Topic, "orders",
            new() { ["cleanup.policy"] = "compact", ["segment.ms"] = "50", ["min.cleanable.dirty.ratio"] = "0" });
        await UntilAsync(async () =>
        {
            await SendAsync([new Record<int>("orders", "filler", 0)]);
            return (await Broker.CreateProbe<int>("orders").ExpectRecordAsync(MaxWait)).Value == 2;
        });

        Assert.Contains("If the step was renamed, restore its name", await FailureAsync(Orders().Count("renamed")));
        await Admin.ResetStreamsApplicationAsync("shop", new() { Steps = ["counts"], AcceptDataLoss = true });
        await CountAsync(Orders().Count("renamed"), "tea", 1, Options with { FailOnDataLoss = false });
        var another = new Topology("another").Stream<int>("orders");
        await CountAsync(another.Count("first-deployment"), "tea", 1);
        await CountAsync(another.Count("added-later"), "tea", 1);

        await Admin.CreateTopicAsync("clicks", new() { Partitions = 1 });
        var prices = Orders().Repartition("by-key");
        var joined = prices.Topology.Stream<int>("clicks").JoinTable("joined", prices, (_, price) => price);
        await using var running = await StartAsync(joined);
        await await Task.WhenAny(UntilAsync(async () => await running.AskAsync(joined, "tea") == 2), running.Completion);
    }

    [Fact]
    public async Task A_step_rejects_a_rewound_group_and_a_deleted_changelog()
    {
        await CreateOrdersAsync(partitions: 1, orders: 3);
        var counts = Orders().Count("counts");
        await CountAsync(counts, "0", 1);
        await Admin.AlterGroupOffsetsAsync("shop-counts", new() { [new("orders", 0)] = 0 });
        Assert.Contains("would process records twice", await FailureAsync(counts));
        await Admin.DeleteGroupAsync("shop-counts");
        await CountAsync(counts, "0", 1);

        await Admin.RemoveTopicKindAsync("shop-counts-changelog");
        await Admin.DeleteTopicAsync("shop-counts-changelog");
        Assert.Contains("'shop-counts-changelog' was deleted", await RejectionAsync(counts));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_key_outside_of_its_partition_stops_the_step_and_a_repartition_counts_it(bool gainsPartitions)
    {
        await Admin.CreateTopicAsync("orders", new() { Partitions = gainsPartitions ? 1 : 2 });
        await SendAsync([new Record<int>("orders", "ada", 1) { Partition = 0 }]);
        var counts = Orders().Count("counts");
        if (gainsPartitions)
        {
            await CountAsync(counts, "ada", 1);
            await Admin.CreatePartitionsAsync("orders", 2);
        }
        await SendAsync([new Record<int>("orders", "ada", 1) { Partition = 1 }]);
        Assert.Contains(
            "Insert .Repartition(\"orders-by-key\") after the input, and run 'actorbroker streams reset shop --step counts --execute'",
            gainsPartitions ? await RejectionAsync(counts) : await FailureAsync(counts));
        await Admin.ResetStreamsApplicationAsync("shop", new() { Steps = ["counts"] });
        await CountAsync(Orders().Repartition("orders-by-key").Count("counts"), "ada", 2);
        await using var table = await Broker.Client.OpenTableAsync<long>("counts");
        Assert.Equal(2, table["ada"]);
    }

    [Fact]
    public async Task A_join_with_a_repartitioned_table_keeps_the_newest_row_of_a_key_that_has_moved()
    {
        await CreateOrdersAsync(partitions: 1, orders: 0);
        await Admin.CreateTopicAsync("rates", new() { Partitions = 2 });
        var orders = Orders();
        var joined = orders.JoinTable("joined", orders.Topology.Stream<int>("rates").Repartition("by-key", 1), (_, rate) => rate);
        await using var running = await StartAsync(joined);
        foreach (var age in (int[])[0, 1])
        {
            await SendAsync(
                [new Record<int>("rates", "tea", age + 1) { Partition = age, Timestamp = DateTimeOffset.UtcNow.AddHours(-age) }]);
            await ProcessedAsync();
        }
        Assert.Equal(1, await running.AskAsync(joined, "tea"));
    }

    private ActorSystem System => _system ??= NewSystem();

    private static TopicStream<int> Orders() => new Topology("shop").Stream<int>("orders");

    private async Task CreateOrdersAsync(int partitions, int orders)
    {
        await Admin.CreateTopicAsync("orders", new() { Partitions = partitions });
        await SendAsync(Enumerable.Range(0, orders).Select(order => new Record<int>("orders", $"{order}", 1)));
    }

    private Task<RunningTopology> StartAsync<T>(TopicStream<T> last) => last.Topology.StartAsync(System, Options);

    private async Task<string> RejectionAsync<T>(TopicStream<T> last) =>
        (await Assert.ThrowsAsync<TopologyException>(() => StartAsync(last))).Message;

    private async Task<string> FailureAsync<T>(TopicStream<T> last)
    {
        await using var running = await StartAsync(last);
        return (await Assert.ThrowsAsync<TopologyException>(() => running.Completion.WaitAsync(MaxWait))).Message;
    }

    /// <summary>Runs a topology until it has processed all records, and checks one count.</summary>
    private async Task CountAsync(StatefulStream<long, long> counts, string key, long expected, StreamsOptions? options = null)
    {
        await using var running = await counts.Topology.StartAsync(System, options ?? Options);
        await await Task.WhenAny(ProcessedAsync(counts.Topology.ApplicationId), running.Completion);
        Assert.Equal(expected, await running.AskAsync(counts, key));
    }

    /// <summary>A description reads the ends of the topics before the offsets, so it takes one round for each step of a chain.</summary>
    private async Task ProcessedAsync(string application = "shop")
    {
        for (var round = 0; round < 3; round++)
            await UntilAsync(async () => (await Admin.DescribeStreamsApplicationAsync(application)).All(step => step.Lag == 0));
    }

    private async Task<TopicExtent> ExtentAsync(string topic)
    {
        await using var client = new KafkaClient(Broker.Client.Options);
        return (await TopicExtent.ReadAsync(client, topic, default))!;
    }

    private async Task DeleteRecordsAsync(string topic, long before)
    {
        await using var client = new KafkaClient(Broker.Client.Options);
        await client.SendToAnyAsync(new DeleteRecordsRequest([new(topic, [new(0, new Offset(before))])], 30_000), default);
        Assert.Equal(before, (await ExtentAsync(topic)).Starts[0]);
    }

    private sealed record Euros(int Amount);

    private sealed record Cents(int Value);
}
