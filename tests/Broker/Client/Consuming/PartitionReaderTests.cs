using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Client.Consuming;

public sealed class PartitionReaderTests(ConsumerBroker broker) : IClassFixture<ConsumerBroker>
{
    private static readonly ConsumerOptions Options = new()
    {
        OffsetReset = OffsetReset.None,
        IsolationLevel = IsolationLevel.ReadCommitted,
        FetchMaxWait = TimeSpan.FromMilliseconds(20),
    };

    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromSeconds(60)).Token;

    [Fact]
    public async Task Reads_all_partitions_up_to_the_ends_that_they_had_at_the_start()
    {
        await broker.CreateTopicAsync("ends", partitions: 3);
        await broker.ProduceAsync("ends", [0, 1, 2, 3], value => value % 2);
        await using var reader = await OpenAsync(new("ends"));
        await broker.ProduceAsync("ends", [4, 5, 6], value => value % 3);
        Assert.Equal(["0", "1", "2", "3"], (await ReadAsync(reader)).Order());
        Assert.Empty(reader.Unfinished);
    }

    [Fact]
    public async Task Reads_only_the_given_offsets_of_a_batch()
    {
        var partition = new TopicPartition("range", 0);
        await broker.ProduceAsync("range", Enumerable.Range(0, 10));
        await using var reader = await OpenAsync(new("range", At(partition, 3)) { Ends = At(partition, 6) });
        Assert.Equal(["3", "4", "5"], await ReadAsync(reader));
    }

    [Fact]
    public async Task Reaches_the_end_of_a_partition_that_ends_with_an_aborted_transaction()
    {
        await broker.ProduceAsync("aborted", [0]);
        await using var client = new ActorBrokerClient(broker.Options);
        await using var producer = client.CreateTransactionalProducer("aborted");
        await using var transaction = await producer.BeginAsync(_limit);
        await transaction.SendAsync(new Record<string>("aborted", "1", "1"), cancellation: _limit);
        await WaitForEndAsync("aborted", 2);
        await using var reader = await OpenAsync(new("aborted"));
        await transaction.AbortAsync();
        Assert.Equal(["0"], await ReadAsync(reader));
    }

    [Fact]
    public async Task A_live_reader_waits_for_new_records()
    {
        await broker.CreateTopicAsync("live");
        await using var reader = await OpenAsync(new("live") { IsLive = true });
        Assert.Null(await reader.NextAsync(TimeSpan.FromMilliseconds(1), _limit));
        await broker.ProduceAsync("live", [7]);
        Assert.Equal(["7"], await ReadAsync(reader, count: 1));
    }

    [Fact]
    public async Task Returns_fetched_records_without_another_round_trip()
    {
        await broker.CreateTopicAsync("direct");
        await using var reader = await OpenAsync(new("direct") { IsLive = true });
        await broker.ProduceAsync("direct", [7]);
        await UntilAsync(async () =>
        {
            var next = reader.NextAsync(TimeSpan.Zero, _limit);
            Assert.True(next.IsCompleted);
            return await next is not null;
        });
    }

    [Fact]
    public async Task Reads_by_topic_id_in_a_fetch_session_that_loses_partitions()
    {
        const int Partitions = ConsumerFetchSession.MinPartitions + 2;
        await broker.CreateTopicAsync("session", Partitions);
        await broker.ProduceAsync("session", Enumerable.Range(0, Partitions), value => value);
        var starts = Enumerable.Range(0, Partitions).ToDictionary(index => new TopicPartition("session", index), _ => Offset.Zero);
        var ends = starts.Keys.ToDictionary(partition => partition, partition => new Offset(partition.Partition == 0 ? 3 : 1));
        await using var reader = await OpenAsync(new("session", starts) { Ends = ends });
        await ReadAsync(reader, count: Partitions);
        foreach (var value in new[] { 100, 101 })
        {
            var reading = ReadAsync(reader, count: 1);
            await broker.ProduceAsync("session", [value], _ => 0);
            Assert.Equal([$"{value}"], await reading);
        }
    }

    [Theory]
    [InlineData(1)] // The reader's offset is out of range in the new topic.
    [InlineData(5)]
    public async Task Never_returns_records_of_a_recreated_topic(int newRecords)
    {
        var topic = $"recreated-{newRecords}";
        await broker.ProduceAsync(topic, [0, 1, 2]);
        await using var reader = await OpenAsync(new(topic) { IsLive = true });
        await ReadAsync(reader, count: 3);
        await using var client = new ActorBrokerClient(broker.Options);
        await client.Admin.DeleteTopicAsync(topic, _limit);
        await broker.CreateTopicAsync(topic);
        var producer = client.CreateProducer<string>();
        for (var i = 0; i < newRecords; i++) await producer.SendAsync(new(topic, "key", "new"));

        await Assert.ThrowsAsync<TopicRecreatedException>(() => ReadAsync(reader, count: 1));
        await Assert.ThrowsAsync<TopicRecreatedException>(() => OpenAsync(new(topic) { TopicId = reader.TopicId }));
    }

    private static Dictionary<TopicPartition, Offset> At(TopicPartition partition, long offset) => new() { [partition] = new(offset) };

    private Task<PartitionReader> OpenAsync(ReadRange range) => PartitionReader.OpenAsync(broker.Options, Options, range, _limit);

    private async Task WaitForEndAsync(string topic, int count)
    {
        var uncommitted = Options with { IsolationLevel = IsolationLevel.ReadUncommitted };
        await using var reader = await PartitionReader.OpenAsync(broker.Options, uncommitted, new(topic) { IsLive = true }, _limit);
        await ReadAsync(reader, count);
    }

    private async Task<List<string>> ReadAsync(PartitionReader reader, int count = int.MaxValue)
    {
        List<string> values = [];
        while (values.Count < count && await reader.NextAsync(_limit) is { } records)
            for (; records.MoveNext(); records.Accept(records.Current.Offset))
                values.Add(System.Text.Encoding.UTF8.GetString(records.Current.Value));
        return values;
    }
}
