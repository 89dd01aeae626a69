using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Core.Controller;

public sealed class GroupConfigTests
{
    private const string SessionTimeout = "consumer.session.timeout.ms";
    private const string HeartbeatInterval = "consumer.heartbeat.interval.ms";

    private static readonly ConfigResource Group = ConfigResource.Group("g");

    private readonly Clusters _cluster = Clusters.Of(1);

    [Fact]
    public void A_group_has_its_own_configs_or_else_those_of_the_broker()
    {
        var defaults = GroupConfigValues.OfBroker(_cluster.Policy.Settings);
        Assert.Equal(new GroupConfigValues(true, TimeSpan.FromSeconds(45), TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(1)), defaults);
        Assert.Same(defaults, defaults.Of("g", _cluster.Image));

        Assert.True(_cluster.Configure(Group, false, Set(SessionTimeout, "50000"), Set("group.assignment", "client")).IsOk);
        Assert.Equal(
            defaults with { SessionTimeout = TimeSpan.FromSeconds(50), AssignsPartitions = false }, defaults.Of("g", _cluster.Image));
        Assert.Same(defaults, defaults.Of("other", _cluster.Image));

        Assert.True(_cluster.Configure(Group, true, Set(HeartbeatInterval, "6000")).IsOk);
        Assert.Equal(defaults with { HeartbeatInterval = TimeSpan.FromSeconds(6) }, defaults.Of("g", _cluster.Image));
        Assert.True(_cluster.Configure(Group, true).IsOk);
        Assert.Empty(_cluster.Image.Configs);
    }

    [Theory]
    [InlineData(SessionTimeout, "44999", "at least 45000 (group.consumer.min.session.timeout.ms)")]
    [InlineData(SessionTimeout, "60001", "at most 60000 (group.consumer.max.session.timeout.ms)")]
    [InlineData(HeartbeatInterval, "4999", "at least 5000 (group.consumer.min.heartbeat.interval.ms)")]
    [InlineData(HeartbeatInterval, "15001", "at most 15000 (group.consumer.max.heartbeat.interval.ms)")]
    [InlineData(HeartbeatInterval, "0", "at least 1")]
    [InlineData("share.record.lock.duration.ms", "14999", "at least 15000 (group.share.min.record.lock.duration.ms)")]
    [InlineData("share.record.lock.duration.ms", "60001", "at most 60000 (group.share.max.record.lock.duration.ms)")]
    [InlineData("group.assignment", "nobody", "one of broker, client")]
    [InlineData("retention.ms", "1", "Unknown group config 'retention.ms'")]
    public void Values_outside_of_the_broker_s_limits_are_refused(string key, string value, string message)
    {
        var refused = _cluster.Configure(Group, false, Set(key, value));
        Assert.Equal(ErrorCode.InvalidConfig, refused.Error);
        Assert.Contains(message, refused.Message, StringComparison.Ordinal);
        Assert.Empty(_cluster.Image.Configs);
    }

    [Fact]
    public void The_session_timeout_is_longer_than_the_heartbeat_interval()
    {
        var settings = _cluster.Policy.Settings with
        {
            Given = ImmutableDictionary<string, string>.Empty
                .Add("group.consumer.min.session.timeout.ms", "1").Add("group.consumer.session.timeout.ms", "9000"),
        };
        var cluster = _cluster with { Policy = _cluster.Policy with { Settings = settings } };
        Assert.Equal(ErrorCode.InvalidConfig, cluster.Configure(Group, false, Set(HeartbeatInterval, "9000")).Error);
        Assert.True(cluster.Configure(Group, false, Set(HeartbeatInterval, "9000"), Set(SessionTimeout, "9001")).IsOk);
        var deleted = cluster.Configure(Group, false, new ConfigEdit(SessionTimeout, ConfigOperation.Delete, null));
        Assert.Equal(ErrorCode.InvalidConfig, deleted.Error);
    }

    [Fact]
    public void A_share_group_starts_with_the_first_record_of_a_topic_whose_consumed_records_are_deleted()
    {
        _cluster.CreateOn("jobs", 0);
        Assert.Equal("latest", StartOf("jobs"));
        Assert.True(_cluster.Configure(ConfigResource.Topic("jobs"), false, Set("retention.consumed", "true")).IsOk);
        Assert.Equal("earliest", StartOf("jobs"));
        Assert.True(_cluster.Configure(Group, false, Set("share.auto.offset.reset", "latest")).IsOk);
        Assert.Equal("latest", StartOf("jobs"));

        string StartOf(string topic) => ShareConfigValues.Of("g", topic, _cluster.Image, _cluster.Policy.Settings).OffsetReset;
    }

    [Fact]
    public void Dead_letters_only_go_to_a_topic_that_accepts_them()
    {
        const string key = "errors.deadletterqueue.topic.name";
        var missing = _cluster.Configure(Group, false, Set(key, "dlq"));
        Assert.Equal(ErrorCode.InvalidConfig, missing.Error);
        Assert.Contains("does not exist. Create a topic with errors.deadletterqueue.group.enable=true", missing.Message,
            StringComparison.Ordinal);
        _cluster.CreateOn("dlq", 0);
        Assert.Equal(ErrorCode.InvalidConfig, _cluster.Configure(Group, false, Set(key, "dlq")).Error);
        Assert.True(_cluster.Configure(ConfigResource.Topic("dlq"), false, Set("errors.deadletterqueue.group.enable", "true")).IsOk);
        Assert.True(_cluster.Configure(Group, false, Set(key, "dlq")).IsOk);
        Assert.True(_cluster.Delete("dlq").Result.IsOk);
        Assert.True(_cluster.Configure(Group, false, Set("share.delivery.count.limit", "3")).IsOk);
        Assert.True(_cluster.Configure(Group, false, Set(key, "")).IsOk);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void The_number_of_groups_with_configs_and_their_ids_are_limited()
    {
        Assert.Equal(ErrorCode.InvalidRequest, Configure("").Error);
        Assert.Equal(ErrorCode.InvalidRequest, Configure(new string('g', GroupConfigRules.MaxIdLength + 1)).Error);
        Assert.True(Configure(new string('g', GroupConfigRules.MaxIdLength)).IsOk);

        _cluster.Do(new ControllerCommand.ChangeConfigs([.. Enumerable.Range(1, GroupConfigRules.MaxGroups).Select(Change)]));
        Assert.Equal(GroupConfigRules.MaxGroups, _cluster.Image.ConfiguredGroups);
        Assert.Equal(ErrorCode.PolicyViolation, Configure("one more").Error);
        Assert.True(_cluster.Configure(ConfigResource.Group("1"), false, Set("group.assignment", "broker")).IsOk);
        Assert.True(_cluster.Configure(ConfigResource.Group("1"), true).IsOk);
        Assert.True(Configure("one more").IsOk);

        ApiResult Configure(string id) => _cluster.Configure(ConfigResource.Group(id), false, Set("group.assignment", "client"));
        static ConfigChange Change(int id) => new(ConfigResource.Group($"{id}"), [Set("group.assignment", "client")], false);
    }

    private static ConfigEdit Set(string key, string value) => new(key, ConfigOperation.Set, value);
}
