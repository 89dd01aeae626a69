using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Hosting.Options;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Upgrades;
using static ActorBroker.Core.Metadata.MetadataEvent;

namespace ActorBroker.Tests.Unit.Upgrades;

/// <summary>Histories that the archives in <c>tests/StoredData</c> don't contain.</summary>
public sealed class JournalUpgradeTests
{
    private const string Flush = "log.flush.interval.messages";
    private static readonly TopicId Inbox = new(10);
    private static readonly BindingImage ToAudit = new(new(TargetKind.Topic, "audit"), "k", [], MatchesAny: false, "");

    private static readonly MetadataEvent[] Start =
    [
        new ClusterCreated("cluster"), new MetadataVersionRaised((MetadataVersion)4), new BrokerRegistered(new(new(1), 1, [], null)),
        Topic("audit", new(2)),
    ];

    private static readonly ExchangeDeclared Declared = new(new(
        "e", "/", "e", ExchangeType.Direct, Alternate: null, IsDurable: true, AutoDelete: false, IsInternal: false, Delays: false, "", ""));

    [Fact]
    public void The_journal_of_a_new_cluster_stays_as_it_is()
    {
        var journal = new JournalContent(null, [Start[0], new MetadataVersionRaised(MetadataVersion.V7), .. Start[2..]]);
        Assert.Same(journal, JournalUpgrade.Apply(journal));
    }

    [Fact]
    public void Converting_keeps_the_version_and_the_later_events()
    {
        MetadataEvent[] later = [new MetadataVersionRaised(MetadataVersion.V9), new SinkDeleted("first")];
        var sinks = Configs("audit", ("sinks", "first?format=jsonl,second?format=parquet"));
        var journal = new JournalContent(null, [.. Start, sinks, .. later]);

        var image = JournalUpgrade.Apply(journal).Restore().Image;

        Assert.Equal((journal.Events.Length, MetadataVersion.V9), (image.Version, image.MetadataVersion));
        Assert.Equal(["second"], image.Sinks.ByName.Keys);
        Assert.Equal(image.Sink("second")!.Id, JournalUpgrade.Apply(journal).Restore().Image.Sink("second")!.Id);
    }

    [Fact]
    public void A_converted_snapshot_is_not_converted_again()
    {
        var converted = JournalUpgrade.Apply(new(null, [.. Start, Configs("audit", ("sinks", "first?format=jsonl"))]));
        Assert.Same(converted, JournalUpgrade.Apply(converted));
    }

    /// <summary>Without the conversion, the last event would add a binding that the image already has.</summary>
    [Fact]
    public void A_binding_that_ended_with_the_topic_of_its_exchange_can_be_made_again()
    {
        MetadataEvent[] history =
        [
            Declared, new BindingChanged("e", ToAudit, IsBound: true),
            Topic("e", Inbox), Configs("e", ("exchange.type", "direct"), ("exchange.bindings", "audit?k")),
            new TopicDeleted(Inbox),
        ];
        Assert.Empty(Convert(history).Image.Exchange("e")!.Bindings);
        Assert.Equal([ToAudit], Convert([.. history, new BindingChanged("e", ToAudit, IsBound: true)]).Image.Exchange("e")!.Bindings);
    }

    [Fact]
    public void An_exchange_that_was_only_a_config_ends_with_that_config()
    {
        var toExchange = ToAudit with { Target = new(TargetKind.Exchange, "e") };
        var image = Convert(
            Declared, Topic("x", Inbox), Configs("x", ("exchange.type", "direct")), new BindingChanged("x", toExchange, IsBound: true),
            Configs("x", ("exchange.type", null)), Configs("x", ("exchange.type", "fanout"))).Image;
        Assert.Equal((ExchangeType.Fanout, 0), (image.Exchange("x")!.Type, image.Exchange("x")!.Bindings.Count));
    }

    [Theory]
    [InlineData("/user/x")]
    [InlineData("akka.tcp://shop@host:4053/user/x")]
    public void One_topic_replaces_an_actor_in_all_exchanges(string actor)
    {
        var image = Convert(
            Topic("a", Inbox), Configs("a", ("exchange.type", "fanout"), ("exchange.alternate", actor), ("retention.ms", "1")),
            Topic("b", new(20)), Configs("b", ("exchange.type", "direct"), ("exchange.bindings", $"{actor}?k"))).Image;

        var topic = image.Exchange("a")!.Alternate!.Value;
        Assert.Equal(topic, Assert.Single(image.Exchange("b")!.Bindings).Target);
        Assert.Equal(TopicKind.Plain, image.RoleOf(image.Topic(topic.Name)!.Name).Kind);
        Assert.Equal("-1", image.ConfigsOf(ConfigResource.Topic(topic.Name))["retention.ms"]);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("500")]
    public void Writes_are_flushed_and_backups_rejected_until_the_last_position_has_moved(string? operatorsValue)
    {
        var state = Convert(
            Configs("audit", ("sinks", "first?format=jsonl,second?format=jsonl")),
            new ConfigChanged(ConfigResource.AllBrokers, ImmutableSortedDictionary<string, string?>.Empty.Add(Flush, operatorsValue)),
            new MetadataVersionRaised(MetadataVersion.V9));
        var policy = ControllerPolicy.From(Reference.Settings) with { Features = [new MigrationRules()] };
        var backup = new ControllerCommand.ChangeBackup(BackupOperation.Create, null!); // The rule doesn't read the backup.
        var positions = OldPosition.MarkedIn(state.Image).ToList();
        Assert.Equal(2, positions.Count);

        foreach (var position in positions)
        {
            Assert.Equal("1", state.Image.ConfigsOf(ConfigResource.AllBrokers)[Flush]);
            Assert.NotNull(policy.Features[0].Decide(state, backup, policy));
            Assert.True(OldPosition.IsPending(state.Image, position.Key with { Partition = 3 }));
            state = state.Handle(new ControllerCommand.ChangeConfigs([position.Unmark()]), policy).Events
                .Aggregate(state, (before, change) => before.Apply(change));
            Assert.False(OldPosition.IsPending(state.Image, position.Key));
        }

        Assert.Null(policy.Features[0].Decide(state, backup, policy));
        Assert.Equal(operatorsValue is null ? [] : [operatorsValue], state.Image.ConfigsOf(ConfigResource.AllBrokers).Values);
    }

    [Theory]
    [InlineData(ConfigResourceType.Broker, "1", Flush)]
    [InlineData(ConfigResourceType.Topic, TopicImage.ShareGroupState, "flush.messages")]
    [InlineData(ConfigResourceType.Topic, TopicImage.ConsumerOffsets, "flush.messages")]
    internal void A_config_that_overrides_the_flush_setting_is_suspended_too(ConfigResourceType type, string name, string key)
    {
        var resource = new ConfigResource(type, name);
        var state = Convert(
            Topic(TopicImage.ShareGroupState, Inbox), Topic(TopicImage.ConsumerOffsets, new(20)),
            Configs("audit", ("sinks", "first?format=jsonl")),
            new ConfigChanged(resource, ImmutableSortedDictionary<string, string?>.Empty.Add(key, "500")),
            new MetadataVersionRaised(MetadataVersion.V9));
        Assert.Equal("1", state.Image.ConfigsOf(resource)[key]);

        var policy = ControllerPolicy.From(Reference.Settings) with { Features = [new MigrationRules()] };
        var image = state.Handle(new ControllerCommand.ChangeConfigs([OldPosition.MarkedIn(state.Image).Single().Unmark()]), policy).Events
            .Aggregate(state.Image, (before, change) => before.Apply(change));
        Assert.Equal("500", image.ConfigsOf(resource)[key]);
        Assert.Empty(image.ConfigsOf(ConfigResource.AllBrokers));
    }

    /// <summary>Declaring a quorum queue with that argument now fails, so declaring it without must be equivalent.</summary>
    [Theory]
    [InlineData("x-queue-type=quorum&x-max-priority=10&x-max-length=5", "x-queue-type=quorum&x-max-length=5", 0)]
    [InlineData("x-max-priority=10&x-max-length=5", "x-max-priority=10&x-max-length=5", 10)]
    public void Only_a_classic_queue_keeps_its_maximum_priority(string declared, string converted, int maxPriority)
    {
        var settings = new QueueSettings(false, -1, -1, 5, false, -1, false, null, null);
        var queue = Convert(new QueueDeclared(new("q", Inbox, "/", "q", BrokerId.None, "", "", settings, declared))).Image.Queue("q")!;
        Assert.Equal((converted, maxPriority), (queue.Declaration, queue.Settings.MaxPriority));
    }

    [Fact]
    public void A_sink_keeps_the_end_of_the_batch_that_it_had_begun()
    {
        Assert.Equal(
            new(new(5), [StoredRange.Of(new(5), new(9), DeliveryState.Acquired)]),
            OldProgress.OfOffset(Inbox, new(5), $"sink topic={Inbox} end=9: the server answers end=20"));
        Assert.Equal(new(new(5), []), OldProgress.OfOffset(Inbox, new(5), "end=9"));
        Assert.Null(OldProgress.OfOffset(Inbox, new(5), $"sink topic={new TopicId(11)}"));
    }

    [Fact]
    public void A_repeated_seed_does_not_move_a_position_back()
    {
        var table = new PositionTable();
        var key = new PositionKey(OwnerKind.Queue, "", Inbox, 0);
        table.Apply(table.Seed(key, new(new(5), []), new(1)).Record!, storedMs: 0);
        table.Apply(table.Reset(key, new(8), new(1)).Record!, storedMs: 0);

        Assert.Equal(new(ErrorCode.None), table.Seed(key, new(new(5), []), new(1)));
        Assert.Equal(new(8), table.Positions[key].Start);
    }

    private static ClusterState Convert(params MetadataEvent[] history) =>
        JournalUpgrade.Apply(new(null, [.. Start, .. history])).Restore();

    private static TopicCreated Topic(string name, TopicId id) => new(new(name, id, [new(0, [new(1)], [new(1)], new(1), Epoch.Zero, 0)]));

    private static ConfigChanged Configs(string topic, params (string Key, string? Value)[] configs) =>
        new(ConfigResource.Topic(topic), configs.ToImmutableSortedDictionary(config => config.Key, config => config.Value));
}
