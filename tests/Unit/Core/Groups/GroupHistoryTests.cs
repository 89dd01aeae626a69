using System.Collections.Immutable;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Groups;

/// <summary>A group remembers why it rebalanced.</summary>
public class GroupHistoryTests
{
    private readonly GroupBench _bench = new();

    [Fact]
    public void Members_of_the_classic_protocol_join_leave_and_are_silent()
    {
        var a = _bench.Join(instance: "a");
        _bench.Join(instance: "b");
        _bench.Join(instance: "c");
        _bench.PassSeconds(6);
        Assert.Equal(["1: 3 members: a joined, b joined, c joined"], History());

        SyncAndBeat();
        _bench.Leave(("", "b"));
        SyncAndBeat();
        Assert.Equal("2: 2 members: b left", History()[^1]);

        for (var i = 0; i < 3; i++)
        {
            _bench.PassSeconds(4);
            _bench.Heartbeat(_bench.Joined(a).MemberId, _bench.Group.Generation, "a");
        }
        Rejoin("a");
        Assert.Equal("3: 1 members: c did not send a heartbeat for 10 s", History()[^1]);
        SyncAndBeat();

        _bench.Leave(("", "a"));
        Assert.Equal("4: 0 members: a left", History()[^1]);
    }

    [Fact]
    public void Members_of_the_consumer_protocol_join_leave_and_are_silent()
    {
        _bench.SetTopic("t", 2);
        Beat("a", 0, topics: ["t"]);
        Assert.Equal(["1: 1 members: client-a joined"], History());

        Beat("b", 0, topics: ["t"]);
        Beat("c", 0, topics: ["t"]);
        _bench.PassSeconds(1);
        Assert.Equal("2: 3 members: client-b joined, client-c joined", History()[^1]);

        Beat("b", -1);
        _bench.PassSeconds(1);
        Assert.Equal("3: 2 members: client-b left", History()[^1]);

        _bench.PassSeconds(30);
        Beat("a", 1);
        _bench.PassSeconds(30);
        Assert.Equal("4: 1 members: client-c did not send a heartbeat for 45 s", History()[^1]);

        Beat("a", -1);
        Assert.Equal("5: 0 members: client-a left", History()[^1]);
    }

    [Fact]
    public void Each_change_while_the_next_assignment_is_due_is_a_reason()
    {
        _bench.SetTopic("t", 2);
        _bench.SetTopic("u", 2);
        Beat("a", 0, topics: ["t"]);
        Beat("b", 0, topics: ["t"]);
        Beat("a", 1, topics: ["t", "u"]);
        _bench.AddPartitions("t", 3);
        _bench.Send(new GroupInput.TopicsChanged(["t", "other"]));
        _bench.PassSeconds(1);
        Assert.Equal("2: 2 members: client-b joined, client-a changed its subscription, topic t now has 3 partitions", History()[^1]);
    }

    [Fact]
    public void Changed_topics_are_named()
    {
        _bench.SetTopic("t", 1);
        _bench.SetTopic("u", 1);
        Beat("a", 0, topics: ["t", "u", "v"]);
        _bench.PassSeconds(1);
        _bench.SetTopic("t", 0);
        _bench.AddPartitions("u", 2);
        _bench.SetTopic("v", 1);
        _bench.Send(new GroupInput.TopicsChanged(["t", "u", "v", "w"]));
        Assert.Equal("2: 1 members: topic t was deleted, topic u now has 2 partitions, topic v now has 1 partition", History()[^1]);
    }

    [Fact]
    public void Changed_topics_of_classic_members_are_named_also_if_they_change_while_the_assignment_is_stored()
    {
        _bench.SetTopic("t", 1);
        var join = _bench.Join(instance: "a", protocols: GroupBench.Subscribed("t"));
        _bench.PassSeconds(3);
        var id = _bench.Joined(join).MemberId;
        _bench.AckAtOnce = false;
        _bench.Sync(id, 1, "a");
        _bench.AddPartitions("t", 2);
        _bench.Send(new GroupInput.TopicsChanged(["t"]));
        _bench.AckAtOnce = true;
        _bench.Ack();
        _bench.Join(id, "a", GroupBench.Subscribed("t"));
        Assert.Equal("2: 1 members: topic t now has 2 partitions", History()[^1]);

        _bench.Sync(id, 2, "a");
        _bench.AddPartitions("t", 3);
        _bench.Send(new GroupInput.TopicsChanged(["t"]));
        _bench.Join(id, "a", GroupBench.Subscribed("t"));
        Assert.Equal("3: 1 members: topic t now has 3 partitions", History()[^1]);
    }

    [Fact]
    public void Members_that_join_again_are_a_reason_only_if_they_change_something()
    {
        _bench.SetTopic("t", 2);
        _bench.SetTopic("u", 2);
        var protocol = Cooperative("t");
        _bench.Join(instance: "a", protocols: protocol);
        _bench.Join(instance: "b", protocols: protocol);
        _bench.PassSeconds(6);
        SyncAndBeat();

        Rejoin("a", Cooperative("t", new TopicPartition("t", 0)), "need to revoke partitions");
        Rejoin("b", Cooperative("t", new TopicPartition("t", 1)), "group is already rebalancing");
        Assert.Equal("2: 2 members: a requested a new assignment: need to revoke partitions", History()[^1]);

        SyncAndBeat();
        Rejoin("a", Cooperative("u"), "cached metadata has changed");
        Rejoin("b", Cooperative("u"));
        Assert.Equal(
            "3: 2 members: a changed its subscription: cached metadata has changed, b changed its subscription", History()[^1]);
    }

    [Fact]
    public void A_new_member_that_waits_too_long_was_not_silent()
    {
        var bench = new GroupBench(GroupBench.Defaults with { NewMemberJoinTimeout = TimeSpan.FromSeconds(20) });
        bench.Stable(1);
        bench.Join(instance: "late");
        bench.PassSeconds(9);
        bench.Heartbeat(bench.Group.Describe().Members[0].MemberId, 1);
        bench.PassSeconds(9);
        bench.Heartbeat(bench.Group.Describe().Members[0].MemberId, 1);
        bench.PassSeconds(3);
        bench.Join(bench.Group.Describe().Members[0].MemberId);
        Assert.Equal("2: 1 members: late joined, late waited 20 s for the other members", Text(bench.Group.History[^1]));
    }

    [Fact]
    public void Clients_say_why_they_leave()
    {
        _bench.Stable(2, "a", "b");
        _bench.Send(new GroupInput.Leave(_bench.NextTicket(), [new("", "a", "the consumer is being closed"), new("", "b", "")]));
        Assert.Equal("2: 0 members: a left: the consumer is being closed, b left", History()[^1]);

        _bench.SetTopic("t", 1);
        Beat("m", 0, topics: ["t"]);
        _bench.Join(instance: "guest", protocols: GroupBench.Subscribed("t"));
        _bench.PassSeconds(1);
        _bench.Send(new GroupInput.Leave(_bench.NextTicket(), [new("", "guest", "consumer poll timeout has expired.")]));
        _bench.PassSeconds(1);
        Assert.Equal("5: 1 members: guest left: consumer poll timeout has expired.", History()[^1]);
    }

    [Fact]
    public void The_history_is_kept_over_a_restart_of_the_coordinator()
    {
        _bench.Stable(1, "a");
        var classic = History();
        _bench.Reload();
        Assert.Equal(classic, History());

        _bench.Leave(("", "a"));
        _bench.SetTopic("t", 1);
        Beat("m", 0, topics: ["t"]);
        var both = History();
        Assert.Equal(["1: 1 members: a joined", "2: 0 members: a left", "3: 1 members: client-m joined"], both);
        _bench.Reload();
        Assert.Equal(both, History());
        _bench.Send(new GroupInput.CheckAssignment());
        Assert.Equal(both, History());

        Beat("n", 0, topics: ["t"]);
        Beat("o", 0, topics: ["t"]);
        _bench.Reload(); // Before o has its partitions.
        _bench.Send(new GroupInput.CheckAssignment());
        Assert.Equal("5: 3 members: the assignment was outdated when the coordinator changed", History()[^1]);
    }

    [Fact]
    public void A_history_that_the_log_refused_is_stored_with_the_next_records()
    {
        _bench.SetTopic("t", 1);
        _bench.AckAtOnce = false;
        Beat("a", 0, topics: ["t"]);
        _bench.Log.Clear();
        _bench.Ack(ErrorCode.NotEnoughReplicas);
        _bench.AckAtOnce = true;
        Beat("a", 0, topics: ["t"]);
        _bench.Reload();
        Assert.Equal(["1: 1 members: client-a joined"], History());
    }

    [Fact]
    public void The_history_is_deleted_with_its_group()
    {
        _bench.Stable(1, "a");
        _bench.Leave(("", "a"));
        _bench.Send(new GroupInput.Delete(_bench.NextTicket()));
        Assert.True(_bench.Removed);
        _bench.Reload();
        Assert.Empty(History());

        // A crash can leave nothing but a history.
        _bench.Log.Add(new OffsetsRecord.HistoryStored("g", [new(GroupBench.Start, 1, 1, ["a joined"])]));
        _bench.Reload();
        _bench.Send(new GroupInput.ExpireOffsets());
        Assert.True(_bench.Removed);
        Assert.Equal(new OffsetsRecord.HistoryDeleted("g"), _bench.Log[^1]);
    }

    [Fact]
    public void The_history_is_bounded()
    {
        var history = new GroupHistory();
        var id = new string('m', 30_000);
        var reason = "\r\n" + new string('r', 30_000);
        for (var i = 1; i <= 60; i++)
        {
            for (var member = 0; member < 1000; member++) history.Because(id, "left", reason);
            history.Add(GroupBench.Start, i, 0);
        }
        Assert.Equal(Enumerable.Range(11, 50), history.Rebalances.Select(each => each.Generation));
        Assert.All(history.Rebalances, each =>
        {
            Assert.Equal(6, each.Reasons.Length);
            Assert.Equal($"{new string('m', 100)}… left:  {new string('r', 98)}…", each.Reasons[0]);
            Assert.Equal("and 995 more", each.Reasons[5]);
        });
    }

    [Fact]
    public void Records_have_a_time_a_generation_the_number_of_members_and_the_reasons()
    {
        var stored = new OffsetsRecord.HistoryStored(
            "g", [new(DateTimeOffset.UnixEpoch.AddMilliseconds(258), 7, 2, ["a", "b"]), new(GroupBench.Start, 8, 0, [])]);
        var (key, value) = OffsetsRecordCodec.Write(stored);
        Assert.Equal("03e8" + "000167", Convert.ToHexStringLower(key));
        Assert.StartsWith(
            "0000" + "00000002" + "0000000000000102" + "00000007" + "00000002" + "00000002" + "000161" + "000162",
            Convert.ToHexStringLower(value!), StringComparison.Ordinal);
        var read = Assert.IsType<OffsetsRecord.HistoryStored>(OffsetsRecordCodec.Read(key, value, hasValue: true));
        Assert.Equal(stored.Rebalances.Select(Text), read.Rebalances.Select(Text));
        Assert.Equal(stored.Rebalances.Select(each => each.At), read.Rebalances.Select(each => each.At));
        Assert.Equal(new OffsetsRecord.HistoryDeleted("g"), OffsetsRecordCodec.Read(key, [], hasValue: false));
    }

    private static string Text(Rebalance rebalance) =>
        $"{rebalance.Generation}: {rebalance.Members} members: {string.Join(", ", rebalance.Reasons)}";

    private string[] History() => [.. _bench.Group.History.Select(Text)];

    private void Beat(string member, int epoch, params string[] topics) => _bench.Send(new GroupInput.ConsumerHeartbeat(
        _bench.NextTicket(), member, epoch, null, null, epoch == 0 ? TimeSpan.FromMinutes(5) : null, "client", "/h",
        topics.Length > 0 ? [.. topics] : null, null, null, epoch == 0 ? [] : null));

    /// <summary>All static members join, if they must, and sync.</summary>
    private void SyncAndBeat()
    {
        if (_bench.Group.State is GroupState.PreparingRebalance)
            foreach (var member in _bench.Group.Describe().Members) _bench.Join(member.MemberId, member.InstanceId);
        _bench.SyncAll([.. _bench.Group.Describe().Members.Select(each => each.MemberId)]);
    }

    private void Rejoin(string instance, ImmutableArray<MemberProtocol>? protocols = null, string? reason = null)
    {
        var id = _bench.Group.Describe().Members.Single(each => each.InstanceId == instance).MemberId;
        _bench.Send(new GroupInput.Join(
            _bench.NextTicket(), id, instance, "client", "/h", TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(60), "consumer",
            protocols ?? GroupBench.Protocols("range"), "", RequiresKnownMemberId: true, SupportsSkippingAssignment: true, reason));
    }

    private static ImmutableArray<MemberProtocol> Cooperative(string topic, params TopicPartition[] owned) =>
        [new MemberProtocol("cooperative-sticky", SubscriptionBytes.Of([topic], owned))];
}
