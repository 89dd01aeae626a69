using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Quorum;

public sealed class QuorumTests
{
    [Fact]
    public void A_single_voter_commits_alone()
    {
        var cluster = new QuorumCluster(voters: 1);
        var candidate = cluster.Candidate(0);
        Assert.True(cluster.Win(candidate));
        Assert.True(cluster.Append(candidate, "a"));
        Assert.Equal(["a"], cluster.Committed(0));
    }

    [Fact]
    public void The_first_journal_needs_all_voters_and_later_ones_a_majority()
    {
        var cluster = new QuorumCluster();
        Assert.False(cluster.Win(cluster.Candidate(0, 1)));
        Assert.True(cluster.Win(cluster.Candidate(0, 1, 2)));
        Assert.True(cluster.Win(cluster.Candidate(0, 1)));
        Assert.False(cluster.Win(cluster.Candidate(1)));
    }

    [Fact]
    public void A_new_leader_continues_the_committed_log()
    {
        var cluster = new QuorumCluster();
        var first = cluster.Candidate(0, 1, 2);
        cluster.Win(first);
        cluster.Reach(first, 0, 1);
        Assert.True(cluster.Append(first, "a"));
        var second = cluster.Candidate(1, 2);
        Assert.True(cluster.Win(second));
        Assert.Equal(["a"], QuorumCluster.Texts(cluster.Effects.OfType<CandidateEffect.Won>().Last().Entries));
        Assert.True(cluster.Append(second, "b"));
        Assert.Equal(["a", "b"], cluster.Committed(2));
    }

    [Fact]
    public void A_replaced_leader_commits_no_entry_and_receives_the_new_epoch()
    {
        var cluster = new QuorumCluster();
        var first = cluster.Candidate(0, 1, 2);
        cluster.Win(first);
        cluster.Reach(first, 0);
        Assert.False(cluster.Append(first, "lost"));
        var second = cluster.Candidate(1, 2);
        cluster.Win(second);
        cluster.Append(second, "kept");
        cluster.Reach(first, 0, 1, 2);
        cluster.Tick(first);
        Assert.Equal(CandidateStage.Idle, first.Stage);
        Assert.Contains(new CandidateEffect.Lost(second.Epoch, new(new(1), 2)), cluster.Effects);
        cluster.Reach(second, 0, 1, 2);
        cluster.Tick(second);
        Assert.Equal(["kept"], cluster.Committed(0));
    }

    [Fact]
    public void A_voter_far_behind_gets_the_snapshot_and_the_entries_after_it()
    {
        var cluster = new QuorumCluster();
        var candidate = cluster.Candidate(0, 1, 2);
        cluster.Win(candidate);
        cluster.Reach(candidate, 0, 1);
        foreach (var text in "abcdef") cluster.Append(candidate, $"{text}");
        cluster.Compact(candidate, new Offset(5), "abcd");
        cluster.Reach(candidate, 0, 1, 2);
        cluster.Tick(candidate);
        for (var voter = 0; voter < 3; voter++)
        {
            Assert.Equal(new Offset(5), cluster.Nodes[voter].Snapshot!.End);
            cluster.Nodes[voter].Restart();
            Assert.Equal(candidate.End, cluster.Nodes[voter].Voter.Tail.End);
        }
        Assert.True(cluster.Win(cluster.Candidate(1, 2)));
        var won = cluster.Effects.OfType<CandidateEffect.Won>().Last();
        Assert.Equal("abcd", System.Text.Encoding.UTF8.GetString(won.Snapshot!.State.Span));
        Assert.Equal(["e", "f"], QuorumCluster.Texts(won.Entries));
    }

    [Fact]
    public void The_vote_of_a_new_disk_counts_when_it_has_the_journal_and_is_recorded()
    {
        var cluster = new QuorumCluster();
        var candidate = cluster.Candidate(0, 1, 2);
        cluster.Win(candidate);
        cluster.Append(candidate, "a");
        cluster.LoseDisk(2);
        Assert.False(cluster.Win(cluster.Candidate(1, 2)));
        var second = cluster.Candidate(0, 1);
        Assert.True(cluster.Win(second));
        cluster.Reach(second, 0, 1, 2);
        cluster.Tick(second);
        Assert.True(cluster.Nodes[2].Voter.Meta.IsConfirmed);
        Assert.True(cluster.Win(cluster.Candidate(1, 2)));
        Assert.Equal(["a"], cluster.Committed(2));
    }

    [Fact]
    public void With_two_of_three_disks_lost_no_leader_is_elected()
    {
        var cluster = new QuorumCluster();
        var candidate = cluster.Candidate(0, 1, 2);
        cluster.Win(candidate);
        cluster.Append(candidate, "a");
        cluster.LoseDisk(1);
        cluster.LoseDisk(2);
        Assert.False(cluster.Win(cluster.Candidate(0, 1, 2)));
    }

    /// <summary>
    /// Voter 2 votes for a second leader, acknowledges "b", and loses its disk. The first leader, which does not know the second one,
    /// sends its log to voter 2 and records the new disk, with voter 0 alone. If the disk counted now, voters 0 and 2 would elect a leader
    /// without "b".
    /// </summary>
    [Fact]
    public void A_new_disk_that_only_a_replaced_leader_has_recorded_does_not_count()
    {
        var cluster = new QuorumCluster();
        var replaced = cluster.Candidate(0, 1, 2);
        cluster.Win(replaced);
        cluster.Append(replaced, "a");
        cluster.Reach(replaced);
        var second = cluster.Candidate(1, 2);
        Assert.True(cluster.Win(second));
        Assert.True(cluster.Append(second, "b"));
        cluster.Reach(second);
        cluster.LoseDisk(2);

        cluster.Reach(replaced, 0, 2);
        cluster.Tick(replaced);
        Assert.Equal(replaced.End, cluster.Nodes[2].Voter.Tail.End); // Voter 2 has the log, with the entry that records its disk,
        Assert.Equal(new Offset(3), replaced.End);
        Assert.Equal(new Offset(2), replaced.Committed); // but not committed.
        Assert.False(cluster.Win(cluster.Candidate(0, 2)));

        var third = cluster.Candidate(0, 1, 2);
        Assert.True(cluster.Win(third));
        cluster.Tick(third);
        Assert.Equal(["a", "b"], cluster.Committed(0));
        Assert.Equal(["a", "b"], cluster.Committed(2));
    }

    [Fact]
    public void The_vote_of_a_lost_disk_does_not_count_after_a_new_disk_is_recorded()
    {
        var cluster = new QuorumCluster();
        var candidate = cluster.Candidate(0, 1, 2);
        cluster.Win(candidate);
        var rival = cluster.Candidate(2);
        Assert.False(cluster.Win(rival)); // Only voter 2 received its request, and voted for it.
        Assert.Equal(CandidateStage.Voting, rival.Stage);
        cluster.LoseDisk(2);
        cluster.Reach(rival);
        cluster.Tick(candidate);
        Assert.True(cluster.Nodes[2].Voter.Meta.IsConfirmed);
        Assert.True(cluster.Append(candidate, "a"));
        cluster.Reach(rival, 1);
        cluster.Tick(rival);
        Assert.Equal(CandidateStage.Voting, rival.Stage); // Voters 1 and the old 2 are not enough.
        cluster.Reach(rival, 0, 1);
        cluster.Tick(rival);
        Assert.True(rival.MayAppend);
        Assert.Equal(["a"], QuorumCluster.Texts(cluster.Effects.OfType<CandidateEffect.Won>().Last().Entries));
    }

    /// <summary>The voter with the other disk may answer first. Its log is the newest, and it has voted in a higher epoch.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_voter_with_the_disk_of_another_cluster_does_not_count_and_is_not_written_to(int foreign)
    {
        var cluster = new QuorumCluster();
        var candidate = cluster.Candidate(0, 1, 2);
        cluster.Win(candidate);
        cluster.Append(candidate, "a");
        cluster.InsertForeignDisk(foreign, votedEpoch: new Epoch(90));
        cluster.Tick(candidate);
        Assert.Equal(CandidateStage.Leading, candidate.Stage);
        Assert.True(cluster.Append(candidate, "b"));
        Assert.Equal(new BrokerId(foreign), Assert.Single(cluster.Effects.OfType<CandidateEffect.ForeignVoter>()).Voter);

        var next = cluster.Candidate(0, 1, 2);
        Assert.True(cluster.Win(next));
        Assert.Equal(["a", "b"], QuorumCluster.Texts(cluster.Effects.OfType<CandidateEffect.Won>().Last().Entries));
        cluster.Tick(next);
        Assert.Equal(new LogTail(new Epoch(90), new Offset(3)), cluster.Nodes[foreign].Voter.Tail);
        Assert.Contains($"{foreign} has another cluster's disk", next.Describe(), StringComparison.Ordinal);

        cluster.LoseDisk(foreign); // The operator deletes the files of the other cluster.
        Assert.False(cluster.Win(cluster.Candidate(foreign, 1)));
        var last = cluster.Candidate(0, 1, 2);
        Assert.True(cluster.Win(last));
        cluster.Tick(last);
        Assert.Equal(["a", "b"], cluster.Committed(foreign));
        Assert.True(cluster.Win(cluster.Candidate(foreign, 1)));
    }

    [Fact]
    public void A_voter_refuses_entries_and_snapshots_of_another_journal()
    {
        var cluster = new QuorumCluster();
        var candidate = cluster.Candidate(0, 1, 2);
        cluster.Win(candidate);
        var node = cluster.Nodes[1];
        var other = VoterSet.Founding([KeyValuePair.Create(new BrokerId(1), (UInt128)999)]);
        var from = new CandidateId(new(7), 7);
        List<QuorumResponse> answers = [];
        node.Voter.Receive(new QuorumRequest.Append(
            from, new Epoch(50), 1, other.Journal, Offset.Zero, Epoch.None, [], Offset.Zero));
        node.Voter.Receive(new QuorumRequest.Install(
            from, new Epoch(50), 2, new SnapshotPart(new Offset(9), new Epoch(50), other, 1, 0, new byte[1])));
        node.Run((_, answer) => answers.Add(answer));
        Assert.All(answers, answer => Assert.IsType<QuorumResponse.OfOtherJournal>(answer));
        Assert.Equal((2, candidate.Epoch), (answers.Count, node.Voter.Meta.VotedEpoch));
    }

    [Fact]
    public void A_large_snapshot_goes_in_parts_to_voters_and_to_the_next_leader()
    {
        var cluster = new QuorumCluster();
        var candidate = cluster.Candidate(0, 1, 2);
        cluster.Win(candidate);
        cluster.Reach(candidate, 0, 1);
        cluster.Append(candidate, "a");
        var state = string.Concat(Enumerable.Repeat("state ", 10));
        cluster.Compact(candidate, new Offset(2), state);
        cluster.Reach(candidate, 0, 1, 2);
        cluster.Tick(candidate);
        Assert.Equal(state, System.Text.Encoding.UTF8.GetString(cluster.Nodes[2].Snapshot!.State.Span));
        Assert.True(cluster.Win(cluster.Candidate(1, 2)));
        var won = cluster.Effects.OfType<CandidateEffect.Won>().Last();
        Assert.Equal(state, System.Text.Encoding.UTF8.GetString(won.Snapshot!.State.Span));
    }

    [Fact]
    public void A_voter_that_was_restored_from_a_backup_counts_again_when_it_has_caught_up_and_is_recorded()
    {
        var cluster = new QuorumCluster();
        var leader = cluster.Candidate(0, 1, 2);
        cluster.Win(leader);
        var restore = cluster.Nodes[2].Backup();
        cluster.Reach(leader, 0, 2);
        Assert.True(cluster.Append(leader, "a"));
        restore();

        cluster.Tick(leader); // Without voter 1, no majority can record the disk.
        Assert.Equal(new CandidateEffect.RestoredVoter(new(2)), cluster.Effects[^1]);
        Assert.Equal([true, false, false], leader.Status(cluster.Now).Voters.Select(voter => voter.Counts));
        Assert.False(cluster.Append(leader, "b"));
        cluster.Nodes[2].Restart();
        Assert.False(cluster.Nodes[2].Voter.Meta.IsConfirmed);

        cluster.Reach(leader, 0, 1, 2);
        cluster.Tick(leader);
        Assert.All(leader.Status(cluster.Now).Voters, voter => Assert.True(voter.Counts));
        Assert.True(cluster.Win(cluster.Candidate(1, 2)));
        Assert.Equal(["a", "b"], cluster.Committed(2));
    }

    [Fact]
    public void After_a_cold_start_voters_that_were_rolled_back_do_not_outvote_the_intact_one()
    {
        var cluster = new QuorumCluster();
        var leader = cluster.Candidate(0, 1, 2);
        cluster.Win(leader);
        Action[] rollbacks = [cluster.Nodes[1].Backup(), cluster.Nodes[2].Backup()];
        Assert.True(cluster.Append(leader, "a"));
        foreach (var rollBack in rollbacks) rollBack();
        cluster.Nodes[0].Restart();

        cluster.AwaitsAllVotesUntil = cluster.Now + TimeSpan.FromSeconds(5);
        var next = cluster.Candidate(1, 2);
        Assert.False(cluster.Win(next));
        cluster.Reach(next, 0, 1, 2);
        cluster.Tick(next);
        Assert.True(next.MayAppend);
        for (var voter = 0; voter < 3; voter++) Assert.Equal(["a"], cluster.Committed(voter));
    }

    [Fact]
    public void After_a_cold_start_a_majority_elects_when_the_wait_for_the_last_voter_ends()
    {
        var cluster = new QuorumCluster();
        cluster.Win(cluster.Candidate(0, 1, 2));
        cluster.AwaitsAllVotesUntil = cluster.Now + TimeSpan.FromSeconds(5);
        var next = cluster.Candidate(1, 2);
        Assert.False(cluster.Win(next));
        cluster.Tick(next, times: 5);
        Assert.True(next.MayAppend);
    }

    [Fact]
    public void A_voter_that_was_restored_without_its_snapshot_gets_it_again()
    {
        var cluster = new QuorumCluster();
        var first = cluster.Candidate(0, 1, 2);
        cluster.Win(first);
        var restore = cluster.Nodes[2].Backup();
        cluster.Append(first, "a");
        cluster.Compact(first, first.End, "state");
        restore();
        cluster.Tick(first);
        Assert.Equal(first.End, cluster.Nodes[2].Voter.Committed);
        Assert.True(cluster.Win(cluster.Candidate(1, 2)));
    }
}
