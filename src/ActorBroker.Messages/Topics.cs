using System.Collections.ObjectModel;

namespace ActorBroker.Messages;

/// <summary>
/// Creates a topic. The response is <see cref="TopicCreated"/>. A duplicate request fails with
/// <see cref="GatewayError.TopicAlreadyExists"/>.
/// </summary>
/// <param name="Partitions">The number of partitions, or -1 for the broker's <c>num.partitions</c>.</param>
/// <param name="ReplicationFactor">The number of replicas, or -1 for the broker's <c>default.replication.factor</c>.</param>
public sealed record CreateTopic(string Topic, int Partitions = -1, short ReplicationFactor = -1) : Request
{
    /// <summary>Topic configs, such as <c>retention.ms</c>.</summary>
    public IReadOnlyDictionary<string, string> Configs { get; init; } = ReadOnlyDictionary<string, string>.Empty;
}

public sealed record TopicCreated(Guid RequestId) : Response(RequestId);

/// <summary>Requests the partitions of a topic. The response is <see cref="TopicDescribed"/>.</summary>
public sealed record DescribeTopic(string Topic) : Request;

/// <param name="Partitions">The partitions, ordered by partition number.</param>
public sealed record TopicDescribed(Guid RequestId, IReadOnlyList<PartitionDescription> Partitions) : Response(RequestId);

/// <summary>The IDs of the brokers that host the partition.</summary>
/// <param name="Leader">The leader's broker ID, or -1 if the partition has no leader.</param>
public sealed record PartitionDescription(int Leader, IReadOnlyList<int> Replicas, IReadOnlyList<int> InSyncReplicas);
