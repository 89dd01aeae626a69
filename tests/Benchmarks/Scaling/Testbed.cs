using System.Diagnostics;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Benchmarks.Cluster;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Scaling;

/// <summary>A partition, and the port of its leader.</summary>
internal readonly record struct Led(string Topic, int Index, int Port);

/// <summary>The brokers of one sweep. All records have 100 B, and are sent with acks=all.</summary>
internal sealed class Testbed(LocalCluster cluster) : IAsyncDisposable
{
    private const int FloodConnections = 6;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);
    private int _topics;

    public LocalCluster Cluster => cluster;

    public KafkaClient Client { get; } = new(new ClientOptions(cluster.Addresses) { RequestTimeout = Limit, RetryTimeout = Limit });

    /// <summary>Leaders stay where the sweep has put them.</summary>
    public static async Task<Testbed> StartAsync(int brokers) =>
        new(await LocalCluster.StartAsync(brokers, "auto.leader.rebalance.enable=false"));

    public static byte[] Batch(int records)
    {
        using var batch = new RecordBatchBuilder();
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var value = new byte[100];
        for (var i = 0; i < records; i++) batch.Append(now, default, value);
        return batch.Build();
    }

    /// <summary>Creates topics, and writes a record to each partition, so that all its replicas have started.</summary>
    /// <param name="leaders">The first brokers lead the partitions in turn.</param>
    public async Task<Led[]> CreateAsync(int topics, int partitionsEach, int replicas = 1, int leaders = 1)
    {
        string[] names = [.. Enumerable.Range(0, topics).Select(_ => $"scaling-{_topics++}")];
        CreateTopicsRequest.Assignment[] assignments = [.. Enumerable.Range(0, partitionsEach).Select(
            index => new CreateTopicsRequest.Assignment(
                index, [.. Enumerable.Range(index % leaders, replicas).Select(n => new BrokerId(cluster.Ids[n % cluster.Ids.Length]))]))];
        var admin = new TopicAdmin(Client);
        foreach (var name in names) await admin.CreateAsync(new() { Name = name, Assignments = assignments }, CancellationToken.None);
        Led[] partitions = [.. names.SelectMany(
            _ => assignments, (name, each) => new Led(name, each.PartitionIndex, cluster.PortOf(each.BrokerIds[0].Value)))];
        await SendAsync(partitions.Select(each => new ProducerRecord(each.Topic, Key: null, new byte[100], each.Index)));
        return partitions;
    }

    public async Task SendAsync(IEnumerable<ProducerRecord> records)
    {
        await using var producer = new RecordProducer(Client, new ProducerOptions());
        foreach (var record in records) await producer.SendAsync(record, CancellationToken.None);
        await producer.FlushAsync(CancellationToken.None);
        if (producer.FailedRecords > 0) throw new InvalidOperationException($"{producer.FailedRecords} records were not delivered");
    }

    /// <summary>Sends batches to the partitions in turn, as fast as the brokers accept them. Each request has one batch.</summary>
    /// <param name="partitions">The partitions of one connection must have one leader, as those of <see cref="CreateAsync"/> do.</param>
    /// <param name="requests">The number of requests in one round.</param>
    /// <returns>The median of three rounds after a first one.</returns>
    public async Task<Cost> FloodAsync(Led[] partitions, int batchRecords, int requests)
    {
        var batch = Batch(batchRecords);
        var each = requests / FloodConnections;
        var connections = Enumerable.Range(0, FloodConnections)
            .Select(n => partitions.Where((_, index) => index % FloodConnections == n % partitions.Length).ToArray())
            .Select(own => (own[0].Port, own.Select(led => KafkaFrames.Produce(led.Topic, led.Index, batch, acks: -1)).ToArray()))
            .ToArray();
        var rounds = new Cost[4];
        for (var round = 0; round < rounds.Length; round++)
        {
            var stop = Meter();
            await PipelinedLoad.RunAsync(connections, each, window: 5, ProduceAgainstSocketToFile.Check);
            rounds[round] = stop((long)each * FloodConnections * batchRecords);
        }
        return rounds.Skip(1).OrderBy(cost => cost.CpuMicros).ElementAt(1);
    }

    /// <summary>Starts a measurement.</summary>
    /// <returns>The function that ends the measurement. Its argument is the number of records.</returns>
    public Func<long, Cost> Meter()
    {
        var before = Array.ConvertAll(cluster.Ids, cluster.CpuSeconds);
        var started = Stopwatch.GetTimestamp();
        return records =>
        {
            var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
            double[] micros = [.. cluster.Ids.Select((id, n) => (cluster.CpuSeconds(id) - before[n]) * 1e6 / records)];
            return new(micros.Sum(), micros.Max(), records / seconds, cluster.Ids.Max(cluster.ResidentMegabytes));
        };
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await cluster.DisposeAsync();
    }
}
