using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using static ActorBroker.Tests.Unit.Core.Replication.TestPartition;

namespace ActorBroker.Tests.Unit.Core.Replication;

public sealed class FollowerStateTests
{
    [Fact]
    public void A_follower_applies_the_high_watermark_of_the_leader_up_to_its_own_log_end()
    {
        var follower = Follower();
        follower.Appended(new(5), new(9), bytes: 50);
        Assert.Equal(new Offset(5), follower.HighWatermark);
        follower.Appended(new(8), new(6), bytes: 30);
        Assert.Equal(new Offset(6), follower.HighWatermark);
        follower.Truncated(new(4));
        Assert.Equal((new Offset(4), new Offset(4)), (follower.LogEnd, follower.HighWatermark));
        follower.Restarted(new(20));
        Assert.Equal((new Offset(20), new Offset(20)), (follower.LogStart, follower.HighWatermark));
    }

    [Fact]
    public void A_follower_serves_consumers_up_to_its_own_high_watermark()
    {
        var follower = Follower();
        Assert.Equal(ErrorCode.NotLeaderOrFollower, follower.CheckFetch(Offset.Zero, KnownEpoch, toLogEnd: false, out _));
        Assert.Equal(ErrorCode.None, follower.CheckFetch(Offset.Zero, KnownEpoch, toLogEnd: false, out var upTo, fromFollower: true));
        follower.DelayFetch(new(1), upTo, KnownEpoch, toLogEnd: false, fromFollower: true);
        follower.Appended(new(5), Offset.Zero, bytes: 50);
        Assert.Empty(follower.Effects());
        follower.Appended(new(5), new(5), bytes: 0);
        Assert.Equal([Progress(1, 50)], follower.Effects());
    }

    [Fact]
    public void A_consumer_that_is_ahead_of_a_follower_tries_again_later()
    {
        var follower = Follower();
        follower.Appended(new(5), new(5), bytes: 50);
        Assert.Equal(ErrorCode.OffsetNotAvailable, follower.CheckFetch(new(6), KnownEpoch, toLogEnd: false, out _, fromFollower: true));
    }

    [Fact]
    public void A_response_fits_only_if_leader_epoch_and_log_end_are_those_of_the_request()
    {
        var follower = Follower();
        follower.Appended(new(5), Offset.Zero, bytes: 50);
        Assert.True(follower.Expects(KnownEpoch, new(5)));
        Assert.False(follower.Expects(KnownEpoch, new(4)));
        Assert.False(follower.Expects(new(4), new(5)));
    }

    [Theory]
    [InlineData(4, 20, 4, 30, 20)] // The same epoch: where it ends first.
    [InlineData(4, 40, 4, 25, 25)]
    [InlineData(4, 99, 4, 99, 50)]
    [InlineData(4, 20, 3, 15, 15)] // This log does not have the leader's epoch: the next fetch compares the earlier one.
    [InlineData(-1, -1, 3, 15, 12)] // The leader has no epochs.
    [InlineData(4, 20, -1, -1, 5)] // This log has no epochs.
    public void A_diverging_log_is_truncated_by_epochs(int leaderEpoch, long leaderEnd, int ownEpoch, long ownEnd, long expected)
    {
        var opened = Opened(logStart: 5, logEnd: 50, highWatermark: 12);
        var follower = (FollowerState)opened.ChangeRole(Image(One, Two).LedBy(Two), new(50), 1, TimeSpan.Zero);
        Assert.Equal(
            new Offset(expected), follower.TruncationOffset(new(leaderEpoch), new(leaderEnd), new(ownEpoch), new(ownEnd)));
    }

    private static FollowerState Follower() => Assert.IsType<FollowerState>(
        Opened().ChangeRole(Image(One, Two).LedBy(Two, epochsLater: 0), Offset.Zero, 1, TimeSpan.Zero));
}
