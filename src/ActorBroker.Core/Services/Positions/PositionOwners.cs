using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Positions;

/// <summary>A queue, an exchange or a sink that consumes a topic.</summary>
/// <param name="Key">The key of its position in partition 0.</param>
/// <param name="Name">The name by which users know it: see <see cref="DisplayNames"/>.</param>
internal sealed record PositionOwner(PositionKey Key, string Name);

/// <summary>Finds the owners of positions in the metadata. A position lives exactly as long as its owner and its topic.</summary>
internal static class PositionOwners
{
    /// <summary>Returns the owners in a topic, except share groups, which are not part of the metadata.</summary>
    public static IEnumerable<PositionOwner> Of(MetadataImage image, TopicImage topic)
    {
        if (image.Queue(topic.Name) is { } queue && queue.Id == topic.Id)
            yield return new(new(OwnerKind.Queue, "", topic.Id, 0), queue.DisplayName());
        if (image.Routes.OfInbox(topic.Name) is { } exchange)
            yield return new(new(OwnerKind.Exchange, "", topic.Id, 0), exchange.DisplayName());
        foreach (var sink in image.SinksOf(topic.Id)) yield return new(KeyOf(sink, partition: 0), sink.Name);
    }

    /// <summary>The key has the sink's id, so a sink that is created again under the same name starts anew.</summary>
    public static PositionKey KeyOf(SinkImage sink, int partition) => new(OwnerKind.Sink, sink.Id.ToString(), sink.Topic, partition);

    public static bool Exists(MetadataImage image, PositionKey key) => NameOf(image, key) is not null;

    /// <returns>Null if the topic or the owner does not exist.</returns>
    public static string? NameOf(MetadataImage image, PositionKey key) => image.Topic(key.Topic) is not { } topic ? null
        : key.Kind is OwnerKind.ShareGroup ? key.Owner
        : Of(image, topic).FirstOrDefault(owner => owner.Key == key with { Partition = 0 })?.Name;

    /// <summary>Names an owner in a message, for example <c>sink 'archive'</c>.</summary>
    public static string Describe(OwnerKind kind, string name) =>
        $"{(kind is OwnerKind.ShareGroup ? "share group" : kind.ToString().ToLowerInvariant())} '{name}'";

    /// <inheritdoc cref="Describe(OwnerKind, string)"/>
    public static string Describe(MetadataImage image, PositionKey key) => Describe(key.Kind, NameOf(image, key) ?? key.Owner);
}
