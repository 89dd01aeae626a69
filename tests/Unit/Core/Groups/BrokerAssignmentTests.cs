using System.Collections.Immutable;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Core.Groups;

/// <summary>The coordinator assigns the partitions (<c>group.assignment=broker</c>).</summary>
public class BrokerAssignmentTests
{
    private readonly GroupBench _bench = new();

    public BrokerAssignmentTests() => _bench.SetTopic("t", 4);

    [Fact]
    public void No_member_is_the_leader_and_each_gets_its_part()
    {
        var ids = Join(Subscribed("range"), Subscribed("range"));
        Assert.Equal(["t0 t1", "t2 t3"], Sync(ids));
        Assert.Equal(GroupState.Stable, _bench.Group.State);
    }

    [Fact]
    public void All_join_responses_have_an_empty_leader_and_no_members()
    {
        var tickets = new[] { _bench.Join(protocols: Subscribed("range")), _bench.Join(protocols: Subscribed("range")) };
        _bench.PassSeconds(6);
        foreach (var joined in tickets.Select(_bench.Joined))
        {
            Assert.Equal((ErrorCode.None, "", "range"), (joined.Error, joined.Leader, joined.Protocol));
            Assert.Empty(joined.Members);
        }
    }

    [Theory]
    [InlineData("roundrobin")]
    [InlineData("RoundRobinAssigner")]
    public void Round_robin_is_known_by_Kafkas_name_and_by_that_of_kafkajs(string protocol) =>
        Assert.Equal(["t0 t2", "t1 t3"], Sync(Join(Subscribed(protocol), Subscribed(protocol))));

    [Theory]
    [InlineData("stream", "consumer")]
    [InlineData("range", "connect")]
    public void For_other_protocols_a_client_leads(string protocol, string type)
    {
        var join = _bench.Join(protocols: Subscribed(protocol), type: type);
        _bench.PassSeconds(3);
        Assert.Equal(_bench.Joined(join).MemberId, _bench.Joined(join).Leader);
    }

    [Fact]
    public void With_a_malformed_subscription_a_client_leads_until_that_member_has_left()
    {
        var good = _bench.Join(protocols: Subscribed("range"));
        var bad = _bench.Join(protocols: [new("range", new byte[] { 0, 0, 0x7f, 0xff, 0xff, 0xff, 1 })]);
        _bench.PassSeconds(6);
        var id = _bench.Joined(good).MemberId;
        Assert.Equal((id, 2), (_bench.Joined(good).Leader, _bench.Joined(good).Members.Length));
        Assert.Equal(["client"], _bench.Unusable);
        _bench.SyncAll(id, _bench.Joined(bad).MemberId);

        _bench.Leave((_bench.Joined(bad).MemberId, null));
        var again = _bench.Join(id, protocols: Subscribed("range"));
        Assert.Equal("", _bench.Joined(again).Leader);
        Assert.Equal(["t0 t1 t2 t3"], Sync(id));
    }

    /// <summary>kafkajs up to 1.12 joins again only with the topics of its last partitions, and without any if it had none.</summary>
    [Theory]
    [InlineData("RoundRobinAssigner", true)]
    [InlineData("roundrobin", false)]
    public void A_client_leads_if_a_member_with_the_assignor_of_kafkajs_subscribes_to_no_topic(string protocol, bool leads)
    {
        var first = _bench.Join(protocols: Subscribed(protocol));
        _bench.Join(protocols: [new(protocol, ConsumerProtocol.WriteSubscription([], [], -1))]);
        _bench.PassSeconds(6);
        Assert.Equal(leads ? _bench.Joined(first).MemberId : "", _bench.Joined(first).Leader);
    }

    /// <summary>kafka-go declares version 1 and sends the fields of version 0.</summary>
    [Fact]
    public void A_subscription_may_lack_the_fields_of_its_version_if_another_member_sends_them() =>
        Assert.Equal(["t0 t1", "t2 t3"], Sync(Join(Short(), Subscribed("range"))));

    /// <summary>Such a group may use a format of its own for assignments, as @platformatic/kafka does before 1.9.</summary>
    [Fact]
    public void A_client_leads_if_all_subscriptions_lack_the_fields_of_their_version()
    {
        var first = _bench.Join(protocols: Short());
        _bench.Join(protocols: Short());
        _bench.PassSeconds(6);
        Assert.Equal(_bench.Joined(first).MemberId, _bench.Joined(first).Leader);
        Assert.Equal(["client"], _bench.Unusable);
    }

    [Fact]
    public void With_the_config_client_a_client_leads()
    {
        _bench.Configure("group.assignment", "client");
        var join = _bench.Join(protocols: Subscribed("range"));
        _bench.PassSeconds(3);
        Assert.Equal(_bench.Joined(join).MemberId, _bench.Joined(join).Leader);
    }

    [Fact]
    public void The_log_has_the_assignment_before_a_member_gets_it()
    {
        var ids = Join(Subscribed("range"), Subscribed("range"));
        _bench.AckAtOnce = false;
        var first = _bench.Sync(ids[0], 1);
        var second = _bench.Sync(ids[1], 1);
        Assert.True(_bench.IsWaiting(first) && _bench.IsWaiting(second));
        var stored = Assert.Single(_bench.Unacknowledged.Peek().Records.OfType<OffsetsRecord.GroupStored>()).Metadata;
        Assert.Null(stored.Leader);
        Assert.Equal(["t0 t1", "t2 t3"], stored.Members.Select(member => Partitions(member.Assignment)));

        _bench.Ack();
        Assert.Equal("t0 t1", Partitions(_bench.Synced(first).Assignment));
        Assert.Empty(_bench.Unacknowledged);
    }

    [Fact]
    public void If_the_log_refuses_the_assignment_the_first_member_gets_the_error()
    {
        var ids = Join(Subscribed("range"));
        _bench.AckAtOnce = false;
        var sync = _bench.Sync(ids[0], 1);
        _bench.Ack(ErrorCode.MessageTooLarge);
        Assert.Equal(ErrorCode.UnknownServerError, _bench.Synced(sync).Error);
    }

    [Fact]
    public void Cooperative_members_first_revoke_partitions_that_others_get_in_the_next_generation()
    {
        var first = Join(Cooperative())[0];
        Assert.Equal(["t0 t1 t2 t3"], Sync(first));

        var join = _bench.Join(protocols: Cooperative());
        _bench.Join(first, protocols: Cooperative(0, 1, 2, 3));
        var second = _bench.Joined(join).MemberId;
        Assert.Equal(["t0 t1", ""], Sync(first, second));
        Assert.Equal(GroupState.Stable, _bench.Group.State);

        _bench.Join(first, protocols: Cooperative(0, 1)); // It has revoked the others, so its subscription has changed.
        _bench.Join(second, protocols: Cooperative());
        Assert.Equal(["t0 t1", "t2 t3"], Sync(first, second));
        Assert.Equal(3, _bench.Group.Generation);
    }

    /// <summary>sarama returns the user data of its last assignment in its next subscription.</summary>
    [Fact]
    public void Members_that_return_the_user_data_of_a_sticky_assignment_keep_their_partitions()
    {
        var ids = Join(Subscribed("sticky"), Subscribed("sticky"));
        var userData = Array.ConvertAll(ids, id => UserData(_bench.Synced(_bench.Sync(id, 1)).Assignment));
        Assert.Equal(["t0 t2", "t1 t3"], Sync(ids));

        var third = _bench.Join(protocols: Subscribed("sticky"));
        for (var i = 0; i < ids.Length; i++)
            _bench.Join(ids[i], protocols: [new("sticky", ConsumerProtocolTests.Subscription(0, ["t"], [], 0, userData[i]))]);
        Assert.Equal(["t0", "t1 t3", "t2"], Sync([.. ids, _bench.Joined(third).MemberId]));
    }

    [Fact]
    public void A_member_that_joins_again_without_changes_gets_the_current_generation()
    {
        var ids = Join(Subscribed("range"), Subscribed("range"));
        Sync(ids);
        Assert.All(ids, id => Assert.Equal(1, _bench.Joined(_bench.Join(id, protocols: Subscribed("range"))).Generation));
        Assert.Equal(GroupState.Stable, _bench.Group.State);
    }

    [Theory]
    [InlineData("t", 5, GroupState.PreparingRebalance)]
    [InlineData("t", 0, GroupState.PreparingRebalance)]
    [InlineData("new", 1, GroupState.PreparingRebalance)]
    [InlineData("other", 1, GroupState.Stable)]
    internal void The_group_rebalances_when_a_subscribed_topic_changes(string topic, int partitions, GroupState expected)
    {
        Sync(Join(Subscribed("range", "t", "new"), Subscribed("range")));
        _bench.SetTopic(topic, partitions);
        _bench.Send(new GroupInput.TopicsChanged([topic]));
        Assert.Equal(expected, _bench.Group.State);
    }

    [Fact]
    public void A_topic_that_changes_while_the_assignment_is_stored_starts_a_rebalance()
    {
        var id = Join(Subscribed("range"))[0];
        _bench.AckAtOnce = false;
        var sync = _bench.Sync(id, 1);
        _bench.SetTopic("t", 5);
        _bench.Send(new GroupInput.TopicsChanged(["t"]));
        _bench.Ack();
        Assert.Equal("t0 t1 t2 t3", Partitions(_bench.Synced(sync).Assignment));
        Assert.Equal(GroupState.PreparingRebalance, _bench.Group.State);
    }

    [Fact]
    public void A_restored_group_rebalances_if_a_topic_has_changed_meanwhile()
    {
        Sync(Join(Subscribed("range")));
        _bench.Reload();
        _bench.Send(new GroupInput.CheckAssignment());
        Assert.Equal(GroupState.Stable, _bench.Group.State);

        _bench.SetTopic("t", 5);
        _bench.Reload();
        _bench.Send(new GroupInput.CheckAssignment());
        Assert.Equal(GroupState.PreparingRebalance, _bench.Group.State);
    }

    [Fact]
    public void A_restored_group_with_a_malformed_assignment_rebalances()
    {
        Sync(Join(Subscribed("range")));
        var stored = Assert.IsType<OffsetsRecord.GroupStored>(_bench.Log[^1]);
        var member = Assert.Single(stored.Metadata.Members) with { Assignment = new byte[] { 1 } };
        _bench.Log.Add(stored with { Metadata = stored.Metadata with { Members = [member] } });
        _bench.Reload();
        _bench.Send(new GroupInput.CheckAssignment());
        Assert.Equal(GroupState.PreparingRebalance, _bench.Group.State);
    }

    [Fact]
    public void A_group_that_a_client_leads_ignores_changes_of_topics()
    {
        _bench.Stable(1);
        _bench.Send(new GroupInput.TopicsChanged(["t"]));
        Assert.Equal(GroupState.Stable, _bench.Group.State);
    }

    [Theory]
    [InlineData("t", true)]
    [InlineData("u", false)]
    public void A_restarted_static_member_keeps_its_partitions_unless_it_subscribes_to_other_topics(string topic, bool keeps)
    {
        _bench.SetTopic("u", 1);
        var join = _bench.Join(instance: "i", protocols: Subscribed("range"));
        _bench.PassSeconds(3);
        _bench.Sync(_bench.Joined(join).MemberId, 1, "i");

        var restarted = _bench.Join(instance: "i", protocols: Subscribed("range", topic), canSkip: true);
        Assert.Equal(keeps ? 1 : 2, _bench.Joined(restarted).Generation);
        Assert.Equal(("", false), (_bench.Joined(restarted).Leader, _bench.Joined(restarted).SkipAssignment));
    }

    [Fact]
    public void A_topic_to_which_only_a_restarted_static_member_subscribes_starts_a_rebalance_when_it_is_created()
    {
        var join = _bench.Join(instance: "i", protocols: Subscribed("range"));
        _bench.PassSeconds(3);
        _bench.Sync(_bench.Joined(join).MemberId, 1, "i");
        _bench.Join(instance: "i", protocols: Subscribed("range", "t", "new"));
        Assert.Equal(GroupState.Stable, _bench.Group.State);

        _bench.SetTopic("new", 1);
        _bench.Send(new GroupInput.TopicsChanged(["other", "new"]));
        Assert.Equal(GroupState.PreparingRebalance, _bench.Group.State);
    }

    private static ImmutableArray<MemberProtocol> Subscribed(string protocol, params string[] topics) =>
        [new(protocol, ConsumerProtocol.WriteSubscription(topics.Length > 0 ? topics : ["t"], [], -1))];

    private static ImmutableArray<MemberProtocol> Cooperative(params int[] owned) =>
        [new("cooperative-sticky", ConsumerProtocolTests.Subscription(2, ["t"], owned, generation: 1))];

    /// <summary>Version 1 without the partitions that the member owns.</summary>
    private static ImmutableArray<MemberProtocol> Short() =>
        [new("range", new byte[] { 0, 1, 0, 0, 0, 1, 0, 1, (byte)'t', 255, 255, 255, 255 })];

    private static byte[]? UserData(ReadOnlyMemory<byte> assignment)
    {
        var wire = new WireReader(assignment);
        wire.Int16();
        for (var topics = wire.ArrayLength(flexible: false); topics > 0; topics--)
        {
            wire.String(flexible: false);
            wire.Int32Array(flexible: false);
        }
        return wire.Memory(flexible: false)?.ToArray();
    }

    /// <summary>The members join an empty group.</summary>
    private string[] Join(params ImmutableArray<MemberProtocol>[] members)
    {
        var tickets = Array.ConvertAll(members, protocols => _bench.Join(protocols: protocols));
        _bench.PassSeconds(6);
        return Array.ConvertAll(tickets, ticket => _bench.Joined(ticket).MemberId);
    }

    private string[] Sync(params string[] ids) =>
        Array.ConvertAll(ids, id => Partitions(_bench.Synced(_bench.Sync(id, _bench.Group.Generation)).Assignment));

    private static string Partitions(ReadOnlyMemory<byte> assignment) =>
        string.Join(' ', ConsumerProtocol.ReadAssignment(assignment).Select(p => $"{p.Topic}{p.Partition}"));
}
