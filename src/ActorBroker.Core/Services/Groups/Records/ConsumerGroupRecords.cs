using System.Collections.Immutable;
using ActorBroker.Core.Security;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Groups.Records;

/// <summary>The records of a group of the consumer protocol (KIP-848). The numbers are the types of their keys.</summary>
internal enum ConsumerRecordKind : short
{
    /// <summary>The kind of <see cref="OffsetsRecord.ConsumerGroupStored"/>.</summary>
    Group = 3,

    /// <summary>The kind of <see cref="OffsetsRecord.ConsumerMemberStored"/>.</summary>
    Member = 5,

    /// <summary>The kind of <see cref="OffsetsRecord.TargetEpochStored"/>.</summary>
    TargetEpoch = 6,

    /// <summary>The kind of <see cref="OffsetsRecord.TargetStored"/>.</summary>
    Target = 7,

    /// <summary>The kind of <see cref="OffsetsRecord.CurrentAssignmentStored"/>.</summary>
    CurrentAssignment = 8,
}

/// <summary>Partitions of one topic.</summary>
[KafkaStructure(Flexible = "0+")]
internal readonly partial record struct TopicPartitions(TopicId Topic, ImmutableArray<int> Partitions)
{
    /// <summary>The member epoch in which the member got each partition (KIP-1251). Only <see cref="CurrentAssignment"/> has these epochs.
    /// The array is default in records of Kafka before 4.3.</summary>
    [Tag(0), Codec(typeof(ConsumerGroupCodec))] public ImmutableArray<int> AssignmentEpochs { get; init; }

    /// <summary>Kafka also ignores the epochs if there is not one for each partition.</summary>
    internal TopicPartitions AfterRead(short _) =>
        AssignmentEpochs.IsDefault || AssignmentEpochs.Length == Partitions.Length ? this : this with { AssignmentEpochs = default };
}

/// <param name="Topics">The names of the subscribed topics.</param>
/// <param name="TopicRegex">An expression for the names of further topics.</param>
/// <param name="RebalanceTimeout">The member's time to give up partitions.</param>
/// <param name="Assignor">The assignor that the member prefers.</param>
/// <param name="Classic">The values of a classic member, or null for a member that uses the consumer protocol.</param>
[KafkaStructure(Flexible = "0+")]
internal sealed partial record ConsumerMemberMetadata(
    string? InstanceId,
    string? RackId,
    string ClientId,
    string ClientHost,
    ImmutableArray<string> Topics,
    string? TopicRegex,
    [Codec(typeof(KafkaTimes))] TimeSpan RebalanceTimeout,
    string? Assignor,
    [Tag(0), Codec(typeof(ConsumerGroupCodec))] ClassicMemberMetadata? Classic)
{
    /// <summary>The user whose permissions limit the member's topics. It is null if there are no ACLs and the member has no
    /// <see cref="TopicRegex"/>.</summary>
    [Tag(1000), Codec(typeof(ConsumerGroupCodec))] public KafkaPrincipal? Principal { get; init; }
}

/// <summary>What a member of the classic protocol sent in JoinGroup.</summary>
[KafkaStructure(Flexible = "0+")]
internal sealed partial record ClassicMemberMetadata(
    [Codec(typeof(KafkaTimes))] TimeSpan SessionTimeout, ImmutableArray<MemberProtocol> Protocols);

/// <param name="PreviousMemberEpoch">An epoch that the coordinator also accepts, because the member may not have received its new
/// epoch.</param>
/// <param name="Assigned">The partitions that the member may use.</param>
/// <param name="Revoking">The partitions that the member must give up, and has not acknowledged yet.</param>
[KafkaStructure(Flexible = "0+")]
internal sealed partial record CurrentAssignment(int MemberEpoch, int PreviousMemberEpoch, ConsumerMemberState State,
    ImmutableArray<TopicPartitions> Assigned, ImmutableArray<TopicPartitions> Revoking)
{
    internal CurrentAssignment AfterRead(short _) =>
        Enum.IsDefined(State) ? this : throw new WireException($"Unknown member state {State}.");
}

/// <summary>How far a member is on the way to its target assignment, with Kafka's numbers.</summary>
internal enum ConsumerMemberState : sbyte
{
    /// <summary>The member has its target assignment.</summary>
    Stable = 0,

    /// <summary>The member must give up partitions before it enters the next epoch.</summary>
    UnrevokedPartitions = 1,

    /// <summary>The member is in the next epoch, and waits for partitions that other members still have.</summary>
    UnreleasedPartitions = 2,
}
