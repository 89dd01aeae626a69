using System.Text;
using Confluent.Kafka;

namespace ActorBroker.Tests.Benchmarks.Mirrors;

/// <summary>A new topic on the source. Its records are written in one transaction, so a reader of committed records can be running and
/// idle until all of them become visible at once.</summary>
internal sealed class Backlog : IAsyncDisposable
{
    public const int Partitions = 6;

    private const int BatchBytes = 64 << 10;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private readonly IProducer<Null, byte[]> _producer;
    private readonly IAdminClient _admin;

    private Backlog(string source, string topic, CompressionType codec)
    {
        Topic = topic;
        _producer = new ProducerBuilder<Null, byte[]>(new ProducerConfig
        {
            BootstrapServers = source,
            TransactionalId = topic,
            TransactionTimeoutMs = (int)Timeout.TotalMilliseconds,
            CompressionType = codec,
            BatchSize = BatchBytes,
            EnableDeliveryReports = false,
            QueueBufferingMaxMessages = 0,
        }).Build();
        _admin = new DependentAdminClientBuilder(_producer.Handle).Build();
    }

    public string Topic { get; }

    /// <summary>Creates the topic, with one committed record in each partition.</summary>
    public static async Task<Backlog> CreateAsync(string source, string topic, CompressionType codec)
    {
        var backlog = new Backlog(source, topic, codec);
        await backlog._admin.CreateTopicsAsync(
            [new() { Name = topic, NumPartitions = Partitions, Configs = new() { ["file.delete.delay.ms"] = "0" } }]);
        backlog._producer.InitTransactions(Timeout);
        backlog.Write(recordsPerPartition: 1, recordBytes: 100);
        backlog.Commit();
        return backlog;
    }

    /// <summary>Writes JSON records, and leaves their transaction open.</summary>
    public void Write(int recordsPerPartition, int recordBytes)
    {
        Message<Null, byte[]>[] records = [.. Enumerable.Range(0, 10_000).Select(seed => RecordOf(seed, recordBytes))];
        _producer.BeginTransaction();
        for (var partition = 0; partition < Partitions; partition++)
        {
            var target = new TopicPartition(Topic, partition);
            for (var index = 0; index < recordsPerPartition; index++) _producer.Produce(target, records[index % records.Length]);
            if (_producer.Flush(Timeout) > 0) throw new TimeoutException("The source did not acknowledge all records.");
        }
    }

    public void Commit() => _producer.CommitTransaction(Timeout);

    public async ValueTask DisposeAsync()
    {
        await _admin.DeleteTopicsAsync([Topic]);
        _admin.Dispose();
        _producer.Dispose();
    }

    private static Message<Null, byte[]> RecordOf(int seed, int bytes)
    {
        var random = new Random(seed);
        var head = $$"""{"order":{{random.Next()}},"customer":"c-{{random.Next(1000)}}","status":"shipped","note":""";
        return new() { Value = Encoding.UTF8.GetBytes($"{head}\"{random.GetHexString(bytes - head.Length - 3)}\"}}") };
    }
}
