using System.Text;
using ActorBroker.Client;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Broker.Mirroring;

/// <summary>Two single brokers, of which the source has the topic t.</summary>
public abstract class MirrorTest : IAsyncLifetime
{
    // xUnit calls InitializeAsync, which sets these properties, before each test.
    internal MirrorBroker Source { get; private set; } = null!;

    internal MirrorBroker Target { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Source = await MirrorBroker.StartAsync(("log.retention.ms", "-1"), ("log.cleaner.backoff.ms", "50"));
        Target = await MirrorBroker.StartAsync(("log.retention.check.interval.ms", "50"));
        await Source.Client.CreateAsync("t", 1);
    }

    public async Task DisposeAsync()
    {
        await Target.DisposeAsync();
        await Source.DisposeAsync();
    }

    internal static byte[] BatchOf(CompressionCodec codec, long timestampMs, params string[] keys)
    {
        using var builder = new RecordBatchBuilder(new() { Codec = codec });
        foreach (var key in keys)
            builder.Append(timestampMs, Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes($"{key} at {timestampMs}"));
        return builder.Build();
    }

    internal static byte[] BatchOf(params string[] keys) =>
        BatchOf(CompressionCodec.None, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), keys);

    /// <summary>Consumes committed records of t in a group, up to and including the given value.</summary>
    internal static async Task<List<string?>> ConsumeAsync(MirrorBroker broker, string group, string last)
    {
        await using var client = await ActorBrokerClient.ConnectAsync(broker.Address);
        await using var consumer = client.CreateConsumer<string>(
            group, options => options with { OffsetReset = OffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted });
        consumer.Subscribe("t");
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        List<string?> values = [];
        await foreach (var record in consumer.ReadAsync(timeout.Token))
        {
            values.Add(record.Value);
            if (record.Value == last) break;
        }
        return values;
    }
}
