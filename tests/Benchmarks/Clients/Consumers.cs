using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;
using Confluent.Kafka;

namespace ActorBroker.Tests.Benchmarks.Clients;

/// <summary>Our consumer against Confluent.Kafka: both read the same topic from its beginning.</summary>
internal static class Consumers
{
    /// <summary>That of <see cref="OurProducer.OverTcp"/>.</summary>
    private const string Topic = "tcp";

    public static async Task RunAsync(Pairs pairs)
    {
        foreach (var (bytes, records) in new[] { (1000, 1_000_000), (100, 3_000_000) })
        {
            using var broker = ServerProcess.Broker();
            await using (var producer = OurProducer.OverTcp(broker.Port)) await producer.SendAllAsync(new byte[bytes], records);
            await pairs.RunAsync(
                $"consumer, records of {bytes} B, against Confluent.Kafka", "records/s, CPU s of the client per million records", 1,
                () => MeasuredAsync(() => OursAsync(broker.Port, records), records),
                () => MeasuredAsync(() => Task.Run(() => ReadTheirs(broker.Port, records)), records));
        }
    }

    private static async Task<Sample> MeasuredAsync(Func<Task> read, int records)
    {
        var cpu = Environment.CpuUsage.TotalTime;
        var started = Stopwatch.GetTimestamp();
        await read();
        return new(records / Stopwatch.GetElapsedTime(started).TotalSeconds,
            (Environment.CpuUsage.TotalTime - cpu).TotalSeconds / (records / 1e6));
    }

    private static async Task OursAsync(int port, int records)
    {
        await using var client = new ActorBrokerClient(new([new("127.0.0.1", port)]));
        await using var consumer = client.CreateConsumer<byte[]>(group: null);
        await consumer.AssignAsync([new(Topic, 0)]);
        await foreach (var _ in consumer.ReadAsync())
            if (--records == 0) break;
    }

    private static void ReadTheirs(int port, int records)
    {
        using var consumer = new ConsumerBuilder<Ignore, byte[]>(
            new ConsumerConfig { BootstrapServers = $"127.0.0.1:{port}", GroupId = "theirs", EnableAutoCommit = false }).Build();
        consumer.Assign(new TopicPartitionOffset(Topic, 0, Offset.Beginning));
        while (records > 0)
            if (consumer.Consume(TimeSpan.FromSeconds(60)) is not null) records--;
    }
}
