using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using static ActorBroker.Core.Controller.ControllerCommand;
using static ActorBroker.Tests.Unit.Core.Controller.AnyRoutes;

namespace ActorBroker.Tests.Unit.Core.Controller;

public sealed class RouteRulesTests
{
    private Clusters _cluster = Clusters.Of(3);

    private MetadataImage Image => _cluster.Image;

    [Fact]
    public void A_durable_queue_and_its_topic_begin_and_end_together()
    {
        var first = Queue("q");
        Do(first, first, Queue("q"), Queue("a.b"), Queue("a_b"), new DeleteQueue("q", new(1)));
        Assert.Equal((first.Queue.Id, 3), (Image.Topic("q")!.Id, Image.Topic("q")!.ReplicationFactor));
        Assert.Equal(("2", "1"), (Config("q", "min.insync.replicas"), Config("q", "flush.messages")));
        Do(new DeleteQueue("q", first.Queue.Id));
        Do(new DeleteQueue("a.b", Image.Queue("a.b")!.Id));
        Assert.Equal(["a_b"], Image.Queues.Keys);
        Assert.Equal(["a_b"], Image.Topics.Keys);
    }

    [Fact]
    public void A_topic_does_not_become_a_queue_and_the_topic_of_a_queue_becomes_nothing_else()
    {
        _cluster.Create("t");
        Assert.Equal(ErrorCode.TopicAlreadyExists, Try(Queue("t")));
        Do(Queue("q"), Fanout("q", delays: true));
        foreach (var topic in (string[])["q", "__delay_q"])
        {
            Assert.Equal(ErrorCode.InvalidPartitions, _cluster.Grow(topic, 2).Result.Error);
            Assert.Equal(ErrorCode.TopicAlreadyExists, Try(Inbox(topic)));
            Assert.Equal(ErrorCode.InvalidConfig, Set(topic, "delivery.delay.ms", "5"));
        }
        Assert.False(_cluster.Delete("__delay_q").Result.IsOk);
        Do(new DeleteExchange("q", IfUnused: true));
        Assert.Equal(["q", "t"], Image.Topics.Keys.Order());
    }

    [Fact]
    public void A_queue_gets_replicas_on_brokers_that_are_down_or_join_later()
    {
        _cluster = Clusters.Of(1);
        Do(Queue("early"));
        _cluster.Register(1);
        _cluster.Register(2);
        Assert.Equal((3, "2"), (_cluster.Partition("early").Target.Length, Config("early", "min.insync.replicas")));
        _cluster.Change(0, BrokerChange.Fence);
        Do(Queue("q"));
        Assert.Equal((3, 2), (_cluster.Partition("q").Replicas.Length, _cluster.Partition("q").Isr.Length));
    }

    [Fact]
    public void Temporary_queues_end_with_their_broker()
    {
        Do(Queue("a", home: 0), Queue("b", home: 1), Queue("c", home: 2), Fanout("x", autoDelete: true), Bound("x", "queue:a"));
        _cluster.Change(0, BrokerChange.Fence);
        _cluster.Register(1);
        Assert.Equal(["c"], Image.Queues.Keys);
        Assert.Null(Image.Exchange("x"));
        Assert.Equal(ErrorCode.BrokerNotAvailable, Try(Queue("a", home: 0)));
    }

    [Fact]
    public void A_long_chain_of_auto_delete_exchanges_ends_with_its_queue()
    {
        Do(Queue("q"), Fanout("never-bound", autoDelete: true));
        for (var i = 0; i < 5000; i++) Do(Fanout($"x{i}", autoDelete: true), Bound($"x{i}", i == 0 ? "queue:q" : $"exchange:x{i - 1}"));
        Assert.Equal(["queue:q"], Route("x4999"));
        Assert.Equal(ErrorCode.InvalidRequest, Try(new DeleteExchange("x0", IfUnused: true)));
        Do(new DeleteQueue("q", Image.Queue("q")!.Id));
        Assert.Equal(new RouteUsage(0, 1, 0), Image.Routes.UsageOf("u"));
    }

    [Fact]
    public void Each_user_has_limits()
    {
        var settings = _cluster.Policy.Settings;
        var given = settings.Given.Add("max.queues.per.user", "1").Add("max.exchanges.per.user", "1").Add("max.bindings.per.user", "1");
        _cluster = _cluster with { Policy = _cluster.Policy with { Settings = settings with { Given = given } } };
        Do(Queue("q"), Fanout("x"), Bound("x", "queue:q"), Queue("q"), Fanout("x"), Bound("x", "queue:q"));
        var other = Queue("r").Queue with { User = "v" };
        Assert.All<ChangeRoutes>(
            [Queue("r"), Fanout("y"), Bound("x", "queue:q", "key"), new DeclareQueue(other with { Declaration = new('x', 4097) })],
            command => Assert.Equal(ErrorCode.PolicyViolation, Try(command)));
        Do(new DeclareQueue(other), Bound("x", "queue:r"));
    }

    [Fact]
    public void A_declared_exchange_keeps_its_bindings_when_it_gets_a_topic()
    {
        _cluster.Create("t");
        Do(Fanout("x"), Queue("q"), Bound("x", "queue:q"), Bound("x", "t"));
        Do(new DeclareExchange(Fanout("inner").Exchange with { IsInternal = true }, default));
        Assert.False(GiveTopic("inner") || GiveTopic("x", ExchangeType.Direct));
        Assert.True(GiveTopic("x"));
        Do(Bound("x", "q"));
        Assert.Equal(["queue:q", "t"], Route("x"));
        Assert.True(_cluster.SetKind("x", TopicKind.Plain).IsOk);
        Assert.False(Image.Exchange("x")!.HasOwnTopic);
        Assert.Equal(["queue:q", "t"], Route("x"));
    }

    [Fact]
    public void Circles_and_missing_alternates_are_harmless()
    {
        Do(Fanout("x"), Fanout("y"), Fanout("z", alternate: "other"), Queue("q"), Queue("rest"));
        Do(Bound("x", "exchange:y"), Bound("y", "exchange:x"), Bound("y", "exchange:z"), Bound("x", "queue:q"), Bound("y", "queue:q"));
        Assert.Equal(["queue:q"], Route("x"));
        Do(Fanout("other", alternate: "z"), Bound("other", "queue:rest"));
        Assert.Equal(["queue:q", "queue:rest"], Route("x"));
    }

    [Fact]
    public void A_wildcard_inside_a_word_is_a_letter_and_any_matching_key_avoids_the_alternate()
    {
        Do(new DeclareExchange(Fanout("x", alternate: "other").Exchange with { Type = ExchangeType.Topic }, default), Fanout("other"));
        Do(Queue("q"), Queue("rest"), Bound("x", "queue:q", "a*"), Bound("other", "queue:rest"));
        Assert.Equal(["queue:rest"], Route("x", "ab"));
        Assert.Equal(["queue:q"], Route("x", "ab", "a*", "a*"));
    }

    [Fact]
    public void A_record_is_delayed_once_and_only_with_the_header()
    {
        Do(Fanout("x", delays: true), Fanout("y", delays: true), Queue("q"), Bound("x", "exchange:y"), Bound("y", "queue:q"));
        Assert.Equal(["queue:q"], Route("x"));
        var router = new ExchangeRouter();
        var exchange = Image.Exchange("x")!;
        Assert.Equal([Target.Parse("__delay_x")], router.Route(Image, exchange, "", Delayed.View));
        Assert.Equal([Target.Parse("queue:q")], router.Forward(Image, exchange, "__delay_x", "", Delayed.View));
    }

    [Fact]
    public void A_deferred_record_still_reaches_its_queue_through_the_alternate_when_a_new_binding_matches()
    {
        var rest = Target.Parse("queue:rest");
        Do(Fanout("x", alternate: "other", delays: true), Fanout("other"), Queue("q"), Queue("rest"), Queue("unbound"));
        Do(Bound("other", "queue:rest"), Bound("x", "queue:q"));
        var router = new ExchangeRouter();
        Assert.DoesNotContain(rest, router.Forward(Image, Image.Exchange("x")!, "__delay_x", "", Delayed.View));
        Assert.Equal([rest], router.ForwardAgain(Image, Image.Exchange("x")!, rest, "", Delayed.View));
        Assert.Empty(router.ForwardAgain(Image, Image.Exchange("x")!, Target.Parse("queue:unbound"), "", Delayed.View));
    }

    private IEnumerable<string> Route(string exchange, params string[] keys) => new ExchangeRouter()
        .Route(Image, Image.Exchange(exchange)!, "", RecordCopy.Of(default, 0, default, default, []).View, keys).Select(t => t.ToString());

    private bool GiveTopic(string name, ExchangeType type = ExchangeType.Fanout) => _cluster.Route(Inbox(name, type)).IsOk;

    private string Config(string topic, string key) => Image.ConfigsOf(ConfigResource.Topic(topic))[key];

    private ErrorCode Set(string topic, string key, string value) =>
        _cluster.Configure(ConfigResource.Topic(topic), false, new ConfigEdit(key, ConfigOperation.Set, value)).Error;

    private ErrorCode Try(ChangeRoutes command) => _cluster.Route(command).Error;

    private void Do(params ChangeRoutes[] commands) => Assert.All(commands, command => Assert.Equal(ErrorCode.None, Try(command)));
}
