using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Scheduling;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Core.Controller;

public sealed class ExchangeRulesTests
{
    private readonly Clusters _cluster = Clusters.Of(1);

    public ExchangeRulesTests()
    {
        foreach (var topic in (string[])["a", "b", "c"]) Assert.True(_cluster.Create(topic).Verdict.IsOk);
    }

    [Theory]
    [InlineData("fanout", "missing", "'missing', because there is no such topic")]
    [InlineData("fanout", "/system/x", "'/system/x' is no path of an actor")]
    [InlineData("fanout", "akka.tcp://other@host:1/user/a", "is no path of an actor")]
    [InlineData("fanout", "/user/../remote/akka.tcp/other@host:1/user/a", "is no path of an actor")]
    [InlineData("fanout", "/user/*", "is no path of an actor")]
    [InlineData("fanout", "a,a?key", "has no routing keys")]
    [InlineData("headers", "a", "after 'a?' follows all or any")]
    [InlineData("headers", "a?any", "no record has any of no headers")]
    [InlineData("headers", "a?all&=1", "a header has no name")]
    [InlineData("fanout", "x", "would come back to it: x to x")]
    [InlineData("topic", "a?eu.p*", "stand for whole words")]
    [InlineData("random", "a", "one of direct, fanout, topic, headers")]
    public void Wrong_bindings_are_refused(string type, string bindings, string message)
    {
        var refused = Create("x", type, bindings);
        Assert.Equal(ErrorCode.InvalidConfig, refused.Error);
        Assert.Contains(message, refused.Message, StringComparison.Ordinal);
        Assert.Null(_cluster.Image.Topic("x"));
    }

    [Fact]
    public void Long_keys_and_too_many_bindings_are_refused()
    {
        Assert.True(Create("x", "direct", $"a?{new string('k', 255)}").IsOk);
        Assert.Contains("255 bytes", Change("x", Exchange.BindingsKey, $"a?{new string('k', 256)}").Message, StringComparison.Ordinal);
        var many = string.Join(',', Enumerable.Range(0, 6000).Select(i => $"a?{i}"));
        Assert.Contains("32767 characters", Change("x", Exchange.BindingsKey, many).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_the_exchange_itself_can_delay_records()
    {
        Assert.True(Create("x", "fanout", "a").IsOk);
        Assert.Equal(ErrorCode.InvalidConfig, Change("a", TopicConfigs.DeliveryDelay, "5").Error);
        Assert.True(Change("b", TopicConfigs.DeliveryDelay, "5").IsOk);
        Assert.Equal(ErrorCode.InvalidConfig, Change("x", Exchange.BindingsKey, "a,b").Error);
        Assert.True(Change("x", TopicConfigs.DeliveryDelay, "5").IsOk);
    }

    [Fact]
    public void An_internal_topic_can_not_be_an_exchange()
    {
        Assert.True(Change("a", TopicConfigs.DeliveryDelay, "5").IsOk);
        var waiting = ScheduledTopic.NameOf(_cluster.Image.Topic("a")!.Id);
        Assert.Contains("is internal", Change(waiting, Exchange.TypeKey, "fanout").Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_exchanges_have_bindings()
    {
        Assert.Equal(ErrorCode.InvalidConfig, Change("a", Exchange.BindingsKey, "b").Error);
        Assert.True(Create("x", "fanout", "a").IsOk);
        Assert.Equal(ErrorCode.InvalidConfig, Change("x", Exchange.TypeKey, null).Error);
    }

    [Fact]
    public void A_circle_of_exchanges_is_refused()
    {
        Assert.True(Create("x", "fanout", "a").IsOk);
        Assert.True(Create("y", "fanout", "x").IsOk);
        Assert.True(Create("z", "fanout", "y").IsOk);
        Assert.Contains("x to z to y to x", Change("x", Exchange.BindingsKey, "a,z").Message, StringComparison.Ordinal);
        Assert.Contains("x to z to y to x", Change("x", Exchange.AlternateKey, "z").Message, StringComparison.Ordinal);
        Assert.True(Change("z", Exchange.BindingsKey, "a,x").IsOk);
    }

    [Fact]
    public void A_deleted_topic_is_no_longer_bound()
    {
        Assert.True(Create("x", "topic", "a?1,b?%2C,a?2,c").IsOk);
        Assert.True(Change("x", Exchange.AlternateKey, "a").IsOk);
        Assert.True(_cluster.Delete("a").Verdict.IsOk);
        Assert.Equal(
            [new(Exchange.BindingsKey, "b?%2C,c"), new(Exchange.TypeKey, "topic")], _cluster.Image.ConfigsOf(ConfigResource.Topic("x")));
        Assert.True(_cluster.Delete("b").Verdict.IsOk);
        Assert.True(_cluster.Delete("c").Verdict.IsOk);
        Assert.Equal([new(Exchange.TypeKey, "topic")], _cluster.Image.ConfigsOf(ConfigResource.Topic("x")));
    }

    private Verdict Create(string name, string type, string bindings) =>
        _cluster.Create(name, configs: [new(Exchange.TypeKey, type), new(Exchange.BindingsKey, bindings)]).Verdict;

    private Verdict Change(string topic, string key, string? value) => _cluster.Configure(
        ConfigResource.Topic(topic), false, new ConfigEdit(key, value is null ? ConfigOperation.Delete : ConfigOperation.Set, value));
}
