using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Quorum;

/// <summary>Three voters that have committed the entries "a" to "f" at offsets 1 to 6.</summary>
public sealed class JournalRepairTests
{
    private static readonly string[] All = ["a", "b", "c", "d", "e", "f"];

    private readonly QuorumCluster _cluster = new();
    private readonly QuorumCandidate _first;

    public JournalRepairTests()
    {
        _first = _cluster.Candidate(0, 1, 2);
        _cluster.Win(_first);
        foreach (var text in All) _cluster.Append(_first, text);
    }

    private List<VoterNode> Nodes => _cluster.Nodes;

    private CandidateEffect.Won Won => _cluster.Effects.OfType<CandidateEffect.Won>().Last();

    [Fact]
    public void A_leader_sends_a_voter_exactly_its_corrupt_entries()
    {
        var disk = Nodes[2].Voter.Meta.Disk;
        Nodes[2].Corrupt(2, 3, 5);
        _cluster.Reach(_first, 0, 2);
        _cluster.Sent.Clear();
        _cluster.Tick(_first, times: 1);

        var sent = _cluster.Sent.Select(send => send.Request).OfType<QuorumRequest.Append>().SelectMany(append => append.Entries);
        Assert.Equal(["b", "c", "e"], QuorumCluster.Texts(sent));
        Assert.Equal([2, 3, 5], Nodes[2].Repaired);
        Assert.Equal(disk, Nodes[2].Voter.Meta.Disk);
        Assert.True(_cluster.Append(_first, "g"));
    }

    [Fact]
    public void Voters_that_are_all_corrupt_in_different_places_elect_a_leader_and_are_repaired()
    {
        Nodes[0].Corrupt(0, 1, 2, 6);
        Nodes[1].Corrupt(0, 3, 4, 6);
        Nodes[2].Corrupt(1, 2, 3, 4, 5);
        AssertHeals(All);
    }

    [Fact]
    public void Two_voters_repair_each_other_while_the_third_is_down()
    {
        Nodes[0].Corrupt(2);
        Nodes[1].Corrupt(6);
        Assert.True(_cluster.Win(_cluster.Candidate(0, 1)));
        Assert.Equal(All, _cluster.Committed(0));
        Assert.Equal(All, _cluster.Committed(1));
    }

    [Fact]
    public void Without_an_intact_copy_of_a_committed_entry_no_leader_is_elected_and_the_entry_is_named()
    {
        Nodes[0].Corrupt(2, 3, 4);
        Nodes[1].Corrupt(3, 4, 5);
        Nodes[2].Corrupt(1, 3, 4);
        var candidate = _cluster.Candidate(0, 1, 2);
        Assert.False(_cluster.Win(candidate));
        Assert.EndsWith("no intact copy is left on the responding voters where entries 3 to 4 are corrupt", candidate.Describe(),
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_corrupt_entry_is_discarded_only_when_a_majority_has_voted_without_it()
    {
        _cluster.Reach(_first, 0);
        _cluster.Append(_first, "uncommitted");
        _cluster.Reach(_first);
        Nodes[0].Corrupt(7);
        Nodes[1].Corrupt(2);
        Nodes[2].Corrupt(3);
        Assert.False(_cluster.Win(_cluster.Candidate(0, 1))); // Voter 2 might have acknowledged it.
        AssertHeals(All);
    }

    [Fact]
    public void A_committed_entry_that_only_corrupt_voters_have_is_not_discarded()
    {
        _cluster.Reach(_first, 0, 1);
        _cluster.Append(_first, "g");
        Nodes[0].Corrupt(7);
        Nodes[1].Corrupt(7);
        Assert.False(_cluster.Win(_cluster.Candidate(0, 1, 2)));
    }

    [Fact]
    public void An_entry_of_another_epoch_does_not_replace_a_corrupt_one()
    {
        _cluster.Reach(_first, 0);
        _cluster.Append(_first, "stale");
        _cluster.Append(_first, "stale");
        _cluster.Reach(_first);
        var second = _cluster.Candidate(1, 2);
        _cluster.Win(second);
        _cluster.Append(second, "g");
        Nodes[1].Corrupt(8);
        Nodes[2].Corrupt(8);
        Assert.False(_cluster.Win(_cluster.Candidate(0, 1, 2)));
    }

    [Fact]
    public void A_corrupt_snapshot_is_copied_from_another_voter()
    {
        _cluster.Compact(_first, new(4), "abc");
        Nodes[0].CorruptSnapshot();
        Nodes[1].CorruptSnapshot();
        Nodes[2].Corrupt(5);
        AssertHeals(["d", "e", "f"]);
        Assert.All(Nodes, node => Assert.Equal("abc"u8, node.Snapshot!.State.Span));
    }

    [Fact]
    public void Corrupt_snapshots_are_rebuilt_from_the_entries_of_a_voter_that_has_missed_them()
    {
        _cluster.Reach(_first, 0, 1);
        _cluster.Compact(_first, new(7), "abcdef");
        _cluster.Append(_first, "g");
        Nodes[0].CorruptSnapshot();
        Nodes[1].CorruptSnapshot();
        var next = _cluster.Candidate(0, 1);
        Assert.False(_cluster.Win(next));
        Assert.EndsWith("the snapshot of entries 0 to 6 is corrupt", next.Describe(), StringComparison.Ordinal);

        _cluster.Reach(next, 0, 1, 2);
        Assert.True(_cluster.Win(next));
        Assert.Equal([.. All, "g"], QuorumCluster.Texts(Won.Entries));
        Assert.True(next.NeedsSnapshot);
        _cluster.Compact(next, next.Committed, "abcdefg");
        Assert.False(next.NeedsSnapshot);
        Assert.All(Nodes, node => Assert.Null(node.Voter.Damage));
    }

    [Fact]
    public void Two_voters_that_have_lost_their_last_entries_get_them_from_the_third()
    {
        Nodes[1].LoseTail(2);
        Nodes[2].LoseTail(7);
        Assert.False(_cluster.Win(_cluster.Candidate(1, 2)));
        Nodes[1].Restart();
        Nodes[2].Restart();
        Assert.False(_cluster.Win(_cluster.Candidate(1, 2)));
        AssertHeals(All);
    }

    [Fact]
    public void A_voter_that_has_lost_a_committed_entry_does_not_elect_a_log_without_it()
    {
        _cluster.Reach(_first, 0, 1);
        _cluster.Append(_first, "g");
        Nodes[1].LoseTail(1);
        var next = _cluster.Candidate(1, 2);
        Assert.False(_cluster.Win(next));
        Assert.Contains("1 reports that the last entries are missing, up to entry 7 of epoch 0", next.Describe(), StringComparison.Ordinal);
        AssertHeals([.. All, "g"]);
    }

    /// <summary>Its record of the flushed end lacks "g", which voter 2 never had.</summary>
    [Fact]
    public void A_voter_that_has_lost_entries_in_a_crash_votes_only_together_with_all_others_until_it_has_caught_up()
    {
        _cluster.Reach(_first, 0, 1);
        _cluster.Append(_first, "g");
        Nodes[1].LoseTail(2, lag: 1);
        Assert.False(_cluster.Win(_cluster.Candidate(1, 2)));
        Nodes[2].LoseTail(1, lag: 0);
        AssertHeals([.. All, "g"]);
        Assert.True(_cluster.Win(_cluster.Candidate(1, 2)));
    }

    [Fact]
    public void A_running_leader_restores_the_entries_that_a_voter_has_lost_in_a_crash()
    {
        var disk = Nodes[1].Voter.Meta.Disk;
        Nodes[1].LoseTail(3, lag: 1);
        _cluster.Reach(_first, 0, 1);
        _cluster.Tick(_first);
        Assert.Equal((disk, null), (Nodes[1].Voter.Meta.Disk, Nodes[1].Voter.Damage));
        Assert.True(_cluster.Append(_first, "g"));
    }

    [Fact]
    public void Voters_that_have_all_lost_all_entries_do_not_start_a_new_journal()
    {
        foreach (var node in Nodes) node.LoseTail(7);
        Assert.False(_cluster.Win(_cluster.Candidate(0, 1, 2)));
    }

    [Fact]
    public void A_voter_that_has_lost_its_state_does_not_vote_but_its_entries_repair_the_others()
    {
        Nodes[0].LoseState();
        Nodes[1].Corrupt(3);
        Nodes[2].Corrupt(3);
        Assert.False(_cluster.Win(_cluster.Candidate(0, 1)));
        AssertHeals(All);
        Assert.True(Nodes[0].Voter.Meta.IsConfirmed);
    }

    [Fact]
    public void A_voter_that_has_lost_its_state_does_not_depose_the_leader()
    {
        Nodes[0].LoseState();
        _cluster.Tick(_first);
        Assert.True(_first.MayAppend);
        Assert.True(Nodes[0].Voter.Meta.IsConfirmed);
    }

    [Fact]
    public void A_voter_that_does_not_know_how_much_it_has_lost_counts_as_a_new_disk()
    {
        Nodes[1].LoseTail(1, isEndKnown: false);
        Assert.False(_cluster.Win(_cluster.Candidate(0, 1)));
        AssertHeals(All);
    }

    [Fact]
    public void An_only_voter_that_has_lost_its_state_continues()
    {
        var cluster = new QuorumCluster(voters: 1);
        var first = cluster.Candidate(0);
        cluster.Win(first);
        cluster.Append(first, "a");
        cluster.Nodes[0].LoseState();
        var next = cluster.Candidate(0);
        Assert.True(cluster.Win(next));
        Assert.True(next.Epoch > first.Epoch);
        Assert.Equal(["a"], cluster.Committed(0));
    }

    [Fact]
    public void A_damaged_voter_does_not_vote_for_a_candidate_of_an_earlier_release()
    {
        _cluster.Translate = request => request with { KnowsDamage = false };
        Nodes[0].Corrupt(3);
        Assert.False(_cluster.Win(_cluster.Candidate(0, 1)));
        AssertHeals(All);
    }

    [Fact]
    public void A_corrupt_voter_is_reported_as_lagging_until_it_is_repaired()
    {
        _cluster.Reach(_first, 0, 1);
        _cluster.Compact(_first, new(4), "abc");
        _cluster.Reach(_first);
        Nodes[0].CorruptSnapshot();
        var next = _cluster.Candidate(0, 2);
        Assert.True(_cluster.Win(next));
        Assert.Equal([false, false, true], next.Status(_cluster.Now).Voters.Select(voter => voter.Counts));
    }

    /// <param name="epochs">The elections that the rolled-back voters forget. After one, their next leader uses its epoch again.</param>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_voter_that_returns_after_the_others_were_rolled_back_keeps_its_committed_entries(int epochs)
    {
        Action[] rollbacks = [Nodes[1].Backup(), Nodes[2].Backup()];
        var leader = epochs == 0 ? _first : _cluster.Candidate(0, 1, 2);
        Assert.True(_cluster.Win(leader));
        foreach (var text in new[] { "g", "h" }) _cluster.Append(leader, text);
        _cluster.Reach(leader);
        foreach (var rollBack in rollbacks) rollBack();
        Nodes[0].Restart();
        var fork = _cluster.Candidate(1, 2);
        Assert.True(_cluster.Win(fork));
        foreach (var text in new[] { "x", "y", "z" }) _cluster.Append(fork, text);

        _cluster.Reach(fork, 0, 1, 2);
        _cluster.Tick(fork);
        Assert.True(_cluster.Win(fork));
        _cluster.Tick(fork);

        Assert.NotEmpty(Nodes[0].Forks);
        Assert.Equal([.. All, "g", "h"], QuorumCluster.Texts(Nodes[0].Voter.Entries));
        Assert.Equal([false, true, true], fork.Status(_cluster.Now).Voters.Select(voter => voter.Counts));
        _cluster.LoseDisk(0); // The operator accepts the loss.
        _cluster.Tick(fork);
        Assert.Equal([.. All, "x", "y", "z"], _cluster.Committed(0));
    }

    private void AssertHeals(string[] texts)
    {
        var candidate = _cluster.Candidate(0, 1, 2);
        Assert.True(_cluster.Win(candidate), candidate.Describe());
        _cluster.Tick(candidate);
        for (var voter = 0; voter < Nodes.Count; voter++)
        {
            Assert.Equal(texts, _cluster.Committed(voter));
            Nodes[voter].Restart();
            Assert.Null(Nodes[voter].Voter.Damage);
        }
    }
}
