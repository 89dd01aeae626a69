using System.Security.Cryptography;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;

namespace ActorBroker.Tests.Broker.Appending;

[Trait("Category", "Slow")]
public sealed class ExchangeClusterTests
{
    /// <summary>A message between brokers has at most 4 MiB.</summary>
    [Fact]
    public async Task A_large_record_reaches_a_topic_on_another_broker()
    {
        await using var cluster = await BrokerCluster.StartAsync(
            3, ("message.max.bytes", "20000000"), ("offsets.topic.num.partitions", "3"), ("transaction.state.log.num.partitions", "3"));
        await cluster.UntilAsync(image => ThreeBrokers.Ids.All(id => image.IsServing(new(id))));
        using var first = await TestKafkaClient.ConnectAsync(cluster[1]);
        using var second = await TestKafkaClient.ConnectAsync(cluster[2]);
        await CreateAsync(second, "t", on: 2);
        await first.CreateExchangeAsync(TopicOf("x", on: 1), "t");

        string[] sent = ["small", Convert.ToHexString(RandomNumberGenerator.GetBytes(5 << 20)), "last"];
        foreach (var value in sent) await first.ProduceAsync("x", 0, value);
        List<string> received = [];
        await UntilAsync(async () => (received = await CommittedAsync(second)).Count >= sent.Length);
        Assert.True(sent.SequenceEqual(received));
    }

    [Theory]
    [InlineData("down-0 has no leader", 3)]
    [InlineData("down-0 has too few in-sync replicas", 1, 3)]
    public async Task While_a_bound_topic_takes_no_records_the_others_get_no_attempts(string problem, params int[] replicas)
    {
        await using var cluster = await BrokerCluster.StartAsync(
            3, ("offsets.topic.num.partitions", "1"), ("transaction.state.log.num.partitions", "1"));
        await cluster.UntilAsync(image => ThreeBrokers.Ids.All(id => image.IsServing(new(id))));
        using var client = await TestKafkaClient.ConnectAsync(cluster[1]);
        await CreateAsync(client, "t", on: 1);
        var down = await client.TryCreateAsync(new()
        {
            Name = "down",
            Assignments = [new(0, [.. replicas.Select(id => new BrokerId(id))])],
            Configs = [new("min.insync.replicas", $"{replicas.Length}")],
        });
        Assert.Equal(ErrorCode.None, down.ErrorCode);
        await client.CreateExchangeAsync(TopicOf("x", on: 1), "t", "down");
        await client.ProduceAsync("x", 0, "1");
        await UntilAsync(async () => (await CommittedAsync(client)).Count == 1);
        await cluster.StopAsync(3);
        await cluster.UntilAsync(image => !image.Partition(new("down", 0))!.Isr.Contains(new(3)), 1);
        var before = await client.BoundsAsync("t", 0);

        await client.ProduceAsync("x", 0, "2");
        await cluster.LogOf(1).UntilAsync(problem);
        Assert.Equal(before, await client.BoundsAsync("t", 0));
        await cluster.StartOneAsync(3);
        await UntilAsync(async () => (await CommittedAsync(client)).Count == 2);
    }

    [Fact]
    public async Task A_binding_is_confirmed_only_when_the_broker_that_routes_has_it()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, BrokerCluster.NoBrokerCrashes);
        await cluster.UntilAsync(image => ThreeBrokers.Ids.All(id => image.IsServing(new(id))));
        using var client = await TestKafkaClient.ConnectAsync(cluster[1]);
        await CreateAsync(client, "t", on: 1);
        await CreateAsync(client, "late", on: 1);
        await client.CreateExchangeAsync(TopicOf("x", on: 2), "t");
        await cluster.UntilAsync(image => image.Exchange("x") is not null);
        // A broker publishes no metadata while it opens a log.
        var stall = new TaskCompletionSource();
        cluster.FilesOf(2).Fault = path =>
        {
            if (path.Contains("slow-0", StringComparison.Ordinal)) stall.Task.Wait(BrokerCluster.MaxWait);
            return null;
        };
        await CreateAsync(client, "slow", on: 2);

        var bound = BindAsync();
        await cluster.UntilAsync(image => image.Exchange("x")!.Bindings.Count == 2, 1);
        using var other = await TestKafkaClient.ConnectAsync(cluster[1]);
        await CreateAsync(other, "later", on: 1); // A response that does not wait for broker 2 arrives before this one.
        stall.SetResult();

        Assert.Equal(["late", "t"], await bound);

        async Task<string[]> BindAsync()
        {
            Assert.Equal(ErrorCode.None, (await client.AskAsync(new AlterBindingRequest("x", new("late"), IsBound: true))).ErrorCode);
            return [.. cluster[2].Host.Metadata.Current.Exchange("x")!.Bindings.Select(each => each.Target.Name).Order()];
        }
    }

    private static CreateTopicsRequest.Topic TopicOf(string name, int on) => new() { Name = name, Assignments = [new(0, [new(on)])] };

    private static async Task CreateAsync(TestKafkaClient client, string name, int on) =>
        Assert.Equal(ErrorCode.None, (await client.TryCreateAsync(TopicOf(name, on))).ErrorCode);

    /// <summary>A busy machine can make an attempt time out, so the records of aborted transactions are left out.</summary>
    private static async Task<List<string>> CommittedAsync(TestKafkaClient client)
    {
        var fetch = TestKafkaClient.ToFetch(
            "t", new() { PartitionMaxBytes = 50 << 20 }) with
        { IsolationLevel = IsolationLevel.ReadCommitted };
        var records = (await client.AskAsync(fetch, 12)).Responses[0].Partitions[0].Records;
        List<string> committed = [], open = [];
        foreach (var batch in new RecordBatches(records.Span))
        {
            if (batch.Header.Attributes.IsControl)
            {
                if (ControlRecord.Of(batch.Bytes)?.Type is ControlRecordType.Commit) committed.AddRange(open);
                open.Clear();
                continue;
            }
            using var reader = RecordBatchReader.Open(batch.Bytes, int.MaxValue);
            foreach (var record in reader) open.Add(System.Text.Encoding.UTF8.GetString(record.Value));
        }
        return committed;
    }
}
