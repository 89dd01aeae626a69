using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client;

/// <summary>The shape of a new topic or exchange.</summary>
public sealed record TopicOptions
{
    /// <summary>Null: the broker's <c>num.partitions</c>.</summary>
    public int? Partitions { get; init; }

    /// <summary>Null: the broker's <c>default.replication.factor</c>.</summary>
    public short? ReplicationFactor { get; init; }

    /// <summary>The configs of the topic by their Kafka names, such as <c>retention.ms</c>.</summary>
    public IDictionary<string, string> Configs { get; init; } = new Dictionary<string, string>();

    internal CreateTopicsRequest.Topic RequestFor(string name) => new()
    {
        Name = name,
        NumPartitions = Partitions ?? -1,
        ReplicationFactor = ReplicationFactor ?? -1,
        Configs = [.. Configs.Select(config => new CreateTopicsRequest.Config(config.Key, config.Value))],
    };
}

/// <param name="Partitions">In the order of their numbers.</param>
public sealed record TopicInfo(string Name, TopicId Id, IReadOnlyList<PartitionInfo> Partitions);

/// <param name="Leader">The id of a broker; null: the partition has no leader at the moment.</param>
/// <param name="Replicas">The ids of the brokers that have the partition.</param>
public sealed record PartitionInfo(int Partition, int? Leader, IReadOnlyList<int> Replicas, IReadOnlyList<int> InSyncReplicas);

/// <param name="Value">Null: the config has no value, or is a secret.</param>
/// <param name="Source">Whether the resource itself has the value, or from which default it comes.</param>
public sealed record ConfigEntry(string? Value, ConfigSource Source);

/// <param name="Type"><c>classic</c>, <c>consumer</c> (KIP-848) or <c>share</c>.</param>
/// <param name="State">Kafka's name, such as <c>Stable</c> or <c>Empty</c>.</param>
public sealed record GroupSummary(string Name, string Type, string State);

/// <inheritdoc cref="GroupSummary"/>
public sealed record GroupInfo(string Name, string Type, string State, IReadOnlyList<GroupMemberInfo> Members);

/// <param name="InstanceId">Null: the member is not static.</param>
public sealed record GroupMemberInfo(string Id, string? InstanceId, string ClientId, string Host, IReadOnlyList<TopicPartition> Partitions);

/// <summary>There is no topic of this name.</summary>
public sealed class TopicNotFoundException(string topic) : Exception($"Topic {topic} does not exist");
