using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Server.Commands;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

public sealed class TopicsCopyTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Fact]
    public async Task A_copy_in_another_cluster_has_the_same_records_in_the_same_partitions()
    {
        await broker.RunAsync("topics create odd --partitions 3 --config retention.ms=-1");
        await using var client = await ActorBrokerClient.ConnectAsync($"kafka://{broker.Servers}");
        byte[]?[] contents = [null, [], [0xC8, 0, (byte)'\n', (byte)':']];
        foreach (var (index, (key, value)) in contents.SelectMany(key => contents, (key, value) => (key, value)).Index())
            await client.CreateProducer<byte[]>().SendAsync(new("odd", key, value)
            {
                Partition = index % 2 * 2,
                Timestamp = DateTimeOffset.UnixEpoch.AddDays(100 - index),
                Headers = [new("h", key), new("h", value)],
            });
        var other = new RunningBroker();
        await other.InitializeAsync();
        try
        {
            Assert.Equal("Copied 9 records from odd to odd.\n",
                (await broker.RunAsync($"topics copy odd odd --to-bootstrap-server {other.Servers}")).Out);
            Assert.Equal(await RecordsAsync(broker, "odd"), await RecordsAsync(other, "odd"));
            Assert.Contains("retention.ms=-1", (await other.RunAsync("topics describe odd")).Out);
        }
        finally
        {
            await other.DisposeAsync();
        }
    }

    [Fact]
    public async Task Readers_leave_out_aborted_records_and_end_before_an_open_transaction()
    {
        await broker.RunAsync("produce mixed", "plain\n");
        await using var client = await ActorBrokerClient.ConnectAsync($"kafka://{broker.Servers}");
        await using var producer = client.CreateTransactionalProducer("mixed");
        await using (await SendAsync("aborted")) await UntilStoredAsync(2);
        await using (var committed = await SendAsync("committed")) await committed.CommitAsync();
        await using var open = await SendAsync("open");
        await UntilStoredAsync(4);

        Assert.Contains("open transaction", (await broker.RunAsync("topics copy mixed unmixed")).Error);
        foreach (var topic in new[] { "mixed", "unmixed" })
            Assert.Equal(["plain", "committed"], (await broker.RunAsync($"consume {topic} --from-beginning --timeout-ms 100")).Lines);
        Assert.Equal(3, (await broker.RunAsync("dlq show mixed")).Lines.Length);

        async Task<Transaction> SendAsync(string value)
        {
            var transaction = await producer.BeginAsync();
            await transaction.SendAsync(new Record<string>("mixed", null, value));
            return transaction;
        }

        Task UntilStoredAsync(int count) =>
            broker.RunAsync($"consume mixed --from-beginning --isolation-level read_uncommitted --max-messages {count}");
    }

    [Fact]
    public async Task Another_number_of_partitions_needs_the_flag_that_places_records_by_their_keys()
    {
        await broker.RunAsync("produce narrow --key-separator :", string.Concat(Enumerable.Range(0, 40).Select(i => $"{i % 8}:{i}\n")));
        await broker.RunAsync("topics create wide --partitions 5");
        Assert.Contains("--by-key", await RefusalAsync("narrow", "wide"));
        await broker.RunAsync("topics copy narrow wide --by-key");

        await using var client = broker.Connect();
        var records = await (await TopicRange.OfAsync(client, "wide", default)).ReadAsync(default).ToListAsync();
        Assert.Equal(40, records.Count);
        Assert.All(records, record => Assert.Equal(Murmur2.PartitionOf(record.Key, 5), record.Partition.Partition));
    }

    [Fact]
    public async Task A_target_that_would_change_or_refuse_records_fails_the_copy()
    {
        await broker.RunAsync("produce keyless", "a\n");
        await broker.RunAsync("topics create stamped --config message.timestamp.type=LogAppendTime");
        await broker.RunAsync("topics create compacted --config cleanup.policy=compact");
        Assert.Contains("timestamps", await RefusalAsync("keyless", "stamped"));
        Assert.Contains("same topic", await RefusalAsync("keyless", "keyless"));
        Assert.Contains("The copy failed after", await broker.FailAsync("topics copy keyless compacted"));
    }

    [Fact]
    public async Task A_copy_of_a_journal_keeps_all_events_although_their_conditions_no_longer_hold()
    {
        const string Journal = "--config cleanup.policy=compact --config compaction.strategy=sequence";
        await broker.RunAsync($"topics create events {Journal} --config key.index.enable=true");
        await broker.RunAsync("topics create latest --config cleanup.policy=compact");
        await using var client = await ActorBrokerClient.ConnectAsync($"kafka://{broker.Servers}");
        foreach (var number in new[] { "1"u8.ToArray(), "2"u8.ToArray() })
            await client.CreateProducer<string>().SendAsync(new("events", "a", "event")
            {
                Headers = [new("ab-sequence", number), new("ab-expected-offset", [(byte)(number[0] - 1)])],
            });

        await broker.RunAsync("topics copy events saved");
        Assert.Contains("compaction.strategy=sequence", (await broker.RunAsync("topics describe saved")).Out);
        Assert.Contains("compaction.strategy=sequence", await RefusalAsync("events", "latest"));

        await broker.RunAsync("topics create shifted --config key.index.enable=true");
        await broker.RunAsync("produce shifted", "first\n");
        Assert.Contains("Copied 2 records", (await broker.RunAsync("topics copy events shifted")).Out);
    }

    private static async Task<List<string>> RecordsAsync(RunningBroker at, string topic)
    {
        await using var client = at.Connect();
        var records = (await TopicRange.OfAsync(client, topic, default)).ReadAsync(default);
        return await records.Select(record => JsonSerializer.Serialize(RecordPrinter.ToJson(record))).Order().ToListAsync();
    }

    private async Task<string> RefusalAsync(string source, string target)
    {
        var (exit, io) = await TestIo.RunAsync("", "topics", "copy", source, target, "-b", broker.Servers);
        Assert.Equal(2, exit);
        return io.Error;
    }
}
