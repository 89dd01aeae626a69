using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Benchmarks.Sockets;
using Akka.Actor;
using Akka.Delivery;

namespace ActorBroker.Tests.Benchmarks.Scaling;

/// <summary>Each method varies one thing, and reports the cost of a record for each value.</summary>
/// <param name="largest">Larger values are left out.</param>
/// <param name="report">Gets the series, the value and the cost.</param>
internal sealed class Sweeps(Testbed brokers, int largest, Action<string, int, Cost> report)
{
    private const int BatchRecords = 100;
    private const int Requests = 12_000;

    private IEnumerable<int> Decades => UpTo(1, 10, 100, 1000, 10_000);

    private int Count => brokers.Cluster.Ids.Length;

    public async Task PartitionsAsync()
    {
        Led[] all = [];
        foreach (var count in Decades)
        {
            all = await GrowAsync(all, count);
            var trickle = new Trickle(all, all[..1]);
            if (count == 1) await WarmUpAsync(trickle);
            report("one busy", count, await trickle.RunAsync(brokers));
            report("all busy (round-robin)", count, await (trickle with { Busy = all }).RunAsync(brokers));
            if (Count == 1) report("one busy; no fetch session", count, await (trickle with { HasSession = false }).RunAsync(brokers));
        }
    }

    public async Task SpreadAsync()
    {
        Led[] all = [];
        await WarmUpAsync();
        foreach (var count in Decades)
            report("all busy (round-robin)", count, await brokers.FloodAsync(all = await GrowAsync(all, count), BatchRecords, Requests));
    }

    public async Task TopicsAsync()
    {
        await WarmUpAsync();
        foreach (var topics in UpTo(1, 100, 1000))
        {
            report("one partition each", topics, await brokers.FloodAsync(await brokers.CreateAsync(topics, 1), BatchRecords, Requests));
            var partitions = await brokers.CreateAsync(topics, 1000 / topics);
            report("1000 partitions in total", topics, await brokers.FloodAsync(partitions, BatchRecords, Requests));
        }
    }

    public async Task BatchesAsync()
    {
        await WarmUpAsync();
        foreach (var (records, requests) in new[] { (1, 48_000), (10, 48_000), (100, Requests), (1000, 1500), (5000, 300) })
            if (records <= largest)
                report("6 partitions", records, await brokers.FloodAsync(await brokers.CreateAsync(1, 6), records, requests));
    }

    public async Task ConnectionsAsync()
    {
        var partition = await brokers.CreateAsync(1, 1);
        var trickle = new Trickle(partition, partition);
        var sockets = new List<FrameSocket>();
        await WarmUpAsync(trickle);
        foreach (var count in Decades)
        {
            while (sockets.Count < count)
            {
                // Waiting for an answer keeps the listener's backlog from overflowing.
                sockets.Add(new(partition[0].Port));
                KafkaFrames.Ask(sockets[^1], new ApiVersionsRequest("", ""), version: 0);
            }
            report("one busy", count, await (trickle with { Producers = [sockets[0]] }).RunAsync(brokers));
            report("all busy (round-robin)", count, await (trickle with { Producers = [.. sockets] }).RunAsync(brokers));
        }
        foreach (var socket in sockets) socket.Dispose();
    }

    public async Task ReadsAsync()
    {
        var partition = await brokers.CreateAsync(1, 1);
        await brokers.FloodAsync(partition, BatchRecords, Requests);
        Read(partition[0], 16);
        foreach (var kilobytes in UpTo(16, 100, 1000))
        {
            // GNU dd writes a file to the disk, and then removes it from the page cache.
            foreach (var segment in brokers.Cluster.SegmentsOf(1, partition[0].Topic, 0))
            {
                using var dd = Process.Start("dd", [$"of={segment}", "oflag=nocache", "conv=notrunc,fdatasync", "count=0", "status=none"]);
                await dd.WaitForExitAsync();
                if (dd.ExitCode != 0) throw new InvalidOperationException($"dd has not removed {segment} from the page cache");
            }
            report("from disk", kilobytes, Read(partition[0], kilobytes));
            report("from the page cache", kilobytes, Read(partition[0], kilobytes));
        }
    }

    public async Task LeadersAsync()
    {
        await WarmUpAsync();
        foreach (var (series, replicas) in new[] { ("one replica", 1), ("three replicas", 3) })
            foreach (var leaders in UpTo(1, 2, 3))
                report(series, leaders, await brokers.FloodAsync(
                    await brokers.CreateAsync(1, 6, replicas, leaders), BatchRecords, Requests / 2));
    }

    public async Task OrderAsync()
    {
        ThreadPool.SetMinThreads(40, 1); // Each handler blocks a thread.
        var one = await brokers.CreateAsync(1, 1);
        var many = await brokers.CreateAsync(1, 16);
        await brokers.SendAsync(new[] { one, many }.SelectMany(topic => Enumerable.Range(0, 160_000).Select(
            n => new ProducerRecord(topic[0].Topic, BitConverter.GetBytes(n % 1000), new byte[100], n % topic.Length))));
        foreach (var count in UpTo(1, 2, 4, 8, 16))
        {
            report("1 partition; one worker per key", count, await RunWorkersAsync(one[0].Topic, count));
            report("16 partitions; one consumer per handler", count, await RunLoopsAsync([.. many.Chunk(many.Length / count)]));
        }
    }

    private IEnumerable<int> UpTo(params int[] values) => values.Where(value => value <= largest);

    /// <summary>Adds topics of at most 1,000 partitions with a replica on each broker.</summary>
    private async Task<Led[]> GrowAsync(Led[] partitions, int count)
    {
        while (partitions.Length < count)
            partitions = [.. partitions, .. await brokers.CreateAsync(1, Math.Min(count - partitions.Length, 1000), Count, Count)];
        return partitions;
    }

    /// <summary>A new process is slow until the runtime has optimized its code.</summary>
    private Task<Cost> WarmUpAsync(Trickle trickle) =>
        (trickle with { Pace = TimeSpan.Zero, Duration = TimeSpan.FromSeconds(2 + (4 * Count)) }).RunAsync(brokers);

    private async Task WarmUpAsync()
    {
        var partitions = await brokers.CreateAsync(1, 6, Count, Count);
        var started = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(started).TotalSeconds < 2 + (3 * Count)) await brokers.FloodAsync(partitions, 1, Requests);
    }

    /// <summary>Reads a partition from its start to its end, with one request at a time.</summary>
    private Cost Read(Led partition, int kilobytes)
    {
        using var socket = new FrameSocket(partition.Port);
        var stop = brokers.Meter();
        var next = Offset.Zero;
        while (true)
        {
            socket.Send(KafkaFrames.Fetch(partition.Topic, partition.Index, next, kilobytes << 10));
            var (head, records) =
                KafkaFrames.Answer<FetchRequest, FetchResponse>(socket.Receive(), KafkaFrames.FetchVersion).Responses[0].Partitions[0];
            KafkaException.ThrowIfError(head.ErrorCode);
            foreach (var batch in new RecordBatches(records.Span)) next = batch.Header.NextOffset;
            if (next >= head.HighWatermark) return stop(next.Value);
        }
    }

    private async Task<Cost> RunWorkersAsync(string topic, int workers)
    {
        var handler = new SlowHandler();
        var system = ActorSystem.Create("workers", $$"""
            actorbroker.client.bootstrap.servers = "{{brokers.Cluster.Addresses[0]}}"
            akka { loglevel = OFF, stdout-loglevel = OFF }
            """);
        TopicWorkerExtensions.Start<byte[]>(
            system, topic, $"workers-{workers}", _ => Props.Create(() => new Worker(handler)), new() { MaxKeysAtOnce = workers }, null);
        var cost = await MeasureAsync(handler);
        await system.Terminate();
        return cost;
    }

    /// <param name="assignments">The partitions of each consumer.</param>
    private async Task<Cost> RunLoopsAsync(Led[][] assignments)
    {
        var handler = new SlowHandler();
        await using var client = new ActorBrokerClient(brokers.Client.Options);
        using var end = new CancellationTokenSource();
        Task[] consumers = [.. assignments.Select(partitions => Task.Run(() => ConsumeAsync(partitions)))];
        var cost = await MeasureAsync(handler);
        await end.CancelAsync();
        await Task.WhenAll(consumers);
        return cost;

        async Task ConsumeAsync(Led[] partitions)
        {
            await using var consumer = client.CreateConsumer<byte[]>(group: null);
            await consumer.AssignAsync(partitions.Select(led => new TopicPartition(led.Topic, led.Index)));
            await foreach (var _ in consumer.ReadAsync())
            {
                if (end.IsCancellationRequested) return;
                handler.Handle();
            }
        }
    }

    /// <summary>Measures one second of work on a backlog.</summary>
    private async Task<Cost> MeasureAsync(SlowHandler handler)
    {
        await handler.Started.WaitAsync(TimeSpan.FromMinutes(1));
        await Task.Delay(TimeSpan.FromSeconds(0.3));
        var stop = brokers.Meter();
        var before = handler.Handled;
        await Task.Delay(TimeSpan.FromSeconds(1));
        return stop(handler.Handled - before);
    }

    /// <summary>Waits 1 ms for each record, as for a database.</summary>
    private sealed class SlowHandler
    {
        private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private long _handled;

        public Task Started => _started.Task;

        public long Handled => Volatile.Read(ref _handled);

        public void Handle()
        {
            Thread.Sleep(1); // The timers of Task.Delay are too coarse for 1 ms.
            if (Interlocked.Increment(ref _handled) == 1) _started.SetResult();
        }
    }

    private sealed class Worker : ReceiveActor
    {
        public Worker(SlowHandler handler) => Receive<ConsumerController.Delivery<byte[]>>(delivery =>
        {
            handler.Handle();
            delivery.ConfirmTo.Tell(ConsumerController.Confirmed.Instance);
        });
    }
}
