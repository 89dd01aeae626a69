using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using static ActorBroker.Tests.Unit.Core.Replication.TestPartition;

namespace ActorBroker.Tests.Unit.Core.Replication;

/// <summary>The transitions between the roles, and the rules that all roles share.</summary>
public sealed class ReplicaStateTests
{
    private static readonly TimeSpan Later = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(0, 2)]
    [InlineData(99, 9)]
    public void A_checkpointed_high_watermark_outside_the_log_is_limited_to_it(long checkpointed, long expected) =>
        Assert.Equal(new Offset(expected), Opened(logStart: 2, logEnd: 9, checkpointed).HighWatermark);

    [Fact]
    public void Metadata_with_a_higher_leader_epoch_changes_the_role()
    {
        var image = Image(One, Two);
        ReplicaState state = Leader(image);
        Assert.False(state.ChangesRole(image));
        Assert.True(state.ChangesRole(image.LedBy(One)));
        Assert.True(state.ChangesRole(image.LedBy(Two)));

        state = state.ChangeRole(image.LedBy(Two), Offset.Zero, 1, Later);
        Assert.Equal(Two, Assert.IsType<FollowerState>(state).Leader);
        Assert.False(state.ChangesRole(image.LedBy(Two)));
        Assert.False(state.ChangesRole(image)); // Outdated metadata.
        Assert.Equal(ErrorCode.NotLeaderOrFollower, state.CheckAppend(1));
    }

    [Fact]
    public void An_offline_replica_refuses_requests_and_can_return_to_its_role()
    {
        var image = Image(One, Two);
        var state = Leader(image).GoOffline();
        Assert.Equal(ErrorCode.KafkaStorageError, state.CheckAppend(1));
        Assert.Equal(ErrorCode.KafkaStorageError, state.CheckFetch(Offset.Zero, Epoch.None, toLogEnd: false, out _));
        Assert.True(state.ChangesRole(image));
        Assert.IsType<LeaderState>(state.ChangeRole(image, Offset.Zero, 1, Later));
    }

    [Fact]
    public void A_role_that_has_ended_can_not_change_the_log()
    {
        var leader = LeaderOf();
        leader.GoOffline();
        Assert.Throws<InvalidOperationException>(() => leader.Appended(new(1), 10));
    }

    [Theory]
    [InlineData(true, ErrorCode.KafkaStorageError)]
    [InlineData(false, ErrorCode.NotLeaderOrFollower)]
    public void The_end_of_a_role_answers_all_delayed_requests(bool logFailed, ErrorCode expected)
    {
        var leader = LeaderOf(Two);
        leader.Appended(new(5), 50);
        leader.DelayProduce(new(1), new(5), Later);
        leader.DelayFetch(new(2), Offset.Zero, KnownEpoch, toLogEnd: false);
        ReplicaState next = logFailed ? leader.GoOffline() : leader.ChangeRole(Image(One, Two).LedBy(Two), new(5), 1, Later);
        Assert.Equal([Answer(1, expected), Again(2)], next.Effects());
        Assert.Equal(TimeSpan.MaxValue, next.NextDeadline);
        Assert.Equal(new Offset(5), next.LogEnd);
    }

    [Fact]
    public void Records_of_a_produce_whose_wait_was_ended_can_still_be_committed()
    {
        var leader = LeaderOf(Two);
        leader.Appended(new(5), 50);
        leader.DelayProduce(new(1), new(5), Later);
        leader.DelayFetch(new(2), Offset.Zero, KnownEpoch, toLogEnd: false);
        leader.EndDelayedRequests(ErrorCode.NotLeaderOrFollower);
        Assert.Equal([Answer(1, ErrorCode.NotLeaderOrFollower), Again(2)], leader.Effects());
        Assert.Equal(TimeSpan.MaxValue, leader.NextDeadline);
        leader.DelayFetch(new(3), Offset.Zero, KnownEpoch, toLogEnd: false);
        leader.FollowerFetched(Two, new(5), Offset.Zero, TimeSpan.Zero);
        Assert.Equal([Progress(3, 50)], leader.Effects());
        Assert.Equal(new Offset(5), leader.HighWatermark);
    }

    [Theory]
    [InlineData(-1, ErrorCode.None)]
    [InlineData(5, ErrorCode.None)]
    [InlineData(4, ErrorCode.FencedLeaderEpoch)]
    [InlineData(6, ErrorCode.UnknownLeaderEpoch)]
    public void Another_leader_epoch_is_refused(int known, ErrorCode expected) =>
        Assert.Equal(expected, LeaderOf().CheckEpoch(new(known)));

    [Theory]
    [InlineData(1, ErrorCode.OffsetOutOfRange)]
    [InlineData(2, ErrorCode.None)]
    [InlineData(9, ErrorCode.None)]
    [InlineData(10, ErrorCode.OffsetOutOfRange)]
    public void Offsets_outside_the_log_are_out_of_range(long from, ErrorCode expected)
    {
        var state = Opened(logStart: 2, logEnd: 9, highWatermark: 4).ChangeRole(Image(One, Two), new(9), 1, TimeSpan.Zero);
        Assert.Equal(expected, state.CheckFetch(new(from), KnownEpoch, toLogEnd: false, out var upTo));
        Assert.Equal(new Offset(4), upTo);
        Assert.Equal(expected, state.CheckFetch(new(from), KnownEpoch, toLogEnd: true, out upTo));
        Assert.Equal(new Offset(9), upTo);
    }

    [Theory]
    [InlineData(3, 10, 3, 10, false)]
    [InlineData(3, 10, 3, 12, false)]
    [InlineData(3, 10, 3, 9, true)]
    [InlineData(3, 10, 2, 12, true)]
    [InlineData(-1, 0, -1, -1, false)]
    public void Logs_are_compared_by_the_epoch_of_the_readers_last_record(
        int lastFetched, long from, int foundEpoch, long foundEnd, bool expected) =>
        Assert.Equal(expected, ReplicaState.Diverges(new(lastFetched), new(from), new(foundEpoch), new(foundEnd)));

    [Fact]
    public void A_delayed_consumer_gets_committed_bytes_and_a_delayed_follower_written_ones()
    {
        var leader = LeaderOf(Two);
        leader.DelayFetch(new(1), Offset.Zero, KnownEpoch, toLogEnd: false);
        leader.DelayFetch(new(2), Offset.Zero, KnownEpoch, toLogEnd: true);
        leader.Appended(new(5), 50);
        leader.Appended(new(9), 40);
        Assert.Equal([Progress(2, 50), Progress(2, 40)], leader.Effects());
        leader.FollowerFetched(Two, new(9), Offset.Zero, TimeSpan.Zero);
        Assert.Equal([Progress(1, 90)], leader.Effects());
        leader.RemoveFetch(new(1));
        leader.RemoveFetch(new(2));
        leader.Appended(new(10), 10);
        Assert.Empty(leader.Effects());
    }

    [Theory]
    [InlineData(false, 50)]
    [InlineData(true, 1)] // The size of the records is not known.
    public void Records_that_a_new_leader_had_before_end_the_wait_of_a_consumer(bool hasRestarted, int expected)
    {
        var follower = Opened(logEnd: hasRestarted ? 5 : 0)
            .ChangeRole(Image(One, Two).LedBy(Two), new(hasRestarted ? 5 : 0), 1, TimeSpan.Zero);
        if (!hasRestarted) Assert.IsType<FollowerState>(follower).Appended(new(5), Offset.Zero, 50);
        var leader = Assert.IsType<LeaderState>(follower.ChangeRole(Image(One, Two).LedBy(One, 2), new(5), 1, TimeSpan.Zero));
        leader.DelayFetch(new(1), Offset.Zero, leader.LeaderEpoch, toLogEnd: false);
        leader.FollowerFetched(Two, new(5), Offset.Zero, TimeSpan.Zero);
        Assert.Equal([Progress(1, expected)], leader.Effects());
    }

    [Fact]
    public void A_fetch_that_is_delayed_after_the_high_watermark_moved_reads_again()
    {
        var leader = LeaderOf();
        leader.Appended(new(5), 50);
        leader.DelayFetch(new(1), Offset.Zero, KnownEpoch, toLogEnd: false);
        Assert.Equal([Again(1)], leader.Effects());
        leader.Appended(new(6), 10);
        Assert.Empty(leader.Effects()); // It no longer waits.
    }

    [Fact]
    public void Records_can_be_deleted_up_to_the_high_watermark_only()
    {
        var leader = LeaderOf(Two);
        leader.Appended(new(5), 50);
        leader.FollowerFetched(Two, new(3), Offset.Zero, TimeSpan.Zero);
        Assert.Equal(ErrorCode.OffsetOutOfRange, leader.CheckDeleteRecords(new(4), out _));
        Assert.Equal(ErrorCode.OffsetOutOfRange, leader.CheckDeleteRecords(new(-2), out _));
        Assert.Equal(ErrorCode.None, leader.CheckDeleteRecords(Offset.None, out var start));
        Assert.Equal(new Offset(3), start);
        leader.AdvanceLogStart(start);
        leader.AdvanceLogStart(new(1));
        Assert.Equal(new Offset(3), leader.LogStart);
    }
}
