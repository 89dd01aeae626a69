using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Benchmarks.Harness;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Scaling;

/// <summary>Sends single records at a low rate, each after the last record is acknowledged and consumed. No batching can then hide what
/// a request costs. The consumer has a connection to each leader.</summary>
/// <param name="Assigned">The partitions that the consumer reads.</param>
/// <param name="Busy">The partitions that get the records in turn.</param>
internal sealed record Trickle(Led[] Assigned, Led[] Busy)
{
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    /// <summary>The time between two records, unless the brokers are slower.</summary>
    public TimeSpan Pace { get; init; } = TimeSpan.FromMilliseconds(2);

    public TimeSpan Duration { get; init; } = TimeSpan.FromSeconds(2.5);

    /// <summary>Without a fetch session (KIP-227), each Fetch request names all assigned partitions.</summary>
    public bool HasSession { get; init; } = true;

    /// <summary>The connections that send the records in turn, or null for a new connection to each leader.</summary>
    public FrameSocket[]? Producers { get; init; }

    public async Task<Cost> RunAsync(Testbed brokers)
    {
        using var stop = new CancellationTokenSource();
        using var progress = new SemaphoreSlim(0);
        var leaders = Assigned.GroupBy(led => led.Port).ToArray();
        Task[] consumers = [.. leaders.Select(own => Latency.OnThread(() => Consume(own.Key, [.. own], progress, stop.Token)))];
        var sockets = leaders.ToDictionary(own => own.Key, own => new FrameSocket(own.Key));
        var batch = Testbed.Batch(1);
        var sent = 0;
        try
        {
            foreach (var _ in consumers) AwaitConsumer();
            Send(Settling);
            var stopMeter = brokers.Meter();
            var micros = Send(Duration);
            return stopMeter(micros.Count) with { LatencyMs = new Percentiles([.. micros]).At(0.5) / 1000 };
        }
        finally
        {
            await stop.CancelAsync();
            foreach (var socket in sockets.Values) socket.Dispose();
            await Task.WhenAll(consumers);
        }

        void AwaitConsumer()
        {
            if (!progress.Wait(Limit, CancellationToken.None)) throw new TimeoutException("the consumer gets no answer");
        }

        List<double> Send(TimeSpan duration)
        {
            var micros = new List<double>();
            var started = Stopwatch.GetTimestamp();
            for (; Stopwatch.GetElapsedTime(started) < duration; sent++)
            {
                var led = Busy[sent % Busy.Length];
                var socket = Producers?[sent % Producers.Length] ?? sockets[led.Port];
                var sentAt = Stopwatch.GetTimestamp();
                socket.Send(KafkaFrames.Produce(led.Topic, led.Index, batch, acks: -1));
                ProduceAgainstSocketToFile.Check(socket.Receive());
                AwaitConsumer();
                micros.Add(Stopwatch.GetElapsedTime(sentAt).TotalMicroseconds);
                // The pause sets the rate of the load, and waits for no condition.
                if ((micros.Count * Pace) - Stopwatch.GetElapsedTime(started) is { Ticks: > 0 } early) Thread.Sleep(early);
            }
            return micros;
        }
    }

    /// <param name="progress">Is released after the first response, and then for each record.</param>
    private void Consume(int port, Led[] partitions, SemaphoreSlim progress, CancellationToken stop)
    {
        using var socket = new FrameSocket(port);
        var positions = EndsOf(socket, partitions);
        var request = new FetchRequest { MinBytes = 1, SessionEpoch = HasSession ? 0 : -1, Topics = TopicsOf(partitions, positions) };
        while (!stop.IsCancellationRequested)
        {
            var response = KafkaFrames.Ask(socket, request, KafkaFrames.FetchVersion);
            KafkaException.ThrowIfError(response.ErrorCode);
            var changed = new List<Led>();
            foreach (var topic in response.Responses)
                foreach (var (head, records) in topic.Partitions)
                {
                    KafkaException.ThrowIfError(head.ErrorCode);
                    if (records.IsEmpty) continue;
                    changed.Add(new(topic.Name, head.Index, port));
                    positions[changed[^1]] += 1; // Only one record is under way.
                }
            if (changed.Count > 0 || request.MaxWaitMs == 0) progress.Release();
            request = request with
            {
                MaxWaitMs = 500,
                SessionId = response.SessionId,
                SessionEpoch = HasSession ? request.SessionEpoch + 1 : -1,
                Topics = TopicsOf(HasSession ? changed : partitions, positions),
            };
        }
    }

    private static FetchRequest.Topic[] TopicsOf(IEnumerable<Led> partitions, Dictionary<Led, Offset> positions) =>
        [.. partitions.GroupBy(led => led.Topic).Select(topic => new FetchRequest.Topic(topic.Key, TopicId.None, [.. topic.Select(
            led => new FetchRequest.Partition { Index = led.Index, FetchOffset = positions[led], PartitionMaxBytes = 1 << 20 })]))];

    private static Dictionary<Led, Offset> EndsOf(FrameSocket socket, Led[] partitions)
    {
        var request = new ListOffsetsRequest
        {
            Topics = [.. partitions.GroupBy(led => led.Topic).Select(topic => new ListOffsetsRequest.Topic(topic.Key, [.. topic.Select(
                led => new ListOffsetsRequest.Partition(led.Index, Epoch.None, ListOffsetsRequest.LatestTimestamp))]))],
        };
        return KafkaFrames.Ask(socket, request, version: 5).Topics
            .SelectMany(topic => topic.Partitions, (topic, end) => (new Led(topic.Name, end.Index, partitions[0].Port), end.Offset))
            .ToDictionary();
    }
}
