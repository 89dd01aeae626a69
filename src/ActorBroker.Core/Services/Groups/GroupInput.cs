using System.Collections.Immutable;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Core.Security;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;

namespace ActorBroker.Core.Groups;

/// <summary>The inputs of a <see cref="Group"/>. Each input with a <see cref="Ticket"/> is answered exactly once, by the
/// <see cref="GroupReply"/> that its comment names.</summary>
internal abstract record GroupInput
{
    private GroupInput() { }

    /// <summary>A client joins, for the first time or for the next generation. The answer is <see cref="GroupReply.Joined"/>.</summary>
    /// <param name="MemberId">The member id, or empty if the client has no id yet.</param>
    /// <param name="InstanceId"><c>group.instance.id</c> of a static member (KIP-345).</param>
    /// <param name="Protocols">The protocols that the client supports, best first.</param>
    /// <param name="NewMemberId">An unused id, for a client that needs one.</param>
    /// <param name="RequiresKnownMemberId">True if a new member first gets an id and must join again with it (JoinGroup v4,
    /// KIP-394).</param>
    /// <param name="SupportsSkippingAssignment">True if the client can be the leader without sending an assignment (JoinGroup v9,
    /// KIP-814).</param>
    /// <param name="Reason">Why the client joins (JoinGroup v8, KIP-800).</param>
    public sealed record Join(Ticket ReplyTo, string MemberId, string? InstanceId, string ClientId, string ClientHost,
        TimeSpan SessionTimeout, TimeSpan RebalanceTimeout, string ProtocolType, ImmutableArray<MemberProtocol> Protocols,
        string NewMemberId, bool RequiresKnownMemberId, bool SupportsSkippingAssignment, string? Reason = null) : GroupInput
    {
        public KafkaPrincipal Principal { get; init; } = KafkaPrincipal.Anonymous;
    }

    /// <summary>A member requests its assignment; a leader also sends those of all members. The answer is
    /// <see cref="GroupReply.Synced"/>.</summary>
    /// <param name="ProtocolType">The group's protocol type as the client knows it, or null before SyncGroup v5.</param>
    /// <param name="Protocol">The chosen protocol as the client knows it, or null before SyncGroup v5.</param>
    public sealed record Sync(Ticket ReplyTo, string MemberId, string? InstanceId, int Generation, string? ProtocolType,
        string? Protocol, ImmutableArray<MemberAssignment> Assignments) : GroupInput;

    /// <summary>A KIP-848 member joins, sends a heartbeat, or leaves. Fields that are null have not changed since its last request. The
    /// answer is <see cref="GroupReply.Heartbeat"/>.</summary>
    /// <param name="MemberEpoch">The member's epoch, or 0 to join, -1 to leave, and -2 if a static member leaves for a while.</param>
    /// <param name="TopicRegex">An expression that matches whole topic names. An empty text removes the member's expression.</param>
    /// <param name="Owned">The partitions that the member still has.</param>
    public sealed record ConsumerHeartbeat(Ticket ReplyTo, string MemberId, int MemberEpoch, string? InstanceId, string? RackId,
        TimeSpan? RebalanceTimeout, string ClientId, string ClientHost, ImmutableArray<string>? Topics, string? TopicRegex,
        string? Assignor,
        ImmutableArray<TopicPartitions>? Owned) : GroupInput
    {
        public KafkaPrincipal Principal { get; init; } = KafkaPrincipal.Anonymous;
    }

    /// <summary>A member of a share group (KIP-932) joins, sends a heartbeat, or leaves. The answer is
    /// <see cref="GroupReply.Heartbeat"/>.</summary>
    /// <param name="MemberEpoch">The member's epoch, or 0 to join and -1 to leave.</param>
    /// <param name="Topics">The subscribed topics, or null if they have not changed since the last request.</param>
    public sealed record ShareHeartbeat(
        Ticket ReplyTo, string MemberId, int MemberEpoch, string? RackId, string ClientId, string ClientHost,
        ImmutableArray<string>? Topics) : GroupInput
    {
        public KafkaPrincipal Principal { get; init; } = KafkaPrincipal.Anonymous;
    }

    /// <summary>An administrator is about to set the offsets of a share group. A group that does not exist becomes an empty share group.
    /// The answer is <see cref="GroupReply.Answered"/>, without an error if the log has the share group and it has no members.</summary>
    public sealed record EnsureEmptyShareGroup(Ticket ReplyTo) : GroupInput;

    /// <summary>A classic member renews its session. The answer is <see cref="GroupReply.Answered"/>.</summary>
    public sealed record Heartbeat(Ticket ReplyTo, string MemberId, string? InstanceId, int Generation) : GroupInput;

    /// <summary>Classic members leave. The answer is <see cref="GroupReply.Left"/>, with one result for each leaver, in order.</summary>
    public sealed record Leave(Ticket ReplyTo, ImmutableArray<LeavingMember> Leavers) : GroupInput;

    /// <param name="MemberId">The member id, or empty if an administrator removes a static member by its instance id.</param>
    /// <param name="Reason">Why the member leaves (LeaveGroup v5, KIP-800).</param>
    public readonly record struct LeavingMember(string MemberId, string? InstanceId, string? Reason = null);

    /// <summary>A client commits offsets. The answer is <see cref="GroupReply.Committed"/>, with one result for each commit, in
    /// order.</summary>
    /// <param name="Generation">The member's generation, or -1 for a client that assigns partitions itself.</param>
    /// <param name="Retention">How long the offsets are kept (OffsetCommit v2-v4), or null for <c>offsets.retention.minutes</c>.</param>
    public sealed record CommitOffsets(Ticket ReplyTo, string MemberId, string? InstanceId, int Generation,
        TimeSpan? Retention, ImmutableArray<OffsetToCommit> Commits) : GroupInput
    {
        /// <summary>The transaction whose commit makes the offsets count, or null if they count at once.</summary>
        public OffsetTransaction? Transaction { get; init; }
    }

    /// <summary>A client deletes offsets. The answer is <see cref="GroupReply.OffsetsDeleted"/>, with one result for each partition, in
    /// order.</summary>
    public sealed record DeleteOffsets(Ticket ReplyTo, ImmutableArray<TopicPartition> Partitions) : GroupInput;

    /// <summary>The log has the marker that ends the producer's transaction.</summary>
    public sealed record TransactionEnded(long ProducerId, bool Commits) : GroupInput;

    /// <summary>A client deletes the group with its offsets. The answer is <see cref="GroupReply.Answered"/>.</summary>
    public sealed record Delete(Ticket ReplyTo) : GroupInput;

    /// <summary>Topics were deleted, and the group's offsets in them are no longer needed.</summary>
    public sealed record TopicsDeleted(ImmutableArray<string> Topics) : GroupInput;

    /// <summary>Topics were created or deleted, or have more partitions.</summary>
    public sealed record TopicsChanged(ImmutableArray<string> Topics) : GroupInput;

    /// <summary>The ACLs have changed, so members may now have the right to describe other topics.</summary>
    public sealed record AclsChanged : GroupInput;

    /// <summary>The actor sends this once to a restored group, because topics may have changed before.</summary>
    public sealed record CheckAssignment : GroupInput;

    /// <summary>The group deletes its expired offsets. It receives this input every <c>offsets.retention.check.interval.ms</c>.</summary>
    public sealed record ExpireOffsets : GroupInput
    {
        /// <summary>Where the logs are known to start.</summary>
        public ImmutableDictionary<TopicIdPartition, Offset> LogStarts { get; init; } = ImmutableDictionary<TopicIdPartition, Offset>.Empty;
    }

    /// <summary>Logs have lost their last records, so new records reuse offsets that the group may have passed.</summary>
    public sealed record RecordsLost(ILookup<TopicIdPartition, LogEndAfterLoss> Ends) : GroupInput;

    /// <summary>The high watermark has passed all records from which the group was restored.</summary>
    public sealed record LogCommitted : GroupInput;

    /// <summary>A timer of <see cref="GroupEffect.ArmTimer"/> has ended.</summary>
    public sealed record TimerFired(GroupTimer Timer) : GroupInput;

    /// <summary>The records of <see cref="GroupEffect.Append"/> are committed, or the log has refused them.</summary>
    public sealed record Appended(long Id, ErrorCode Error) : GroupInput;
}

/// <summary>A protocol that a member supports, such as <c>range</c>, with the member's metadata for it. The broker reads the metadata only
/// for consumers; see <see cref="ConsumerProtocol"/>.</summary>
internal readonly record struct MemberProtocol(string Name, ReadOnlyMemory<byte> Metadata);

/// <summary>What the leader assigns to one member, in the clients' encoding.</summary>
internal readonly record struct MemberAssignment(string MemberId, ReadOnlyMemory<byte> Assignment);

internal readonly record struct OffsetToCommit(TopicPartition Partition, Offset Offset, Epoch LeaderEpoch, string? Metadata);

/// <summary>At some moment after a loss, a log ended at <paramref name="End"/>. A higher offset that had been committed by then refers to
/// lost records.</summary>
/// <param name="LeaderEpoch">The epoch of the reporting leader. No record of that epoch or a later one is among the lost ones.</param>
/// <param name="AgeMs">How long ago that moment was. A duration doesn't depend on the clocks of two brokers.</param>
/// <param name="ResumeAt">The offset of the first record that was written after the loss.</param>
internal readonly record struct LogEndAfterLoss(TopicIdPartition Log, Epoch LeaderEpoch, Offset End, long AgeMs, Offset ResumeAt);
