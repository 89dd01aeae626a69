using ActorBroker.Core.Groups;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Groups;

public class GroupJoinTests
{
    private readonly GroupBench _bench = new();

    [Fact]
    public void The_first_member_waits_for_the_initial_delay_and_is_the_leader()
    {
        var join = _bench.Join();
        _bench.PassSeconds(2.9);
        Assert.True(_bench.IsWaiting(join));
        Assert.Equal(GroupState.PreparingRebalance, _bench.Group.State);

        _bench.PassSeconds(0.1);
        var joined = _bench.Joined(join);
        Assert.Equal((ErrorCode.None, 1, "range"), (joined.Error, joined.Generation, joined.Protocol));
        Assert.Equal(joined.MemberId, joined.Leader);
        Assert.Equal("range subscription", GroupBench.Text(Assert.Single(joined.Members).Metadata));
        Assert.Equal(GroupState.CompletingRebalance, _bench.Group.State);
    }

    [Fact]
    public void New_members_extend_the_initial_delay()
    {
        var first = _bench.Join();
        _bench.PassSeconds(2);
        _bench.Join();
        _bench.PassSeconds(2); // The first delay has passed, but a new member joined during it.
        Assert.True(_bench.IsWaiting(first));
        _bench.PassSeconds(2);
        Assert.Equal(2, _bench.Joined(first).Members.Length);
    }

    [Fact]
    public void The_initial_delay_ends_at_the_rebalance_timeout()
    {
        var first = _bench.Join(rebalance: 10);
        for (var second = 0; second < 10; second++)
        {
            _bench.PassSeconds(1);
            if (_bench.IsWaiting(first)) _bench.Join(rebalance: 10);
        }
        Assert.False(_bench.IsWaiting(first));
    }

    [Fact]
    public void Without_initial_delay_the_first_join_is_answered_at_once()
    {
        var bench = new GroupBench(GroupBench.Defaults with { InitialRebalanceDelay = TimeSpan.Zero });
        Assert.Equal(1, bench.Joined(bench.Join()).Generation);
    }

    [Fact]
    public void Only_the_leader_gets_the_list_of_members()
    {
        var leader = _bench.Join();
        var follower = _bench.Join();
        _bench.PassSeconds(6);
        Assert.Equal(2, _bench.Joined(leader).Members.Length);
        Assert.Empty(_bench.Joined(follower).Members);
        Assert.Equal(_bench.Joined(leader).MemberId, _bench.Joined(follower).Leader);
    }

    [Fact]
    public void A_new_member_must_join_again_with_its_id()
    {
        var given = _bench.Joined(_bench.Join(requiresKnownMemberId: true));
        Assert.Equal(ErrorCode.MemberIdRequired, given.Error);
        Assert.Empty(_bench.Group.Describe().Members);

        var join = _bench.Join(given.MemberId, requiresKnownMemberId: true);
        _bench.PassSeconds(3);
        Assert.Equal((ErrorCode.None, given.MemberId), (_bench.Joined(join).Error, _bench.Joined(join).MemberId));
    }

    [Fact]
    public void The_id_of_a_client_that_does_not_join_again_expires_after_its_session_timeout()
    {
        var given = _bench.Joined(_bench.Join(requiresKnownMemberId: true, session: 10)).MemberId;
        _bench.PassSeconds(10);
        Assert.True(_bench.Removed); // The group had no other member.
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, _bench.Joined(_bench.Join(given)).Error);
    }

    [Fact]
    public void A_rebalance_waits_for_new_members_that_got_an_id()
    {
        var ids = _bench.Stable(1);
        var given = _bench.Joined(_bench.Join(requiresKnownMemberId: true)).MemberId;
        var rejoin = _bench.Join(ids[0]);
        Assert.True(_bench.IsWaiting(rejoin));
        _bench.Join(given);
        Assert.Equal(2, _bench.Joined(rejoin).Members.Length);
    }

    [Fact]
    public void A_rebalance_does_not_wait_for_an_id_that_has_expired()
    {
        var ids = _bench.Stable(1);
        _bench.Join(requiresKnownMemberId: true, session: 10);
        var rejoin = _bench.Join(ids[0]);
        _bench.PassSeconds(10);
        Assert.Single(_bench.Joined(rejoin).Members);
    }

    [Theory]
    [InlineData(5.999)]
    [InlineData(1800.001)]
    public void A_session_timeout_outside_of_the_limits_is_refused(double seconds) =>
        Assert.Equal(ErrorCode.InvalidSessionTimeout, _bench.Joined(_bench.Join(session: seconds)).Error);

    [Fact]
    public void An_unknown_member_id_is_refused() =>
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Joined(_bench.Join("unknown")).Error);

    [Fact]
    public void Another_protocol_type_is_refused()
    {
        _bench.Join(type: "consumer");
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, _bench.Joined(_bench.Join(type: "connect")).Error);
    }

    [Fact]
    public void A_member_without_protocols_is_refused() =>
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, _bench.Joined(_bench.Join(protocols: [])).Error);

    [Fact]
    public void A_member_without_a_protocol_that_all_members_support_is_refused()
    {
        _bench.Join(protocols: GroupBench.Protocols("range", "sticky"));
        _bench.Join(protocols: GroupBench.Protocols("sticky"));
        var join = _bench.Join(protocols: GroupBench.Protocols("range"));
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, _bench.Joined(join).Error);
    }

    [Fact]
    public void The_protocol_with_the_most_votes_is_chosen_among_those_that_all_members_support()
    {
        var first = _bench.Join(protocols: GroupBench.Protocols("range", "sticky", "roundrobin"));
        _bench.Join(protocols: GroupBench.Protocols("only-mine", "sticky", "range"));
        _bench.Join(protocols: GroupBench.Protocols("sticky", "range"));
        _bench.PassSeconds(6);
        Assert.Equal("sticky", _bench.Joined(first).Protocol);
    }

    [Fact]
    public void A_full_group_refuses_new_members()
    {
        var bench = new GroupBench(GroupBench.Defaults with { MaxSize = 2 });
        var ids = bench.Stable(2);
        Assert.Equal(ErrorCode.GroupMaxSizeReached, bench.Joined(bench.Join()).Error);
        Assert.Equal(ErrorCode.None, bench.Heartbeat(ids[1], 1));
        Assert.Equal(GroupState.Stable, bench.Group.State);
    }

    [Fact]
    public void If_a_group_has_too_many_members_those_that_join_first_stay()
    {
        var log = new GroupBench();
        log.Stable(3);
        var bench = new GroupBench(GroupBench.Defaults with { MaxSize = 2 });
        bench.Log.AddRange(log.Log);
        bench.Reload();
        var ids = bench.Group.Describe().Members.Select(each => each.MemberId).ToArray();

        var leader = bench.Join(ids[0]);
        var second = bench.Join(ids[1]);
        var third = bench.Join(ids[2]);
        Assert.Equal(ErrorCode.GroupMaxSizeReached, bench.Joined(third).Error);
        Assert.Equal(ErrorCode.None, bench.Joined(second).Error);
        Assert.Equal(2, bench.Joined(leader).Members.Length);
    }

    [Fact]
    public void A_follower_that_joins_again_without_changes_gets_the_current_generation()
    {
        var ids = _bench.Stable(2);
        var joined = _bench.Joined(_bench.Join(ids[1]));
        Assert.Equal((ErrorCode.None, 1), (joined.Error, joined.Generation));
        Assert.Equal(GroupState.Stable, _bench.Group.State);
    }

    [Fact]
    public void A_leader_that_joins_again_starts_a_rebalance()
    {
        var ids = _bench.Stable(2);
        Assert.True(_bench.IsWaiting(_bench.Join(ids[0])));
        Assert.Equal(GroupState.PreparingRebalance, _bench.Group.State);
    }

    [Fact]
    public void A_follower_with_another_subscription_starts_a_rebalance()
    {
        var ids = _bench.Stable(2);
        _bench.Join(ids[1], protocols: [new MemberProtocol("range", GroupBench.Bytes("other topics"))]);
        Assert.Equal(GroupState.PreparingRebalance, _bench.Group.State);
    }

    [Fact]
    public void A_repeated_join_before_the_sync_gets_the_same_response()
    {
        var join = _bench.Join();
        _bench.PassSeconds(3);
        var again = _bench.Joined(_bench.Join(_bench.Joined(join).MemberId));
        Assert.Equal(1, again.Generation);
        Assert.Single(again.Members);
    }

    [Fact]
    public void A_repeated_join_ends_the_wait_of_the_earlier_one()
    {
        var ids = _bench.Stable(2);
        var given = _bench.Join(ids[0]);
        var again = _bench.Join(ids[0]);
        Assert.Equal(ErrorCode.RebalanceInProgress, _bench.Joined(given).Error);
        _bench.Join(ids[1]);
        Assert.Equal(2, _bench.Joined(again).Generation);
    }

    [Fact]
    public void A_new_member_whose_join_waits_for_five_minutes_is_removed()
    {
        var ids = _bench.Stable(1);
        var newMember = _bench.Join(rebalance: 3600);
        for (var second = 0; second < 300; second += 5)
        {
            Assert.Equal(ErrorCode.RebalanceInProgress, _bench.Heartbeat(ids[0], 1));
            Assert.True(_bench.IsWaiting(newMember));
            _bench.PassSeconds(5);
        }
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Joined(newMember).Error);
    }
}
