using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol;
using static ActorBroker.Core.Metadata.MetadataEvent;

namespace ActorBroker.Core.Mirroring;

/// <summary>Copies a topic together with the queue or exchange that owns it. The owner doesn't run while the topic is read-only.</summary>
internal static class CopiedOwners
{
    /// <summary>Returns the <see cref="SourceTopic.Owner"/> of a topic.</summary>
    public static ImmutableArray<MetadataEvent> DeclarationOf(MetadataImage source, string topic) =>
        source.Queue(topic) is { IsDurable: true } queue ? [new QueueDeclared(queue.AsDeclared())]
        : source.Routes.OfDelayTopic(topic) is { } delaying ? [new ExchangeDeclared(delaying.AsDeclared())]
        : source.Routes.OfInbox(topic) is { } exchange
            ? [new InboxChanged(topic, exchange.Type, AlternateTopicOf(exchange)) { User = exchange.TopicUser }]
        : [];

    /// <summary>Orders topics by name, except that an inbox follows the topics that it depends on.</summary>
    public static List<TopicImage> InCreationOrder(MetadataImage source, IEnumerable<TopicImage> topics) =>
        [.. topics.OrderBy(topic => RankOf(source, topic.Name)).ThenBy(topic => topic.Name, StringComparer.Ordinal)];

    /// <summary>An inbox needs its exchange's delay topic, which declares the exchange, and its alternate, which may be an inbox.</summary>
    public static int RankOf(MetadataImage source, string topic)
    {
        var rank = 0;
        for (var next = topic; rank <= source.Routes.Exchanges.Count && source.Exchange(next) is { HasOwnTopic: true } exchange; rank++)
            next = AlternateTopicOf(exchange) ?? "";
        return rank;
    }

    /// <summary>Returns why the owner of a topic can't be created in a cluster, or null if it can.</summary>
    /// <param name="copied">The names of all topics that are being copied.</param>
    public static string? ProblemWith(MetadataImage source, string topic, MetadataImage image, IReadOnlySet<string> copied)
    {
        if (source.Queue(topic) is { IsDurable: true }) return image.Queue(topic) is null ? null : $"Queue '{topic}' already exists.";
        if (source.Routes.OfDelayTopic(topic) is { } delaying)
            return image.Exchange(delaying.Name) is null ? null : $"Exchange '{delaying.Name}' already exists.";
        if (source.Routes.OfInbox(topic) is not { } exchange) return null;
        var needed = AlternateTopicOf(exchange) ?? exchange.DelayTopic;
        return needed is null || copied.Contains(needed) || image.Topic(needed) is not null
            ? null
            : $"Exchange '{topic}' also needs topic '{needed}'.";
    }

    /// <summary>Adds the events that create a topic and its owner to the edit, which the caller must discard after an error. The topic of
    /// a queue gets the replicas and configs that this cluster would give a new queue.</summary>
    public static ApiResult Create(RouteEdit edit, NewTopic topic, SourceTopic source, ControllerPolicy policy, Epoch firstEpoch)
    {
        var image = edit.Image;
        switch (source.Role.Kind, source.Owner)
        {
            case (TopicKind.Queue, [QueueDeclared { Queue: { IsDurable: true } queue }]) when queue.Name == topic.Name:
                return image.Queue(queue.Name) is not null
                    ? new(ErrorCode.TopicAlreadyExists, $"Queue '{queue.Name}' already exists.")
                    : Declare(new QueueDeclared(queue with { Id = topic.Id }), queue.VirtualHost, new(TargetKind.Queue, queue.Name));
            case (TopicKind.DelayLog, [ExchangeDeclared(var exchange) declared]) when exchange.DelayTopic == topic.Name:
                return image.Exchange(exchange.Name) is not null
                    ? new(ErrorCode.TopicAlreadyExists, $"Exchange '{exchange.Name}' already exists.")
                    : Declare(declared, exchange.VirtualHost, new(TargetKind.Exchange, exchange.Name));
            case (TopicKind.ExchangeInbox, [InboxChanged inbox]) when inbox.Exchange == topic.Name && Enum.IsDefined(inbox.Type):
                if (inbox.Alternate is { } alternate && image.Topic(alternate) is null)
                    return new(ErrorCode.UnknownTopicOrPartition, $"Its alternate topic '{alternate}' does not exist.");
                if (image.Exchange(inbox.Exchange) is { } existing && existing.Type != inbox.Type)
                    return new(ErrorCode.InvalidConfig, $"Exchange '{inbox.Exchange}' already exists with another type.");
                var result = CreateTopic();
                if (result.IsOk) edit.Add(inbox);
                return result;
            default:
                return TopicKindRules.CheckDeclared(topic.Name, source.Role) is { IsOk: false } invalid ? invalid : CreateTopic();
        }

        ApiResult Declare(RoutesChanged declaration, string host, Target owner)
        {
            var created = QueueTopics.Create(edit, declaration, topic.Name, topic.Id, source.Role, policy.Settings, firstEpoch);
            return created.IsOk ? PolicyMatcher.ApplyToNew(edit, host, owner) : created;
        }

        ApiResult CreateTopic()
        {
            var created = TopicRules.CreateOne(image, topic, source.Role, policy, firstEpoch, out var events);
            foreach (var change in events) edit.Add(change);
            return created;
        }
    }

    /// <summary>Adds the events that delete topics together with their owners.</summary>
    /// <param name="topics">Includes their logs of delayed records, which must go first so that no other rule deletes them too.</param>
    public static void Delete(RouteEdit edit, List<TopicImage> topics)
    {
        foreach (var topic in topics.OrderByDescending(topic => topic.IsInternal).Where(topic => edit.Image.Topic(topic.Id) is not null))
        {
            if (edit.Image.Routes.OfDelayTopic(topic.Name) is { } exchange) edit.Delete(exchange);
            else edit.Delete(topic);
        }
    }

    private static string? AlternateTopicOf(ExchangeImage exchange) => exchange.IsDeclared ? null : exchange.Alternate?.Name;
}
