using System.Diagnostics;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Disks;

/// <summary>A topic that gets a record of 1 KB about each millisecond, and has a waiting consumer.</summary>
internal static class QuietTopic
{
    private const int MaxRecords = 600_000;

    /// <summary>Creates the topic, and measures the time from producer to consumer for as long as the neighbour runs.</summary>
    public static async Task<Percentiles> BesideAsync(
        int port, string topic, Func<Task> neighbour, params CreateTopicsRequest.Config[] configs) =>
        new([.. (await SampleAsync(port, topic, neighbour, configs)).Select(sample => sample.Micros)]);

    /// <summary>Like <see cref="BesideAsync"/>, but returns each record's latency with the timestamp of its send.</summary>
    public static async Task<(long SentAt, double Micros)[]> SampleAsync(
        int port, string topic, Func<Task> neighbour, params CreateTopicsRequest.Config[] configs)
    {
        using var producer = new FrameSocket(port);
        using var consumer = new FrameSocket(port);
        KafkaFrames.CreateTopic(producer, topic, 1, configs);
        var frame = KafkaFrames.Produce(topic, 0, batchBytes: 1);
        var sent = new long[MaxRecords];
        var arrived = new long[MaxRecords];
        producer.Send(frame); // The first record waits until the partition's log is open, so it is not measured.
        ProduceAgainstSocketToFile.Check(producer.Receive());

        var count = 1;
        var last = int.MaxValue;
        var running = neighbour();
        var consuming = Latency.OnThread(() =>
        {
            for (var next = 1; next <= Volatile.Read(ref last);)
            {
                consumer.Send(KafkaFrames.Fetch(topic, 0, new Offset(next), 1 << 20));
                var end = EndOf(consumer.Receive(), next);
                for (var now = Stopwatch.GetTimestamp(); next < end; next++) arrived[next] = now;
            }
        });
        var answers = Latency.OnThread(() =>
        {
            for (var i = 1; i <= Volatile.Read(ref last); i++) ProduceAgainstSocketToFile.Check(producer.Receive());
        });
        await Latency.OnThread(() =>
        {
            // The producer does not wait for answers, so a stall of the broker counts for each record that is sent meanwhile. It sleeps
            // instead of spinning, because the neighbour needs the processors.
            for (; count <= last; count++)
            {
                Thread.Sleep(1);
                if (running.IsCompleted || count == MaxRecords - 1) Volatile.Write(ref last, count);
                sent[count] = Stopwatch.GetTimestamp();
                producer.Send(frame);
            }
        });
        await Task.WhenAll(running, consuming, answers);
        return [.. Enumerable.Range(1, last).Select(i => (sent[i], Stopwatch.GetElapsedTime(sent[i], arrived[i]).TotalMicroseconds))];
    }

    /// <summary>Returns the offset after the records of a Fetch response, or <paramref name="from"/> if it has none.</summary>
    public static long EndOf(ReadOnlyMemory<byte> response, long from)
    {
        var partition = KafkaFrames.Answer<FetchRequest, FetchResponse>(response, KafkaFrames.FetchVersion).Responses[0].Partitions[0];
        if (partition.Head.ErrorCode is not ErrorCode.None and var error) throw new InvalidOperationException($"Fetch failed: {error}");
        foreach (var batch in new RecordBatches(partition.Records.Span)) from = batch.Header.NextOffset.Value;
        return from;
    }
}
