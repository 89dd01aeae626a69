using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Core.Controller;

/// <summary>A topic with <c>delivery.delay.ms</c> has a second topic, in which its records wait.</summary>
public class ScheduledTopicRulesTests
{
    private static readonly KeyValuePair<string, string?> _delay = new(TopicConfigs.DeliveryDelay, "0");

    [Fact]
    public void It_gets_more_replicas_when_its_topic_does()
    {
        var cluster = Clusters.Of(3);
        var topic = cluster.Create("t", 1, 1, _delay).Topic!;
        Assert.Equal(ErrorCode.None, cluster.Move("t", 2, 1, 0));
        Assert.Equal("[2,1,0]", Clusters.Ids(Waiting(cluster, topic)!.Partitions[0].Target));
    }

    [Fact]
    public void It_is_created_with_the_topic_on_the_same_brokers_grows_with_it_and_is_deleted_with_it()
    {
        var cluster = Clusters.Of(3);
        var topic = cluster.Create("t", 2, 2, _delay, new("min.insync.replicas", "2")).Topic!;
        Assert.Equal(topic.Partitions.Select(p => p.Replicas), Waiting(cluster, topic)!.Partitions.Select(p => p.Replicas));
        Assert.Equal("2", cluster.Image.ConfigsOf(ConfigResource.Topic(ScheduledTopic.NameOf(topic.Id)))["min.insync.replicas"]);
        Assert.True(Waiting(cluster, topic)!.IsInternal);

        cluster.Grow("t", 5);
        Assert.Equal(5, Waiting(cluster, topic)!.Partitions.Length);

        cluster.Delete("t");
        Assert.Empty(cluster.Image.Topics);
    }

    [Fact]
    public void It_flushes_as_the_topic_does()
    {
        var cluster = Clusters.Of(1);
        var waiting = ConfigResource.Topic(ScheduledTopic.NameOf(cluster.Create("t", 1, 1, _delay, new("flush.messages", "1")).Topic!.Id));
        Assert.Equal("1", cluster.Image.ConfigsOf(waiting)["flush.messages"]);
        cluster.Configure(
            ConfigResource.Topic("t"), replace: false, new ConfigEdit("flush.messages", ConfigOperation.Delete, null),
            new ConfigEdit("flush.ms", ConfigOperation.Set, "9"));
        Assert.Equal(
            (false, "9"), (cluster.Image.ConfigsOf(waiting).ContainsKey("flush.messages"), cluster.Image.ConfigsOf(waiting)["flush.ms"]));
    }

    [Fact]
    public void It_is_created_when_the_config_is_set_and_stays_when_the_config_is_removed()
    {
        var cluster = Clusters.Of(1);
        var topic = cluster.Create("t").Topic!;
        Assert.Null(Waiting(cluster, topic));
        Configure("-1");
        Assert.Null(Waiting(cluster, topic));
        Configure("5000");
        Assert.NotNull(Waiting(cluster, topic));
        Configure("-1");
        Assert.NotNull(Waiting(cluster, topic));

        void Configure(string delay) => Assert.True(cluster.Configure(
            ConfigResource.Topic("t"), replace: false, new ConfigEdit(TopicConfigs.DeliveryDelay, ConfigOperation.Set, delay)).IsOk);
    }

    [Fact]
    public void Its_partition_gets_a_leader_later_if_no_broker_is_active()
    {
        var cluster = Clusters.Of(2);
        cluster.CreateOn("t", 1);
        cluster.Change(1, BrokerChange.Fence);
        cluster.Configure(ConfigResource.Topic("t"), replace: false, new ConfigEdit(TopicConfigs.DeliveryDelay, ConfigOperation.Set, "0"));
        var waiting = Waiting(cluster, cluster.Image.Topic("t")!)!;
        Assert.True(waiting.Partitions[0].Leader.IsNone);
        cluster.RegisterClean(1);
        cluster.Change(1, BrokerChange.Unfence);
        Assert.Equal(new BrokerId(1), cluster.Partition(waiting.Name).Leader);
    }

    [Fact]
    public void Clients_can_not_create_a_topic_with_such_a_name() => Assert.Equal(
        ErrorCode.InvalidTopicException, Clusters.Of(1).Create(ScheduledTopic.NameOf(new TopicId(5))).Result.Error);

    private static TopicImage? Waiting(Clusters cluster, TopicImage topic) => cluster.Image.Topic(ScheduledTopic.NameOf(topic.Id));
}
