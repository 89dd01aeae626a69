using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Schemas;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;

namespace ActorBroker.Tests.Broker.Registry;

[Trait("Category", "Slow")]
public sealed class RegistryClusterTests
{
    private static readonly (string, string) Listeners = ("listeners", "PLAINTEXT://127.0.0.1:0,REGISTRY://127.0.0.1:0");
    private static readonly TopicPartition Log = new("_schemas", 0);

    [Fact]
    public async Task Concurrent_registrations_on_all_brokers_get_unique_ids_through_a_failover()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, Listeners);
        var before = await RegisterOnAllAsync(cluster, "before");
        Assert.Equal(Enumerable.Range(1, 30), before.Keys.Order());

        var leader = cluster[1].Host.Metadata.Current.Partition(Log)!.Leader.Value;
        var during = RegisterOnAllAsync(cluster, "during", except: leader);
        await cluster.CrashAsync(leader);
        var all = before.Concat(await during).ToDictionary();

        using var restarted = new RestClient(await cluster.StartOneAsync(leader));
        foreach (var (id, schema) in all) await restarted.ExpectAsync(schema, $"GET schemas/ids/{id}/schema");
        await restarted.ExpectAsync($"[{string.Join(',', Enumerable.Range(1, 20))}]", "GET subjects/during/versions");
    }

    [Fact]
    public async Task Every_broker_serves_and_accepts_a_schema_as_soon_as_another_has_registered_it()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, Listeners, BrokerCluster.NoBrokerCrashes);
        using (var admin = await TestKafkaClient.ConnectAsync(cluster[1]))
            await admin.CreateAsync("t", 1, ("value.schema.validation", "id"));
        await cluster.UntilAsync(image => image.Topic("t") is not null);
        var leader = cluster[1].Host.Metadata.Current.Partition(new TopicPartition("t", 0))!.Leader.Value;
        using var producer = await TestKafkaClient.ConnectAsync(cluster[leader]);
        using var writer = new RestClient(cluster[(leader % 3) + 1]);
        using var reader = new RestClient(cluster[((leader + 1) % 3) + 1]);

        for (var version = 1; version <= 20; version++)
        {
            var id = await writer.RegisterAsync("t-value", RestClient.Record("R", $"f{version}=0"));
            var produced = ValidationTests.ProduceAsync(producer, "t", ValidationTests.BatchOf(SchemaId.Prefix(id, [0])));
            Assert.Equal(id, (int)(await reader.OkAsync("GET subjects/t-value/versions/latest"))["id"]!);
            Assert.Equal(ErrorCode.None, (await produced).ErrorCode);
        }

        var unknown = await ValidationTests.ProduceAsync(producer, "t", ValidationTests.BatchOf(SchemaId.Prefix(999, [0])));
        Assert.Equal(ErrorCode.InvalidRecord, unknown.ErrorCode);
    }

    /// <summary>The first rejection is retriable, and the leader then holds back the producer's later batches.</summary>
    [Fact]
    public async Task An_idempotent_producer_continues_in_order_after_a_record_with_an_unknown_schema()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, Listeners, BrokerCluster.NoBrokerCrashes);
        using var rest = new RestClient(cluster[1]);
        var id = await rest.RegisterAsync("t-value", RestClient.Record("R", "f"));
        await using var client = await ActorBrokerClient.ConnectAsync(cluster[1].BootstrapServers);
        using (var admin = await TestKafkaClient.ConnectAsync(cluster[1]))
            await admin.CreateAsync("t", 1, ("value.schema.validation", "id"));
        var ours = client.CreateProducer<byte[]>();
        using var theirs = new Confluent.Kafka.ProducerBuilder<Confluent.Kafka.Null, byte[]>(new Confluent.Kafka.ProducerConfig
        {
            BootstrapServers = cluster[1].BootstrapServers,
            EnableIdempotence = true,
            BatchNumMessages = 1,
        }).SetLogHandler(static (_, _) => { }).Build();

        // Records of this size don't share a batch.
        await CheckAsync(async value => (await ours.SendAsync(new("t", null, [.. value, .. new byte[600_000]]))).Offset);
        await CheckAsync(async value => (await theirs.ProduceAsync("t", new() { Value = value })).Offset.Value);

        async Task CheckAsync(Func<byte[], Task<long>> send)
        {
            await send(SchemaId.Prefix(id, [0]));
            var sends = new[] { id, 999, id, id }.Select(each => send(SchemaId.Prefix(each, [0]))).ToList();
            var offsets = await Task.WhenAll(sends[0], sends[2], sends[3]).WaitAsync(TimeSpan.FromSeconds(30));
            Assert.Equal(offsets.Order(), offsets);
            Assert.Matches("(?i)not registered|validate record", (await Assert.ThrowsAnyAsync<Exception>(() => sends[1])).Message);
        }
    }

    [Fact]
    public async Task An_exchange_skips_records_with_unknown_schemas_without_repeating_its_round()
    {
        await using var cluster = await BrokerCluster.StartAsync(
            1, Listeners, ("transaction.state.log.num.partitions", "1"), ("share.coordinator.state.topic.num.partitions", "1"));
        using var rest = new RestClient(cluster[1]);
        using var kafka = await TestKafkaClient.ConnectAsync(cluster[1]);
        var id = await rest.RegisterAsync("t-value", RestClient.Record("R", "f"));
        await kafka.CreateAsync("t", 1, ("value.schema.validation", "id"));
        await kafka.CreateAsync("plain", 1);
        await kafka.CreateExchangeAsync(new() { Name = "x", NumPartitions = 1 }, "t", "plain");
        using var batch = new Protocol.Records.RecordBatchBuilder();
        var nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        for (var i = 0; i <= 50; i++) batch.Append(nowMs - i, default, SchemaId.Prefix(i == 50 ? id : 999, [0]));

        await kafka.ProduceAsync("x", 0, batch.Build());

        // The marker follows the valid record. An aborted round would have left its records in the other topic.
        await UntilAsync(async () => (await kafka.BoundsAsync("t", 0)).End >= 2 && (await kafka.BoundsAsync("plain", 0)).End >= 52);
        Assert.Equal(52, (await kafka.BoundsAsync("plain", 0)).End);
    }

    [Fact]
    public async Task A_delayed_topic_stores_each_valid_record_once_after_a_record_with_an_unknown_schema()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, Listeners, BrokerCluster.NoBrokerCrashes);
        using var rest = new RestClient(cluster[1]);
        var id = await rest.RegisterAsync("t-value", RestClient.Record("R", "f"));
        using (var admin = await TestKafkaClient.ConnectAsync(cluster[1]))
            await admin.CreateAsync("t", 1, ("value.schema.validation", "id"), ("delivery.delay.ms", "0"));
        using var producer = new Confluent.Kafka.ProducerBuilder<Confluent.Kafka.Null, byte[]>(new Confluent.Kafka.ProducerConfig
        {
            BootstrapServers = cluster[1].BootstrapServers,
            EnableIdempotence = true,
            BatchNumMessages = 1,
        }).SetLogHandler(static (_, _) => { }).Build();

        await SendAsync(id, 0);
        Task[] sends = [SendAsync(id, 1), SendAsync(999, 0), SendAsync(id, 2), SendAsync(id, 3)];
        await Task.WhenAll(sends[0], sends[2], sends[3]).WaitAsync(TimeSpan.FromSeconds(30));
        await Assert.ThrowsAnyAsync<Confluent.Kafka.KafkaException>(() => sends[1]);
        await SendAsync(id, 4);

        await using var client = await ActorBrokerClient.ConnectAsync(cluster[1].BootstrapServers);
        await using var consumer = client.CreateConsumer<byte[]>("g");
        consumer.Subscribe("t");
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var stored = await consumer.ReadAsync(timeout.Token).Take(5).Select(record => (int)record.Value![^1]).ToListAsync(timeout.Token);
        Assert.Equal([0, 1, 2, 3, 4], stored);

        Task SendAsync(int schema, byte number) => producer.ProduceAsync("t", new() { Value = SchemaId.Prefix(schema, [number]) });
    }

    [Fact]
    public async Task The_topic_gets_more_replicas_as_brokers_join()
    {
        await using var cluster = new BrokerCluster(3, voters: 1, Listeners, BrokerCluster.NoBrokerCrashes);
        using var rest = new RestClient(await cluster.StartOneAsync(1));
        await rest.RegisterAsync("s", "\"int\"");

        await cluster.StartOneAsync(2);
        await cluster.StartOneAsync(3);

        await cluster.UntilAsync(image => image.Partition(Log)?.Isr.Length == 3);
        Assert.Equal("2", cluster[1].Host.Metadata.Current.ConfigsOf(Core.Metadata.ConfigResource.Topic(Log.Topic))["min.insync.replicas"]);
    }

    /// <returns>The schemas by ID.</returns>
    private static async Task<Dictionary<int, string>> RegisterOnAllAsync(BrokerCluster cluster, string subject, int except = -1)
    {
        var registered = await Task.WhenAll(cluster.Running.Where(broker => broker.Id != except).ToList().Select(async broker =>
        {
            using var rest = new RestClient(broker);
            var schemas = Enumerable.Range(0, 10).Select(n => RestClient.Record("R", $"{subject}{broker.Id}x{n}=0"));
            return await Task.WhenAll(schemas.Select(async schema => (Id: await RegisterAsync(rest, subject, schema), Schema: schema)));
        }));
        return registered.SelectMany(each => each).ToDictionary();
    }

    /// <summary>Retries after a server error, as Confluent's clients do.</summary>
    private static async Task<int> RegisterAsync(RestClient rest, string subject, string schema)
    {
        var (status, body) = await rest.SendAsync($"POST subjects/{subject}/versions", RestClient.Body(schema));
        return status == 200 ? (int)body["id"]! : await rest.RegisterAsync(subject, schema);
    }
}
