using System.Collections.Immutable;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Groups.Consumers;

/// <summary>Answers members with the classic protocol in a group of consumers. Their generation is their own epoch. No join waits for other
/// members; the response to a heartbeat demands that a member joins again when its partitions change.</summary>
internal sealed class ClassicRequests(GroupContext context, ConsumerMembers members, TargetAssigner assigner)
{
    public void Join(GroupInput.Join join)
    {
        if (CheckJoin(join, out var subscription) is var error and not ErrorCode.None)
            context.Reply(join.ReplyTo, GroupReply.Joined.Failed(error, join.MemberId));
        else if (join is { MemberId: "", InstanceId: null, RequiresKnownMemberId: true })
            context.Reply(join.ReplyTo, GroupReply.Joined.Failed(ErrorCode.MemberIdRequired, join.NewMemberId));
        else Join(MemberFor(join), join, subscription!);
    }

    public void Sync(GroupInput.Sync sync)
    {
        var error = Find(sync.MemberId, sync.InstanceId, sync.Generation, out var member);
        if (error is ErrorCode.None) members.RenewSession(member!);
        if (error is ErrorCode.None && !IsConsistent(sync, member!)) error = ErrorCode.InconsistentGroupProtocol;
        // A member that must give up partitions has already joined. This response has the partitions that the member keeps.
        if (error is ErrorCode.None && member!.Revoking.Count == 0 && members.Owners.CanAdvance(member))
            error = ErrorCode.RebalanceInProgress;
        if (error is not ErrorCode.None) context.Reply(sync.ReplyTo, GroupReply.Synced.Failed(error));
        else
        {
            members.Journal.Reply(
                sync.ReplyTo,
                new GroupReply.Synced(
                    ErrorCode.None, ConsumerProtocol.Type, ProtocolOf(member!).Name, member!.AssignmentBytes(context.Metadata)),
                GroupReply.Synced.Failed);
        }
    }

    public void Heartbeat(GroupInput.Heartbeat heartbeat)
    {
        var error = Find(heartbeat.MemberId, heartbeat.InstanceId, heartbeat.Generation, out var member);
        if (error is ErrorCode.None)
        {
            members.RenewSession(member!);
            if (members.Owners.CanAdvance(member!)) error = ErrorCode.RebalanceInProgress;
            ExpectRejoin(member!, error is ErrorCode.RebalanceInProgress);
        }
        context.Reply(heartbeat.ReplyTo, new GroupReply.Answered(error));
    }

    public void Leave(GroupInput.Leave leave)
    {
        ImmutableArray<ErrorCode> results = [.. leave.Leavers.Select(Leave)];
        members.Journal.Reply(leave.ReplyTo, new GroupReply.Left(ErrorCode.None, results), error => new GroupReply.Left(error, []));
    }

    /// <summary>The member's first protocol that the coordinator knows.</summary>
    public static MemberProtocol ProtocolOf(ConsumerMember member) => ProtocolOf(member.Metadata.Classic!.Protocols)!.Value;

    /// <returns>Null if the coordinator knows none of the protocols, so only clients can assign the partitions.</returns>
    private static MemberProtocol? ProtocolOf(ImmutableArray<MemberProtocol> protocols)
    {
        foreach (var protocol in protocols)
            if (AssignorList.OfProtocol(protocol.Name) is not null) return protocol;
        return null;
    }

    /// <summary>Starts or cancels the rebalance timeout, within which a member that was asked to join again must do so.</summary>
    private void ExpectRejoin(ConsumerMember member, bool mustRejoin)
    {
        if (mustRejoin == member.MustRejoin) return;
        member.MustRejoin = mustRejoin;
        if (mustRejoin) context.Arm(member.RebalanceTimer, member.Metadata.RebalanceTimeout);
        else if (member.State is not ConsumerMemberState.UnrevokedPartitions) context.Cancel(member.RebalanceTimer);
    }

    private ErrorCode CheckJoin(GroupInput.Join join, out MemberSubscription? subscription)
    {
        subscription = null;
        if (join.SessionTimeout < context.Settings.MinSessionTimeout || join.SessionTimeout > context.Settings.MaxSessionTimeout)
            return ErrorCode.InvalidSessionTimeout;
        var known = join.InstanceId is { } instance
            ? members.TryGetInstance(instance, out var member)
            : members.TryGet(join.MemberId, out member);
        if (!known && members.Count >= context.Settings.Consumers.MaxSize) return ErrorCode.GroupMaxSizeReached;
        if (join is { InstanceId: not null, MemberId.Length: > 0 } && member?.Id != join.MemberId)
            return known ? ErrorCode.FencedInstanceId : ErrorCode.UnknownMemberId;
        if (join.ProtocolType != ConsumerProtocol.Type || ProtocolOf(join.Protocols) is not { } protocol)
            return ErrorCode.InconsistentGroupProtocol;
        // The limit is halved, because the record has all protocols, and the topics once more.
        if (join.Protocols.Sum(protocol => (long)protocol.Metadata.Length) > ConsumerJournal.MaxSubscriptionBytes / 2)
            return GroupContext.TooLarge;
        try
        {
            subscription = ConsumerProtocol.ReadSubscription(join.MemberId, join.InstanceId, protocol.Metadata, isCooperative: true);
            // The group has removed the member, so others may have the partitions by now. The client gives them up when it gets this error.
            return !known && join.MemberId.Length > 0 && subscription.Owned.Count > 0 ? ErrorCode.UnknownMemberId : ErrorCode.None;
        }
        catch (WireException)
        {
            return ErrorCode.InconsistentGroupProtocol;
        }
    }

    private ConsumerMember MemberFor(GroupInput.Join join)
    {
        var id = join.MemberId.Length > 0 ? join.MemberId : join.NewMemberId;
        if (join.InstanceId is { } instance && members.TryGetInstance(instance, out var member))
        {
            if (member.Id != id) members.Replace(member, id);
            return member;
        }
        return members.TryGet(id, out member) ? member : members.AddNew(id, join.InstanceId);
    }

    private void Join(ConsumerMember member, GroupInput.Join join, MemberSubscription subscription)
    {
        var last = member.Metadata;
        ImmutableArray<string> topics = [.. subscription.Topics];
        members.Update(member, new(join.InstanceId, subscription.Rack, join.ClientId, join.ClientHost,
            topics.SequenceEqual(last.Topics) ? last.Topics : topics, TopicRegex: null, join.RebalanceTimeout, Assignor: null,
            new ClassicMemberMetadata(join.SessionTimeout, join.Protocols))
        { Principal = context.ForAcls(join.Principal) }, join.Reason);
        assigner.AssignIfDue();
        members.Owners.Advance(member, subscription.Owned.WithIds(context.Metadata));
        ExpectRejoin(member, mustRejoin: false);
        members.RenewSession(member);
        members.Journal.Reply(
            join.ReplyTo,
            new GroupReply.Joined(
                ErrorCode.None, member.Epoch, ConsumerProtocol.Type, ProtocolOf(member).Name, Leader: "", member.Id,
                SkipAssignment: false, []),
            error => GroupReply.Joined.Failed(error, member.Id));
    }

    private ErrorCode Leave(GroupInput.LeavingMember leaver)
    {
        ConsumerMember? member;
        if (leaver is { MemberId: "", InstanceId: { } instance })
        {
            if (!members.TryGetInstance(instance, out member)) return ErrorCode.UnknownMemberId;
        }
        else if (members.Find(leaver.MemberId, leaver.InstanceId, out member) is var error and not ErrorCode.None) return error;
        members.Remove(member!, "left", leaver.Reason);
        return ErrorCode.None;
    }

    private ErrorCode Find(string memberId, string? instanceId, int generation, out ConsumerMember? member)
    {
        var error = members.Find(memberId, instanceId, out member);
        if (error is not ErrorCode.None) return error;
        return !member!.IsClassic ? ErrorCode.UnknownMemberId
            : member.Epoch != generation ? ErrorCode.IllegalGeneration
            : ErrorCode.None;
    }

    private static bool IsConsistent(GroupInput.Sync sync, ConsumerMember member) =>
        sync.ProtocolType is null or ConsumerProtocol.Type && (sync.Protocol is null || sync.Protocol == ProtocolOf(member).Name);
}
