using ActorBroker.Core.Controller.Quorum;

namespace ActorBroker.Tests.Unit.Core.Quorum;

public sealed class LeadershipConfirmationTests
{
    private readonly QuorumCluster _cluster = new();
    private readonly QuorumCandidate _leader;

    public LeadershipConfirmationTests()
    {
        _leader = _cluster.Candidate(0, 1, 2);
        Assert.True(_cluster.Win(_leader));
    }

    [Fact]
    public void A_majority_confirms_a_leader_without_a_journal_entry()
    {
        var end = _leader.End;
        _cluster.Reach(_leader, 0, 1);

        Assert.True(_cluster.Confirm(_leader));
        Assert.Equal(end, _leader.End);
    }

    [Fact]
    public void Earlier_answers_do_not_count_and_lost_requests_are_repeated()
    {
        Assert.True(_cluster.Confirm(_leader));
        _cluster.Reach(_leader, 0);
        Assert.False(_cluster.Confirm(_leader));

        _cluster.Reach(_leader, 0, 2);
        _cluster.Tick(_leader);

        Assert.Equal(2, _cluster.Effects.OfType<CandidateEffect.Confirmed>().Count());
    }

    [Fact]
    public void A_replaced_leader_is_not_confirmed()
    {
        Assert.True(_cluster.Win(_cluster.Candidate(1, 2)));

        Assert.False(_cluster.Confirm(_leader));
        Assert.False(_leader.MayAppend);
    }

    [Fact]
    public void A_voter_that_has_lost_the_disk_with_its_vote_does_not_confirm_a_replaced_leader()
    {
        Assert.True(_cluster.Win(_cluster.Candidate(1, 2)));
        _cluster.LoseDisk(1);
        _cluster.Reach(_leader, 0, 1);

        Assert.False(_cluster.Confirm(_leader));
    }
}
