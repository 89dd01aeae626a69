using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Kinds;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Tests.Unit.Core.Controller.AnyRoutes;

namespace ActorBroker.Tests.Unit.Core.Controller;

public sealed class TopicKindRulesTests
{
    private Clusters _cluster = Clusters.Of(3);

    private MetadataImage Image => _cluster.Image;

    [Fact]
    public void The_table_names_only_existing_configs_and_fixes_valid_values() => Assert.All(Enum.GetValues<TopicKind>(), kind =>
    {
        var rules = TopicKinds.Of(kind);
        string[] keys = [.. rules.FixedConfigs.Keys, .. rules.InitialConfigs, .. rules.AdjustableConfigs];
        Assert.Distinct(keys);
        Assert.All(keys, key => Assert.True(TopicConfigs.ByName.ContainsKey(key), key));
        Assert.All(rules.FixedConfigs, config => Assert.Null(TopicConfigs.ByName[config.Key].Key.Problem(config.Value)));
    });

    [Theory]
    [InlineData(TopicKind.Journal)]
    [InlineData(TopicKind.Snapshots)]
    [InlineData(TopicKind.Changelog)]
    [InlineData(TopicKind.Repartition)]
    public void A_declared_kind_brings_its_configs_and_survives_a_snapshot(TopicKind kind)
    {
        Assert.Equal(ApiResult.Ok, Create("t", kind));
        Assert.Equal(new(kind, "shop"), ClusterSnapshot.Of(_cluster.State).Restore().Image.RoleOf("t"));
        Assert.Equal(TopicKinds.Of(kind).FixedConfigs.ToDictionary(), Image.ConfigsOf(ConfigResource.Topic("t")).ToDictionary());
        Assert.Contains("can't have retention.consumed=true", Create("u", kind, ("retention.consumed", "true")).Message);
    }

    [Theory]
    [InlineData(TopicKind.Queue)]
    [InlineData(TopicKind.ExchangeInbox)]
    [InlineData(TopicKind.DelayLog)]
    [InlineData(TopicKind.Internal)]
    [InlineData((TopicKind)99)]
    public void A_client_can_not_claim_a_kind_of_the_broker(TopicKind kind)
    {
        Assert.Equal(ErrorCode.InvalidRequest, Create("t", kind).Error);
        _cluster.Create("t");
        Assert.Equal(ErrorCode.InvalidRequest, _cluster.SetKind("t", kind).Error);
    }

    [Fact]
    public void An_internal_topic_that_a_client_creates_is_compacted_too()
    {
        Assert.False(Create(TopicImage.ShareGroupState, TopicKind.Plain, ("cleanup.policy", "delete")).IsOk);
        Assert.True(Create(TopicImage.ShareGroupState, TopicKind.Plain).IsOk);
        Assert.Equal("compact", Image.ConfigsOf(ConfigResource.Topic(TopicImage.ShareGroupState))["cleanup.policy"]);
    }

    [Fact]
    public void A_topic_becomes_a_journal_only_if_it_fits()
    {
        Create("t", TopicKind.Plain, ("retention.consumed", "true"));
        Assert.Contains("requires cleanup.policy=compact, key.index.enable=true", Set("t", "compaction.strategy", "sequence").Message);
        Set("t", "cleanup.policy", "compact");
        Set("t", "key.index.enable", "true");
        Assert.Contains("can't have retention.consumed=true", Set("t", "compaction.strategy", "sequence").Message);
        Set("t", "retention.consumed", null);
        _cluster.Route(Inbox("x", bindings: "t"));
        Assert.Contains("can't be bound to an exchange", Set("t", "compaction.strategy", "sequence").Message);
    }

    [Fact]
    public void A_rejection_names_the_owner_and_the_right_way()
    {
        _cluster.Route(Queue("jobs"));
        Assert.Equal(
            "Topic 'jobs' is a message log owned by queue 'jobs', so you can't change its retention.ms. Use the x-message-ttl and "
            + "x-max-length arguments to limit a queue. The only override is 'actorbroker topics remove-kind jobs --force', which deletes "
            + "the queue with its bindings and acknowledgements.",
            Set("jobs", "retention.ms", "5").Message);
    }

    [Fact]
    public void An_operator_can_remove_a_kind_and_set_it_again()
    {
        Create("t", TopicKind.Journal);
        var before = Image;
        Assert.True(_cluster.SetKind("t", TopicKind.Plain).IsOk);
        Assert.Single(Image.TopicsChangedSince(before));
        Assert.Equal(TopicRole.Plain, ClusterSnapshot.Of(_cluster.State).Restore().Image.RoleOf("t"));
        Assert.True(Set("t", "compaction.strategy", null).IsOk);
        Assert.Contains("requires compaction.strategy=sequence", _cluster.SetKind("t", TopicKind.Journal).Message);
        Assert.True(Set("t", "compaction.strategy", "sequence").IsOk);
        Assert.Equal(TopicKind.Journal, Image.RoleOf("t").Kind);
        Assert.Equal(ErrorCode.PolicyViolation, _cluster.SetKind("t", TopicKind.Changelog).Error);
    }

    [Fact]
    public void Removing_the_kind_of_a_queue_deletes_the_queue_and_keeps_the_topic()
    {
        Assert.All<ControllerCommand.ChangeRoutes>([Queue("q"), Fanout("x"), Bound("x", "queue:q")], each => _cluster.Route(each));
        Assert.True(_cluster.SetKind("q", TopicKind.Plain).IsOk);
        Assert.Null(Image.Queue("q"));
        Assert.Empty(Image.Exchange("x")!.Bindings);
        Assert.False(Image.ConfigsOf(ConfigResource.Topic("q")).ContainsKey("retention.consumed"));
        Assert.Equal(ErrorCode.TopicAlreadyExists, _cluster.Route(Queue("q") with { MayAdopt = true }).Error);
        Assert.True(_cluster.Delete("q").Result.IsOk);
    }

    [Fact]
    public void A_queue_adopts_an_auto_created_topic_and_replicates_it()
    {
        _cluster.Do(AutoCreate("q"));
        var topic = Image.Topic("q")!;
        Assert.Contains("requires the Alter and Delete permissions", _cluster.Route(Queue("q")).Message);
        Assert.Equal(ApiResult.Ok, _cluster.Route(Queue("q") with { MayAdopt = true }));
        Assert.Equal((topic.Id, new TopicRole(TopicKind.Queue, "q")), (Image.Queue("q")!.Id, Image.RoleOf("q")));
        Assert.Equal((1, 3), (topic.ReplicationFactor, _cluster.Partition("q").Target.Length));
        Assert.Equal("-1", Image.ConfigsOf(ConfigResource.Topic("q"))["retention.ms"]);
    }

    [Fact]
    public void Nothing_is_adopted_if_topics_can_not_be_deleted()
    {
        _cluster = Clusters.Of(1) with { Policy = Clusters.DefaultPolicy with { DeleteTopicEnabled = false } };
        _cluster.Create("out");
        _cluster.Do(AutoCreate("t"));
        Assert.Contains("delete.topic.enable", _cluster.Route(Queue("t") with { MayAdopt = true }).Message);
        Assert.Contains("delete.topic.enable", _cluster.Route(Inbox("t", bindings: "out")).Message);
    }

    [Fact]
    public void An_exchange_adopts_a_topic_only_with_a_target()
    {
        _cluster.Create("out");
        Assert.All(["bound", "alternate", "declared"], name => _cluster.Do(AutoCreate(name)));
        Assert.Contains("--bind", _cluster.Route(Inbox("bound")).Message);
        Assert.Equal(TopicRole.AutoCreated, Image.RoleOf("bound"));
        Assert.Equal(ApiResult.Ok, _cluster.Route(Inbox("bound", bindings: "out")));
        Assert.Equal(ApiResult.Ok, _cluster.Route(Inbox("alternate", alternate: "out")));
        Assert.All<ControllerCommand.ChangeRoutes>(
            [Queue("q"), Fanout("declared"), Bound("declared", "queue:q"), Inbox("declared")],
            each => Assert.Equal(ApiResult.Ok, _cluster.Route(each)));
    }

    [Fact]
    public void The_retention_of_an_inbox_changes_only_to_safe_values()
    {
        var topic = _cluster.New("x", configs: [new("retention.consumed", "false"), new("retention.ms", "5"), new("retention.bytes", "5")]);
        Assert.Equal(ApiResult.Ok, _cluster.Route(Inbox("x") with { Topic = topic }));
        Assert.Equal(ApiResult.Ok, Set("x", "retention.consumed", "true"));
        Assert.Equal(ApiResult.Ok, Set("x", "retention.ms", "-1"));
        Assert.Equal(ApiResult.Ok, Set("x", "retention.bytes", "-1"));
        Assert.Equal(ErrorCode.InvalidConfig, Set("x", "retention.ms", "5").Error);
        Assert.Equal(ErrorCode.InvalidConfig, Set("x", "retention.consumed", "false").Error);
        Assert.Equal(ErrorCode.InvalidConfig, Set("x", "retention.consumed", null).Error);
    }

    [Fact]
    public void An_inbox_that_deletes_routed_records_has_no_other_limit_whatever_the_case_of_the_boolean()
    {
        var topic = _cluster.New("x", configs: [new("retention.consumed", "TRUE")]);
        Assert.Equal(ApiResult.Ok, _cluster.Route(Inbox("x") with { Topic = topic }));
        Assert.Equal("-1", Image.ConfigsOf(ConfigResource.Topic("x"))["retention.ms"]);
    }

    [Fact]
    public void No_other_topic_is_adopted()
    {
        _cluster.Create("explicit");
        _cluster.Do(AutoCreate("wide", partitions: 2));
        _cluster.Do(AutoCreate("indexed"));
        Set("indexed", "key.index.enable", "true");
        var before = Image;
        Assert.Contains("was not auto-created", Adopt("explicit"));
        Assert.Contains("was not auto-created", _cluster.Route(Inbox("explicit")).Message);
        Assert.Contains("Alter and Delete", _cluster.Route(Inbox("wide") with { MayAdopt = false }).Message);
        Assert.Contains("a queue requires exactly one", Adopt("wide"));
        Assert.Contains("can't have key.index.enable=true", Adopt("indexed"));
        Assert.Same(before, Image);

        string? Adopt(string name) => _cluster.Route(Queue(name) with { MayAdopt = true }).Message;
    }

    [Fact]
    public void A_reader_can_not_take_the_name_of_a_delay_log()
    {
        _cluster.Do(AutoCreate("__delay_x"));
        Assert.True(_cluster.Route(Fanout("x", delays: true)).IsOk);
    }

    private ApiResult Create(string name, TopicKind kind, params (string Key, string? Value)[] configs)
    {
        var topic = _cluster.New(name, configs: [.. configs.Select(config => KeyValuePair.Create(config.Key, config.Value))]);
        var command = new ControllerCommand.CreateTopics([topic]) { Roles = kind == TopicKind.Plain ? [] : [new(name, new(kind, "shop"))] };
        return Assert.IsType<ControllerCommand.CreateTopics.Answer>(_cluster.Do(command)).Topics[0].Result;
    }

    private ApiResult Set(string topic, string key, string? value) => _cluster.Configure(
        ConfigResource.Topic(topic), false, new ConfigEdit(key, value is null ? ConfigOperation.Delete : ConfigOperation.Set, value));
}
