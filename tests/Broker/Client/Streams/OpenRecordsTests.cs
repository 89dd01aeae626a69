using ActorBroker.Client.Streams;
using ActorBroker.Protocol;
using ActorBroker.Tests.Broker.Client.Support;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Broker.Client.Streams;

public sealed class OpenRecordsTests(ConsumerBroker broker) : IClassFixture<ConsumerBroker>
{
    [Theory]
    [InlineData("1 2", true)]
    [InlineData("2 1", false)] // A stream that reorders may still have the first record.
    [InlineData("0 1 2", false)] // The sink is still sending the first record.
    public async Task A_record_that_is_overtaken_for_30_seconds_fails_only_a_stream_that_keeps_its_order(string arrivals, bool fails)
    {
        await using var consumer = broker.Consumer("open");
        var time = new FakeTimeProvider();
        var id = new TopicPartition("open", 0);
        consumer.Records.Partitions.Add([id], areStarting: true);
        var partition = consumer.Records.Partitions.Get(id, assigned => assigned);
        var open = new OpenRecords(consumer.Records, maxProcessing: TimeSpan.FromMinutes(5), time);
        var claims = Enumerable.Range(0, 3).Select(offset => open.Open(partition, new(offset))!).ToList();
        foreach (var offset in arrivals.Split(' ')) open.Send(claims[int.Parse(offset)]);

        open.Check();
        time.Advance(TimeSpan.FromSeconds(31));
        open.Check();
        Assert.Equal(fails, Xunit.Record.Exception(() => open.Open(partition, new(3))) is InvalidOperationException);
    }
}
