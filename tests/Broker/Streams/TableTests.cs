using ActorBroker.Client;
using ActorBroker.Client.Producing;
using ActorBroker.Streams;

namespace ActorBroker.Tests.Broker.Streams;

public sealed class TableTests : StreamsKit
{
    [Fact]
    public async Task A_table_has_its_own_writes_at_once_and_those_of_others_when_it_waits()
    {
        await using var mine = await Broker.Client.OpenTableAsync<int>("prices");
        await mine.SetAsync("tea", 3);
        await mine.SetAsync("cake", 4);
        await mine.RemoveAsync("cake");
        Assert.Equal([KeyValuePair.Create((RecordKey)"tea", 3)], mine);

        await using var theirs = await Broker.Client.OpenTableAsync<int>("prices");
        Assert.Equal((3, false), (theirs["tea"], theirs.ContainsKey("cake")));
        await mine.WaitForAsync(await Broker.Client.CreateProducer<int>().SendAsync(new("prices", "tea", 5)));
        await theirs.CatchUpAsync();
        Assert.Equal((5, 5), (mine["tea"], theirs["tea"]));
    }

    [Fact]
    public async Task A_table_has_only_committed_records()
    {
        await using var table = await Broker.Client.OpenTableAsync<int>("prices");
        await using var producer = Broker.Client.CreateTransactionalProducer("shop");
        await using (var aborted = await producer.BeginAsync())
        {
            var sent = await aborted.SendAsync(new ProducerRecord("prices", "cake"u8.ToArray(), "1"u8.ToArray()));
            await sent.StoredAsync();
        }
        await using var committed = await producer.BeginAsync();
        await committed.SendAsync(new Record<int>("prices", "tea", 2));
        await committed.CommitAsync();
        await table.CatchUpAsync();
        Assert.Equal("tea", Assert.Single(table.Keys).Text);
    }

    [Fact]
    public async Task A_value_that_cannot_be_read_fails_only_its_key_until_it_is_replaced()
    {
        await using var table = await Broker.Client.OpenTableAsync<int>("prices");
        await table.SetAsync("tea", 3);
        await SendAsync<string>([new("prices", "tea", "dear")]);
        await table.SetAsync("cake", 4);
        Assert.Throws<DeserializationException>(() => table["tea"]);
        await table.SetAsync("tea", 5);
        Assert.Equal(9, table.Values.Sum());
    }

    [Fact]
    public async Task A_table_follows_new_partitions_and_a_topic_that_is_created_again()
    {
        await using var table = await Broker.Client.OpenTableAsync<int>("prices");
        await Broker.Client.Admin.CreatePartitionsAsync("prices", 2);
        await table.WaitForAsync(await Broker.Client.CreateProducer<int>().SendAsync(new("prices", "tea", 5) { Partition = 1 }));
        Assert.Equal(5, table["tea"]);
        await Broker.Client.Admin.DeleteTopicAsync("prices");
        await using var created = await Broker.Client.OpenTableAsync<int>("prices");
        await table.CatchUpAsync();
        Assert.Empty(table);
    }

    [Fact]
    public async Task Writes_replace_the_values_that_a_key_has_in_other_partitions()
    {
        await Broker.Client.Admin.CreateTopicAsync("prices", new() { Partitions = 3, Configs = { ["cleanup.policy"] = "compact" } });
        var ahead = DateTimeOffset.UtcNow.AddMinutes(10);
        await SendAsync(Enumerable.Range(0, 12).Select(key => new Record<int>("prices", $"{key}", 1) { Partition = 0, Timestamp = ahead }));
        await using var table = await Broker.Client.OpenTableAsync<int>("prices");
        for (var key = 0; key < 12; key++) await (key < 6 ? table.SetAsync($"{key}", 2) : table.RemoveAsync($"{key}"));
        await using var later = await Broker.Client.OpenTableAsync<int>("prices");
        Assert.All([table, later], each => Assert.Equal(Enumerable.Repeat(2, 6), each.Values));
        // After the tombstones have expired, no partition may still have a removed key's value.
        var probe = Broker.CreateProbe<byte[]>("prices");
        for (var removed = 0; removed < 6;)
            if (await probe.ExpectRecordAsync() is { Partition: 0, Value: null }) removed++;
    }

    [Fact]
    public async Task A_topic_that_is_not_compacted_is_no_table()
    {
        await CreateAsync<int>("prices", 1);
        await Assert.ThrowsAsync<TopologyException>(() => Broker.Client.OpenTableAsync<int>("prices"));
    }
}
