using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Controller;

/// <summary>Converts the topic in a client's request into that of a controller command.</summary>
internal static class NewTopics
{
    public static int PartitionsOf(CreateTopicsRequest.Topic topic, BrokerSettings settings) =>
        topic.Assignments.Length > 0 ? topic.Assignments.Length
        : topic.NumPartitions > 0 ? topic.NumPartitions
        : BrokerConfigs.NumPartitions.Of(settings);

    public static ApiResult Read(CreateTopicsRequest.Topic topic, TopicId id, out NewTopic? created)
    {
        created = null;
        var assignment = ImmutableSortedDictionary.CreateBuilder<int, ImmutableArray<BrokerId>>();
        foreach (var (partition, brokers) in topic.Assignments)
        {
            if (!assignment.TryAdd(partition, [.. brokers]))
                return new ApiResult(ErrorCode.InvalidReplicaAssignment, $"Partition {partition} is assigned more than once.");
        }
        foreach (var repeated in topic.Configs.GroupBy(c => c.Name, StringComparer.Ordinal).Where(g => g.Count() > 1))
            return new ApiResult(ErrorCode.InvalidConfig, $"Config '{repeated.Key}' is specified more than once.");
        created = new NewTopic(
            topic.Name, id, topic.NumPartitions, topic.ReplicationFactor, assignment.ToImmutable(),
            [.. topic.Configs.Select(c => KeyValuePair.Create(c.Name, c.Value))]);
        return ApiResult.Ok;
    }
}
