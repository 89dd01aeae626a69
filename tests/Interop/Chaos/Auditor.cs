using System.Diagnostics;
using Confluent.Kafka;

namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>Reads what transactions have committed, with another project's client.</summary>
internal static class Auditor
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns the committed records of a topic, in the order of each partition. It waits for open transactions.</summary>
    /// <exception cref="KafkaException">No record has arrived within the timeout.</exception>
    public static List<Message<string, string>> Read(string bootstrap, string topic, int partitions, TimeSpan timeout)
    {
        using var consumer = new ConsumerBuilder<string, string>(new ConsumerConfig
        {
            BootstrapServers = bootstrap,
            GroupId = "auditor",
            IsolationLevel = IsolationLevel.ReadCommitted,
            EnableAutoCommit = false,
            EnablePartitionEof = true,
        }).SetLogHandler(static (_, _) => { }).Build();
        var ends = Enumerable.Range(0, partitions).ToDictionary(p => p, p => EndOf(consumer, new(topic, p), timeout));
        consumer.Assign(ends.Keys.Select(partition => new TopicPartitionOffset(topic, partition, Offset.Beginning)));
        var records = new List<Message<string, string>>();
        while (ends.Count > 0)
        {
            var read = consumer.Consume(timeout)
                ?? throw new KafkaException(new Error(ErrorCode.Local_TimedOut, $"{topic} can't be read to its end."));
            if (!read.IsPartitionEOF) records.Add(read.Message);
            else if (ends.TryGetValue(read.Partition, out var end) && read.Offset >= end) ends.Remove(read.Partition);
        }
        return records;
    }

    /// <summary>A new leader reports no end offset until its high watermark has caught up (KIP-207). librdkafka retries this and a change
    /// of the leader for a consumer, but not for this query.</summary>
    private static Offset EndOf(IConsumer<string, string> consumer, TopicPartition partition, TimeSpan timeout)
    {
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                return consumer.QueryWatermarkOffsets(partition, timeout).High;
            }
            catch (KafkaException e) when (LeaderIsChanging(e.Error.Code) && Stopwatch.GetElapsedTime(started) < timeout)
            {
                Thread.Sleep(RetryDelay);
            }
        }
    }

    private static bool LeaderIsChanging(ErrorCode code) =>
        code is ErrorCode.OffsetNotAvailable or ErrorCode.LeaderNotAvailable or ErrorCode.NotLeaderForPartition;
}
