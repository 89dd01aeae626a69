using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Tests.Interop.Processes;
using Confluent.Kafka;

namespace ActorBroker.Tests.Interop.SystemCalls;

/// <summary>Sends numbered records to a topic with one partition, and remembers which of them were acknowledged.</summary>
internal sealed class Ledger(string bootstrap, string topic)
{
    /// <summary>The number of each acknowledged record, by offset.</summary>
    private readonly Dictionary<long, int> _acknowledged = [];

    private int _sent;

    public string Topic => topic;

    /// <summary>The offsets of the acknowledged records.</summary>
    public IEnumerable<long> Offsets => _acknowledged.Keys;

    public int ValueBytes { get; set; } = 600;

    /// <summary>Whether the producer retries, with idempotence. Otherwise it reports the first error.</summary>
    public bool Retries { get; init; }

    /// <summary>Creates the topic with <c>flush.messages=1</c>, unless the configs override it, and stores the first records.</summary>
    public async Task CreateAsync(short replicas = 1, params (string Name, string Value)[] configs)
    {
        var options = new TopicOptions { Partitions = 1, ReplicationFactor = replicas, Configs = { ["flush.messages"] = "1" } };
        foreach (var (name, value) in configs) options.Configs[name] = value;
        await using (var client = await ActorBrokerClient.ConnectAsync(bootstrap))
            Assert.True(await client.Admin.CreateTopicAsync(topic, options));
        await StoreAsync();
        await StoreAsync();
    }

    /// <summary>Sends records until one is acknowledged.</summary>
    public Task StoreAsync() => UntilAsync(async () => await SendAsync() == ErrorCode.NoError);

    /// <summary>Sends the next record, and returns its outcome.</summary>
    public async Task<ErrorCode> SendAsync()
    {
        var config = new ProducerConfig
        {
            BootstrapServers = bootstrap,
            Acks = Acks.All,
            EnableIdempotence = Retries,
            MessageSendMaxRetries = Retries ? int.MaxValue : 0,
            MessageTimeoutMs = (int)ChildProcess.MaxWait.TotalMilliseconds,
            LingerMs = 0,
        };
        using var producer = new ProducerBuilder<Null, string>(config).SetLogHandler(static (_, _) => { }).Build();
        var number = _sent++;
        try
        {
            var stored = await producer.ProduceAsync(new TopicPartition(topic, 0), new() { Value = ValueOf(number, ValueBytes) });
            Assert.True(_acknowledged.TryAdd(stored.Offset, number), $"Offset {stored.Offset} was acknowledged twice.");
            return ErrorCode.NoError;
        }
        catch (ProduceException<Null, string> e)
        {
            return e.Error.Code;
        }
    }

    /// <summary>Checks that each acknowledged record is intact at its offset, and that no record is stored twice.</summary>
    /// <param name="copy">A restored copy of the topic to check instead.</param>
    public async Task AssertNothingLostAsync(string? copy = null)
    {
        var stored = await ReadAsync(bootstrap, copy ?? topic);
        Assert.NotEmpty(_acknowledged);
        Assert.Empty(_acknowledged.Keys.Except(stored.Keys));
        Assert.All(_acknowledged, record => Assert.Equal(record.Value, NumberOf(stored[record.Key])));
        Assert.Equal(stored.Values.Select(NumberOf).Distinct().Order(), stored.Values.Select(NumberOf));
    }

    /// <summary>Reads partition 0 to its end, and verifies the CRCs.</summary>
    /// <returns>The values by offset.</returns>
    public static Task<SortedDictionary<long, string>> ReadAsync(string bootstrap, string topic) => Task.Factory.StartNew(
        () =>
        {
            var config = new ConsumerConfig
            {
                BootstrapServers = bootstrap,
                GroupId = "unused",
                EnableAutoCommit = false,
                EnablePartitionEof = true,
                CheckCrcs = true,
                FetchWaitMaxMs = 10,
                ReconnectBackoffMaxMs = 200,
            };
            using var consumer = new ConsumerBuilder<Ignore, string>(config).SetLogHandler(static (_, _) => { }).Build();
            consumer.Assign(new TopicPartitionOffset(topic, 0, 0));
            var values = new SortedDictionary<long, string>();
            while (true)
            {
                var next = consumer.Consume(ChildProcess.MaxWait) ?? throw new TimeoutException($"Reading '{topic}' has stalled.");
                if (next.IsPartitionEOF) return values;
                values.Add(next.Offset, next.Message.Value);
            }
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static string ValueOf(int number, int length) => $"{number}:".PadRight(length, 'x');

    private static int NumberOf(string value) => int.Parse(value.Split(':')[0], CultureInfo.InvariantCulture);
}
