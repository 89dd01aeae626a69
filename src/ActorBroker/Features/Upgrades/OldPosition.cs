using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Core.Sinks;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Upgrades;

/// <summary>The progress of a queue, an exchange or a sink that is still stored in an ordinary group: as the state of a share group for a
/// queue, and otherwise as committed offsets.</summary>
/// <remarks>A config of that group marks it in the metadata, from the conversion until <see cref="PositionMover"/> has finished.</remarks>
/// <param name="Key">The key of the new position in partition 0.</param>
internal sealed record OldPosition(string Group, PositionKey Key)
{
    private const string MarkKey = "migration.position";

    public static OldPosition OfQueue(TopicImage topic) => new(QueueImage.GroupPrefix + topic.Name, new(OwnerKind.Queue, "", topic.Id, 0));

    public static OldPosition OfExchange(TopicImage inbox) => new($"exchange-{inbox.Name}", new(OwnerKind.Exchange, "", inbox.Id, 0));

    public static OldPosition OfSink(SinkImage sink) => new(Sink.GroupPrefix + sink.Name, PositionOwners.KeyOf(sink, partition: 0));

    /// <summary>Returns the marked positions, including those whose owner has been deleted since.</summary>
    public static IEnumerable<OldPosition> MarkedIn(MetadataImage image) =>
        from each in image.Configs
        where each.Key.Type == ConfigResourceType.Group && each.Value.ContainsKey(MarkKey)
        let fields = each.Value[MarkKey].Split(' ')
        let topic = new TopicId(UInt128.Parse(fields[1], CultureInfo.InvariantCulture))
        select new OldPosition(each.Key.Name, new(Enum.Parse<OwnerKind>(fields[0]), fields[2], topic, 0));

    /// <summary>True if the owner must not start at the oldest record, because it may have an old position.</summary>
    public static bool IsPending(MetadataImage image, PositionKey key)
    {
        if (image.ConfiguredGroups == 0 || image.Topic(key.Topic) is not { } topic) return false;
        var position = key.Kind switch
        {
            OwnerKind.Queue => OfQueue(topic),
            OwnerKind.Exchange => OfExchange(topic),
            OwnerKind.Sink => image.SinksOf(topic.Id).Select(OfSink).FirstOrDefault(each => each.Key.Owner == key.Owner),
            _ => null,
        };
        return position?.IsMarkedIn(image) == true;
    }

    /// <summary>True if the group's offsets must not expire, because they may not have moved yet.</summary>
    public static bool IsIn(MetadataImage image, string group) => image.ConfigsOf(ConfigResource.Group(group)).ContainsKey(MarkKey);

    public bool IsMarkedIn(MetadataImage image) => image.ConfigsOf(ConfigResource.Group(Group)).GetValueOrDefault(MarkKey) == MarkText();

    public MetadataEvent.ConfigChanged Mark() =>
        new(ConfigResource.Group(Group), ImmutableSortedDictionary<string, string?>.Empty.Add(MarkKey, MarkText()));

    public ConfigChange Unmark() => new(ConfigResource.Group(Group), [new(MarkKey, ConfigOperation.Delete, null)], Replace: false);

    private string MarkText() => string.Create(CultureInfo.InvariantCulture, $"{Key.Kind} {Key.Topic.Value} {Key.Owner}");
}
