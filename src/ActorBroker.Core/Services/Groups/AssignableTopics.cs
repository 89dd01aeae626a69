using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Assignors;

namespace ActorBroker.Core.Groups;

/// <summary>Finds the input of an assignor in the metadata.</summary>
internal static class AssignableTopics
{
    /// <summary>The topics to which the members subscribe, if they exist.</summary>
    public static List<AssignableTopic> Of(IReadOnlyCollection<MemberSubscription> members, MetadataImage metadata)
    {
        var hasRacks = members.Any(member => member.Rack is not null);
        return
        [
            .. members.SelectMany(member => member.Topics).Distinct().Select(metadata.Topic).OfType<TopicImage>()
                .Select(topic => new AssignableTopic(topic.Name, topic.Partitions.Length)
                {
                    Racks = hasRacks ? RacksOf(topic, metadata) : [],
                }),
        ];
    }

    private static List<IReadOnlySet<string>> RacksOf(TopicImage topic, MetadataImage metadata) =>
    [
        .. topic.Partitions.Select(partition => partition.Replicas
            .Select(replica => metadata.Brokers.GetValueOrDefault(replica)?.Rack).OfType<string>().ToHashSet()),
    ];
}
