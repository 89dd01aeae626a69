using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Tests.Unit.Core.Controller.AnyRoutes;

namespace ActorBroker.Tests.Unit.Core.Controller;

public sealed class ExchangeRulesTests
{
    private readonly Clusters _cluster = Clusters.Of(1);

    public ExchangeRulesTests()
    {
        foreach (var topic in (string[])["a", "b", "c"]) Assert.True(_cluster.Create(topic).Result.IsOk);
    }

    public static TheoryData<ExchangeType, Binding, string> WrongBindings => new()
    {
        { ExchangeType.Fanout, new("missing"), "'missing': the topic does not exist" },
        { ExchangeType.Fanout, new("/user/mailer"), "bind a topic and consume it with workers" },
        { ExchangeType.Fanout, new("akka.tcp://other@host:1/user/a"), "is not a topic" },
        { ExchangeType.Fanout, new("a", "key"), "do not use routing keys" },
        { ExchangeType.Headers, new("a", "key"), "is not valid for a headers exchange" },
        { ExchangeType.Headers, new("a", "", [], MatchesAny: true), "'any' requires at least one header" },
        { ExchangeType.Headers, new("a", "", [new("", "1")], MatchesAny: false), "a header name is empty" },
        { ExchangeType.Fanout, new("x"), "would be routed in a loop: x to x" },
        { ExchangeType.Topic, new("a", "eu.p*"), "whole dot-separated words" },
        { ExchangeType.Direct, new("a", new string('k', 256)), "255 bytes" },
    };

    [Theory]
    [MemberData(nameof(WrongBindings), DisableDiscoveryEnumeration = true)]
    public void Wrong_bindings_are_refused(ExchangeType type, Binding binding, string message)
    {
        var refused = _cluster.Route(Inbox("x", type) with { Bindings = [BindingImage.Of(binding)] });
        Assert.Equal(ErrorCode.InvalidConfig, refused.Error);
        Assert.Contains(message, refused.Message, StringComparison.Ordinal);
        Assert.Null(_cluster.Image.Topic("x"));
        Assert.True(_cluster.Route(Inbox("x", type)).IsOk);
        Assert.Equal(refused, _cluster.Route(new ControllerCommand.Bind("x", BindingImage.Of(binding))));
    }

    [Fact]
    public void An_unknown_type_is_refused() => Assert.Equal(ErrorCode.InvalidRequest, _cluster.Route(Inbox("x", (ExchangeType)9)).Error);

    [Theory]
    [InlineData("exchange.type", "actorbroker exchanges create")]
    [InlineData("exchange.alternate", "actorbroker exchanges create")]
    [InlineData("exchange.bindings", "actorbroker exchanges bind")]
    [InlineData("sinks", "actorbroker sinks create")]
    public void The_former_configs_are_refused_with_the_right_command(string key, string command)
    {
        Assert.EndsWith(command, Change("a", key, "b").Message, StringComparison.Ordinal);
        Assert.EndsWith(command, _cluster.Create("x", configs: [new(key, "b")]).Result.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_the_exchange_itself_can_delay_records()
    {
        Assert.True(Create("x", "a").IsOk);
        Assert.Equal(ErrorCode.InvalidConfig, Change("a", TopicConfigs.DeliveryDelay, "5").Error);
        Assert.True(Change("b", TopicConfigs.DeliveryDelay, "5").IsOk);
        Assert.Equal(ErrorCode.InvalidConfig, _cluster.Route(Bound("x", "b")).Error);
        Assert.True(Change("x", TopicConfigs.DeliveryDelay, "5").IsOk);
    }

    [Fact]
    public void An_internal_topic_can_not_be_an_exchange()
    {
        Assert.True(Change("a", TopicConfigs.DeliveryDelay, "5").IsOk);
        var waiting = ScheduledTopic.NameOf(_cluster.Image.Topic("a")!.Id);
        Assert.All([waiting, TopicImage.ConsumerOffsets], name => Assert.Contains("is internal", Create(name).Message));
    }

    [Fact]
    public void A_circle_of_exchanges_is_refused()
    {
        Assert.True(Create("x", "a").IsOk);
        Assert.True(Create("y", "x").IsOk);
        Assert.True(Create("z", "y").IsOk);
        Assert.Contains("x to z to y to x", _cluster.Route(Bound("x", "z")).Message, StringComparison.Ordinal);
        Assert.True(_cluster.Route(Bound("z", "x")).IsOk);

        _cluster.Do(AutoCreate("w"));
        Assert.True(_cluster.Route(Bound("x", "w")).IsOk);
        Assert.Contains("w to x to w", _cluster.Route(Inbox("w", alternate: "x")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_deleted_topic_is_no_longer_bound()
    {
        Assert.True(_cluster.Route(Inbox("x", ExchangeType.Topic, alternate: "a", "a?1", "b?%2C", "a?2", "c")).IsOk);
        Assert.True(_cluster.Delete("a").Result.IsOk);
        Assert.Equal([new("b", ","), new("c")], _cluster.Image.Exchange("x")!.Bindings.Select(binding => binding.ToBinding()));
        Assert.Null(_cluster.Image.Exchange("x")!.Alternate);
    }

    [Fact]
    public void Replacing_all_configs_of_an_inbox_keeps_its_bindings()
    {
        Assert.True(Create("x", "a").IsOk);
        ConfigEdit[] all = [.. _cluster.Image.ConfigsOf(ConfigResource.Topic("x")).Select(c => new ConfigEdit(c.Key, default, c.Value))];
        Assert.True(_cluster.Configure(ConfigResource.Topic("x"), replace: true, [.. all, new("segment.ms", default, "5")]).IsOk);
        Assert.Single(_cluster.Image.Exchange("x")!.Bindings);
    }

    private ApiResult Create(string name, params string[] topics) => _cluster.Route(Inbox(name, bindings: topics));

    private ApiResult Change(string topic, string key, string value) =>
        _cluster.Configure(ConfigResource.Topic(topic), false, new ConfigEdit(key, ConfigOperation.Set, value));
}
