using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using ActorBroker.Tests.Simulation.Simulator.Storage;
using Xunit;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>A voter with a damaged journal may be wrong about being the only one.</summary>
internal static partial class Regressions
{
    private const string VotersPath = "data/__cluster_metadata/voters";

    /// <summary>A broker stores the voters after their change is committed, so a crash can leave the former ones.</summary>
    public static void A_damaged_voter_that_has_missed_the_addition_of_a_second_one_is_repaired()
    {
        foreach (var isTruncated in (bool[])[false, true])
        {
            using var cluster = WithSoleVoter();
            var former = cluster[1].Disk.ReadAll(VotersPath);
            var add = new AddRaftVoterRequest(null, TimeoutMs: 10_000, new(2), TopicId.None, []);
            Assert.Equal(ErrorCode.None, cluster.World.Ask(cluster[1], link => link.AskAsync(add, 0, Limit)).ErrorCode);
            cluster.Pass(10);
            cluster[1].Crash();
            cluster[1].Disk.WriteAll(VotersPath, former);

            DamageJournalAndStart(cluster[1], isTruncated);

            cluster.Serve(withinSeconds: 60, 1, 2);
        }
    }

    public static void A_damaged_voter_that_is_the_only_one_does_not_become_the_controller()
    {
        foreach (var isTruncated in (bool[])[false, true])
        {
            using var cluster = WithSoleVoter();
            cluster[1].Crash();

            DamageJournalAndStart(cluster[1], isTruncated);

            Assert.False(cluster.World.RunUntil(() => cluster.All.Any(broker => broker.RunsController), Limit * 2));
            Assert.True(cluster[1].Voter.HasReportedNoQuorum);
        }
    }

    private static Voters WithSoleVoter()
    {
        var cluster = new Voters(2);
        cluster.Pass(5);
        var remove = new RemoveRaftVoterRequest(null, new(2), TopicId.None);
        Assert.Equal(ErrorCode.None, cluster.World.Ask(cluster[1], link => link.AskAsync(remove, 0, Limit)).ErrorCode);
        cluster.Pass(10);
        return cluster;
    }

    private static void DamageJournalAndStart(SimulatedBroker voter, bool isTruncated)
    {
        var segment = voter.Disk.FilesUnder(Path.Combine(SimulatedBroker.DataFolder, DiskFiles.JournalFolder)).Single(DiskFiles.IsSegment);
        var last = RawBatch.AllIn(voter.Disk.ReadAll(segment))[^2];
        if (isTruncated) voter.Disk.Truncate(segment, last.Position);
        else voter.Disk.FlipBit(segment, 8L * (last.End - 1));
        voter.Start();
    }
}
