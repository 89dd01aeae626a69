using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Controller;

[Trait("Category", "Property")]
public sealed class RouteProperties
{
    [Fact]
    [Trait("Category", "Slow")]
    public void After_any_commands_the_routes_agree_with_topics_kinds_and_snapshots_and_no_record_circulates() =>
        Prop.ForAll(AnyRoutes.One.ArrayOf(80).ToArbitrary(), commands =>
        {
            var cluster = Clusters.Of(2);
            foreach (var command in commands)
            {
                var before = cluster.Image.Routes;
                cluster.Do(AnyCommands.Now(command, cluster.Image));
                Check(cluster.Image);
                CheckQueueIndexes(before, cluster.Image.Routes);
            }
            var restored = ClusterSnapshot.Of(cluster.State).Restore();
            Assert.Equal(Clusters.Show(cluster.State), Clusters.Show(restored));
            Assert.All(["u", ""], user => Assert.Equal(cluster.Image.Routes.UsageOf(user), restored.Image.Routes.UsageOf(user)));
        }).Check(Runs.Of(1000));

    private static void CheckQueueIndexes(RouteTable before, RouteTable routes)
    {
        var changed = routes.Queues.Except(before.Queues).Concat(before.Queues.Except(routes.Queues)).Select(queue => queue.Key);
        Assert.True(changed.ToHashSet().SetEquals(routes.QueuesChangedSince(before)));
        var exclusive = routes.Queues.Values.Where(queue => queue.Owner.Length > 0).Select(queue => (queue.Owner, queue.Name));
        Assert.True(exclusive.ToHashSet().SetEquals(routes.ExclusiveQueues.SelectMany(owner => owner.Value, (o, name) => (o.Key, name))));
        Assert.DoesNotContain(routes.ExclusiveQueues.Values, names => names.IsEmpty);
    }

    private static void Check(MetadataImage image)
    {
        foreach (var queue in image.Queues.Values) Assert.Equal(queue.IsDurable, image.Topic(queue.Id) is not null);
        foreach (var topic in image.Topics.Keys)
        {
            Assert.Equal(image.Queue(topic) is { IsDurable: true }, image.RoleOf(topic).Kind == TopicKind.Queue);
            Assert.Equal(image.Exchange(topic) is { HasOwnTopic: true }, image.RoleOf(topic).Kind == TopicKind.ExchangeInbox);
            Drain(image, topic, hops: 0);
        }
        foreach (var exchange in image.Routes.Exchanges.Values)
        {
            Assert.Equal(exchange.HasOwnTopic, image.RoleOf(exchange.Name).Kind == TopicKind.ExchangeInbox);
            if (exchange.Alternate is { Kind: TargetKind.Topic } alternate) Assert.NotNull(image.Topic(alternate.Name));
            foreach (var (kind, name) in exchange.Bindings.Select(binding => binding.Target))
                Assert.True(kind switch
                {
                    TargetKind.Topic => image.Topic(name) is not null,
                    TargetKind.Queue => image.Queue(name) is not null,
                    _ => image.Exchange(name) is not null,
                });
        }
    }

    /// <summary>A record passes at most the topics of the three exchanges, and one delay topic.</summary>
    private static void Drain(MetadataImage image, string topic, int hops)
    {
        Assert.NotNull(image.Topic(topic));
        if (image.Routes.OfInbox(topic) is not { } exchange) return;
        Assert.True(hops < 4);
        foreach (var target in new ExchangeRouter().Forward(image, exchange, topic, "", AnyRoutes.Delayed.View))
            if (target.Kind == TargetKind.Topic) Drain(image, target.Name, hops + 1);
    }
}
