using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;

namespace ActorBroker.Core.Controller;

/// <summary>The rules for the topics of durable queues, and for the topics in which exchanges delay records.</summary>
internal static class QueueTopics
{
    /// <summary>Consumed messages leave the disk by whole segments.</summary>
    private const int SegmentBytes = 64 << 20;

    /// <summary>The room for a message's headers beside the largest body.</summary>
    private const int HeaderBytes = 256 << 10;

    /// <summary>Adds a declaration and its topic to the edit, or neither of them.</summary>
    /// <remarks>Names that differ only in dots and underscores are allowed here, because AMQP's clients expect separate queues.</remarks>
    public static Verdict Create(
        RouteEdit edit, MetadataEvent.RoutesChanged declaration, string name, TopicId id, BrokerSettings settings, Epoch firstEpoch)
    {
        var image = edit.Image;
        if (TopicNames.Problem(name) is { } problem) return new(ErrorCode.InvalidTopicException, problem);
        if (image.Topic(name) is not null || TopicImage.IsInternalName(name))
            return new(
                ErrorCode.TopicAlreadyExists, $"'{name}' is the name of a topic that is no queue. Use another name, or delete the topic.");
        if (id.IsNone || image.Topic(id) is not null) return new(ErrorCode.InvalidRequest, $"The topic '{name}' needs a new id.");
        var wanted = BrokerConfigs.QueueReplicationFactor.Of(settings);
        var usable = Math.Min(wanted, Placement.UsableBrokers(image));
        if (usable == 0) return new(ErrorCode.BrokerNotAvailable, $"No broker is available for '{name}'.");

        // A broker that is down gets a replica if the others are too few, and copies the messages when it returns.
        var absent = image.DataBrokers.Where(broker => !broker.IsActive && !broker.IsDraining).Select(broker => broker.Id);
        var replicas = Placement.Place(image, [], 1, usable)[0].AddRange(absent.Take(wanted - usable));
        var configs = ConfigsOf(replicas.Length, settings);
        if (declaration is MetadataEvent.ExchangeDeclared) configs = configs.Add(TopicConfigs.DeliveryDelay, "0");
        edit.Add(declaration);
        edit.Add(new MetadataEvent.TopicCreated(new(name, id, [Placement.New(image, 0, replicas, firstEpoch)])));
        edit.Add(new MetadataEvent.ConfigChanged(ConfigResource.Topic(name), configs));
        return Verdict.Ok;
    }

    /// <summary>The replication to which these topics grow when brokers join the cluster.</summary>
    public static IEnumerable<InternalReplication> Replication(MetadataImage image, BrokerSettings settings)
    {
        var topics = image.Queues.Values.Where(queue => queue.IsDurable).Select(queue => queue.Name)
            .Concat(image.Routes.Exchanges.Values.Select(exchange => exchange.DelayTopic).OfType<string>()).ToList();
        if (topics.Count == 0) return [];
        var replicas = Math.Min(BrokerConfigs.QueueReplicationFactor.Of(settings), Placement.UsableBrokers(image));
        return topics.Select(topic => new InternalReplication(topic, replicas, Majority(replicas)));
    }

    /// <summary>Compaction would remove waiting messages, because their key is the routing key.</summary>
    public static Verdict Check(MetadataImage image, string topic, ImmutableSortedDictionary<string, string?> changes) =>
        changes.Keys.FirstOrDefault(key => Exchange.IsConfig(key) || key == TopicConfigs.DeliveryDelay || key == TopicConfigs.CleanupPolicy)
            is { } fixedKey
        && OwnerOf(image, topic) is { } owner
            ? new(ErrorCode.InvalidConfig, $"'{topic}' belongs to {owner}, so its {fixedKey} can't change.")
            : Verdict.Ok;

    /// <summary>Names the queue or the exchange of such a topic for an error message. Returns null for other topics.</summary>
    public static string? OwnerOf(MetadataImage image, string topic) =>
        image.Queue(topic) is { IsDurable: true } ? "a queue"
        : image.Routes.OfDelayTopic(topic) is { } exchange ? $"the exchange {exchange.Name}"
        : null;

    private static ImmutableSortedDictionary<string, string?> ConfigsOf(int replicas, BrokerSettings settings)
    {
        var configs = ImmutableSortedDictionary<string, string?>.Empty
            .Add(TopicConfigs.CleanupPolicy, "delete")
            .Add(TopicConfigs.MaxMessageBytes, Text(BrokerConfigs.QueueMaxMessageBytes.Of(settings) + HeaderBytes))
            // Dead letters and delayed messages are already confirmed, so the clock of another broker must not make the topic refuse them.
            .Add(TopicConfigs.MessageTimestampAfterMaxMs, Text(long.MaxValue))
            .Add(TopicConfigs.MessageTimestampBeforeMaxMs, Text(long.MaxValue))
            .Add(TopicConfigs.MinInSyncReplicas, Text(Majority(replicas)))
            .Add(TopicConfigs.RetentionBytes, "-1")
            .Add(TopicConfigs.RetentionConsumed, "true")
            .Add(TopicConfigs.RetentionMs, "-1")
            .Add(TopicConfigs.SegmentBytes, Text(Math.Max(SegmentBytes, BrokerConfigs.QueueMaxMessageBytes.Of(settings) + HeaderBytes)));
        return BrokerConfigs.QueueFlushEnable.Of(settings) ? configs.Add(TopicConfigs.FlushMessages, "1") : configs;
    }

    private static int Majority(int replicas) => (replicas / 2) + 1;

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
