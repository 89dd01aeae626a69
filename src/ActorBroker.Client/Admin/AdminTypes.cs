using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client;

/// <summary>The partitions, replicas and configs of a new topic or exchange.</summary>
public sealed record TopicOptions
{
    /// <summary>The number of partitions, or null for the broker's <c>num.partitions</c>.</summary>
    public int? Partitions { get; init; }

    /// <summary>The number of replicas of each partition, or null for the broker's <c>default.replication.factor</c>.</summary>
    public short? ReplicationFactor { get; init; }

    /// <summary>Topic configs, keyed by their Kafka names, such as <c>retention.ms</c>.</summary>
    public IDictionary<string, string> Configs { get; init; } = new Dictionary<string, string>();

    internal CreateTopicsRequest.Topic RequestFor(string name) => new()
    {
        Name = name,
        NumPartitions = Partitions ?? -1,
        ReplicationFactor = ReplicationFactor ?? -1,
        Configs = [.. Configs.Select(config => new CreateTopicsRequest.Config(config.Key, config.Value))],
    };
}

/// <summary>A topic and its partitions.</summary>
/// <param name="Partitions">The partitions, ordered by number.</param>
public sealed record TopicInfo(string Name, TopicId Id, IReadOnlyList<PartitionInfo> Partitions)
{
    /// <summary>What the topic is used for. On Apache Kafka, every topic is plain.</summary>
    public TopicKind Kind { get; init; }

    /// <summary>The queue, exchange or application that owns a managed topic, or null if the owner is unknown.</summary>
    public string? Owner { get; init; }
}

/// <summary>A partition with its leader and replicas.</summary>
/// <param name="Leader">The leader's broker ID, or null if the partition currently has no leader.</param>
/// <param name="Replicas">The IDs of the brokers that host the partition.</param>
public sealed record PartitionInfo(int Partition, int? Leader, IReadOnlyList<int> Replicas, IReadOnlyList<int> InSyncReplicas);

/// <summary>The value of a config and its source.</summary>
/// <param name="Value">The value, or null if the config has no value or is a secret.</param>
/// <param name="Source">Where the value comes from: the resource itself or one of the defaults.</param>
public sealed record ConfigEntry(string? Value, ConfigSource Source);

/// <summary>The name, type and state of a group.</summary>
/// <param name="Type">The type: <c>classic</c>, <c>consumer</c> (KIP-848) or <c>share</c>.</param>
/// <param name="State">The Kafka group state, such as <c>Stable</c> or <c>Empty</c>.</param>
public sealed record GroupSummary(string Name, string Type, string State);

/// <summary>A group and its members.</summary>
/// <inheritdoc cref="GroupSummary"/>
public sealed record GroupInfo(string Name, string Type, string State, IReadOnlyList<GroupMemberInfo> Members);

/// <summary>A member of a group and its assigned partitions.</summary>
/// <param name="InstanceId">The <c>group.instance.id</c> of a static member, otherwise null.</param>
public sealed record GroupMemberInfo(string Id, string? InstanceId, string ClientId, string Host, IReadOnlyList<TopicPartition> Partitions);

/// <summary>The topic does not exist.</summary>
public sealed class TopicNotFoundException(string topic) : Exception($"Topic '{topic}' does not exist");
