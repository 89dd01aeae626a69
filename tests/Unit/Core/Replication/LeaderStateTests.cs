using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using static ActorBroker.Tests.Unit.Core.Replication.TestPartition;

namespace ActorBroker.Tests.Unit.Core.Replication;

public sealed class LeaderStateTests
{
    private static readonly TimeSpan Start = TimeSpan.Zero, Later = Seconds(30), MuchLater = Seconds(61), MaxLag = Seconds(30);

    [Fact]
    public void A_leader_without_followers_commits_what_it_appends()
    {
        var leader = LeaderOf();
        leader.Appended(new(3), 300);
        Assert.True(leader.IsCommitted(new(3)));
        Assert.Equal(ErrorCode.None, leader.CommittedAnswer);
    }

    [Fact]
    public void The_lag_of_a_follower_that_rested_counts_from_the_last_request_of_its_broker()
    {
        var leader = LeaderOf(Two, Three);
        foreach (var follower in new[] { Two, Three }) leader.FollowerFetched(follower, Offset.Zero, Offset.Zero, Start);
        leader.Appended(new(1), 100);
        leader.FollowerRested(Two, MuchLater);
        leader.FollowerRested(Three, Later);
        Assert.Equal([One, Two], leader.ProposeIsr(MuchLater, MaxLag, static _ => true)!.Isr.Select(replica => replica.Broker));
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void A_stalled_follower_is_proposed_only_for_an_ISR_that_is_too_small(int minInSync, bool isProposed)
    {
        var health = PartitionHealth.Healthy with { Faults = [new(Three, ReplicaFaultKind.Stalled, Offset.None, Offset.None)] };
        var leader = Leader(Image(One, Two, Three) with { Isr = [One, Two], Health = health }, minInSync);
        leader.FollowerFetched(Three, Offset.Zero, Offset.Zero, Start);
        Assert.Equal(isProposed, leader.ProposeIsr(Start, MaxLag, static _ => true) is not null);
    }

    [Fact]
    public void A_new_leader_without_followers_commits_its_whole_log()
    {
        var opened = Opened(logStart: 2, logEnd: 9, highWatermark: 4);
        Assert.Equal(new Offset(9), opened.ChangeRole(Image(One), new(9), 1, Start).HighWatermark);
    }

    [Fact]
    public void The_high_watermark_waits_for_the_slowest_replica_in_sync()
    {
        var leader = LeaderOf(Two, Three);
        leader.Appended(new(10), 100);
        leader.FollowerFetched(Two, new(10), Offset.Zero, Start);
        Assert.Equal(Offset.Zero, leader.HighWatermark);
        leader.FollowerFetched(Three, new(7), Offset.Zero, Start);
        Assert.Equal(new Offset(7), leader.HighWatermark);
        leader.ChangeIsr(One, Two);
        Assert.Equal(new Offset(10), leader.HighWatermark);
    }

    [Fact]
    public void A_new_leader_returns_no_latest_offset_below_that_of_the_previous_leader()
    {
        // The previous leader may have returned 10.
        var leader = (LeaderState)Opened(logEnd: 10, highWatermark: 7).ChangeRole(Image(One, Two), new(10), 1, Start);
        Assert.Equal(ErrorCode.OffsetNotAvailable, leader.CheckLatestOffset());
        leader.FollowerFetched(Two, new(9), Offset.Zero, Start);
        Assert.Equal(ErrorCode.OffsetNotAvailable, leader.CheckLatestOffset());
        leader.FollowerFetched(Two, new(10), Offset.Zero, Start);
        Assert.Equal(ErrorCode.None, leader.CheckLatestOffset());
        leader.Appended(new(12), 10);
        Assert.Equal(ErrorCode.None, leader.CheckLatestOffset());
    }

    [Fact]
    public void A_delayed_produce_is_answered_when_its_records_are_committed()
    {
        var leader = LeaderOf(Two);
        leader.Appended(new(5), 50);
        leader.DelayProduce(new(1), new(5), Later);
        leader.Appended(new(9), 40);
        leader.DelayProduce(new(2), new(9), Later);
        leader.FollowerFetched(Two, new(6), Offset.Zero, Start);
        Assert.Equal([Answer(1, ErrorCode.None)], leader.Effects());
        leader.FollowerFetched(Two, new(9), Offset.Zero, Start);
        Assert.Equal([Answer(2, ErrorCode.None)], leader.Effects());
        Assert.Equal(TimeSpan.MaxValue, leader.NextDeadline);
    }

    [Fact]
    public void A_delayed_produce_times_out_and_the_others_keep_their_order()
    {
        var leader = LeaderOf(Two);
        leader.Appended(new(5), 50);
        leader.DelayProduce(new(1), new(3), MuchLater);
        leader.DelayProduce(new(2), new(4), Later);
        leader.DelayProduce(new(3), new(5), MuchLater);
        Assert.Equal(Later, leader.NextDeadline);
        leader.Expire(Later);
        Assert.Equal([Answer(2, ErrorCode.RequestTimedOut)], leader.Effects());
        Assert.Equal(MuchLater, leader.NextDeadline);
        leader.FollowerFetched(Two, new(5), Offset.Zero, Later);
        Assert.Equal([Answer(1, ErrorCode.None), Answer(3, ErrorCode.None)], leader.Effects());
    }

    [Fact]
    public void Below_min_insync_replicas_acks_all_is_refused_before_the_append()
    {
        var leader = Leader(Image(One, Two), minInSync: 2);
        Assert.Equal(ErrorCode.None, leader.CheckAppend(-1));
        leader.ChangeIsr(One);
        Assert.Equal(ErrorCode.NotEnoughReplicas, leader.CheckAppend(-1));
        Assert.Equal(ErrorCode.None, leader.CheckAppend(1));
        Assert.Equal(ErrorCode.None, leader.CheckAppend(0));
        Assert.Equal(ErrorCode.InvalidRequiredAcks, leader.CheckAppend(2));
    }

    [Fact]
    public void Below_min_insync_replicas_the_high_watermark_stays_and_delayed_produces_get_that_error_at_their_deadline()
    {
        var leader = Leader(Image(One, Two, Three), minInSync: 2);
        leader.Appended(new(5), 50);
        leader.DelayProduce(new(1), new(5), Later);
        leader.ChangeIsr(One);
        Assert.Equal(Offset.Zero, leader.HighWatermark);
        Assert.Empty(leader.Effects());
        leader.Expire(Later);
        Assert.Equal([Answer(1, ErrorCode.NotEnoughReplicasAfterAppend)], leader.Effects());
        leader.SetMinInSync(1);
        Assert.Equal(new Offset(5), leader.HighWatermark);
    }

    [Fact]
    public void With_fewer_replicas_than_min_insync_replicas_all_of_them_are_enough()
    {
        var image = Image(One, Two);
        var leader = Leader(image, minInSync: 3);
        Assert.Equal(ErrorCode.None, leader.CheckAppend(-1));
        leader.Update(image with { Isr = [One], PartitionEpoch = 8 }, Start);
        Assert.Equal(ErrorCode.NotEnoughReplicas, leader.CheckAppend(-1));
    }

    [Fact]
    public void A_follower_that_lags_is_proposed_out_of_the_ISR_and_holds_the_high_watermark_until_it_is_out()
    {
        var leader = LeaderOf(Two, Three);
        leader.Appended(new(5), 50);
        leader.FollowerFetched(Two, new(5), Offset.Zero, Seconds(31), brokerEpoch: 2);
        var proposal = Propose(leader, 31)!;
        Assert.Equal([new InSyncReplica(One, -1), new InSyncReplica(Two, -1)], proposal.Isr.AsEnumerable());
        Assert.Equal((KnownEpoch, 7), (proposal.LeaderEpoch, proposal.PartitionEpoch));
        Assert.Null(Propose(leader, 32)); // One at a time.
        Assert.Equal(Offset.Zero, leader.HighWatermark);
        leader.ChangeIsr(One, Two);
        Assert.Equal(new Offset(5), leader.HighWatermark);
        Assert.Null(leader.PendingProposal);
    }

    [Fact]
    public void A_follower_that_has_caught_up_is_proposed_into_the_ISR_and_counts_until_the_controller_refuses()
    {
        var leader = Leader(Image(One, Two) with { Isr = [One] });
        leader.Appended(new(5), 50);
        leader.FollowerFetched(Two, new(4), Offset.Zero, Seconds(1), brokerEpoch: 2);
        Assert.Null(Propose(leader, 1));
        leader.FollowerFetched(Two, new(5), Offset.Zero, Seconds(2), brokerEpoch: 2);
        Assert.Null(Propose(leader, 2, isActive: _ => false));
        var proposal = Propose(leader, 2)!;
        Assert.Equal([new InSyncReplica(One, -1), new InSyncReplica(Two, 2)], proposal.Isr.AsEnumerable());
        leader.Appended(new(6), 10);
        Assert.Equal(new Offset(5), leader.HighWatermark);
        Assert.False(leader.ProposalAnswered(proposal, ErrorCode.IneligibleReplica));
        Assert.Equal(new Offset(6), leader.HighWatermark);
        Assert.Null(leader.PendingProposal);
    }

    /// <summary>Broker 2 has restarted and does not reach the leader, so the controller refuses each ISR with it (seed 8405).</summary>
    [Fact]
    public void A_follower_that_the_controller_refuses_does_not_keep_another_one_out()
    {
        var leader = Leader(Image(One, Two, Three) with { Isr = [One] });
        leader.FollowerFetched(Two, Offset.Zero, Offset.Zero, Seconds(1), brokerEpoch: 1);
        leader.FollowerFetched(Three, Offset.Zero, Offset.Zero, Seconds(1), brokerEpoch: 1);
        leader.ProposalAnswered(Propose(leader, 1)!, ErrorCode.IneligibleReplica);
        leader.FollowerFetched(Three, Offset.Zero, Offset.Zero, Seconds(2), brokerEpoch: 1);
        Assert.Equal([One, Three], Propose(leader, 2)!.Isr.Select(replica => replica.Broker));
    }

    /// <summary>A rejection bumps the partition epoch, and that metadata may arrive before the response.</summary>
    [Fact]
    public void A_proposed_follower_that_newer_metadata_leaves_out_must_fetch_again()
    {
        var leader = Leader(Image(One, Two) with { Isr = [One] });
        leader.FollowerFetched(Two, Offset.Zero, Offset.Zero, Seconds(1), brokerEpoch: 1);
        Assert.NotNull(Propose(leader, 1));

        leader.Update(Image(One, Two) with { Isr = [One], PartitionEpoch = leader.PartitionEpoch + 1 }, Seconds(1));

        Assert.Null(Propose(leader, 2));
        leader.FollowerFetched(Two, Offset.Zero, Offset.Zero, Seconds(2), brokerEpoch: 1);
        Assert.NotNull(Propose(leader, 2));
    }

    [Fact]
    public void A_restarted_leader_waits_for_the_follower_that_it_proposed_before()
    {
        var image = Image(One, Two) with { Isr = [One] };
        var proposal = new IsrProposal(KnownEpoch, image.PartitionEpoch, [new(One, -1), new(Two, 1)]);

        var leader = (LeaderState)Opened(logEnd: 5, highWatermark: 2).ChangeRole(image, new(5), 1, Start, proposal);

        Assert.Equal((new Offset(2), proposal), (leader.HighWatermark, leader.PendingProposal));
        leader.ChangeIsr(One);
        Assert.Equal((new Offset(5), null), (leader.HighWatermark, leader.PendingProposal));
    }

    /// <summary>The previous actor may have learned of a larger ISR from the controller's response, ahead of the metadata.</summary>
    [Fact]
    public void A_restarted_leader_commits_nothing_until_it_knows_the_ISR_that_it_knew_before()
    {
        var image = Image(One, Two) with { Isr = [One] };
        var proposal = new IsrProposal(KnownEpoch, image.PartitionEpoch + 1, [new(One, -1)]);

        var leader = (LeaderState)Opened(logEnd: 5, highWatermark: 2).ChangeRole(image, new(5), 1, Start, proposal);

        Assert.Equal(new Offset(2), leader.HighWatermark);
        leader.ChangeIsr(One, Two);
        Assert.Equal((new Offset(2), proposal), (leader.HighWatermark, leader.PendingProposal));
        leader.ChangeIsr(One);
        Assert.Equal(new Offset(5), leader.HighWatermark);
    }

    [Fact]
    public void A_proposal_from_an_earlier_leader_epoch_is_not_inherited()
    {
        var image = Image(One, Two) with { Isr = [One] };
        var proposal = new IsrProposal(KnownEpoch, image.PartitionEpoch, [new(One, -1), new(Two, 1)]);

        var leader = (LeaderState)Opened(logEnd: 5).ChangeRole(image.LedBy(One), new(5), 1, Start, proposal);

        Assert.Equal((new Offset(5), null), (leader.HighWatermark, leader.PendingProposal));
    }

    [Fact]
    public void A_proposal_without_a_known_outcome_is_sent_again_until_newer_metadata_arrives()
    {
        var image = Image(One, Two) with { Isr = [One] };
        var leader = Leader(image);
        leader.FollowerFetched(Two, Offset.Zero, Offset.Zero, Seconds(1));
        var proposal = Propose(leader, 1)!;
        Assert.True(leader.ProposalAnswered(proposal, ErrorCode.RequestTimedOut));
        Assert.False(leader.ProposalAnswered(proposal, ErrorCode.InvalidUpdateVersion));
        Assert.False(leader.Update(image, Seconds(2))); // For example after a change of configs.
        Assert.False(leader.Update(image with { PartitionEpoch = 6 }, Seconds(2)));
        Assert.Same(proposal, leader.PendingProposal);
        Assert.True(leader.Update(image with { Isr = [One, Two], PartitionEpoch = 8 }, Seconds(2)));
        Assert.Null(leader.PendingProposal);
        Assert.Equal(2, leader.IsrCount);
    }

    /// <summary>The controller answers a refused proposal with newer metadata, in which a reassignment may have added a replica.
    /// The same metadata arrives later as an update, which changes nothing any more.</summary>
    [Fact]
    public void A_leader_applies_replicas_and_ISR_of_newer_metadata_together()
    {
        var leader = LeaderOf(Two);
        Assert.True(leader.Update(Image(One, Two, Three) with { Isr = [One, Two], PartitionEpoch = 8 }, Start));
        Assert.Equal(ErrorCode.None, leader.FollowerFetched(Three, Offset.Zero, Offset.Zero, Start));
        Assert.Equal((3, 2), (leader.ReplicaCount, leader.IsrCount));
        Assert.True(leader.Update(Image(One, Two) with { PartitionEpoch = 9 }, Start));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, leader.FollowerFetched(Three, Offset.Zero, Offset.Zero, Start));
    }

    [Fact]
    public void The_position_of_a_follower_is_unknown_after_it_left_the_ISR_and_its_old_requests_are_refused()
    {
        var leader = LeaderOf(Two);
        leader.FollowerFetched(Two, Offset.Zero, Offset.Zero, Seconds(1), brokerEpoch: 2);
        leader.ChangeIsr(One);
        Assert.Null(Propose(leader, 1));
        Assert.Equal(ErrorCode.None, leader.FollowerFetched(Two, Offset.Zero, Offset.Zero, Seconds(1), brokerEpoch: 3));
        Assert.Equal(
            ErrorCode.StaleBrokerEpoch, leader.FollowerFetched(Two, Offset.Zero, Offset.Zero, Seconds(1), brokerEpoch: 2));
        Assert.Equal(3, Propose(leader, 1)!.Isr[1].BrokerEpoch);
    }

    [Fact]
    public void A_follower_that_keeps_pace_with_a_busy_leader_does_not_lag()
    {
        var leader = LeaderOf(Two, Three);
        for (var second = 1; second <= 60; second++)
        {
            leader.Appended(new(second), 10);
            leader.FollowerFetched(Two, new(second - 1), Offset.Zero, Seconds(second));
        }
        Assert.Equal([One, Two], Propose(leader, 60)!.Isr.Select(replica => replica.Broker));
        leader.ChangeIsr(One, Two);
        Assert.Null(Propose(leader, 60));
        leader.FollowerFetched(Three, new(59), Offset.Zero, Seconds(61));
        Assert.Equal([One, Two, Three], Propose(leader, 61)!.Isr.Select(replica => replica.Broker));
    }

    [Fact]
    public void A_consumer_reads_from_a_replica_in_its_rack_that_is_in_sync_and_has_the_offset()
    {
        var leader = Leader(Image(One, Two, Three) with { Isr = [One, Two] });
        leader.Appended(new(5), 50);
        leader.FollowerFetched(Two, new(4), new(1), Seconds(1));
        leader.FollowerFetched(Three, new(5), Offset.Zero, Seconds(1));
        static string? Rack(BrokerId id) => id == One ? "a" : "b";
        Assert.Equal(Two, leader.PreferredReadReplica("b", new(4), Rack)); // Three is not in sync.
        Assert.Equal(BrokerId.None, leader.PreferredReadReplica("b", Offset.Zero, Rack));
        Assert.Equal(BrokerId.None, leader.PreferredReadReplica("b", new(5), Rack));
        Assert.Equal(BrokerId.None, leader.PreferredReadReplica("a", new(4), Rack));
        Assert.Equal(BrokerId.None, leader.PreferredReadReplica("c", new(4), Rack));
    }

    [Fact]
    public void A_silent_follower_leaves_the_ISR_as_soon_as_it_lacks_a_record()
    {
        var leader = LeaderOf(Two, Three);
        leader.FollowerFetched(Two, Offset.Zero, Offset.Zero, Start);
        leader.FollowerFetched(Three, Offset.Zero, Offset.Zero, Start);
        Assert.Null(leader.ProposeIsr(Start, MaxLag, _ => true, isSilent: broker => broker == Three));
        leader.Appended(new(1), 100);
        var proposal = leader.ProposeIsr(Start, MaxLag, _ => true, isSilent: broker => broker == Three);
        Assert.Equal([One, Two], proposal!.Isr.Select(replica => replica.Broker));
    }

    private static IsrProposal? Propose(LeaderState leader, int seconds, Func<BrokerId, bool>? isActive = null) =>
        leader.ProposeIsr(Seconds(seconds), MaxLag, isActive ?? (_ => true));

    private static TimeSpan Seconds(int seconds) => TimeSpan.FromSeconds(seconds);
}
