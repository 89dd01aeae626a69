using ActorBroker.Core.Controller;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Unit.Core.Controller;

namespace ActorBroker.Tests.Unit.Core.Quorum;

/// <summary>Three voters, of which voter 0 is recovered.</summary>
public sealed class JournalRecoveryTests
{
    private readonly QuorumCluster _quorum = new();
    private readonly QuorumCandidate _old;

    public JournalRecoveryTests()
    {
        var cluster = Clusters.Of(3);
        cluster.CreateOn("led-elsewhere", 1, 2, 0);
        cluster.CreateOn("behind", 1, 0);
        cluster.Alter("behind", 1);
        cluster.CreateOn("gone", 1, 2);
        cluster.CreateOn("deleted", 0, 1);
        Assert.Equal(ErrorCode.None, cluster.Move("deleted", 0));
        cluster.Delete("deleted");
        using var wire = new WireWriter();
        var temporary = new MetadataEvent.QueueDeclared(new("q", new(77), "/", "q", Home: new(1), "", "", new(), ""));
        MetadataEvent.Codec.WriteAll(wire, [.. cluster.Events, temporary]);
        _old = _quorum.Candidate(0, 1, 2);
        _quorum.Win(_old);
        _old.Append([wire.WrittenSpan.ToArray()], _quorum.Now);
        _quorum.Tick(_old);
        _quorum.Reach(_old, 1, 2);
    }

    [Fact]
    public void The_recovery_names_the_partitions_that_lose_records()
    {
        var recovery = new JournalRecovery(new(0), _quorum.Nodes[0].Voter, intact: []);
        Assert.Equal(("behind", "gone"), (Assert.Single(recovery.Behind).Topic, Assert.Single(recovery.Gone).Topic));
        recovery = new JournalRecovery(new(0), _quorum.Nodes[0].Voter, intact: [new(1)]);
        Assert.Empty(recovery.Behind.Concat(recovery.Gone));
    }

    [Fact]
    public void A_recovery_from_a_corrupt_journal_keeps_the_entries_before_the_first_corrupt_one()
    {
        _quorum.Reach(_old, 0, 1, 2);
        _quorum.Append(_old, "corrupt");
        _quorum.Append(_old, "not decodable, and discarded");
        _quorum.Nodes[0].Corrupt(2);
        var recovery = new JournalRecovery(new(0), _quorum.Nodes[0].Voter, intact: []);
        Assert.Equal((new Offset(2), 3), (recovery.IntactEnd, recovery.Image.Topics.Count));

        _quorum.Nodes[0].Recover(5);
        Assert.Null(_quorum.Nodes[0].Voter.Damage);
        Assert.True(_quorum.Win(_quorum.CandidateOn(0, 0)));
    }

    [Fact]
    public void A_journal_with_a_corrupt_snapshot_is_not_recovered()
    {
        _quorum.Reach(_old, 0, 1, 2);
        _quorum.Compact(_old, _old.End, "state");
        _quorum.Nodes[0].CorruptSnapshot();
        Assert.Throws<InvalidDataException>(() => new JournalRecovery(new(0), _quorum.Nodes[0].Voter, intact: []));
    }

    [Fact]
    public void The_temporary_queues_of_lost_brokers_are_deleted()
    {
        _quorum.Nodes[0].Recover(5);
        var wire = new WireReader(_quorum.Nodes[0].Snapshot!.State.Span);
        Assert.Empty(ClusterSnapshot.Read(ref wire).Restore().Image.Queues);
    }

    [Theory]
    [InlineData(0, 1, 2)]
    [InlineData(2, 1, 0)]
    public void The_remaining_replica_leads_in_whichever_order_the_brokers_return(params int[] order)
    {
        _quorum.Nodes[0].Recover(5);
        var wire = new WireReader(_quorum.Nodes[0].Snapshot!.State.Span);
        var state = ClusterSnapshot.Read(ref wire).Restore();
        foreach (var id in order.Select(id => new BrokerId(id)))
        {
            Do(new ControllerCommand.RegisterBroker(id, Clusters.Endpoints, null, "", IsFenced: true)
            { Versions = MetadataVersions.Supported });
            Do(new ControllerCommand.ChangeBroker(id, state.Image.Brokers[id].Epoch, BrokerChange.Unfence));
        }
        foreach (var id in order.Select(id => new BrokerId(id)))
        {
            // Only the recovered broker still has records.
            var log = id.Value == 0 ? new LogPosition(id, new(5), new(5), [new(Epoch.Zero, Offset.Zero)]) : new(id, new(0), new(0), []);
            Do(new ControllerCommand.ReportReplicas(id, state.Image.Brokers[id].Epoch, [], [])
            {
                Positions = [.. state.Image.Topics.Values.Select(t => new PositionReport(t.Id, 0, t.Partitions[0].LeaderEpoch, log))],
            });
        }
        Assert.Equal([0, 0, 1], [LeaderOf("led-elsewhere"), LeaderOf("behind"), LeaderOf("gone")]);
        Assert.Single(state.Image.Topic("behind")!.Partitions[0].Health.Losses);
        Assert.Empty(state.Image.Topic("led-elsewhere")!.Partitions[0].Health.Losses);
        Assert.All(state.Image.Topics.Values, topic => Assert.True(topic.Partitions[0].LeaderEpoch > new Epoch(10_000)));

        void Do(ControllerCommand command) =>
            state = state.Handle(command, Clusters.DefaultPolicy).Events.Aggregate(state, (s, e) => s.Apply(e));

        int LeaderOf(string topic) => state.Image.Topic(topic)!.Partitions[0].Leader.Value;
    }

    [Fact]
    public void The_leader_of_the_old_journal_stops_when_it_reaches_the_recovered_voter()
    {
        _quorum.Nodes[0].Recover(5);
        Assert.True(_quorum.Append(_old, "unnoticed"));
        _quorum.Reach(_old, 0, 1, 2);
        _quorum.Tick(_old);
        Assert.Equal(new CandidateEffect.JournalReplaced(new(0)), _quorum.Effects[^1]);
        Assert.False(_old.MayAppend);
    }

    [Fact]
    public void A_candidate_on_an_old_disk_continues_the_recovered_journal_and_old_disks_are_replaced_when_they_are_added()
    {
        _quorum.Nodes[0].Recover(5);
        Assert.True(_quorum.Append(_old, "unnoticed"));
        var leader = _quorum.CandidateOn(1, 0, 1, 2);
        Assert.True(_quorum.Win(leader));
        Assert.Equal(new BrokerId(0), Assert.Single(leader.Voters).Id);
        _quorum.Append(leader, "new");
        Assert.Equal(default, _quorum.Add(leader, 1));
        Assert.Equal(default, _quorum.Add(leader, 2));
        Assert.True(_quorum.Win(_quorum.CandidateOn(1, 1, 2)));
        Assert.Equal(["new"], _quorum.Committed(2));
    }

    [Fact]
    public void A_recovery_forgets_removals_by_reassignments_which_the_lost_entries_may_have_undone()
    {
        var effects = new JournalRecovery(new(0), _quorum.Nodes[0].Voter, intact: []).Effects(random: 5);
        var wire = new WireReader(effects.OfType<VoterEffect.SaveSnapshot>().Single().Snapshot.State.Span);

        var removed = ClusterSnapshot.Read(ref wire).Restore().Image.Removed;

        Assert.Equal(BrokerId.None, Assert.Single(removed.All).Broker);
    }
}
