using System.Collections.Immutable;
using ActorBroker.Core.Security;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Groups.Records;

/// <summary>A record of <c>__consumer_offsets</c>.</summary>
internal abstract record OffsetsRecord(string Group)
{
    /// <summary>The offset that a group committed in one partition.</summary>
    public sealed record OffsetCommitted(string Group, TopicPartition Partition, CommittedOffset Offset) : OffsetsRecord(Group);

    /// <summary>The tombstone of <see cref="OffsetCommitted"/>.</summary>
    public sealed record OffsetDeleted(string Group, TopicPartition Partition) : OffsetsRecord(Group);

    /// <summary>The members of a generation and their assignments.</summary>
    public sealed record GroupStored(string Group, GroupMetadata Metadata) : OffsetsRecord(Group);

    /// <summary>The tombstone of <see cref="GroupStored"/>.</summary>
    public sealed record GroupDeleted(string Group) : OffsetsRecord(Group);

    /// <summary>The last rebalances of a group. Only ActorBroker has this record.</summary>
    public sealed record HistoryStored(string Group, ImmutableArray<Rebalance> Rebalances) : OffsetsRecord(Group);

    /// <summary>The tombstone of <see cref="HistoryStored"/>.</summary>
    public sealed record HistoryDeleted(string Group) : OffsetsRecord(Group);

    /// <summary>A share group (KIP-932).</summary>
    public sealed record ShareGroupStored(string Group, int Epoch) : OffsetsRecord(Group);

    /// <summary>The tombstone of <see cref="ShareGroupStored"/>.</summary>
    public sealed record ShareGroupDeleted(string Group) : OffsetsRecord(Group);

    /// <summary>A group of the consumer protocol (KIP-848).</summary>
    /// <param name="Epoch">The group's epoch, which grows with each assignment after a change of members, subscriptions or topics.</param>
    public sealed record ConsumerGroupStored(string Group, int Epoch) : OffsetsRecord(Group);

    /// <summary>A member of a KIP-848 group, with its subscription.</summary>
    public sealed record ConsumerMemberStored(string Group, string MemberId, ConsumerMemberMetadata Metadata) : OffsetsRecord(Group);

    /// <param name="Epoch">The group epoch of the target assignment. This record follows the records of <see cref="TargetStored"/>.</param>
    public sealed record TargetEpochStored(string Group, int Epoch) : OffsetsRecord(Group);

    /// <summary>The partitions that a member will have when the rebalance has ended.</summary>
    public sealed record TargetStored(string Group, string MemberId, ImmutableArray<TopicPartitions> Partitions) : OffsetsRecord(Group);

    /// <summary>The partitions that a member has.</summary>
    public sealed record CurrentAssignmentStored(string Group, string MemberId, CurrentAssignment Assignment) : OffsetsRecord(Group);

    /// <summary>The tombstone of a record of the consumer protocol.</summary>
    /// <param name="MemberId">The member id, or null for <see cref="ConsumerRecordKind.Group"/> and
    /// <see cref="ConsumerRecordKind.TargetEpoch"/>.</param>
    public sealed record ConsumerRecordDeleted(string Group, ConsumerRecordKind Kind, string? MemberId) : OffsetsRecord(Group);
}

/// <param name="ExpiresAt">The client's own expiry time (OffsetCommit v2-v4), or null if <c>offsets.retention.minutes</c> decides.</param>
[KafkaStructure(Flexible = "4+")]
internal sealed partial record CommittedOffset(
    Offset Offset,
    [Versions("3+")] Epoch LeaderEpoch,
    string Metadata,
    [Codec(typeof(KafkaTimes))] DateTimeOffset CommittedAt,
    [Versions("1"), Codec(typeof(KafkaTimes))] DateTimeOffset? ExpiresAt = null);

/// <param name="ProtocolType">The protocol type, or empty for a group that never had members.</param>
/// <param name="StateChangedAt">The time at which the group entered its state, or null in records of versions 0 and 1.</param>
[KafkaStructure(Flexible = "4+")]
internal sealed partial record GroupMetadata(
    string ProtocolType,
    int Generation,
    string? Protocol,
    string? Leader,
    [Versions("2+"), Codec(typeof(KafkaTimes))] DateTimeOffset? StateChangedAt,
    ImmutableArray<StoredMember> Members);

internal sealed record StoredMember(
    string MemberId,
    [Versions("3+")] string? InstanceId,
    string ClientId,
    string ClientHost,
    [Versions("1+"), Codec(typeof(KafkaTimes))] TimeSpan RebalanceTimeout,
    [Codec(typeof(KafkaTimes))] TimeSpan SessionTimeout,
    ReadOnlyMemory<byte> Subscription,
    ReadOnlyMemory<byte> Assignment)
{
    /// <summary>The user whose permissions limit the member's assignment, or null if there are no ACLs. Kafka's records have no such
    /// field.</summary>
    [Tag(1000), Codec(typeof(ConsumerGroupCodec))] public KafkaPrincipal? Principal { get; init; }

    internal StoredMember AfterRead(short version) => version == 0 ? this with { RebalanceTimeout = SessionTimeout } : this;
}
