using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Confluent.Kafka;

namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>Sends records with a time for their delivery during all faults. Each one that was acknowledged must be delivered once, and none
/// early.</summary>
internal sealed class Reminders
{
    private const string Topic = "reminders";
    private const int Partitions = 3;
    private const int LongestDelayMs = 10_000;

    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    private readonly string _bootstrap;
    private readonly CancellationTokenSource _ends = new();
    private readonly ConcurrentDictionary<string, bool> _acknowledged = [];
    private readonly Task _work;

    private Reminders(string bootstrap)
    {
        _bootstrap = bootstrap;
        _work = SendAsync();
    }

    public static async Task<Reminders> StartAsync(string bootstrap)
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = bootstrap }).Build();
        await admin.CreateTopicsAsync(
            [new() { Name = Topic, NumPartitions = Partitions, Configs = new() { ["delivery.delay.ms"] = "0" } }]);
        return new Reminders(bootstrap);
    }

    /// <summary>Ends the work, and waits for all records that were acknowledged.</summary>
    /// <returns>How many these are.</returns>
    public async Task<int> CheckAsync()
    {
        await _ends.CancelAsync();
        await _work;
        var delivered = await Task.Run(Read);
        Assert.Empty(delivered.GroupBy(record => record.Value).Where(same => same.Count() > 1).Select(same => same.Key));
        Assert.Empty(delivered.Where(
            record => record.Timestamp.UnixTimestampMs < long.Parse(record.Value.Split(' ')[1], CultureInfo.InvariantCulture))
            .Select(record => record.Value));
        return _acknowledged.Count;
    }

    private async Task SendAsync()
    {
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig
        {
            BootstrapServers = _bootstrap,
            EnableIdempotence = true,
            LingerMs = 5,
        }).SetLogHandler(static (_, _) => { }).Build();
        var random = new Random(1);
        for (var number = 0; !_ends.IsCancellationRequested; number++)
        {
            var dueMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + random.Next(LongestDelayMs);
            var value = string.Create(CultureInfo.InvariantCulture, $"{number} {dueMs}");
            producer.Produce(
                new TopicPartition(Topic, number % Partitions),
                new()
                {
                    Value = value,
                    Headers = [new Header("ab-deliver-at", Encoding.ASCII.GetBytes(dueMs.ToString(CultureInfo.InvariantCulture)))],
                },
                report =>
                {
                    if (!report.Error.IsError) _acknowledged[value] = true;
                });
            await Task.Delay(_interval);
        }
        producer.Flush(_timeout);
    }

    /// <summary>Reads until all acknowledged records are there, then to the end.</summary>
    private List<Message<Null, string>> Read()
    {
        using var consumer = new ConsumerBuilder<Null, string>(new ConsumerConfig
        {
            BootstrapServers = _bootstrap,
            GroupId = "reminded",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
        }).SetLogHandler(static (_, _) => { }).Build();
        consumer.Assign(Enumerable.Range(0, Partitions).Select(partition => new TopicPartitionOffset(Topic, partition, Offset.Beginning)));
        var delivered = new List<Message<Null, string>>();
        var missing = _acknowledged.Keys.ToHashSet();
        var ended = new HashSet<int>();
        while (missing.Count > 0 || ended.Count < Partitions)
        {
            var read = consumer.Consume(_timeout);
            Assert.True(read is not null,
                $"{missing.Count} of {_acknowledged.Count} records are not delivered, such as {missing.FirstOrDefault()}");
            if (read.IsPartitionEOF)
            {
                ended.Add(read.Partition);
                continue;
            }
            ended.Remove(read.Partition);
            delivered.Add(read.Message);
            missing.Remove(read.Message.Value);
        }
        return delivered;
    }
}
