using ActorBroker.Core.Membership;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Membership;

public class PreVoteTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(100), Election = TimeSpan.FromSeconds(1);
    private static readonly BrokerId[] Five = [new(1), new(2), new(3), new(4), new(5)];

    /// <summary>Each bit says whether one of the ten links between five voters works.</summary>
    [Fact]
    public void On_each_network_exactly_those_voters_campaign_in_the_end_that_reach_a_majority()
    {
        var links = Five.SelectMany(a => Five.Where(b => b > a), (a, b) => (a, b)).ToList();
        for (var network = 0; network < 1 << links.Count; network++)
        {
            foreach (var self in Five)
            {
                var vote = new PreVote(self, Timeout, Election);
                var reached = Five.Where(other => links.FindIndex(l => l == (self, other) || l == (other, self)) is >= 0 and var bit
                    && (network & (1 << bit)) != 0).ToList();
                foreach (var other in reached) vote.Heard(other, ControllerVisibility.Seeks, TimeSpan.Zero);
                Assert.Equal(reached.Count >= 2 && reached.All(other => other > self), vote.MayCampaign(Five, TimeSpan.Zero));
                Assert.Equal(reached.Count >= 2, vote.MayCampaign(Five, 4 * Election));
            }
        }
    }

    [Fact]
    public void Voters_that_have_a_controller_and_other_brokers_and_old_words_do_not_count()
    {
        var vote = new PreVote(new(1), Timeout, Election);
        vote.Heard(new(2), ControllerVisibility.Seeks, TimeSpan.Zero);
        vote.Heard(new(3), ControllerVisibility.Follows, TimeSpan.Zero);
        vote.Heard(new(6), ControllerVisibility.Seeks, TimeSpan.Zero);
        Assert.False(vote.HasMajority(Five, TimeSpan.Zero));
        vote.Heard(new(4), ControllerVisibility.Seeks, Timeout);
        Assert.True(vote.HasMajority(Five, Timeout));
        Assert.False(vote.HasMajority(Five, Timeout + Election));
        Assert.False(vote.HasMajority([new(2), new(4), new(6)], Timeout));
    }

    [Fact]
    public void A_candidate_has_no_rival_for_some_election_timeouts()
    {
        var vote = new PreVote(new(1), Timeout, Election);
        vote.Heard(new(2), ControllerVisibility.Seeks, TimeSpan.Zero);
        vote.Heard(new(3), ControllerVisibility.Campaigns, TimeSpan.Zero);
        Assert.False(vote.MayCampaign(Five, TimeSpan.Zero));
        Assert.True(vote.MayCampaign(Five, PreVote.CandidateTimeouts * Election));
    }

    [Fact]
    public void Brokers_are_absent_if_they_are_gone_or_were_asked_in_vain_for_a_whole_timeout()
    {
        var vote = new PreVote(new(1), Timeout, Election);
        vote.Gone(new(2));
        vote.Gone(new(3));
        vote.Heard(new(3), ControllerVisibility.Seeks, 1.5 * Timeout);
        Assert.Equal([2], vote.Absent(Five, 1.5 * Timeout).Select(broker => broker.Value));
        Assert.Equal([2, 4, 5], vote.Absent(Five, 2.1 * Timeout).Select(broker => broker.Value));
        vote.ControllerAnswered(3 * Timeout);
        Assert.Empty(vote.Absent(Five, 3 * Timeout));
    }
}
