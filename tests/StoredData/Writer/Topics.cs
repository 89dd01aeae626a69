using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace ActorBroker.Tests.StoredData.Writer;

/// <summary>Writes what Kafka clients store: records, transactions, groups, configs and permissions.</summary>
internal static class Topics
{
    public static readonly TimeSpan Delay = TimeSpan.FromDays(20);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    public static async Task WriteAsync(Brokers brokers)
    {
        await CreateAsync(brokers, "plain", "ledger", "tasks", "trimmed", "doomed", "forwarded");
        await brokers.RunAllAsync(
            "topics create table --config cleanup.policy=compact",
            "topics create reminders --config delivery.delay.ms=0",
            "topics create failed-tasks --config errors.deadletterqueue.group.enable=true",
            "topics delete doomed",
            "groups alter workers --config share.auto.offset.reset=earliest --config errors.deadletterqueue.topic.name=failed-tasks",
            "users set alice --password wonderland",
            "acls add --allow-principal User:alice --operation Read --topic plain",
            "quotas alter --user alice --add producer_byte_rate=1048576");

        foreach (var codec in Enum.GetValues<CompressionType>())
        {
            using var compressing = ProducerOf(brokers, new() { CompressionType = codec });
            await compressing.ProduceAsync("plain", new()
            {
                Key = $"{codec}",
                Value = new('x', 200),
                Headers = [new("codec", Encoding.UTF8.GetBytes($"{codec}"))],
            });
        }

        await ProduceAsync(brokers, "table", ("a", "1"), ("b", "1"), ("a", "2"), ("b", null));
        await ProduceAsync(brokers, "trimmed", ("k", "deleted"), ("k", "kept"));
        using var admin = AdminOf(brokers);
        await admin.DeleteRecordsAsync([new("trimmed", 0, 1)]);
        using var producer = ProducerOf(brokers, new());
        await producer.ProduceAsync("reminders", new() { Value = "now" });
        await producer.ProduceAsync("reminders", new()
        {
            Value = "later",
            Headers = [new("ab-deliver-after", Encoding.UTF8.GetBytes($"{(long)Delay.TotalMilliseconds}"))],
        });
        await ReadAsync(brokers, "reminders", 1);
        await WriteGroupsAsync(brokers);
    }

    /// <summary>The controller takes a snapshot every 1,000 events.</summary>
    public static async Task ForceSnapshotAsync(Brokers brokers)
    {
        using var admin = AdminOf(brokers);
        for (var bytes = 2_000_000; bytes <= 2_001_000; bytes++)
            await admin.IncrementalAlterConfigsAsync(new()
            {
                [new() { Type = ResourceType.Topic, Name = "plain" }] =
                    [new() { Name = "max.message.bytes", Value = $"{bytes}", IncrementalOperation = AlterConfigOpType.Set }],
            });
    }

    public static async Task CreateAsync(Brokers brokers, params string[] topics)
    {
        using var admin = AdminOf(brokers);
        await admin.CreateTopicsAsync(topics.Select(name => new TopicSpecification { Name = name, NumPartitions = 1 }));
    }

    public static async Task ProduceAsync(Brokers brokers, string topic, params (string Key, string? Value)[] records)
    {
        using var producer = ProducerOf(brokers, new() { Partitioner = Partitioner.Murmur2Random });
        foreach (var (key, value) in records) await producer.ProduceAsync(topic, new() { Key = key, Value = value });
    }

    /// <summary>Waits until the first partition has this many committed records.</summary>
    public static Task ReadAsync(Brokers brokers, string topic, int count) => Task.Run(() =>
    {
        using var consumer = ConsumerOf(brokers, new() { GroupId = "unused" });
        consumer.Assign(new TopicPartitionOffset(topic, 0, Offset.Beginning));
        for (var read = 0; read < count; read++) _ = consumer.Consume(Timeout) ?? throw new TimeoutException(topic);
    });

    public static IProducer<string?, string?> ProducerOf(Brokers brokers, ProducerConfig config) =>
        new ProducerBuilder<string?, string?>(new ProducerConfig(config) { BootstrapServers = brokers.Address, EnableIdempotence = true })
            .Build();

    private static async Task WriteGroupsAsync(Brokers brokers)
    {
        foreach (var protocol in new[] { GroupProtocol.Classic, GroupProtocol.Consumer })
        {
            using var member = ConsumerOf(brokers, new() { GroupId = $"readers-{protocol}".ToLowerInvariant(), GroupProtocol = protocol });
            member.Subscribe("plain");
            member.Consume(Timeout);
            member.Commit(member.Consume(Timeout));
            member.Close();
        }

        using var teller = ProducerOf(brokers, new() { TransactionalId = "teller" });
        using var offsets = ConsumerOf(brokers, new() { GroupId = "tellers" });
        teller.InitTransactions(Timeout);
        foreach (var (value, offset) in new[] { ("committed", 3), ("aborted", 4) })
        {
            teller.BeginTransaction();
            await teller.ProduceAsync("ledger", new() { Value = value });
            teller.SendOffsetsToTransaction([new("plain", 0, offset)], offsets.ConsumerGroupMetadata, Timeout);
            if (value == "committed") teller.CommitTransaction();
            else teller.AbortTransaction();
        }

        await ProduceAsync(brokers, "tasks", ("k", "accepted"));
        await brokers.RunAllAsync("consume tasks --share-group workers --max-messages 1");
        await ProduceAsync(brokers, "tasks", ("k", "rejected"));
        await brokers.RunAllAsync("consume tasks --share-group workers --max-messages 1 --reject");
        await ReadAsync(brokers, "failed-tasks", 1);
        await ProduceAsync(brokers, "tasks", ("k", "released"));
        await brokers.RunAllAsync("consume tasks --share-group workers --max-messages 1 --release");
        await ProduceAsync(brokers, "tasks", ("k", "waiting"));
    }

    private static IAdminClient AdminOf(Brokers brokers) =>
        new AdminClientBuilder(new AdminClientConfig { BootstrapServers = brokers.Address }).Build();

    private static IConsumer<string?, string?> ConsumerOf(Brokers brokers, ConsumerConfig config) => new ConsumerBuilder<string?, string?>(
        new ConsumerConfig(config)
        {
            BootstrapServers = brokers.Address,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
        }).Build();
}
