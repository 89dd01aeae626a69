using System.Diagnostics;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;
using Confluent.Kafka;

namespace ActorBroker.Tests.Benchmarks.Comparison;

/// <summary>Workloads that use only Confluent.Kafka, with an idempotent producer and <c>acks=all</c>. Each creates a topic with one
/// partition and the broker's default replication factor, and deletes it afterwards.</summary>
internal sealed class KafkaWorkloads(string address, int recordBytes)
{
    private const int RecordsPerSecond = 1000;
    private const int RecordsPerTransaction = 10;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly Message<Null, byte[]> _record = new() { Value = new byte[recordBytes] };

    /// <returns>Records per second.</returns>
    public Task<(double Produced, double Consumed)> ThroughputAsync(int records) => WithTopicAsync(async topic =>
    {
        // Delivery reports would make the client the bottleneck. The consumer verifies that every record was stored.
        using var producer = Producer(new() { EnableDeliveryReports = false, QueueBufferingMaxMessages = 0 });
        using var consumer = Consumer();
        producer.Produce(topic, _record);
        Flush(producer);
        var watch = Stopwatch.StartNew();
        for (var sent = 1; sent <= records; sent++)
        {
            producer.Produce(topic, _record);
            if (sent % 50_000 == 0) Flush(producer); // This bounds the client's queue.
        }
        Flush(producer);
        var produced = records / watch.Elapsed.TotalSeconds;

        Start(consumer, topic);
        watch.Restart();
        await Latency.OnThread(() => Receive(consumer, records, static _ => { }));
        return (produced, records / watch.Elapsed.TotalSeconds);
    });

    /// <summary>Measures from the scheduled send time, so that a stall counts for all the records that it delays.</summary>
    public Task<Percentiles> LatencyAsync(int records) => WithTopicAsync(async topic =>
    {
        using var producer = Producer(new() { LingerMs = 0 });
        using var consumer = Consumer();
        await producer.ProduceAsync(topic, _record);
        Start(consumer, topic);
        var due = new long[records];
        var arrived = new long[records];
        await Task.WhenAll(
            Latency.OnThread(() => Receive(consumer, records, index => arrived[index] = Stopwatch.GetTimestamp())),
            Latency.OnThread(() => Latency.SendOnTime(due, RecordsPerSecond, _ => producer.Produce(topic, _record))));
        return new Percentiles([.. due.Zip(arrived, Stopwatch.GetElapsedTime).Select(time => time.TotalMicroseconds)]);
    });

    /// <returns>Transactions per second, from one producer.</returns>
    public Task<double> TransactionRateAsync(int transactions) => WithTopicAsync(topic =>
    {
        using var producer = Producer(new() { TransactionalId = topic, EnableDeliveryReports = false });
        producer.InitTransactions(Timeout);
        Commit();
        var watch = Stopwatch.StartNew();
        for (var i = 0; i < transactions; i++) Commit();
        return Task.FromResult(transactions / watch.Elapsed.TotalSeconds);

        void Commit()
        {
            producer.BeginTransaction();
            for (var i = 0; i < RecordsPerTransaction; i++) producer.Produce(topic, _record);
            producer.CommitTransaction(Timeout);
        }
    });

    /// <summary>Reads the first record, which keeps connection setup out of the measurement.</summary>
    private static void Start(IConsumer<Ignore, Ignore> consumer, string topic)
    {
        consumer.Assign(new TopicPartitionOffset(topic, 0, 0));
        Receive(consumer, 1, static _ => { });
    }

    private static void Receive(IConsumer<Ignore, Ignore> consumer, int records, Action<int> received)
    {
        for (var index = 0; index < records; index++)
        {
            if (consumer.Consume(Timeout) is null) throw new TimeoutException($"Received only {index} of {records} records.");
            received(index);
        }
    }

    private static void Flush(IProducer<Null, byte[]> producer)
    {
        if (producer.Flush(Timeout) > 0) throw new TimeoutException("The broker did not acknowledge all records.");
    }

    private IProducer<Null, byte[]> Producer(ProducerConfig config)
    {
        config.BootstrapServers = address;
        config.EnableIdempotence = true;
        config.SocketNagleDisable = true;
        return new ProducerBuilder<Null, byte[]>(config).Build();
    }

    private IConsumer<Ignore, Ignore> Consumer() => new ConsumerBuilder<Ignore, Ignore>(new ConsumerConfig
    {
        BootstrapServers = address,
        GroupId = "comparison",
        EnableAutoCommit = false,
        SocketNagleDisable = true,
        FetchQueueBackoffMs = 1, // By default, the client idles for a second whenever its queue has filled up.
    }).Build();

    private async Task<T> WithTopicAsync<T>(Func<string, Task<T>> measure)
    {
        var topic = $"comparison-{Guid.NewGuid():N}";
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = address }).Build();
        await admin.CreateTopicsAsync([new() { Name = topic, NumPartitions = 1 }]);
        try
        {
            return await measure(topic);
        }
        finally
        {
            await admin.DeleteTopicsAsync([topic]);
        }
    }
}
