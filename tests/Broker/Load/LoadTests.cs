using System.Globalization;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;

namespace ActorBroker.Tests.Broker.Load;

/// <summary>
/// Clients of all kinds use one broker at the same time, to find races: a request without a response, or a missing acknowledged batch. The
/// test runs for four seconds, or for <c>ACTORBROKER_LOAD_SECONDS</c>.
/// </summary>
public sealed class LoadTests : IDisposable
{
    private const int Partitions = 32;

    private static readonly TimeSpan RoundTime = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task All_requests_are_answered_and_all_acknowledged_records_are_stored()
    {
        var broker = await EmbeddedBroker.StartAsync(new() { DataDirectory = _folder.Path });
        using var client = await TestKafkaClient.ConnectAsync(broker);
        var seconds = Environment.GetEnvironmentVariable("ACTORBROKER_LOAD_SECONDS") ?? "0";
        var end = DateTime.UtcNow.AddSeconds(int.Parse(seconds, CultureInfo.InvariantCulture));
        var round = 0;
        do await RunAsync(broker, client, ++round);
        while (DateTime.UtcNow < end);
        // A connection ends only when all its requests are answered, even if the client has closed it.
        await broker.DisposeAsync().AsTask().WaitAsync(MaxWait);
    }

    private static async Task RunAsync(EmbeddedBroker broker, TestKafkaClient client, int round)
    {
        var written = $"written-{round}";
        var flushed = $"flushed-{round}";
        await client.CreateAsync(written, Partitions);
        await client.CreateAsync(flushed, Partitions, ("flush.messages", "1"));
        SteadyProducer[] producers =
        [
            .. Enumerable.Range(0, 6).Select(n => new SteadyProducer(written, Partitions, n, acks: (short)(n % 2 == 0 ? 1 : -1))),
            .. Enumerable.Range(6, 2).Select(n => new SteadyProducer(flushed, Partitions, n, acks: 1)),
        ];
        using var time = new CancellationTokenSource(RoundTime);
        await Task.WhenAll(
        [
            .. producers.Select(producer => producer.RunAsync(broker, time.Token)),
            .. Enumerable.Range(0, 3).Select(n => RestlessClients.FetchAsync(broker, written, Partitions, n, time.Token)),
            .. Enumerable.Range(0, 2).Select(_ => RestlessClients.BreakOffAsync(broker, written, Partitions, time.Token)),
            .. Enumerable.Range(0, 2).Select(n => RestlessClients.MakeAndDeleteAsync(broker, $"passing-{round}-{n}", time.Token)),
        ]);
        Assert.All(producers, producer => Assert.DoesNotContain(producer.Acknowledged, batches => batches.Count == 0));
        await Task.WhenAll(Enumerable.Range(0, Partitions).Select(async partition =>
        {
            using var reader = await TestKafkaClient.ConnectAsync(broker);
            foreach (var topic in new[] { written, flushed })
            {
                var found = await ReadAsync(reader, topic, partition);
                foreach (var producer in producers.Where(producer => producer.Topic == topic))
                    Assert.Equal(producer.Acknowledged[partition], found.GetValueOrDefault(producer.TimestampMs));
            }
        }));
        foreach (var topic in new[] { written, flushed }) Assert.Equal(ErrorCode.None, await client.DeleteTopicAsync(topic));
    }

    /// <summary>All batches of a partition by their timestamp, which identifies the producer.</summary>
    private static async Task<Dictionary<long, Batches>> ReadAsync(TestKafkaClient reader, string topic, int partition)
    {
        var found = new Dictionary<long, Batches>();
        for (var next = 0L; ;)
        {
            var fetched = await reader.FetchAsync(topic, partition, next);
            Assert.Equal(ErrorCode.None, fetched.Head.ErrorCode);
            if (fetched.Records.IsEmpty) return found;
            foreach (var batch in new RecordBatches(fetched.Records.Span))
            {
                var timestamp = batch.Header.BaseTimestampMs;
                found[timestamp] = found.GetValueOrDefault(timestamp).With(batch.Header.BaseOffset);
                next = batch.Header.NextOffset.Value;
            }
        }
    }
}

/// <summary>A set of batches. Two sets are equal if they have the same number of batches and the same sum of offsets.</summary>
internal readonly record struct Batches(int Count, long OffsetSum)
{
    public Batches With(Offset offset) => new(Count + 1, OffsetSum + offset.Value);
}
