using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;

namespace ActorBroker.Core.Groups.Classic;

/// <content>Joining: which client becomes a member, with which id, and whether the group rebalances.</content>
internal sealed partial class ClassicMembership
{
    private void Join(GroupInput.Join join)
    {
        if (CheckJoin(join) is var error and not ErrorCode.None)
            Context.Reply(join.ReplyTo, GroupReply.Joined.Failed(error, join.MemberId));
        else if (join.MemberId.Length > 0)
            JoinWithId(join);
        else if (join.InstanceId is { } instance && _members.TryGetInstance(instance, out var member))
            ReplaceStaticMember(member, join);
        else if (join.InstanceId is null && join.RequiresKnownMemberId)
            ReplyWithNewId(join);
        else
            AddMember(join.NewMemberId, join);
    }

    private ErrorCode CheckJoin(GroupInput.Join join)
    {
        if (join.SessionTimeout < Context.Settings.MinSessionTimeout || join.SessionTimeout > Context.Settings.MaxSessionTimeout)
            return ErrorCode.InvalidSessionTimeout;
        if (!HasRoomFor(join))
        {
            // After a restart with a lower group.max.size, a group loses members when they join again.
            if (_members.TryGet(join.MemberId, out var surplus) && Check(join.MemberId, join.InstanceId) is ErrorCode.None)
            {
                Remove(surplus, ErrorCode.GroupMaxSizeReached, "exceeded the maximum group size");
                RebalanceWithoutMember();
            }
            return ErrorCode.GroupMaxSizeReached;
        }
        var isConsistent = join.ProtocolType.Length > 0 && join.Protocols.Length > 0
            && (_members.IsEmpty || (join.ProtocolType == ProtocolType && _members.ShareOneOf(join.Protocols)));
        return isConsistent ? ErrorCode.None : ErrorCode.InconsistentGroupProtocol;
    }

    private bool HasRoomFor(GroupInput.Join join)
    {
        var maxSize = Context.Settings.MaxSize;
        if (join.MemberId.Length == 0 && join.InstanceId is { } instance && _members.TryGetInstance(instance, out _)) return true;
        // During a rebalance only members that have joined count. If there are too many members, those that join first stay.
        if (State is GroupState.PreparingRebalance)
        {
            return _members.JoinedCount < maxSize
                || (_members.TryGet(join.MemberId, out var member) && !member.Joining.IsNone);
        }
        return _members.Contains(join.MemberId) || _members.Count < maxSize;
    }

    /// <summary>Sends a new id, with which the client must join again (KIP-394). Otherwise a client that repeats an unanswered join would
    /// leave members behind that no process uses.</summary>
    private void ReplyWithNewId(GroupInput.Join join)
    {
        if (_members.Expected.Count >= Context.Settings.MaxSize)
        {
            Context.Reply(join.ReplyTo, GroupReply.Joined.Failed(ErrorCode.GroupMaxSizeReached, ""));
            return;
        }
        _members.Expected.Add(join.NewMemberId);
        Context.Arm(new GroupTimer.Member(join.NewMemberId), join.SessionTimeout);
        Context.Reply(join.ReplyTo, GroupReply.Joined.Failed(ErrorCode.MemberIdRequired, join.NewMemberId));
    }

    private void AddMember(string memberId, GroupInput.Join join)
    {
        var member = new ClassicMember(memberId, join.InstanceId) { IsNew = true };
        member.Update(join, Context);
        if (_members.IsEmpty) _protocolType = join.ProtocolType;
        _members.Add(member);
        if (_initialDelay is { } delay) _initialDelay = delay with { NewMemberAdded = true };
        // The history omits the client's reason, which mostly says only that the client got its id.
        Context.History.Because(member.Name, "joined");
        WaitForRebalance(member, join.ReplyTo);
        RebalanceWithMember();
    }

    private void JoinWithId(GroupInput.Join join)
    {
        if (join.InstanceId is null && _members.Expected.Contains(join.MemberId))
        {
            AddMember(join.MemberId, join);
            return;
        }
        var error = Check(join.MemberId, join.InstanceId);
        if (error is not ErrorCode.None)
        {
            Context.Reply(join.ReplyTo, GroupReply.Joined.Failed(error, join.MemberId));
            return;
        }
        var member = _members[join.MemberId];
        var isUnchanged = member.HasProtocols(join.Protocols);
        switch (State)
        {
            // The member may not have received the response to its last join.
            case GroupState.CompletingRebalance when isUnchanged:
            // The leader of a stable group joins again when it wants a new assignment, for example because a topic has more partitions.
            case GroupState.Stable when isUnchanged && !IsLeader(member):
                RenewSession(member);
                Context.Reply(join.ReplyTo, JoinedAs(member));
                break;
            default:
                if (ChangesTopics(member, join)) Context.History.Because(member.Name, "changed its subscription", join.Reason);
                // In a rebalance, all members join again.
                else if (State is not GroupState.PreparingRebalance)
                    Context.History.Because(member.Name, "requested a new assignment", join.Reason);
                member.Update(join, Context);
                WaitForRebalance(member, join.ReplyTo);
                RebalanceWithMember();
                break;
        }
    }

    /// <summary>True if the join changes the member's topics. Other metadata is not enough: that of a sticky consumer changes with its
    /// partitions.</summary>
    private bool ChangesTopics(ClassicMember member, GroupInput.Join join)
    {
        if (member.HasProtocols(join.Protocols)) return false;
        var last = new HashSet<string>();
        var next = new HashSet<string>();
        return !IsOfConsumers || !ConsumerProtocol.TryReadTopics(member.Protocols[0].Metadata, last)
            || !ConsumerProtocol.TryReadTopics(join.Protocols[0].Metadata, next) || !last.SetEquals(next);
    }

    /// <summary>Handles a join with a static member's instance id and no member id, which means that the member's process has restarted.
    /// The old process is fenced.</summary>
    private void ReplaceStaticMember(ClassicMember member, GroupInput.Join join)
    {
        AnswerWaiting(member, ErrorCode.FencedInstanceId);
        Context.Cancel(member.Timer);
        var leaderId = LeaderId; // Clients know this id, even if it is the id that is replaced now.
        _members.Replace(member, join.NewMemberId);
        member.Update(join, Context);

        if (State is not GroupState.Stable || _members.ChooseProtocol() != _protocol || (_assignor is not null && !HasRightPartitions()))
        {
            Context.History.Because(member.Name, "was restarted");
            WaitForRebalance(member, join.ReplyTo);
            RebalanceWithMember();
            return;
        }
        // The group needs no rebalance, but the log needs the new id.
        SetAssignor(_assignor); // The member may also subscribe to topics that do not exist yet.
        RenewSession(member);
        var response = join.SupportsSkippingAssignment
            ? JoinedAs(member) with { SkipAssignment = IsLeader(member) }
            : JoinedAs(member) with { Leader = leaderId, Members = [] }; // A member that saw itself as the leader would send an assignment.
        var memberId = member.Id;
        Store(error =>
        {
            // A still newer process may have replaced this process.
            if (error is ErrorCode.None && !_members.Contains(memberId)) error = ErrorCode.FencedInstanceId;
            Context.Reply(join.ReplyTo, error is ErrorCode.None ? response : GroupReply.Joined.Failed(error, ""));
        });
    }

    private void WaitForRebalance(ClassicMember member, Ticket replyTo)
    {
        AnswerWaiting(member, ErrorCode.RebalanceInProgress); // The client no longer waits for its last request.
        member.Joining = replyTo;
        if (member.IsNew) Context.Arm(member.Timer, Context.Settings.NewMemberJoinTimeout);
        else Context.Cancel(member.Timer);
    }

    private GroupReply.Joined JoinedAs(ClassicMember member) => new(ErrorCode.None, Context.Generation, ProtocolType, _protocol,
        LeaderId, member.Id, SkipAssignment: false, !IsLeader(member) ? [] :
        [
            .. _members.Select(each => new GroupReply.JoinedMember(each.Id, each.InstanceId, each.MetadataFor(_protocol))),
        ]);
}
