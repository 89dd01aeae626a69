using System.Text;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Groups.Consumers;

/// <summary>
/// Handles KIP-848 heartbeats. A member uses this single request to join, subscribe, receive its assignment, report the partitions it still
/// owns, and leave.
/// </summary>
internal sealed class ConsumerHeartbeats(GroupContext context, ConsumerMembers members, TargetAssigner assigner)
{
    /// <summary>The heartbeat interval of a member that has partitions to give or to get, so that these move soon.</summary>
    private static readonly TimeSpan RebalancingInterval = TimeSpan.FromSeconds(1);

    public void Answer(GroupInput.ConsumerHeartbeat request)
    {
        if (request.MemberEpoch < 0) Leave(request);
        else if ((request.MemberEpoch == 0 ? Admit(request, out var member) : Continue(request, out member)) is { } refusal)
            context.Reply(request.ReplyTo, refusal);
        else Beat(member!, request);
    }

    public static GroupReply.Heartbeat? CheckSubscription(
        GroupInput.ConsumerHeartbeat request, GroupContext context, TopicPatterns patterns)
    {
        const int max = ConsumerJournal.MaxSubscriptionBytes;
        if (request.Topics?.Sum(topic => (long)Encoding.UTF8.GetByteCount(topic)) > max)
            return GroupReply.Heartbeat.Failed(ErrorCode.InvalidRequest, $"The subscribed topic names exceed {max} bytes.");
        var assignors = context.Settings.Consumers.Assignors;
        if (request.Assignor is { } name && !assignors.Contains(name))
            return GroupReply.Heartbeat.Failed(ErrorCode.UnsupportedAssignor, $"Supported assignors: {string.Join(", ", assignors)}.");
        return request.TopicRegex is { Length: > 0 } regex && !patterns.TryAdd(regex, context.Metadata, out var error)
            ? GroupReply.Heartbeat.Failed(ErrorCode.InvalidRegularExpression, error)
            : null;
    }

    /// <summary>Admits a client that joins, or joins again because it was fenced. The client has no partitions.</summary>
    private GroupReply.Heartbeat? Admit(GroupInput.ConsumerHeartbeat request, out ConsumerMember? member)
    {
        var isMember = members.TryGet(request.MemberId, out member);
        if (isMember && member!.InstanceId != request.InstanceId)
            return GroupReply.Heartbeat.Failed(ErrorCode.InvalidRequest, "A member can't change its instance ID.");
        if (!isMember && request.InstanceId is { } instance && members.TryGetInstance(instance, out member) && !member.IsAway
            && !member.IsClassic)
            return GroupReply.Heartbeat.Failed(ErrorCode.UnreleasedInstanceId, "The instance ID is in use by another member.");
        if (member is null && members.Count >= context.Settings.Consumers.MaxSize)
            return GroupReply.Heartbeat.Failed(
                ErrorCode.GroupMaxSizeReached, $"The group has reached its maximum size of {members.Count} members.");
        if (CheckSubscription(request, context, assigner.Patterns) is { } refusal) return refusal;
        if (member is null) member = members.AddNew(request.MemberId, request.InstanceId);
        else if (isMember) members.Restart(member);
        else members.Replace(member, request.MemberId);
        return null;
    }

    private GroupReply.Heartbeat? Continue(GroupInput.ConsumerHeartbeat request, out ConsumerMember? member)
    {
        var error = members.Find(request.MemberId, request.InstanceId, out member);
        if (error is not ErrorCode.None) return GroupReply.Heartbeat.Failed(error);
        // The member may not have received the response with its last epoch. The coordinator accepts the previous epoch if the member owns
        // only partitions that it should still have.
        var isKnown = request.MemberEpoch == member!.Epoch
            || (request.MemberEpoch == member.PreviousEpoch && request.Owned is { } owned
                && owned.ToSet().All(member.Assigned.ContainsKey));
        return isKnown ? CheckSubscription(request, context, assigner.Patterns) : GroupReply.Heartbeat.Failed(ErrorCode.FencedMemberEpoch,
            $"The member epoch is {member.Epoch}, not {request.MemberEpoch}. The member must release its partitions and rejoin.");
    }

    private void Beat(ConsumerMember member, GroupInput.ConsumerHeartbeat request)
    {
        var before = member.Metadata;
        members.Update(member, MetadataOf(request, member.Metadata));
        assigner.AssignIfDue();
        var hasAdvanced = members.Owners.Advance(member, request.MemberEpoch == 0 ? [] : request.Owned?.ToSet());
        members.RenewSession(member);
        // A request with all fields comes from a member that joins, or that does not know whether its last request was answered.
        var wantsAll = request.MemberEpoch != member.Epoch || request is { RebalanceTimeout: not null, Topics: not null, Owned: not null };
        // librdkafka may ignore an assignment that it receives while it applies the last one, and would then keep partitions that another
        // member waits for. So each response repeats the assignment until the member has given up the other partitions.
        var mustRevoke = member.State is ConsumerMemberState.UnrevokedPartitions;
        members.Journal.Reply(
            request.ReplyTo,
            new GroupReply.Heartbeat(ErrorCode.None, null, member.Id, member.Epoch, HeartbeatInterval(member, member.Metadata != before),
                hasAdvanced || wantsAll || mustRevoke ? member.Assigned.Keys.ToTopics() : null),
            error => GroupReply.Heartbeat.Failed(error));
    }

    /// <summary>Shortens the interval only for a member whose partitions move. librdkafka uses the interval as the time limit of its next
    /// heartbeat, and may lose its partitions in a longer pause of the broker.</summary>
    private TimeSpan HeartbeatInterval(ConsumerMember member, bool hasNewSubscription)
    {
        var interval = context.Configs.HeartbeatInterval;
        var awaitsAssignment = members.IsAssignmentDue && (hasNewSubscription || member.Target.Count == 0);
        return (awaitsAssignment || members.Owners.IsBehind(member)) && interval > RebalancingInterval ? RebalancingInterval : interval;
    }

    /// <summary>Merges a request into the last metadata; fields that the request omits have not changed. Equal topics keep their array, so
    /// that records of the same subscription are equal.</summary>
    private ConsumerMemberMetadata MetadataOf(GroupInput.ConsumerHeartbeat request, ConsumerMemberMetadata last)
    {
        var regex = request.TopicRegex is { } changed ? changed.Length == 0 ? null : changed : last.TopicRegex;
        return last with
        {
            InstanceId = request.InstanceId ?? last.InstanceId,
            RackId = request.RackId ?? last.RackId,
            ClientId = request.ClientId,
            ClientHost = request.ClientHost,
            Topics = request.Topics is { } topics && !topics.SequenceEqual(last.Topics) ? topics : last.Topics,
            TopicRegex = regex,
            Principal = regex is null ? context.ForAcls(request.Principal) : request.Principal,
            RebalanceTimeout = request.RebalanceTimeout ?? last.RebalanceTimeout,
            Assignor = request.Assignor ?? last.Assignor,
            Classic = null,
        };
    }

    private void Leave(GroupInput.ConsumerHeartbeat request)
    {
        var error = members.Find(request.MemberId, request.InstanceId, out var member);
        if (error is not ErrorCode.None)
        {
            context.Reply(request.ReplyTo, GroupReply.Heartbeat.Failed(error));
            return;
        }
        if (request.MemberEpoch == ConsumerMember.AwayEpoch) GoAway(member!);
        else members.Remove(member!, "left");
        members.Journal.Reply(
            request.ReplyTo,
            new GroupReply.Heartbeat(ErrorCode.None, null, request.MemberId, request.MemberEpoch, TimeSpan.Zero, null),
            failure => GroupReply.Heartbeat.Failed(failure));
    }

    /// <summary>Marks a static member as away. It keeps its partitions until its session ends, so that its process can restart without a
    /// rebalance.</summary>
    private void GoAway(ConsumerMember member)
    {
        member.Epoch = ConsumerMember.AwayEpoch;
        members.Owners.ReleaseRest(member);
        context.Cancel(member.RebalanceTimer);
        members.RenewSession(member);
    }
}
