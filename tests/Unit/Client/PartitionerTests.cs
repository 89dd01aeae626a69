using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Client;

public sealed class PartitionerTests
{
    private readonly Random _random = new(3);

    /// <summary>The partitions that Kafka's Java producer chooses.</summary>
    [Theory]
    [InlineData("21", 10, 0)]
    [InlineData("foobar", 10, 6)]
    [InlineData("a-little-bit-long-string", 7, 1)]
    public void The_partition_of_a_key_is_its_murmur2_hash(string key, int partitions, int expected)
    {
        var bytes = Encoding.UTF8.GetBytes(key);
        Assert.Equal(expected, Topic(partitions).Choose(new("t", bytes, null), _random).Partition.Partition);
        Assert.Equal(expected, new RoundRobinPartitioner().PartitionOf("t", bytes, partitions, []));
    }

    [Fact]
    public void Records_with_an_empty_key_have_one_partition()
    {
        var topic = Topic(5);
        Assert.Single(Enumerable.Range(0, 10).Select(_ => topic.Choose(new("t", Array.Empty<byte>(), null), _random)).Distinct());
    }

    [Fact]
    public void The_round_robin_partitioner_uses_the_partitions_with_a_leader_in_turn()
    {
        var partitioner = new RoundRobinPartitioner();
        Assert.Equal([0, 1, 3, 0, 1, 3], Enumerable.Range(0, 6).Select(_ => partitioner.PartitionOf("t", default, 4, [0, 1, 3])));
    }

    [Fact]
    public void Without_a_key_records_go_to_one_partition_until_its_batch_is_closed()
    {
        var topic = Topic(50);
        var chosen = new HashSet<PartitionQueue>();
        for (var n = 0; n < 20; n++)
        {
            var partition = topic.Choose(new("t", null, null), _random);
            partition.Begin(new(partition, default, 100, default));
            Assert.All(Enumerable.Range(0, 5), _ => Assert.Same(partition, topic.Choose(new("t", null, null), _random)));
            partition.Close();
            chosen.Add(partition);
        }
        Assert.True(chosen.Count > 5);
    }

    [Fact]
    public void A_topic_that_was_created_again_with_fewer_partitions_gets_all_records_there()
    {
        var topic = Topic(5);
        Update(topic, partitions: 2);
        Assert.Equal([0, 1], topic.Available.ToArray());
        Assert.All(Enumerable.Range(0, 50), key => Assert.InRange(
            topic.Choose(new("t", new byte[] { (byte)key }, null), _random).Partition.Partition, 0, 1));
        Assert.Throws<KafkaException>(() => topic.Choose(new("t", null, null, Partition: 2), _random));
    }

    private static TopicQueues Topic(int partitions)
    {
        var topic = new TopicQueues("t");
        Update(topic, partitions);
        return topic;
    }

    private static void Update(TopicQueues topic, int partitions)
    {
        var leader = new BrokerQueue(new(1));
        var metadata = Enumerable.Range(0, partitions).Select(p => new MetadataResponse.Partition { Index = p, LeaderId = leader.Broker });
        topic.Update(new() { Name = "t", Partitions = [.. metadata] }, _ => leader, partition => new(partition, 5));
    }
}
