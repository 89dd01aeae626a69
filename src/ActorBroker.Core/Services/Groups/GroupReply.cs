using System.Collections.Immutable;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Groups;

/// <summary>The replies of a <see cref="Group"/>.</summary>
/// <param name="Error">The error of the whole request. After an error, the lists of results are empty.</param>
internal abstract record GroupReply(ErrorCode Error)
{
    /// <param name="Leader">The leader's id, or empty if the coordinator assigns the partitions.</param>
    /// <param name="MemberId">The caller's id, which may be new.</param>
    /// <param name="SkipAssignment">True if the caller is the leader, but all members keep their assignments.</param>
    /// <param name="Members">All members if the caller is the leader, and otherwise empty.</param>
    public sealed record Joined(ErrorCode Error, int Generation, string? ProtocolType, string? Protocol, string Leader,
        string MemberId, bool SkipAssignment, ImmutableArray<JoinedMember> Members) : GroupReply(Error)
    {
        public static Joined Failed(ErrorCode error, string memberId) =>
            new(error, -1, null, null, "", memberId, SkipAssignment: false, []);
    }

    public readonly record struct JoinedMember(string MemberId, string? InstanceId, ReadOnlyMemory<byte> Metadata);

    public sealed record Synced(ErrorCode Error, string? ProtocolType, string? Protocol, ReadOnlyMemory<byte> Assignment)
        : GroupReply(Error)
    {
        public static Synced Failed(ErrorCode error) => new(error, null, null, default);
    }

    /// <summary>Answers a heartbeat of KIP-848 or of a share group.</summary>
    /// <param name="Message">Why the request failed.</param>
    /// <param name="MemberEpoch">The member's epoch, or -1 or -2 for a member that has left.</param>
    /// <param name="Assignment">The partitions that the member may have, or null if they have not changed.</param>
    public sealed record Heartbeat(ErrorCode Error, string? Message, string? MemberId, int MemberEpoch, TimeSpan HeartbeatInterval,
        ImmutableArray<TopicPartitions>? Assignment) : GroupReply(Error)
    {
        public static Heartbeat Failed(ErrorCode error, string? message = null) => new(error, message, null, 0, TimeSpan.Zero, null);
    }

    public sealed record Answered(ErrorCode Error) : GroupReply(Error);

    public sealed record Left(ErrorCode Error, ImmutableArray<ErrorCode> Results) : GroupReply(Error);

    public sealed record Committed(ErrorCode Error, ImmutableArray<ErrorCode> Results) : GroupReply(Error);

    public sealed record OffsetsDeleted(ErrorCode Error, ImmutableArray<ErrorCode> Results) : GroupReply(Error);

    /// <summary>The broker has not loaded the group, or does not coordinate it.</summary>
    public sealed record Refused(ErrorCode Error) : GroupReply(Error);
}
