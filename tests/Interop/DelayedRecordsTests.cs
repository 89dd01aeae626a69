using System.Globalization;
using System.Text;
using ActorBroker.Tests.Interop.Processes;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace ActorBroker.Tests.Interop;

public class DelayedRecordsTests
{
    private const string Topic = "delayed";
    private const int Count = 30_000;
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    /// <summary>The producer goes on meanwhile, so some records are being delivered when the process ends.</summary>
    [Fact]
    public async Task Each_delayed_record_is_delivered_once_and_never_early_although_the_broker_is_killed()
    {
        using var folder = new TempFolder();
        await using var broker = await BrokerProcess.StartAsync(folder["data"]);
        using (var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = broker.Bootstrap }).Build())
            await admin.CreateTopicsAsync([
                new TopicSpecification { Name = Topic, NumPartitions = 1, Configs = new() { ["delivery.delay.ms"] = "0" } }]);

        using var producer = new ProducerBuilder<string, string>(new ProducerConfig
        {
            BootstrapServers = broker.Bootstrap,
            EnableIdempotence = true,
            LingerMs = 5,
            BatchNumMessages = 200,
            ReconnectBackoffMaxMs = 500,
        }).Build();
        var random = new Random(1);
        var reports = new List<Task<DeliveryResult<string, string>>>();
        for (var i = 0; i < Count; i++)
        {
            if (i % (Count / 4) == Count / 8)
            {
                await Task.WhenAny(reports[^1], reports[i / 2]);
                await broker.KillAsync();
                await broker.StartAgainAsync();
            }
            var due = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + random.Next(-100, 3000);
            reports.Add(producer.ProduceAsync(Topic, new Message<string, string>
            {
                Key = $"{i}",
                Value = due.ToString(CultureInfo.InvariantCulture),
                Headers = [new Header("ab-deliver-at", Encoding.UTF8.GetBytes(due.ToString(CultureInfo.InvariantCulture)))],
            }));
        }
        await Task.WhenAll(reports).WaitAsync(_timeout);

        using var consumer = new ConsumerBuilder<string, string>(
            new ConsumerConfig { BootstrapServers = broker.Bootstrap, GroupId = "g" }).Build();
        consumer.Assign(new TopicPartitionOffset(Topic, 0, 0));
        var seen = new HashSet<string>();
        for (var i = 0; i < Count; i++)
        {
            var message = consumer.Consume(_timeout)?.Message
                ?? throw new TimeoutException($"{seen.Count} of {Count} records. {broker.AllLogs}");
            Assert.True(seen.Add(message.Key), $"{message.Key} is there twice.");
            Assert.True(message.Timestamp.UnixTimestampMs >= long.Parse(message.Value, CultureInfo.InvariantCulture));
        }
        Assert.Equal(Count, consumer.QueryWatermarkOffsets(new TopicPartition(Topic, 0), _timeout).High.Value);
    }
}
