using System.Collections.Immutable;
using ActorBroker.Core;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Core.Groups;

/// <summary>Members with the protocol of KIP-848, one request after the other.</summary>
public class ConsumerGroupTests
{
    private readonly GroupBench _bench = new();

    public ConsumerGroupTests() => _bench.SetTopic("t", 4);

    [Fact]
    public void The_first_member_gets_all_partitions_at_once()
    {
        var joined = Join("a");
        Assert.Equal((ErrorCode.None, 1, "0 1 2 3"), (joined.Error, joined.MemberEpoch, Partitions(joined)));
        Assert.Null(Beat("a", 1).Assignment); // Nothing has changed.
        Assert.Equal(GroupState.Stable, _bench.Group.State);
    }

    [Fact]
    public void A_partition_gets_its_new_owner_after_the_old_one_has_given_it_up()
    {
        Join("a");
        _bench.PassSeconds(2);
        var joined = Join("b");
        Assert.Equal((2, ""), (joined.MemberEpoch, Partitions(joined)));

        var revoked = Beat("a", 1);
        Assert.Equal((1, "0 1"), (revoked.MemberEpoch, Partitions(revoked)));
        Assert.Equal("0 1", Partitions(Beat("a", 1))); // Again, until the member has given up the others.
        Assert.Null(Beat("b", 2).Assignment);
        Assert.Equal(ErrorCode.None, Commit("a", 1, partition: 3)); // Until it has given it up, it may commit.

        Assert.Equal(2, Beat("a", 1, owned: [0, 1]).MemberEpoch);
        Assert.Equal("2 3", Partitions(Beat("b", 2)));
    }

    /// <summary>librdkafka takes the interval as the time limit of a heartbeat.</summary>
    [Fact]
    public void Only_a_member_with_partitions_to_give_or_get_has_a_short_heartbeat_interval()
    {
        _bench.SetTopic("t", 3);
        Assert.Equal(5, Join("a").HeartbeatInterval.TotalSeconds);
        _bench.PassSeconds(2);
        Assert.Equal(1, Join("b").HeartbeatInterval.TotalSeconds);
        Assert.Equal(1, Beat("a", 1).HeartbeatInterval.TotalSeconds);
        Assert.Equal(5, Beat("a", 1, owned: [0, 1]).HeartbeatInterval.TotalSeconds);
        Assert.Equal(5, Beat("b", 2).HeartbeatInterval.TotalSeconds);

        _bench.PassSeconds(2);
        Assert.Equal(1, Join("c").HeartbeatInterval.TotalSeconds);
        Assert.Equal(5, Beat("b", 2).HeartbeatInterval.TotalSeconds); // Only a and c exchange a partition.
    }

    [Fact]
    public void Fifty_members_that_start_together_need_two_assignments()
    {
        _bench.SetTopic("t", 100);
        for (var i = 0; i < 50; i++) Join($"m{i}");
        for (var round = 0; round < 3; round++)
        {
            _bench.PassSeconds(1);
            for (var i = 0; i < 50; i++) Beat($"m{i}", EpochOf($"m{i}"), owned: i == 0 ? [0, 1] : null);
        }
        Assert.Equal((GroupState.Stable, 2), (_bench.Group.State, _bench.Group.Generation));
        Assert.All(_bench.Group.DescribeConsumers()!.Members, member => Assert.Equal(2, member.Assigned.Length));
    }

    [Fact]
    public void A_clock_that_is_set_back_does_not_delay_the_next_assignment()
    {
        Join("a");
        _bench.Now -= TimeSpan.FromHours(1);
        Assert.Equal(2, Join("b").MemberEpoch);
    }

    [Fact]
    public void A_member_with_a_wrong_epoch_is_fenced()
    {
        Join("a");
        Assert.Equal(ErrorCode.FencedMemberEpoch, Beat("a", 2).Error);
        Assert.Equal(ErrorCode.UnknownMemberId, Beat("b", 1).Error);
        Assert.Equal(1, Join("a").MemberEpoch); // It joins again.
    }

    [Fact]
    public void A_fenced_heartbeat_does_not_renew_the_session()
    {
        Join("a");
        _bench.PassSeconds(40);
        Assert.Equal(ErrorCode.FencedMemberEpoch, Beat("a", 2).Error);
        _bench.PassSeconds(6);
        Assert.Equal(ErrorCode.UnknownMemberId, Beat("a", 1).Error);
    }

    [Fact]
    public void A_member_that_lost_a_response_may_use_its_last_epoch_once_more()
    {
        Join("a");
        _bench.PassSeconds(2);
        _bench.AddPartitions("t", 5);
        _bench.Send(new GroupInput.TopicsChanged(["t"]));
        Assert.Equal(2, Beat("a", 1).MemberEpoch);
        var repeated = Beat("a", 1, owned: [0, 1, 2, 3]);
        Assert.Equal((2, "0 1 2 3 4"), (repeated.MemberEpoch, Partitions(repeated)));
        Assert.Equal(ErrorCode.FencedMemberEpoch, Beat("a", 1).Error);
    }

    [Fact]
    public void A_commit_of_an_earlier_epoch_counts_for_partitions_that_the_member_has_had_since()
    {
        Join("a");
        _bench.PassSeconds(2);
        _bench.AddPartitions("t", 5);
        _bench.Send(new GroupInput.TopicsChanged(["t"]));
        Beat("a", 1);
        Assert.Equal(ErrorCode.None, Commit("a", 1, partition: 0));
        Assert.Equal(ErrorCode.StaleMemberEpoch, Commit("a", 1, partition: 4));
        Assert.Equal(ErrorCode.None, Commit("a", 2, partition: 4));
        Assert.Equal(ErrorCode.UnknownMemberId, Commit("b", 2, partition: 4));
    }

    [Fact]
    public void A_static_member_that_returns_gets_its_partitions_without_a_rebalance()
    {
        Join("a", instance: "one");
        _bench.PassSeconds(2);
        Join("b");
        Beat("a", 1, "one");
        Beat("a", 1, "one", owned: [0, 1]);
        Beat("b", 2);
        var epoch = _bench.Group.Generation;
        Assert.Equal(ErrorCode.UnreleasedInstanceId, Join("a2", instance: "one").Error);

        Assert.Equal(-2, Beat("a", -2, "one").MemberEpoch);
        _bench.PassSeconds(40);
        Beat("b", 2);
        var returned = Join("a2", instance: "one");
        Assert.Equal((epoch, "0 1"), (returned.MemberEpoch, Partitions(returned)));
        Assert.Equal(ErrorCode.FencedInstanceId, Beat("a", 2, "one").Error);
        Assert.Equal(epoch, _bench.Group.Generation);
    }

    [Fact]
    public void A_static_member_that_does_not_return_loses_its_partitions_when_its_session_ends()
    {
        Join("a", instance: "one");
        Beat("a", -2, "one");
        _bench.PassSeconds(46);
        Assert.Equal(GroupState.Empty, _bench.Group.State);
        Assert.Equal(ErrorCode.UnknownMemberId, Beat("a", 1, "one").Error);
    }

    [Fact]
    public void A_silent_member_is_removed_and_one_that_keeps_revoked_partitions_too()
    {
        Join("a");
        _bench.PassSeconds(40);
        Join("b");
        Beat("a", 1);
        _bench.PassSeconds(40);
        Beat("a", 1);
        Beat("b", 2);
        _bench.PassSeconds(30); // Its rebalance timeout is one minute.
        Assert.Equal(ErrorCode.UnknownMemberId, Beat("a", 1).Error);
        Assert.Equal("0 1 2 3", Partitions(Beat("b", 2)));
        _bench.PassSeconds(46);
        Assert.Equal(GroupState.Empty, _bench.Group.State);
        Assert.Equal("client-b did not send a heartbeat for 45 s", Assert.Single(_bench.Group.History[^1].Reasons));
    }

    [Fact]
    public void A_regular_expression_subscribes_to_topics_whose_whole_name_matches()
    {
        _bench.SetTopic("orders-eu", 1);
        _bench.SetTopic("old-orders-eu", 1);
        var joined = Join("a", topics: [], regex: "orders-.*|x");
        Assert.Equal(_bench.Metadata.Topic("orders-eu")!.Id, Assert.Single(joined.Assignment!.Value).Topic);

        _bench.PassSeconds(2);
        _bench.SetTopic("orders-us", 1);
        _bench.Send(new GroupInput.TopicsChanged(["orders-us"]));
        Assert.Equal(2, Beat("a", 1).Assignment!.Value.Length);
        Assert.Equal(ErrorCode.InvalidRegularExpression, Join("b", regex: "orders-(").Error);
        Assert.Equal(ErrorCode.InvalidRegularExpression, Join("b", regex: @"(a)\1").Error);
    }

    [Fact]
    public void A_regular_expression_matches_only_topics_that_the_member_may_describe()
    {
        var bench = new GroupBench(GroupBench.Defaults with
        {
            Consumers = GroupBench.Defaults.Consumers with { Acls = new(["User:admin"], AllowsWithoutAcl: false) },
        });
        bench.SetTopic("orders", 2);
        bench.SetTopic("salaries", 1);
        var orders = new Acl(
            AclResourceType.Topic, "orders", AclPatternType.Literal, "User:alice", "10.0.0.1", AclOperation.Read, AclPermission.Allow);
        bench.Apply(new MetadataEvent.AclCreated(orders));
        Assert.Equal(["orders"], Beat("alice", 0));
        bench.Apply(new MetadataEvent.AclDeleted(orders));
        bench.PassSeconds(2);
        bench.Send(new GroupInput.AclsChanged());
        Assert.Equal([], Beat("alice", 1));
        Assert.Equal("the assignment no longer matched the members' permissions", Assert.Single(bench.Group.History[^1].Reasons));
        bench.PassSeconds(2);
        Assert.Equal(["orders", "salaries"], Beat("admin", 0));

        string[] Beat(string user, int epoch)
        {
            var ticket = bench.NextTicket();
            bench.Send(new GroupInput.ConsumerHeartbeat(
                ticket, user, epoch, null, null, TimeSpan.FromMinutes(1), "client", "/10.0.0.1", [], ".*", null, [])
            {
                Principal = new("User", user),
            });
            var assignment = ((GroupReply.Heartbeat)bench.Replies[ticket]).Assignment!.Value;
            return [.. assignment.Select(topic => bench.Metadata.Topic(topic.Topic)!.Name).Order()];
        }
    }

    [Fact]
    public void An_unknown_assignor_is_refused_and_changes_nothing()
    {
        var id = _bench.Stable(1)[0]; // A classic group, led by a client.
        Assert.Equal(ErrorCode.UnsupportedAssignor, Join("a", assignor: "mine").Error);
        Assert.Equal(("classic", ErrorCode.None), (_bench.Group.List().Type, _bench.Heartbeat(id, 1)));
    }

    [Fact]
    public void A_group_changes_its_protocol_with_its_members()
    {
        var classic = JoinClassic();
        Assert.Equal("consumer", (Join("a"), _bench.Group.List().Type).Type);
        Assert.Equal(ErrorCode.RebalanceInProgress, _bench.Heartbeat(classic, 1));
        var joined = _bench.Joined(_bench.Join(classic, protocols: GroupBench.Subscribed("t")));
        Assert.Equal((2, ""), (joined.Generation, joined.Leader)); // It waits for no other member.
        var part = _bench.Synced(_bench.Sync(classic, 2));
        Assert.Equal(2, ConsumerProtocol.ReadAssignment(part.Assignment).Count);
        Assert.Equal("2 3", Partitions(Beat("a", 2)));

        Beat("a", -1);
        Assert.Equal("classic", _bench.Group.List().Type);
        Assert.Null(_bench.Log.OfType<OffsetsRecord.GroupStored>().Last().Metadata.Leader); // The next coordinator assigns partitions too.
        Assert.Equal(ErrorCode.RebalanceInProgress, _bench.Heartbeat(classic, 2));
        Assert.Equal(3, _bench.Joined(_bench.Join(classic, protocols: GroupBench.Subscribed("t"))).Generation);
    }

    [Fact]
    public void A_group_whose_assignor_only_clients_know_stays_classic()
    {
        var join = _bench.Join(protocols: [new("mine", GroupBench.Subscribed("t")[0].Metadata)]);
        _bench.PassSeconds(3);
        _bench.SyncAll(_bench.Joined(join).MemberId);
        Assert.Equal(ErrorCode.GroupIdNotFound, Join("a").Error);
        Assert.Equal(ErrorCode.None, _bench.Heartbeat(_bench.Joined(join).MemberId, 1));
    }

    [Fact]
    public void Members_that_the_log_refused_are_written_later_without_a_request()
    {
        _bench.AckAtOnce = false;
        var ticket = Send("a", 0);
        Assert.True(_bench.IsWaiting(ticket));
        _bench.Ack(ErrorCode.NotEnoughReplicas);
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, _bench.Replies[ticket].Error);
        Assert.Empty(_bench.Unacknowledged);
        _bench.PassSeconds(1);
        Assert.Contains(_bench.Unacknowledged.Peek().Records, record => record is OffsetsRecord.ConsumerMemberStored { MemberId: "a" });
    }

    [Fact]
    public void Records_that_are_too_large_for_one_batch_are_written_in_several()
    {
        _bench.AckAtOnce = false;
        var ticket = Send("a", 0);
        _bench.Ack(ErrorCode.MessageTooLarge);
        while (_bench.Unacknowledged.Count > 0) _bench.Ack();
        Assert.Equal(ErrorCode.None, _bench.Replies[ticket].Error);
        Assert.IsType<OffsetsRecord.TargetEpochStored>(_bench.Log[^1]);
    }

    private string JoinClassic()
    {
        var join = _bench.Join(protocols: GroupBench.Subscribed("t"));
        _bench.PassSeconds(3);
        var id = _bench.Joined(join).MemberId;
        _bench.Sync(id, 1);
        return id;
    }

    private int EpochOf(string member) => _bench.Group.DescribeConsumers()!.Members.Single(each => each.MemberId == member).Epoch;

    private GroupReply.Heartbeat Join(
        string member, string? instance = null, string[]? topics = null, string? regex = null, string? assignor = null) =>
        Assert.IsType<GroupReply.Heartbeat>(_bench.Replies[Send(member, 0, instance, topics ?? ["t"], regex, assignor, owned: [])]);

    private GroupReply.Heartbeat Beat(string member, int epoch, string? instance = null, int[]? owned = null) =>
        Assert.IsType<GroupReply.Heartbeat>(_bench.Replies[Send(member, epoch, instance, owned: owned)]);

    private Ticket Send(
        string member, int epoch, string? instance = null, string[]? topics = null, string? regex = null, string? assignor = null,
        int[]? owned = null)
    {
        var ticket = _bench.NextTicket();
        ImmutableArray<TopicPartitions>? partitions = owned is null ? null
            : owned.Length == 0 ? []
            : [new TopicPartitions(_bench.Metadata.Topic("t")!.Id, [.. owned])];
        _bench.Send(new GroupInput.ConsumerHeartbeat(
            ticket, member, epoch, instance, null, epoch == 0 ? TimeSpan.FromMinutes(1) : null, "client", "/h",
            topics?.ToImmutableArray() ?? (epoch == 0 ? ["t"] : null), regex, assignor, partitions));
        return ticket;
    }

    private ErrorCode Commit(string member, int epoch, int partition) =>
        _bench.Committed(_bench.Commit(member, epoch, partition: partition));

    private static string Partitions(GroupReply.Heartbeat reply) =>
        string.Join(" ", reply.Assignment!.Value.SelectMany(topic => topic.Partitions));
}
