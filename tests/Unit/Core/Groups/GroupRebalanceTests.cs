using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Groups;

public class GroupRebalanceTests
{
    private readonly GroupBench _bench = new();

    [Fact]
    public void Each_member_gets_the_assignment_of_the_leader()
    {
        var a = _bench.Join();
        var b = _bench.Join();
        _bench.PassSeconds(6);
        var leader = _bench.Joined(a).MemberId;
        var follower = _bench.Joined(b).MemberId;

        var waiting = _bench.Sync(follower, 1);
        Assert.True(_bench.IsWaiting(waiting));
        var sync = _bench.Sync(leader, 1, null, (leader, "t-0"), (follower, "t-1"));
        Assert.Equal("t-0", GroupBench.Text(_bench.Synced(sync).Assignment));
        Assert.Equal("t-1", GroupBench.Text(_bench.Synced(waiting).Assignment));
        Assert.Equal(GroupState.Stable, _bench.Group.State);
    }

    [Fact]
    public void The_assignment_is_in_the_log_before_a_member_gets_it()
    {
        var join = _bench.Join();
        _bench.PassSeconds(3);
        _bench.AckAtOnce = false;
        var sync = _bench.Sync(_bench.Joined(join).MemberId, 1, null, (_bench.Joined(join).MemberId, "t-0"));
        Assert.True(_bench.IsWaiting(sync));
        var stored = Assert.Single(_bench.Unacknowledged.Peek().Records.OfType<OffsetsRecord.GroupStored>());
        Assert.Equal("t-0", GroupBench.Text(Assert.Single(stored.Metadata.Members).Assignment));

        _bench.Ack();
        Assert.Equal(ErrorCode.None, _bench.Synced(sync).Error);
    }

    [Theory]
    [InlineData(ErrorCode.NotEnoughReplicas, ErrorCode.CoordinatorNotAvailable)]
    [InlineData(ErrorCode.NotLeaderOrFollower, ErrorCode.NotCoordinator)]
    public void If_the_log_refuses_the_assignment_the_group_rebalances(ErrorCode ofLog, ErrorCode toMember)
    {
        var join = _bench.Join();
        _bench.PassSeconds(3);
        _bench.AckAtOnce = false;
        var sync = _bench.Sync(_bench.Joined(join).MemberId, 1, null, (_bench.Joined(join).MemberId, "t-0"));
        _bench.Ack(ofLog);
        Assert.Equal(toMember, _bench.Synced(sync).Error);
        Assert.Equal(GroupState.PreparingRebalance, _bench.Group.State);
    }

    [Fact]
    public void A_repeated_sync_of_the_leader_does_not_change_the_assignment()
    {
        var join = _bench.Join();
        _bench.PassSeconds(3);
        var leader = _bench.Joined(join).MemberId;
        _bench.AckAtOnce = false;
        var first = _bench.Sync(leader, 1, null, (leader, "t-0"));
        var second = _bench.Sync(leader, 1, null, (leader, "t-1"));
        Assert.Single(_bench.Unacknowledged);
        _bench.Ack();
        Assert.Equal(ErrorCode.RebalanceInProgress, _bench.Synced(first).Error);
        Assert.Equal("t-0", GroupBench.Text(_bench.Synced(second).Assignment));
    }

    [Fact]
    public void A_member_that_the_leader_left_out_gets_an_empty_assignment()
    {
        var a = _bench.Join();
        var b = _bench.Join();
        _bench.PassSeconds(6);
        _bench.Sync(_bench.Joined(a).MemberId, 1, null, (_bench.Joined(a).MemberId, "all"));
        var late = _bench.Synced(_bench.Sync(_bench.Joined(b).MemberId, 1));
        Assert.Equal(ErrorCode.None, late.Error);
        Assert.True(late.Assignment.IsEmpty);
    }

    [Fact]
    public void A_new_member_starts_a_rebalance_and_the_next_generation()
    {
        var ids = _bench.Stable(2);
        var newMember = _bench.Join();
        Assert.Equal(ErrorCode.RebalanceInProgress, _bench.Heartbeat(ids[0], 1));
        _bench.Join(ids[0]);
        Assert.True(_bench.IsWaiting(newMember));
        _bench.Join(ids[1]);
        Assert.Equal(2, _bench.Joined(newMember).Generation);
    }

    [Fact]
    public void A_member_that_does_not_join_the_rebalance_is_removed()
    {
        var ids = _bench.Stable(2);
        var newMember = _bench.Join(rebalance: 60);
        _bench.Join(ids[0]);
        for (var i = 0; i < 12; i++)
        {
            _bench.Heartbeat(ids[1], 1); // It sends heartbeats, but does not join.
            _bench.PassSeconds(5);
        }
        Assert.Equal(2, _bench.Joined(newMember).Generation);
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Heartbeat(ids[1], 2));
    }

    [Fact]
    public void A_leader_that_does_not_join_the_rebalance_is_replaced_by_the_first_member_that_does()
    {
        var ids = _bench.Stable(2);
        var rejoin = _bench.Join(ids[1], protocols: [new("range", GroupBench.Bytes("other topics"))]);
        _bench.PassSeconds(60);
        Assert.Equal(ids[1], _bench.Joined(rejoin).Leader);
    }

    [Fact]
    public void A_member_without_heartbeats_is_removed_when_its_session_ends()
    {
        var ids = _bench.Stable(2);
        _bench.PassSeconds(9);
        _bench.Heartbeat(ids[0], 1);
        _bench.PassSeconds(1);
        Assert.Equal(GroupState.PreparingRebalance, _bench.Group.State);
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Heartbeat(ids[1], 1));
    }

    [Theory]
    [InlineData("sync")]
    [InlineData("commit")]
    public void Each_request_of_a_member_renews_its_session(string request)
    {
        var id = _bench.Stable(1)[0];
        _bench.PassSeconds(9);
        if (request == "sync") _bench.Sync(id, 1);
        else _bench.Commit(id, 1);
        _bench.PassSeconds(9);
        Assert.Equal(ErrorCode.None, _bench.Heartbeat(id, 1));
    }

    [Fact]
    public void A_member_that_waits_for_a_rebalance_needs_no_heartbeats()
    {
        var ids = _bench.Stable(2);
        var waiting = _bench.Join(ids[0], session: 10, rebalance: 600);
        for (var i = 0; i < 20; i++)
        {
            _bench.Heartbeat(ids[1], 1);
            _bench.PassSeconds(5);
        }
        Assert.True(_bench.IsWaiting(waiting));
    }

    [Fact]
    public void A_heartbeat_before_the_sync_is_accepted()
    {
        var join = _bench.Join();
        _bench.PassSeconds(3);
        Assert.Equal(ErrorCode.None, _bench.Heartbeat(_bench.Joined(join).MemberId, 1));
    }

    [Fact]
    public void A_member_that_does_not_sync_is_removed_after_the_rebalance_timeout()
    {
        var a = _bench.Join(rebalance: 60);
        var b = _bench.Join(rebalance: 60);
        _bench.PassSeconds(6);
        var leader = _bench.Joined(a).MemberId;
        var silent = _bench.Joined(b).MemberId;
        _bench.Sync(leader, 1, null, (leader, "t-0"));
        for (var i = 0; i < 12; i++)
        {
            _bench.Heartbeat(leader, 1);
            _bench.Heartbeat(silent, 1);
            _bench.PassSeconds(5);
        }
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Heartbeat(silent, 1));
        Assert.Equal(GroupState.PreparingRebalance, _bench.Group.State);
    }

    [Fact]
    public void Waiting_syncs_get_an_error_when_the_group_rebalances_again()
    {
        var a = _bench.Join();
        _bench.Join();
        _bench.PassSeconds(6);
        var follower = _bench.Group.Describe().Members[1].MemberId;
        var waiting = _bench.Sync(follower, 1);
        _bench.Leave((_bench.Joined(a).MemberId, null));
        Assert.Equal(ErrorCode.RebalanceInProgress, _bench.Synced(waiting).Error);
    }

    [Fact]
    public void All_requests_of_an_old_generation_are_refused()
    {
        var ids = _bench.Stable(1);
        _bench.Join(ids[0]);
        _bench.SyncAll(ids);
        Assert.Equal(2, _bench.Group.Generation);
        Assert.Equal(ErrorCode.IllegalGeneration, _bench.Heartbeat(ids[0], 1));
        Assert.Equal(ErrorCode.IllegalGeneration, _bench.Synced(_bench.Sync(ids[0], 1)).Error);
        Assert.Equal(ErrorCode.IllegalGeneration, _bench.Committed(_bench.Commit(ids[0], 1)));
    }

    [Fact]
    public void A_sync_with_another_protocol_is_refused()
    {
        var id = _bench.Stable(1)[0];
        var ticket = _bench.NextTicket();
        _bench.Send(new GroupInput.Sync(ticket, id, null, 1, "consumer", "sticky", []));
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, _bench.Synced(ticket).Error);
    }

    [Fact]
    public void A_sync_during_a_rebalance_is_refused()
    {
        var ids = _bench.Stable(2);
        _bench.Join(ids[0]);
        Assert.Equal(ErrorCode.RebalanceInProgress, _bench.Synced(_bench.Sync(ids[1], 1)).Error);
    }

    [Fact]
    public void When_the_last_member_leaves_the_group_is_empty_in_a_new_generation()
    {
        var id = _bench.Stable(1)[0];
        Assert.Equal(ErrorCode.None, Assert.Single(_bench.Leave((id, null))));
        Assert.Equal((GroupState.Empty, 2), (_bench.Group.State, _bench.Group.Generation));
        Assert.Empty(Assert.IsType<OffsetsRecord.GroupStored>(_bench.Log[^1]).Metadata.Members);
    }

    [Fact]
    public void Several_members_can_leave_by_one_request()
    {
        var ids = _bench.Stable(3);
        var results = _bench.Leave((ids[0], null), ("unknown", null), (ids[2], null));
        Assert.Equal([ErrorCode.None, ErrorCode.UnknownMemberId, ErrorCode.None], results);
        Assert.Single(_bench.Group.Describe().Members);
    }

    [Fact]
    public void An_unknown_member_that_leaves_starts_no_rebalance()
    {
        _bench.Stable(1);
        Assert.Equal(ErrorCode.UnknownMemberId, Assert.Single(_bench.Leave(("unknown", null))));
        Assert.Equal(GroupState.Stable, _bench.Group.State);
    }

    [Fact]
    public void A_request_for_an_unknown_group_leaves_no_group_behind()
    {
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Heartbeat("unknown", 3));
        Assert.True(_bench.Removed);
    }
}
