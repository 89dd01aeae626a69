using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorBroker.Tests.Benchmarks.Sockets;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace ActorBroker.Tests.Benchmarks.Clients;

/// <summary>Records that wait in the broker: its memory, how late they are, and what an ordinary topic beside them notices.</summary>
internal static class DelayedRecords
{
    private const string Delayed = "delayed";
    private const string Ordinary = "ordinary";
    private const int OrdinaryRecords = 1_000_000;

    /// <param name="records">They are due at random times in a minute.</param>
    public static async Task RunAsync(TextWriter output, int records)
    {
        using var broker = ServerProcess.Broker();
        var address = $"127.0.0.1:{broker.Port}";
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = address }).Build();
        await admin.CreateTopicsAsync([
            new TopicSpecification { Name = Delayed, NumPartitions = 4, Configs = new() { ["delivery.delay.ms"] = "0" } },
            new TopicSpecification { Name = Ordinary, NumPartitions = 4 }]);
        using var producer = new ProducerBuilder<Null, byte[]>(new ProducerConfig
        {
            BootstrapServers = address,
            EnableIdempotence = true,
            LingerMs = 5,
            QueueBufferingMaxMessages = 200_000
        }).Build();

        Produce(Ordinary, OrdinaryRecords, _ => null); // Compiles the code.
        output.WriteLine(
            $"ordinary topic, no records wait: {OrdinaryRecords / Produce(Ordinary, OrdinaryRecords, _ => null):N0} records/s");
        var before = broker.ResidentMegabytes;
        var random = new Random(1);
        // The first is due when all should have been sent.
        var first = DateTimeOffset.UtcNow.AddSeconds(10 + (records / 100_000.0)).ToUnixTimeMilliseconds();
        var seconds = Produce(Delayed, records, _ =>
            [new Header("ab-deliver-at", Encoding.UTF8.GetBytes((first + random.Next(60_000)).ToString(CultureInfo.InvariantCulture)))]);
        output.WriteLine($"{records:N0} delayed records of 100 B: {records / seconds:N0} records/s, memory of the broker {before:N0} MB "
            + $"before, {broker.ResidentMegabytes:N0} MB after");
        output.WriteLine(
            $"ordinary topic, {records:N0} records wait: {OrdinaryRecords / Produce(Ordinary, OrdinaryRecords, _ => null):N0} records/s");

        using var consumer = new ConsumerBuilder<Ignore, byte[]>(new ConsumerConfig { BootstrapServers = address, GroupId = "g" }).Build();
        consumer.Assign(Enumerable.Range(0, 4).Select(partition => new TopicPartitionOffset(Delayed, partition, 0)));
        var late = new long[records];
        for (var i = 0; i < records; i++)
        {
            var message = consumer.Consume(TimeSpan.FromMinutes(2))?.Message ?? throw new TimeoutException($"{i} records");
            // The time of the delivery, which does not include this consumer.
            late[i] = message.Timestamp.UnixTimestampMs - long.Parse(message.Headers[0].GetValueBytes(), CultureInfo.InvariantCulture);
        }
        Array.Sort(late);
        output.WriteLine(
            $"late by: median {late[records / 2]} ms, p99 {late[(int)(records * 0.99)]} ms, maximum {late[^1]} ms, minimum {late[0]} ms");

        var due = DateTimeOffset.UtcNow.AddSeconds(5 + (records / 100_000.0)).ToUnixTimeMilliseconds();
        Produce(Delayed, records, _ =>
            [new Header("ab-deliver-at", Encoding.UTF8.GetBytes((due + random.Next(10_000)).ToString(CultureInfo.InvariantCulture)))]);
        broker.Restart(notBefore: DateTimeOffset.FromUnixTimeMilliseconds(due + 10_000)); // All of them are due.
        var restarted = Stopwatch.GetTimestamp();
        using var after = new ConsumerBuilder<Ignore, byte[]>(
            new ConsumerConfig { BootstrapServers = $"127.0.0.1:{broker.Port}", GroupId = "g" }).Build();
        after.Assign(Enumerable.Range(0, 4).Select(partition => new TopicPartitionOffset(Delayed, partition, 0)));
        for (var i = 0; i < 2 * records; i++)
            _ = after.Consume(TimeSpan.FromMinutes(2)) ?? throw new TimeoutException($"{i} records");
        output.WriteLine(
            $"{records:N0} records that were due while the broker was down: "
            + $"delivered {Stopwatch.GetElapsedTime(restarted).TotalSeconds:N1} s after its start");

        double Produce(string topic, int count, Func<int, Headers?> headers)
        {
            var started = Stopwatch.GetTimestamp();
            var value = new byte[100];
            for (var i = 0; i < count; i++)
            {
                var message = new Message<Null, byte[]> { Value = value, Headers = headers(i) };
                while (true)
                {
                    try
                    {
                        producer.Produce(topic, message);
                        break;
                    }
                    catch (ProduceException<Null, byte[]> e) when (e.Error.Code == ErrorCode.Local_QueueFull)
                    {
                        producer.Poll(TimeSpan.FromMilliseconds(10));
                    }
                }
            }
            producer.Flush(TimeSpan.FromMinutes(2));
            return Stopwatch.GetElapsedTime(started).TotalSeconds;
        }
    }
}
