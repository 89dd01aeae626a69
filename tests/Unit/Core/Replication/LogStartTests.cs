using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using static ActorBroker.Tests.Unit.Core.Replication.TestPartition;

namespace ActorBroker.Tests.Unit.Core.Replication;

/// <summary>A confirmed deletion holds on every replica that can be elected, and a follower undoes any other that its leader
/// lacks.</summary>
public sealed class LogStartTests
{
    private static readonly Offset Start = new(4), End = new(10);
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5);

    [Fact]
    public void A_deletion_waits_for_all_followers_in_sync()
    {
        var leader = Deleting();
        leader.FollowerFetched(Two, End, Start, TimeSpan.Zero);
        Assert.Empty(leader.Effects());
        leader.FollowerFetched(Three, End, Start, TimeSpan.Zero);
        Assert.Equal([Deleted(ErrorCode.None)], leader.Effects());
    }

    [Fact]
    public void A_deletion_is_not_confirmed_while_a_replica_outside_of_the_ISR_may_be_eligible()
    {
        var leader = Deleting();
        leader.ChangeIsr(One);
        Assert.Equal(Deadline, leader.NextDeadline);
        leader.Expire(Deadline);
        Assert.Equal([Deleted(ErrorCode.RequestTimedOut)], leader.Effects());
    }

    [Fact]
    public void A_deposed_leader_does_not_confirm_a_deletion() => Assert.Equal(
        [Deleted(ErrorCode.NotLeaderOrFollower)], Deleting().ChangeRole(Image(One, Two).LedBy(Two), End, 1, TimeSpan.Zero).Effects());

    [Fact]
    public void A_follower_joins_the_ISR_only_with_the_confirmed_log_start()
    {
        var leader = Deleting();
        leader.ChangeIsr(One, Two);
        leader.FollowerFetched(Two, End, Start, TimeSpan.Zero);
        leader.FollowerFetched(Three, End, Offset.Zero, TimeSpan.Zero);
        Assert.Null(leader.ProposeIsr(TimeSpan.Zero, Deadline, static _ => true));
        leader.FollowerFetched(Three, End, Start, TimeSpan.Zero);
        Assert.NotNull(leader.ProposeIsr(TimeSpan.Zero, Deadline, static _ => true));
    }

    [Theory]
    [InlineData(0, 1L)]
    [InlineData(3, 3L)]
    [InlineData(4, null)]
    public void A_follower_lowers_its_start_at_its_maintenance_but_not_below_what_has_expired(long expiredBelow, long? lowered)
    {
        var follower = Following(Start);
        Assert.Null(follower.LowerStart);
        follower.CompareStarts(new(expiredBelow));
        Assert.Equal((lowered, End), (follower.LowerStart?.Value, follower.FetchOffset));
    }

    [Theory]
    [InlineData(FetchOutcome.Append, 10)]
    [InlineData(FetchOutcome.OutOfRange, 1)]
    internal void An_empty_follower_fetches_its_last_batch_only_while_the_leader_has_it(FetchOutcome outcome, long leaderStart)
    {
        var follower = Following(End);
        follower.CompareStarts(Offset.Zero);
        Assert.Equal(End + -1, follower.FetchOffset);
        follower.Responded(outcome, new(leaderStart));
        Assert.Equal(End, follower.FetchOffset);
    }

    private static ReplicaEffect Deleted(ErrorCode error) => new(ReplicaEffectKind.AnswerDeletion, new(1), error, 0);

    private static LeaderState Deleting()
    {
        var leader = Leader(Image(One, Two, Three), minInSync: 2);
        leader.Appended(End, 100);
        foreach (var follower in new[] { Two, Three }) leader.FollowerFetched(follower, End, Offset.Zero, TimeSpan.Zero);
        leader.AdvanceLogStart(Start);
        leader.DelayDeletion(new(1), Deadline);
        return leader;
    }

    /// <summary>The leader's log starts at offset 1.</summary>
    private static FollowerState Following(Offset start)
    {
        var follower = (FollowerState)Opened(start.Value, End.Value).ChangeRole(Image(One, Two).LedBy(Two), End, 1, TimeSpan.Zero);
        follower.Responded(FetchOutcome.Append, new(1));
        return follower;
    }
}
