using ActorBroker.Streams;
using ActorBroker.Streams.Running;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Streams;

public sealed class TableRowsProperties
{
    [Fact]
    [Trait("Category", "Property")]
    public void A_table_has_the_last_write_of_each_key_in_whatever_order_it_reads_the_partitions() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue - 1).ToArbitrary(), seed =>
        {
            var random = new Random(seed);
            var expected = new SortedDictionary<string, int>();
            Queue<(string Key, Row<int> Row)>[] partitions = [[], [], []];
            for (var time = 0; time < 30; time++)
            {
                var key = $"{random.Next(4)}";
                var partition = random.Next(partitions.Length);
                var removes = random.Next(3) == 0;
                partitions[partition].Enqueue((key, new(partition, time, removes ? null : time, time)));
                if (removes) expected.Remove(key);
                else expected[key] = time;
            }
            var rows = new TableRows<int>("prices");
            while (Array.FindAll(partitions, partition => partition.Count > 0) is [_, ..] unread)
            {
                var (key, row) = unread[random.Next(unread.Length)].Dequeue();
                rows.Apply(key, row);
            }
            Assert.Equal(
                expected, new SortedDictionary<string, int>(rows.Current.ToDictionary(row => row.Key.Text, row => row.Value.Value)));
        }).Check(Runs.Of(300));

    [Fact]
    public void Different_values_with_the_same_timestamp_fail_their_key_until_they_agree()
    {
        var rows = new TableRows<int>("prices");
        rows.Apply("tea", new(Partition: 0, TimestampMs: 5, Hash: 1, Content: 1));
        rows.Apply("tea", new(Partition: 1, TimestampMs: 5, Hash: 2, Content: 2));
        Assert.Throws<TopologyException>(() => rows.Current["tea"].Value);
        rows.Apply("tea", new(Partition: 0, TimestampMs: 5, Hash: 2, Content: 2));
        Assert.Equal(2, rows.Current["tea"].Value);
    }
}
