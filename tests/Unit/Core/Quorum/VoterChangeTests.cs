using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Quorum;

public sealed class VoterChangeTests
{
    [Fact]
    public void One_voter_grows_to_three_and_is_removed_and_the_others_keep_the_journal()
    {
        var (cluster, leader) = Started(voters: 1, brokers: 3);
        cluster.Compact(leader, leader.End, "state");
        Assert.Equal(default, cluster.Add(leader, 1));
        Assert.Equal(default, cluster.Add(leader, 2));
        Assert.Equal(default, cluster.Remove(leader, 0));
        cluster.Reach(leader, 1, 2);
        Assert.True(cluster.Append(leader, "b"));
        Assert.Equal(["b"], cluster.Committed(2));
        Assert.Equal([VoterNode.AddressOf(1), VoterNode.AddressOf(2)], cluster.Nodes[2].Voter.Voters!.Addresses([]).ToArray());
        // The removed voter has an outdated log, and is the only one that its configuration names.
        Assert.False(cluster.Win(cluster.CandidateOn(0, 0, 1)));
        Assert.True(cluster.Win(cluster.CandidateOn(0, 0, 1, 2)));
        Assert.Equal(["b"], QuorumCluster.Texts(cluster.Effects.OfType<CandidateEffect.Won>().Last().Entries));
    }

    [Fact]
    public void A_change_that_would_lose_the_majority_is_refused_though_the_missing_voter_has_just_answered()
    {
        var (cluster, leader) = Started(voters: 3, brokers: 3);
        cluster.Reach(leader, 0, 1);
        var refused = cluster.Remove(leader, 1);
        Assert.Equal((ErrorCode.InvalidRequest, false), (refused.Result.Error, refused.IsPending));
        Assert.Contains("not responding or not yet eligible to vote: 2.", refused.Result.Message, StringComparison.Ordinal);
        Assert.Equal(default, cluster.Remove(leader, 2));
        Assert.True(cluster.Append(leader, "b"));
    }

    [Fact]
    public void A_broker_that_does_not_answer_or_has_another_journal_is_not_added()
    {
        var (cluster, leader) = Started(voters: 1, brokers: 3);
        cluster.Reach(leader, 0, 2);
        Assert.Contains("is not responding", cluster.Add(leader, 1).Result.Message, StringComparison.Ordinal);
        cluster.InsertForeignDisk(2, new Epoch(9));
        Assert.Equal(ErrorCode.InconsistentClusterId, cluster.Add(leader, 2).Result.Error);
        Assert.Single(leader.Voters);
        Assert.True(cluster.Append(leader, "b"));
    }

    [Fact]
    public void A_second_change_is_refused_until_the_first_is_done_or_no_longer_repeated()
    {
        var (cluster, leader) = Started(voters: 3, brokers: 5);
        Assert.True(cluster.Add(leader, 3, attempts: 1).IsPending);
        Assert.Contains("one voter can be changed at a time", cluster.Add(leader, 4).Result.Message, StringComparison.Ordinal);
        cluster.Tick(leader);
        Assert.Equal(default, cluster.Add(leader, 4));
        Assert.Equal([0, 1, 2, 4], leader.Voters.Select(voter => voter.Id.Value));
    }

    [Fact]
    public void A_voter_is_not_added_twice_and_the_last_or_an_unknown_one_is_not_removed()
    {
        var (cluster, leader) = Started(voters: 1, brokers: 2);
        Assert.Equal(ErrorCode.DuplicateVoter, cluster.Add(leader, 0).Result.Error);
        Assert.Equal(ErrorCode.VoterNotFound, cluster.Remove(leader, 1).Result.Error);
        Assert.Equal(ErrorCode.VoterNotFound, leader.RemoveVoter(new(0), disk: 77, cluster.Now).Result.Error);
        Assert.Contains("last voter", cluster.Remove(leader, 0).Result.Message, StringComparison.Ordinal);
    }

    /// <param name="electors">Only voter 0 has the change.</param>
    [Theory]
    [InlineData(new[] { 0, 1, 3 }, 4)]
    [InlineData(new[] { 1, 2 }, 3)]
    public void The_next_leader_finishes_a_change_or_it_never_happened(int[] electors, int voters)
    {
        var (cluster, leader) = Started(voters: 3, brokers: 4);
        cluster.Add(leader, 3, attempts: 1);
        cluster.Reach(leader, 0);
        Assert.Equal(default, cluster.Add(leader, 3));
        Assert.True(leader.Committed < leader.End);
        var next = cluster.CandidateOn(1, electors);
        Assert.True(cluster.Win(next));
        Assert.Equal(voters, next.Voters.Length);
    }

    /// <summary>A broker whose configuration still names only itself has lost its disk, and has begun a journal of its own.</summary>
    [Fact]
    public void The_only_voter_of_another_journal_does_not_elect_a_candidate()
    {
        var (cluster, _) = Started(voters: 3, brokers: 3);
        var alone = new QuorumCluster(voters: 1);
        alone.LoseDisk(0);
        alone.LoseDisk(0);
        alone.LoseDisk(0);
        alone.Win(alone.Candidate(0));
        cluster.Nodes[0] = alone.Nodes[0];
        Assert.False(cluster.Win(cluster.CandidateOn(1, 0, 1)));
        Assert.True(cluster.Win(cluster.CandidateOn(1, 0, 1, 2)));
        Assert.Equal(["a"], cluster.Committed(2));
    }

    [Fact]
    public void A_broker_knows_the_voters_of_its_log_unless_its_metadata_are_newer()
    {
        var own = VoterSet.Founding([KeyValuePair.Create(new BrokerId(1), (UInt128)1)]);
        var recorded = new RecordedVoters([VoterNode.AddressOf(2)], [], new LogTail(new Epoch(3), new Offset(9)));
        Assert.Equal(
            VoterNode.AddressOf(1), Assert.Single(recorded.Known(own, recorded.At, [VoterNode.AddressOf(1), VoterNode.AddressOf(5)])));
        Assert.Equal(VoterNode.AddressOf(2), Assert.Single(recorded.Known(own, recorded.At with { End = new Offset(8) }, [])));
        Assert.Equal(VoterNode.AddressOf(5), Assert.Single(RecordedVoters.None.Known(null, default, [VoterNode.AddressOf(5)])));
    }

    [Fact]
    public void Configured_voters_are_awaited_only_by_the_first_record()
    {
        var first = RecordedVoters.None.Next([VoterNode.AddressOf(1)], [new(1), new(2)], default)!;
        Assert.Equal(new BrokerId(2), Assert.Single(first.Awaited));
        Assert.Null(first.Next([VoterNode.AddressOf(1)], [new(1), new(2), new(3)], default));
        var added = first.Next([VoterNode.AddressOf(1), VoterNode.AddressOf(2)], [new(1), new(2)], default)!;
        Assert.Empty(added.Next([VoterNode.AddressOf(1)], [new(1), new(2)], default)!.Awaited);
    }

    private static (QuorumCluster Cluster, QuorumCandidate Leader) Started(int voters, int brokers)
    {
        var cluster = new QuorumCluster(voters);
        while (cluster.Nodes.Count < brokers) cluster.AddNode();
        var leader = cluster.Candidate([.. Enumerable.Range(0, brokers)]);
        cluster.Win(leader);
        cluster.Append(leader, "a");
        return (cluster, leader);
    }
}
