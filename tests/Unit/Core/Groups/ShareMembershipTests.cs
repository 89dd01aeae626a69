using System.Collections.Immutable;
using ActorBroker.Core.Groups;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Groups;

public sealed class ShareMembershipTests
{
    private readonly GroupBench _bench = new();

    public ShareMembershipTests() => _bench.SetTopic("t", 3);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(7)]
    public void Each_partition_has_two_members_and_each_member_a_partition(int members)
    {
        var ids = Enumerable.Range(0, members).Select(i => $"m{i}").ToList();
        foreach (var id in ids) Beat(id, 0, "t");
        var assigned = ids.ConvertAll(id => PartitionsOf(Beat(id, 0, "t")));
        Assert.All(assigned, Assert.NotEmpty);
        for (var partition = 0; partition < 3; partition++)
            Assert.True(assigned.Count(each => each.Contains(partition)) >= Math.Min(members, 2));
        Assert.InRange(assigned.Max(each => each.Length) - assigned.Min(each => each.Length), 0, 1);
    }

    [Fact]
    public void A_member_gets_its_partitions_again_only_after_a_change()
    {
        var first = Beat("a", 0, "t");
        Assert.Equal([0, 1, 2], PartitionsOf(first));
        Assert.Null(Beat("a", first.MemberEpoch).Assignment);
        Beat("b", 0, "t");
        var changed = Beat("a", first.MemberEpoch);
        Assert.Equal(first.MemberEpoch + 1, changed.MemberEpoch);
        Assert.Equal([0, 1, 2], PartitionsOf(changed));
        _bench.AddPartitions("t", 5);
        _bench.Send(new GroupInput.TopicsChanged(["t"]));
        Assert.Equal([0, 1, 2, 3, 4], PartitionsOf(Beat("a", changed.MemberEpoch)));
    }

    [Fact]
    public void A_member_leaves_or_is_silent_for_too_long()
    {
        Beat("a", 0, "t");
        Beat("b", 0, "t");
        Assert.Equal(-1, Beat("b", -1).MemberEpoch);
        Assert.Equal(ErrorCode.UnknownMemberId, Beat("b", 2).Error);
        _bench.PassSeconds(44);
        Assert.Equal(GroupState.Stable, _bench.Group.State);
        _bench.PassSeconds(1);
        Assert.Equal(GroupState.Empty, _bench.Group.State);
        _bench.Send(new GroupInput.ExpireOffsets());
        Assert.False(_bench.Removed);
    }

    [Fact]
    public void After_a_change_of_the_coordinator_members_keep_their_epochs()
    {
        Beat("a", 0, "t");
        var epoch = Beat("b", 0, "t").MemberEpoch;
        _bench.Reload();
        Assert.Equal("share", _bench.Group.List().Type);
        Assert.Equal(ErrorCode.UnknownMemberId, Beat("b", epoch).Error); // Without its subscription.
        Assert.True(Beat("b", epoch, "t").MemberEpoch > epoch);
        Assert.Equal(ErrorCode.FencedMemberEpoch, Beat("b", 99).Error);
    }

    [Fact]
    public void A_share_group_has_no_other_members_and_no_offsets()
    {
        Beat("a", 0, "t");
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, _bench.Joined(_bench.Join()).Error);
        Assert.Equal(ErrorCode.GroupIdNotFound, _bench.Committed(_bench.Commit("a", 1)));
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Heartbeat("a", 1));
        var ticket = _bench.NextTicket();
        _bench.Send(new GroupInput.ConsumerHeartbeat(ticket, "c", 0, null, null, TimeSpan.FromSeconds(1), "c", "h", ["t"], null, null, []));
        Assert.Equal(ErrorCode.GroupIdNotFound, _bench.Replies[ticket].Error);
    }

    [Fact]
    public void A_consumer_group_never_becomes_a_share_group()
    {
        _bench.Stable(1);
        Assert.Equal(ErrorCode.GroupIdNotFound, Beat("a", 0, "t").Error);
    }

    [Fact]
    public void An_empty_share_group_can_be_deleted()
    {
        Beat("a", 0, "t");
        Delete(ErrorCode.NonEmptyGroup);
        Beat("a", -1);
        Delete(ErrorCode.None);
        Assert.True(_bench.Removed);
        _bench.Reload();
        Assert.True(_bench.Group.IsUnknown);
    }

    private void Delete(ErrorCode expected)
    {
        var ticket = _bench.NextTicket();
        _bench.Send(new GroupInput.Delete(ticket));
        Assert.Equal(expected, _bench.Answer(ticket));
    }

    private GroupReply.Heartbeat Beat(string member, int epoch, params string[] topics)
    {
        var ticket = _bench.NextTicket();
        _bench.Send(new GroupInput.ShareHeartbeat(
            ticket, member, epoch, null, "client", "/127.0.0.1", topics.Length == 0 ? null : topics.ToImmutableArray()));
        return Assert.IsType<GroupReply.Heartbeat>(_bench.Replies[ticket]);
    }

    private static int[] PartitionsOf(GroupReply.Heartbeat reply) =>
        [.. reply.Assignment!.Value.SelectMany(topic => topic.Partitions).Order()];
}
