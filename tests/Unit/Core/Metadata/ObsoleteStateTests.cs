using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Tests.Unit.Core.Controller;
using static ActorBroker.Core.Metadata.MetadataEvent;
using static ActorBroker.Tests.Unit.Core.Controller.AnyRoutes;

namespace ActorBroker.Tests.Unit.Core.Metadata;

/// <summary>The tests replay the events that releases before metadata.version 6 have written.</summary>
public sealed class ObsoleteStateTests
{
    private readonly Clusters _cluster = Clusters.Of(1, versions: new(MetadataVersion.V1, MetadataVersion.V5));

    public ObsoleteStateTests()
    {
        foreach (var topic in (string[])["q", "t", "x"]) _cluster.Create(topic);
    }

    [Fact]
    public void Sinks_exchanges_and_durable_queues_are_named_and_block_the_upgrade()
    {
        _cluster.Replay(
            Configured("t", "sinks", "s?format=jsonl"), Configured("x", "exchange.type", "fanout"),
            new QueueDeclared(Queue("q").Queue with { Id = _cluster.Image.Topic("q")!.Id }));
        Assert.Contains("exchange 'x', queue 'q', the sinks of topic 't'.", ObsoleteState.ProblemWith(_cluster.Image));
        _cluster.Versions = MetadataVersions.Supported;
        _cluster.Register(0);
        Assert.Contains("can't migrate", Raise().Message);

        foreach (var topic in (string[])["q", "t", "x"]) _cluster.Delete(topic);
        Assert.Equal(ApiResult.Ok, Raise());
    }

    [Fact]
    public void Temporary_queues_and_exchanges_without_a_topic_are_kept()
    {
        Assert.All<ControllerCommand.ChangeRoutes>(
            [Queue("q", home: 0), Fanout("x"), Bound("x", "queue:q"), Bound("x", "t")], each => Assert.True(_cluster.Route(each).IsOk));
        Assert.Null(ObsoleteState.ProblemWith(_cluster.Image));
    }

    [Fact]
    public void The_history_of_deleted_exchanges_leaves_nothing_behind()
    {
        _cluster.Route(Queue("temporary", home: 0));
        _cluster.Replay(
            Configured("x", "exchange.type", "fanout"), new BindingChanged("x", Bound("x", "queue:temporary").Binding, IsBound: true),
            new TopicDeleted(_cluster.Image.Topic("x")!.Id));
        _cluster.Route(Fanout("q"));
        _cluster.Route(Bound("q", "t"));
        _cluster.Replay(Configured("q", "exchange.type", "fanout"), new TopicDeleted(_cluster.Image.Topic("q")!.Id));

        Assert.Null(ObsoleteState.ProblemWith(_cluster.Image));
        Assert.Empty(Assert.Single(_cluster.Image.Routes.Exchanges.Values).Bindings);
    }

    private static ConfigChanged Configured(string topic, string key, string value) =>
        new(ConfigResource.Topic(topic), ImmutableSortedDictionary<string, string?>.Empty.Add(key, value));

    private ApiResult Raise() => Assert.IsType<ControllerCommand.RaiseMetadataVersion.Answer>(
        _cluster.Do(new ControllerCommand.RaiseMetadataVersion(MetadataVersion.V6, ValidateOnly: false))).Result;
}
