using Confluent.Kafka;

namespace ActorBroker.Tests.Broker.Embedding;

/// <summary>Confluent's client.</summary>
internal static class Clients
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    /// <summary>Produces a record to partition 0.</summary>
    public static async Task<long> ProduceAsync(EmbeddedBroker broker, string topic, string value)
    {
        using var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = broker.BootstrapServers }).Build();
        var stored = await producer.ProduceAsync(new TopicPartition(topic, 0), new Message<Null, string> { Value = value });
        return stored.Offset.Value;
    }

    /// <summary>The first record of partition 0.</summary>
    public static string First(EmbeddedBroker broker, string topic)
    {
        using var consumer = Consumer(broker);
        consumer.Assign(new TopicPartitionOffset(topic, 0, Offset.Beginning));
        return consumer.Consume(MaxWait).Message.Value;
    }

    public static int CountPartitions(EmbeddedBroker broker, string topic)
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = broker.BootstrapServers }).Build();
        return admin.GetMetadata(topic, MaxWait).Topics.Single().Partitions.Count;
    }

    public static IConsumer<Ignore, string> Consumer(EmbeddedBroker broker, string group = "g") =>
        new ConsumerBuilder<Ignore, string>(new ConsumerConfig { BootstrapServers = broker.BootstrapServers, GroupId = group }).Build();
}
