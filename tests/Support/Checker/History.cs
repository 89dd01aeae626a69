using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Support.Checker;

/// <summary>
/// All that clients did and received, and the state of the cluster at the end, when all faults were over and no producer was
/// running.
/// </summary>
/// <param name="Produced">In the order of sending, at least for each key. All values are different.</param>
/// <param name="Consumed">In the order of reading.</param>
/// <param name="Commits">In any order: each has its time.</param>
/// <param name="Logs">All replicas of the checked partitions.</param>
/// <param name="InSync">The in-sync replicas of all partitions at the end.</param>
internal sealed record History(
    ImmutableArray<ProduceAttempt> Produced,
    ImmutableArray<ConsumedRecord> Consumed,
    ImmutableArray<OffsetEvent> Commits,
    ImmutableArray<ReplicaLog> Logs,
    ImmutableArray<InSyncReplicas> InSync)
{
    public static readonly History Empty = new([], [], [], [], []);

    /// <summary>All leaders that any broker ever named.</summary>
    public ImmutableHashSet<LeaderSeen> Leaders { get; init; } = [];

    /// <summary>The high watermarks that leaders returned to clients.</summary>
    public ImmutableArray<EndSeen> Ends { get; init; } = [];

    /// <summary>The assignments that groups' leaders sent, also those that the coordinator refused.</summary>
    public ImmutableArray<PlannedAssignment> Planned { get; init; } = [];

    /// <summary>The assignments that members received.</summary>
    public ImmutableArray<ReceivedAssignment> Received { get; init; } = [];

    /// <summary>When members had which partitions.</summary>
    public ImmutableArray<OwnedPartition> Owned { get; init; } = [];

    /// <summary>The groups that must have read all acknowledged records.</summary>
    public ImmutableArray<Subscription> Complete { get; init; } = [];

    /// <summary>The records that members of share groups received.</summary>
    public ImmutableArray<Delivery> Deliveries { get; init; } = [];

    /// <summary>The share groups that must have finished all acknowledged records.</summary>
    public ImmutableArray<SharedTopic> Shared { get; init; } = [];
}

/// <summary>A group consumes all partitions of a topic.</summary>
internal sealed record Subscription(string Group, string Topic);

/// <summary>A share group consumes all partitions of a topic.</summary>
/// <param name="Discarded">The values of the records in its dead-letter topic.</param>
internal sealed record SharedTopic(string Group, string Topic, ImmutableHashSet<string> Discarded)
{
    /// <summary>An administrator has asked to delete the records before these offsets. After an error too, the group may have skipped
    /// them.</summary>
    public IReadOnlyDictionary<TopicPartition, Offset> MayBeDeleted { get; init; } = ImmutableDictionary<TopicPartition, Offset>.Empty;
}

/// <summary>A member of a share group received a record.</summary>
/// <param name="Count">The delivery count in the response; zero: unknown.</param>
/// <param name="StartedNs">The time of the request, on the clock of <see cref="OffsetEvent"/>.</param>
/// <param name="EndedNs">The time of the response.</param>
/// <param name="Answer">The acknowledgement that the member sent; null: none.</param>
internal sealed record Delivery(
    string Group, string Value, string Member, int Count, long StartedNs, long EndedNs, DeliveryAnswer? Answer = null);

/// <param name="Error">Null: no response, so the broker may have the acknowledgement or not.</param>
internal sealed record DeliveryAnswer(AcknowledgeType Type, ErrorCode? Error, long StartedNs, long EndedNs);

/// <summary>The assignments that a group's leader sent for a generation.</summary>
/// <param name="Members">The partitions of each member, by its instance id, or by its member id if it has none.</param>
internal sealed record PlannedAssignment(
    string Group, int Generation, ImmutableDictionary<string, ImmutableArray<TopicPartition>> Members);

/// <summary>The assignment that a member received in a generation.</summary>
internal sealed record ReceivedAssignment(string Group, int Generation, string Member, ImmutableArray<TopicPartition> Partitions);

/// <summary>The time in which a member had a partition, on the clock of <see cref="OffsetEvent"/>.</summary>
/// <param name="EndNs">The member has released the partition, or its session may have ended.</param>
internal sealed record OwnedPartition(string Group, TopicPartition Partition, string Member, long StartNs, long EndNs);

/// <summary>The leader of a partition in an epoch, from a Metadata response.</summary>
internal sealed record LeaderSeen(TopicPartition Partition, Epoch Epoch, BrokerId Leader);

/// <summary>A high watermark that a leader returned.</summary>
/// <param name="Epoch">The epoch of the leader.</param>
/// <param name="StartedNs">The time of the request, on the clock of <see cref="OffsetEvent"/>.</param>
/// <param name="EndedNs">The time of the response.</param>
internal sealed record EndSeen(TopicPartition Partition, Offset Offset, Epoch Epoch, long StartedNs, long EndedNs);

/// <summary>A record that a producer sent.</summary>
/// <param name="Key">Only this producer uses the key, and always in the same partition, so the key's records have an
/// order.</param>
/// <param name="IsIdempotent">Retries must not write the record twice.</param>
/// <param name="Acknowledged">The response with acks=all; <c>null</c>: an error or no response, so the log may have the record or
/// not.</param>
internal sealed record ProduceAttempt(string Key, string Value, bool IsIdempotent, Acknowledgement? Acknowledged);

/// <param name="Offset">None: the record was a duplicate whose offset the broker no longer had.</param>
internal sealed record Acknowledgement(TopicPartition Partition, Offset Offset);

/// <summary>A record that a member of a group read.</summary>
internal sealed record ConsumedRecord(string Group, TopicPartition Partition, Offset Offset, string? Value);

/// <summary>A group's offset, from an acknowledged commit or an OffsetFetch response.</summary>
/// <param name="StartedNs">The time of the request, on a clock that all clients share.</param>
/// <param name="EndedNs">The time of the response.</param>
internal sealed record OffsetEvent(string Group, TopicPartition Partition, Offset Offset, long StartedNs, long EndedNs);

/// <summary>The records of a replica on its disk.</summary>
/// <param name="HighWatermark">The checkpointed one. Consumers may have read all records below it.</param>
/// <param name="Start">The log start offset.</param>
internal sealed record ReplicaLog(
    BrokerId Broker, TopicPartition Partition, Offset Start, Offset HighWatermark, ImmutableArray<LoggedRecord> Records)
{
    /// <summary>The offset after the last record.</summary>
    public Offset End => Records.IsEmpty ? Start : Records[^1].Offset + 1;
}

/// <param name="IsControl">The record ends a transaction, and has no value.</param>
internal readonly record struct LoggedRecord(Offset Offset, Epoch Epoch, string? Key, string? Value, bool IsControl = false);

internal sealed record InSyncReplicas(TopicPartition Partition, ImmutableArray<BrokerId> Replicas, ImmutableArray<BrokerId> InSync);
