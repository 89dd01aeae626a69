using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Groups.Classic;

/// <content>Rebalancing: all members join, the assignment is stored when the first member or the leader syncs, and each member gets its
/// part when the log has it.</content>
internal sealed partial class ClassicMembership
{
    /// <summary>The wait of an empty group for further members after the first, or null. Without this wait, n consumers that start together
    /// would cause n rebalances.</summary>
    private InitialDelay? _initialDelay;

    /// <summary>True while this generation's assignment is being appended to the log.</summary>
    private bool _isStoringAssignment;

    /// <param name="Running">The delay of the running timer.</param>
    /// <param name="Left">The time by which the wait may still be extended.</param>
    private readonly record struct InitialDelay(TimeSpan Running, TimeSpan Left, bool NewMemberAdded);

    private void Sync(GroupInput.Sync sync)
    {
        var error = Check(sync.MemberId, sync.InstanceId, sync.Generation);
        if (error is ErrorCode.None && State is GroupState.PreparingRebalance) error = ErrorCode.RebalanceInProgress;
        if (error is ErrorCode.None && !IsConsistent(sync)) error = ErrorCode.InconsistentGroupProtocol;
        if (error is not ErrorCode.None)
        {
            Context.Reply(sync.ReplyTo, GroupReply.Synced.Failed(error));
            return;
        }

        var member = _members[sync.MemberId];
        member.MustSync = false;
        if (!_members.Any(each => each.MustSync)) Context.Cancel(new GroupTimer.SyncPhase());
        if (State is GroupState.Stable)
        {
            RenewSession(member);
            Context.Reply(sync.ReplyTo, SyncedAs(member));
            return;
        }

        Invariant.Holds(State is GroupState.CompletingRebalance);
        AnswerWaiting(member, ErrorCode.RebalanceInProgress); // The client no longer waits for its last request.
        member.Syncing = sync.ReplyTo;
        Context.Cancel(member.Timer);
        if (_isStoringAssignment) return;
        // The coordinator stores it only now, so that a waiting member receives an error of the log.
        if (_assignor is not null) StoreAssignment(ComputeAssignment(_assignor));
        else if (IsLeader(member)) StoreAssignment(sync.Assignments);
    }

    /// <summary>Starts or continues a rebalance after a member has joined.</summary>
    private void RebalanceWithMember()
    {
        if (State is GroupState.PreparingRebalance) CompleteJoinIfAllJoined();
        else PrepareRebalance();
    }

    /// <summary>Starts or continues a rebalance after a member has left.</summary>
    private void RebalanceWithoutMember()
    {
        if (State is GroupState.PreparingRebalance) CompleteJoinIfAllJoined();
        else if (State is GroupState.CompletingRebalance or GroupState.Stable) PrepareRebalance();
    }

    private void PrepareRebalance()
    {
        EndGeneration();
        var wasEmpty = State is GroupState.Empty;
        Enter(GroupState.PreparingRebalance);
        if (wasEmpty && Context.Settings.InitialRebalanceDelay > TimeSpan.Zero)
        {
            var delay = Context.Settings.InitialRebalanceDelay;
            _initialDelay = new(delay, Max(_members.MaxRebalanceTimeout - delay, TimeSpan.Zero), NewMemberAdded: false);
            Context.Arm(new GroupTimer.JoinPhase(), delay);
        }
        else if (wasEmpty || _members.AllJoined) CompleteJoin();
        else Context.Arm(new GroupTimer.JoinPhase(), _members.MaxRebalanceTimeout);
    }

    private void CompleteJoinIfAllJoined()
    {
        if (_initialDelay is null && _members.AllJoined) CompleteJoin();
    }

    private void JoinPhaseEnded()
    {
        if (State is not GroupState.PreparingRebalance) return;
        if (_initialDelay is { NewMemberAdded: true, Left.Ticks: > 0 } delay)
        {
            var next = Min(Context.Settings.InitialRebalanceDelay, delay.Left);
            _initialDelay = new(next, Max(delay.Left - delay.Running, TimeSpan.Zero), NewMemberAdded: false);
            Context.Arm(new GroupTimer.JoinPhase(), next);
        }
        else CompleteJoin();
    }

    /// <summary>Starts the next generation with the members that have joined.</summary>
    private void CompleteJoin()
    {
        _initialDelay = null;
        Context.Cancel(new GroupTimer.JoinPhase());
        // A static member keeps its place until its session ends.
        foreach (var absent in _members.Where(member => member.Joining.IsNone && !member.IsStatic).ToList())
            Remove(absent, ErrorCode.UnknownMemberId, "did not rejoin in time");

        if (_members.IsEmpty) BecomeEmpty();
        else if (_members.ElectJoinedLeader()) StartGeneration();
        else Context.Arm(new GroupTimer.JoinPhase(), _members.MaxRebalanceTimeout); // Only static members are left, and none has joined.
    }

    private void BecomeEmpty()
    {
        Context.StartGeneration(members: 0);
        _protocol = null;
        Enter(GroupState.Empty);
        // No caller waits for this record. If the log refuses it, the next coordinator finds the old members, and they time out.
        Store(static _ => { });
    }

    private void StartGeneration()
    {
        Context.StartGeneration(_members.Count);
        _protocol = _members.ChooseProtocol();
        ChooseAssignor();
        Enter(GroupState.CompletingRebalance);
        foreach (var member in _members.Where(member => !member.Joining.IsNone))
        {
            Context.Reply(member.Joining, JoinedAs(member));
            member.Joining = Ticket.None;
            member.IsNew = false;
            member.MustSync = true;
            member.FormerGeneration = null;
            RenewSession(member);
        }
        Context.Arm(new GroupTimer.SyncPhase(), _members.MaxRebalanceTimeout);
    }

    /// <summary>Discards the assignment of this generation. Its members must join the next generation.</summary>
    private void EndGeneration()
    {
        Context.Cancel(new GroupTimer.SyncPhase());
        _isStoringAssignment = false;
        foreach (var member in _members)
        {
            member.MustSync = false;
            member.Assignment = default;
            if (member.Syncing.IsNone) continue;
            Context.Reply(member.Syncing, GroupReply.Synced.Failed(ErrorCode.RebalanceInProgress));
            member.Syncing = Ticket.None;
            RenewSession(member);
        }
    }

    private bool IsConsistent(GroupInput.Sync sync) =>
        (sync.ProtocolType is null || sync.ProtocolType == ProtocolType) && (sync.Protocol is null || sync.Protocol == _protocol);

    private void StoreAssignment(ImmutableArray<MemberAssignment> assignments)
    {
        var byMember = assignments.GroupBy(each => each.MemberId).ToDictionary(each => each.Key, each => each.Last().Assignment);
        var generation = Context.Generation;
        _isStoringAssignment = true;
        _changedTopics = [];
        _havePermissionsChanged = false;
        Store(
            error =>
            {
                // If a member has joined or left meanwhile, a later generation gets an assignment of its own.
                if (State is GroupState.CompletingRebalance && Context.Generation == generation && _isStoringAssignment)
                    AssignmentStored(byMember, error);
            },
            member => byMember.GetValueOrDefault(member.Id));
    }

    private void AssignmentStored(Dictionary<string, ReadOnlyMemory<byte>> byMember, ErrorCode error)
    {
        _isStoringAssignment = false;
        if (error is not ErrorCode.None)
        {
            Context.History.Because("the log", $"rejected the assignment: {error}");
            if (error is GroupContext.TooLarge)
            {
                // The group has one record for all members. Without the largest member, the others can go on.
                var largest = _members.MaxBy(
                    member => member.MetadataFor(_protocol).Length + byMember.GetValueOrDefault(member.Id).Length)!;
                Remove(largest, error, "had metadata too large for the log");
                error = ErrorCode.RebalanceInProgress;
            }
            foreach (var member in _members.Where(member => !member.Syncing.IsNone))
            {
                AnswerWaiting(member, error);
                RenewSession(member);
            }
            PrepareRebalance();
            return;
        }

        Enter(GroupState.Stable);
        foreach (var member in _members)
        {
            member.Assignment = byMember.GetValueOrDefault(member.Id); // A member that the leader left out gets an empty assignment.
            if (member.Syncing.IsNone) continue;
            Context.Reply(member.Syncing, SyncedAs(member));
            member.Syncing = Ticket.None;
            RenewSession(member);
        }
        if (!_changedTopics.IsEmpty && MustReassign()) RebalanceFor(_changedTopics);
        else if (_havePermissionsChanged) CheckPermissions();
    }

    private GroupReply.Synced SyncedAs(ClassicMember member) => new(ErrorCode.None, ProtocolType, _protocol, member.Assignment);

    /// <summary>Removes members that have joined but did not sync, because no other member could get their partitions.</summary>
    private void SyncPhaseEnded()
    {
        if (State is not (GroupState.CompletingRebalance or GroupState.Stable)) return;
        var silent = _members.Where(member => member.MustSync).ToList();
        if (silent.Count == 0) return;
        foreach (var member in silent) Remove(member, ErrorCode.UnknownMemberId, "did not request its assignment");
        PrepareRebalance();
    }

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
