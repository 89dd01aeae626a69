using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

/// <summary>Each external client reads the records of all of them.</summary>
public sealed class InteropTests(InteropTests.FilledBroker broker) : IClassFixture<InteropTests.FilledBroker>
{
    private const string Plain = "plain";
    private const string Compressed = "compressed";

    [SkippableTheory]
    [InlineData("kcat")]
    [InlineData("confluent-kafka")]
    [InlineData("kafka-python")]
    [InlineData("kafkajs")]
    [InlineData("platformatic")]
    public Task Each_client_consumes_the_records_of_all_clients(string consumer) => ConsumesAllAsync(consumer, Plain);

    [SkippableTheory]
    [InlineData("confluent-kafka")]
    [InlineData("kafka-python")]
    public Task Compressed_records_of_all_clients_are_consumed(string consumer) => ConsumesAllAsync(consumer, Compressed);

    [SkippableTheory]
    [InlineData("confluent-kafka")]
    [InlineData("kafka-python")]
    [InlineData("kafkajs")]
    public async Task Records_with_the_same_key_are_in_one_partition_and_in_order(string client)
    {
        var topic = $"keys-{client}";
        var program = (ClientProgram)ExternalClient.Named(client).OrSkip();
        await program.CreateTopicAsync(broker.Bootstrap, topic, 5);
        SentRecord[] sent = [.. Enumerable.Range(0, 300).Select(n => new SentRecord($"key-{n % 20}", $"{n:d4}"))];

        await program.ProduceAsync(broker.Bootstrap, topic, sent);
        var seen = await ExternalClient.Kcat.OrSkip().ConsumeAsync(broker.Bootstrap, topic, sent.Length);

        Assert.All(seen.GroupBy(record => record.Key), key =>
        {
            Assert.Single(key.Select(record => record.Partition).Distinct());
            Assert.Equal(key.Select(record => record.Value).Order(StringComparer.Ordinal), key.Select(record => record.Value));
        });
        Assert.True(seen.Select(record => record.Partition).Distinct().Count() > 1);
    }

    private async Task ConsumesAllAsync(string consumer, string topic)
    {
        var sent = broker.Sent[topic];
        var seen = await ExternalClient.Named(consumer).OrSkip()
            .ConsumeAsync(broker.Bootstrap, topic, sent.Sum(each => each.Records.Length));
        foreach (var (producer, records) in sent)
        {
            var read = seen.Where(record => record.Partition == records[0].Partition).ToList();
            Assert.True(
                records.Select(record => (record.Key, record.Value)).SequenceEqual(read.Select(record => (record.Key, record.Value))),
                $"{producer} sent other records: {string.Join(", ", read)}");
            Assert.All(read, record => Assert.Equal(records[0].Headers, record.Headers));
            Assert.Equal(Enumerable.Range(0, read.Count).Select(n => (long)n), read.Select(record => record.Offset));
            Assert.All(read, record => Assert.True(record.Timestamp > 0));
        }
    }

    /// <summary>A broker with records of each installed client. Each client, with each codec, has its own partition.</summary>
    public sealed class FilledBroker : SharedBroker
    {
        private static readonly Dictionary<string, string> _headers = new() { ["trace"] = "7f", ["source"] = "tests" };

        private static readonly Dictionary<string, string[]> _codecs = new()
        {
            ["kcat"] = ["gzip", "snappy", "lz4", "zstd"],
            ["confluent-kafka"] = ["gzip", "snappy", "lz4", "zstd"],
            ["kafka-python"] = ["gzip", "snappy", "lz4", "zstd"],
            ["kafkajs"] = ["gzip"],
            ["platformatic"] = [],
        };

        /// <summary>The records of each topic and producer.</summary>
        internal Dictionary<string, List<(string Producer, SentRecord[] Records)>> Sent { get; } = [];

        public override async Task InitializeAsync()
        {
            await base.InitializeAsync();
            try
            {
                var clients = ExternalClient.All.Where(client => client.Missing is null).ToList();
                await FillAsync(Plain, [.. clients.Select(client => (client, "none"))]);
                await FillAsync(Compressed, [.. clients.SelectMany(client => _codecs[client.Name], (client, codec) => (client, codec))]);
            }
            catch // xunit does not call DisposeAsync after an exception here, but the broker runs.
            {
                await DisposeAsync();
                throw;
            }
        }

        private async Task FillAsync(string topic, (ExternalClient Client, string Codec)[] producers)
        {
            await ChildProcess.RunAsync(
                Repository.Broker, ["topics", "create", topic, "--partitions", $"{producers.Length}", "-b", Bootstrap]);
            Sent[topic] = [.. producers.Select((producer, partition) => ($"{producer.Client} with {producer.Codec}", Records(partition)))];
            for (var partition = 0; partition < producers.Length; partition++)
                await producers[partition].Client.ProduceAsync(
                    Bootstrap, topic, Sent[topic][partition].Records, producers[partition].Codec);
        }

        private static SentRecord[] Records(int partition) =>
            [.. Enumerable.Range(0, 100)
                .Select(n => new SentRecord($"key-{n % 5}", $"the same words again and again äöü {n}", partition, _headers))];
    }
}
