using ActorBroker.Core.Shares;
using ActorBroker.Protocol;
using ActorBroker.Shares;

namespace ActorBroker.Tests.Unit.Shares;

public sealed class WaitingMembersTests
{
    private static readonly ShareKey Key = new("g", new TopicId(8), 0);

    private readonly WaitingMembers _waiting = new(Key);

    [Fact]
    public void A_called_member_is_ahead_of_all_others_until_its_turn_ends()
    {
        var a = Wait("a");
        var b = Wait("b");
        _waiting.CallFirst(TimeSpan.Zero);
        Assert.Equal((true, false), (a.IsOver, b.IsOver));
        b.End();
        Assert.Equal((false, true), (_waiting.AreAheadOf("a"), _waiting.AreAheadOf("c")));
        Assert.Equal((false, true), (_waiting.EndTurn("c"), _waiting.EndTurn("a")));
        Assert.False(_waiting.AreAheadOf("c"));
    }

    [Fact]
    public void A_member_that_another_partition_has_called_gets_no_turn()
    {
        var a = Wait("a");
        var b = Wait("b");
        a.End(Key with { Partition = 1 });
        _waiting.CallFirst(TimeSpan.Zero);
        Assert.Equal((true, true, false), (b.IsOver, _waiting.AreAheadOf("a"), _waiting.AreAheadOf("b")));
    }

    [Fact]
    public void A_turn_ends_after_its_time()
    {
        Wait("a");
        _waiting.CallFirst(TimeSpan.Zero);
        _waiting.Expire(WaitingMembers.LongestTurn / 2);
        Assert.True(_waiting.AreAheadOf("b"));
        _waiting.Expire(WaitingMembers.LongestTurn);
        Assert.False(_waiting.AreAheadOf("b"));
    }

    [Fact]
    public void A_member_that_leaves_loses_its_turn_and_its_place()
    {
        Wait("a");
        var b = Wait("b");
        _waiting.CallFirst(TimeSpan.Zero);
        _waiting.Remove("a");
        _waiting.Remove("b");
        Assert.Equal((true, false), (b.IsOver, _waiting.AreAheadOf("c")));
    }

    private ShareWait Wait(string member)
    {
        var request = new AwaitRecords(Key, member, new());
        _waiting.Add(request);
        return request.Wait;
    }
}
