using System.Collections.Immutable;
using ActorBroker.Core;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Groups;

/// <summary>A member with invalid or very large requests does not stop the others of its group.</summary>
public class BadMembersTests
{
    private readonly GroupBench _bench = new();

    public BadMembersTests() => _bench.SetTopic("t", 4);

    private Ticket Beat(string memberId, int epoch = 0, string? instance = null, string[]? topics = null, string? regex = null,
        ImmutableArray<TopicPartitions>? owned = null, TimeSpan? rebalance = null)
    {
        var ticket = _bench.NextTicket();
        var isJoin = epoch == 0;
        _bench.Send(new GroupInput.ConsumerHeartbeat(
            ticket, memberId, epoch, instance, null, rebalance ?? (isJoin ? TimeSpan.FromMinutes(1) : null),
            "client", "/h", topics is not null ? [.. topics] : isJoin ? ["t"] : null, regex, null, isJoin ? [] : owned));
        return ticket;
    }

    private GroupReply.Heartbeat Reply(Ticket ticket) => Assert.IsType<GroupReply.Heartbeat>(_bench.Replies[ticket]);

    [Fact]
    public void A_static_member_can_not_return_with_the_id_of_another_member()
    {
        Beat("a");
        Beat("b", instance: "i");
        Beat("b", epoch: -2, instance: "i");
        Assert.Equal(ErrorCode.InvalidRequest, Reply(Beat("a", instance: "i")).Error);
        Assert.Equal(ErrorCode.None, Reply(Beat("c", instance: "i")).Error);
    }

    [Fact]
    public void Duplicate_topics_and_partitions_count_once()
    {
        var joined = Reply(Beat("a", topics: ["t", "t", "no-such", "t"]));
        Assert.Equal([0, 1, 2, 3], joined.Assignment!.Value.SelectMany(topic => topic.Partitions));
        TopicPartitions all = joined.Assignment.Value[0], unknown = new(new TopicId(99), [7, -1, int.MaxValue]);
        Assert.Equal(ErrorCode.None, Reply(Beat("a", joined.MemberEpoch, owned: [all, unknown, all])).Error);
        _bench.PassSeconds(1);
        Beat("b");
        var revoked = Reply(Beat("a", joined.MemberEpoch, owned: [all, unknown, all]));
        Assert.Equal(2, revoked.Assignment!.Value.Sum(topic => topic.Partitions.Length));
    }

    /// <summary>The log refuses their records in one batch.</summary>
    [Fact]
    public void Ten_thousand_members_can_join_at_once()
    {
        _bench.AckAtOnce = false;
        Ticket[] tickets = [.. Enumerable.Range(0, 10_000).Select(i => Beat($"m-{i}"))];
        for (var left = 1000; _bench.Unacknowledged.Count > 0 && left > 0; left--)
            _bench.Ack(_bench.Unacknowledged.Peek().Records.Length > 5000 ? ErrorCode.MessageTooLarge : ErrorCode.None);
        Assert.All(tickets, ticket => Assert.Equal(ErrorCode.None, Reply(ticket).Error));
        _bench.Reload();
        Assert.Equal(10_000, _bench.Group.Describe().Members.Length);
    }

    [Fact]
    public void A_subscription_that_the_log_could_not_store_is_refused()
    {
        Beat("a");
        string[] topics = [.. Enumerable.Range(0, 10_000).Select(i => $"{i}{new string('x', 200)}")];
        Assert.Equal(ErrorCode.InvalidRequest, Reply(Beat("b", topics: topics)).Error);
        Assert.Equal(ErrorCode.None, Reply(Beat("b", topics: topics[..3000])).Error);
    }

    [Fact]
    public void Members_of_the_classic_protocol_go_on_without_a_member_that_is_too_large_for_the_log()
    {
        var small = _bench.Join(protocols: GroupBench.Subscribed("t"));
        var large = _bench.Join(protocols: GroupBench.Subscribed("t", new string('x', 200)));
        _bench.PassSeconds(6);
        var first = _bench.Joined(small).MemberId;
        var second = _bench.Joined(large).MemberId;
        _bench.AckAtOnce = false;
        var one = _bench.Sync(first, 1);
        var two = _bench.Sync(second, 1);
        _bench.Ack(ErrorCode.MessageTooLarge);
        Assert.Equal((ErrorCode.RebalanceInProgress, ErrorCode.UnknownServerError), (_bench.Synced(one).Error, _bench.Synced(two).Error));
        Assert.Equal(2, _bench.Joined(_bench.Join(first, protocols: GroupBench.Subscribed("t"))).Generation);
        one = _bench.Sync(first, 2);
        _bench.Ack();
        Assert.Equal(ErrorCode.None, _bench.Synced(one).Error);
    }

    /// <summary>Each could otherwise ask for many ids that it does not use.</summary>
    [Fact]
    public void New_ids_count_towards_the_size_of_a_group()
    {
        var bench = new GroupBench(GroupBench.Defaults with { MaxSize = 2 });
        ErrorCode Ask() => bench.Joined(bench.Join(requiresKnownMemberId: true)).Error;
        Assert.Equal([ErrorCode.MemberIdRequired, ErrorCode.MemberIdRequired, ErrorCode.GroupMaxSizeReached], [Ask(), Ask(), Ask()]);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Ten_thousand_members_of_the_classic_protocol_can_join_at_once()
    {
        Ticket[] tickets = [.. Enumerable.Range(0, 10_000).Select(_ => _bench.Join(protocols: GroupBench.Subscribed("t")))];
        _bench.PassSeconds(6);
        Ticket[] synced = [.. tickets.Select(ticket => _bench.Sync(_bench.Joined(ticket).MemberId, 1))];
        Assert.All(synced, ticket => Assert.Equal(ErrorCode.None, _bench.Synced(ticket).Error));
    }
}
