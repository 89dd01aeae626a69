using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>A cluster with <c>auto.replica.rebalance.enable</c>, which a fourth broker joins and leaves.</summary>
public sealed class BalancingTests
{
    private static readonly BrokerId Fourth = new(4);

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_new_broker_gets_replicas_loses_them_when_it_is_dead_and_can_then_be_unregistered()
    {
        await using var cluster = new BrokerCluster(
            4, voters: 3, ("auto.replica.rebalance.enable", "true"), ("replica.rebalance.check.interval.ms", "100"),
            ("replica.rebalance.dead.broker.ms", "200"), ("replica.fetch.backoff.ms", "50"));
        await Task.WhenAll(Enumerable.Range(1, 3).Select(cluster.StartOneAsync)).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => Placement.UsableBrokers(image) == 3);
        await cluster[1].Host.Controller.AskAsync(
            new ControllerCommand.CreateTopics([NewTopic.Named("t", new TopicId(77), 6, 2)]), BrokerCluster.MaxWait);
        using var client = await BrokerClient.ConnectAsync(cluster[1]);

        await cluster.StartOneAsync(4).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => IsSettled(image, onFourth: 3));
        Assert.Equal(ErrorCode.InvalidRequest, (await client.AskAsync(new UnregisterBrokerRequest(Fourth))).ErrorCode);

        await cluster.CrashAsync(4);
        await cluster.UntilAsync(image => IsSettled(image, onFourth: 0));
        Assert.Equal(ErrorCode.None, (await client.AskAsync(new UnregisterBrokerRequest(Fourth))).ErrorCode);
        Assert.DoesNotContain(Fourth, cluster[1].Host.Metadata.Current.Brokers.Keys);
    }

    /// <summary>No move and no throttle is left.</summary>
    private static bool IsSettled(MetadataImage image, int onFourth) =>
        image.Topic("t") is { } topic && image.Configs.IsEmpty && !topic.Partitions.Any(p => p.IsMoving)
        && topic.Partitions.Count(p => p.Replicas.Contains(Fourth)) == onFourth;
}
