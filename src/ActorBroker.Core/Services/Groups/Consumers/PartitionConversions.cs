using System.Collections.Immutable;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Groups.Consumers;

/// <summary>Converts partitions between sets and the lists of requests and records, and between topic ids and names.</summary>
internal static class PartitionConversions
{
    /// <summary>Leaves out deleted topics.</summary>
    public static IEnumerable<TopicPartition> WithNames(this IEnumerable<TopicIdPartition> partitions, MetadataImage metadata) =>
        partitions.Where(each => metadata.Topic(each.Topic) is not null)
            .Select(each => new TopicPartition(metadata.Topic(each.Topic)!.Name, each.Partition));

    /// <summary>Leaves out topics that do not exist.</summary>
    public static HashSet<TopicIdPartition> WithIds(this IEnumerable<TopicPartition> partitions, MetadataImage metadata) =>
        partitions.Where(each => metadata.Topic(each.Topic) is not null)
            .Select(each => new TopicIdPartition(metadata.Topic(each.Topic)!.Id, each.Partition)).ToHashSet();

    public static HashSet<TopicIdPartition> ToSet(this ImmutableArray<TopicPartitions> topics) =>
        [.. topics.SelectMany(topic => topic.Partitions, (topic, partition) => new TopicIdPartition(topic.Topic, partition))];

    /// <summary>Returns each partition with the epoch in which the member got it.</summary>
    /// <param name="unknown">The epoch to use if the record has none.</param>
    public static IEnumerable<(TopicIdPartition Partition, int Since)> WithEpochs(
        this ImmutableArray<TopicPartitions> topics, int unknown) =>
        topics.SelectMany(topic => topic.Partitions.Select((partition, i) => (
            new TopicIdPartition(topic.Topic, partition), topic.AssignmentEpochs.IsDefault ? unknown : topic.AssignmentEpochs[i])));

    public static ImmutableArray<TopicPartitions> ToTopics(this IEnumerable<TopicIdPartition> partitions) =>
        [.. partitions.GroupBy(each => each.Topic, each => each.Partition)
            .Select(topic => new TopicPartitions(topic.Key, [.. topic.Order()]))];

    /// <param name="assigned">The partitions, each with the epoch in which the member got it.</param>
    public static ImmutableArray<TopicPartitions> ToTopics(this Dictionary<TopicIdPartition, int> assigned) =>
    [
        .. assigned.GroupBy(each => each.Key.Topic).Select(topic =>
        {
            var inOrder = topic.OrderBy(each => each.Key.Partition).ToList();
            return new TopicPartitions(topic.Key, [.. inOrder.Select(each => each.Key.Partition)])
            {
                AssignmentEpochs = [.. inOrder.Select(each => each.Value)],
            };
        }),
    ];
}
