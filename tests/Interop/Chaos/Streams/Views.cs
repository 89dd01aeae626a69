using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace ActorBroker.Tests.Interop.Chaos.Streams;

/// <summary>Sends the input of the topology and reads its results with librdkafka, so that the check shares no code with the
/// instances.</summary>
internal sealed class Views : IAsyncDisposable
{
    public const int Partitions = 3;

    /// <summary>Murmur2 puts some of these users into each partition.</summary>
    public static readonly string[] Users = [.. Enumerable.Range(0, 12).Select(number => $"user-{number}")];

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60), _interval = TimeSpan.FromMilliseconds(10);

    private readonly string _bootstrap;
    private readonly IProducer<string, string> _producer;
    private readonly List<View> _sent = [];
    private readonly CancellationTokenSource _ends = new();
    private readonly long _firstMs = DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeMilliseconds();
    private Task _sending = Task.CompletedTask;
    private volatile string? _error;

    public Views(string bootstrap)
    {
        _bootstrap = bootstrap;
        var config = new ProducerConfig { BootstrapServers = bootstrap, EnableIdempotence = true, Partitioner = Partitioner.Murmur2Random };
        _producer = new ProducerBuilder<string, string>(config).SetLogHandler(static (_, _) => { }).Build();
    }

    public IReadOnlyList<View> Sent
    {
        get { lock (_sent) return [.. _sent]; }
    }

    /// <summary>Creates the inputs, stores the table of names, and begins to send views.</summary>
    public async Task StartAsync(int seed)
    {
        using var admin = new DependentAdminClientBuilder(_producer.Handle).Build();
        // The changelogs have short segments, so that restores read compacted logs.
        Dictionary<string, string> compacted =
            new() { ["cleanup.policy"] = "compact", ["segment.ms"] = "3000", ["min.cleanable.dirty.ratio"] = "0.01" };
        await admin.CreateTopicsAsync(
        [
            Topic("views", []), Topic("names", []), Topic("shop-counts-changelog", compacted), Topic("shop-windows-changelog", compacted),
        ]);
        await Task.WhenAll(Users.Select(user => _producer.ProduceAsync(
            "names", new() { Key = user, Value = user.ToUpperInvariant(), Timestamp = At(_firstMs - 60_000) })));
        _sending = Task.Run(() => SendAsync(new Random(seed)));

        static TopicSpecification Topic(string name, Dictionary<string, string> configs) =>
            new() { Name = name, NumPartitions = Partitions, ReplicationFactor = 3, Configs = configs };
    }

    /// <summary>Ends the views with one for each user in each partition, whose time closes all earlier windows.</summary>
    public async Task EndAsync()
    {
        await _ends.CancelAsync();
        await _sending;
        var atMs = Sent.Max(view => view.AtMs) + 10_000;
        foreach (var user in Users)
            for (var partition = 0; partition < Partitions; partition++) Send(user, partition, atMs, isDelayed: false);
        Assert.Equal(0, await Task.Run(() => _producer.Flush(_timeout)));
        Assert.Null(_error);
    }

    /// <summary>Returns the committed records of a topic, in the order of each partition. It waits for open transactions.</summary>
    public Task<List<Message<string, string>>> ReadAsync(string topic, int partitions = Partitions) =>
        Task.Run(() => Auditor.Read(_bootstrap, topic, partitions, _timeout));

    public async ValueTask DisposeAsync()
    {
        await _ends.CancelAsync();
        await _sending;
        _producer.Dispose();
        _ends.Dispose();
    }

    private static Timestamp At(long ms) => new(ms, TimestampType.CreateTime);

    private async Task SendAsync(Random random)
    {
        using var timer = new PeriodicTimer(_interval);
        for (var atMs = _firstMs; !_ends.IsCancellationRequested && await timer.WaitForNextTickAsync(); atMs += 10)
        {
            var delayMs = random.Next(30) == 0 ? random.Next(1, 3000) : 0;
            Send(Users[random.Next(Users.Length)], random.Next(Partitions), atMs - delayMs, delayMs > 0);
        }
    }

    private void Send(string user, int partition, long atMs, bool isDelayed)
    {
        View view;
        lock (_sent) _sent.Add(view = new(user, $"{user} {_sent.Count}", atMs, isDelayed));
        _producer.Produce(
            new TopicPartition("views", partition), new() { Value = view.Value, Timestamp = At(atMs) },
            report => _error ??= report.Error.IsError ? report.Error.Reason : null);
    }
}

/// <param name="IsDelayed">Whether the view is older than earlier views of its partition. Only such a view may be late.</param>
internal sealed record View(string User, string Value, long AtMs, bool IsDelayed);
