using ActorBroker.Journal.Files;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using Akka.Cluster;
using Xunit;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>A file that another process has open can delay a running broker, but doesn't stop it.</summary>
internal static partial class Regressions
{
    private static readonly Features OnWindows = Features.None with { Windows = true };

    /// <summary>In seed 211977047 the broker exited because it couldn't delete the copy left by a canceled log move.</summary>
    public static void A_rejoining_broker_waits_for_an_abandoned_log_copy_that_is_in_use()
    {
        using var cluster = new Voters(3, features: OnWindows);
        var broker = cluster[3];
        var copy = Path.Combine(SimulatedBroker.DataFolder, "t-0.DY3sLltz8yHSRFiLFLsdRw-future");
        var segment = Path.Combine(copy, "00000000000000000000.log");
        broker.Disk.CreateDirectory(copy);
        WholeFile.Write(broker.Disk, segment, [], durable: true);
        RejoinWhileInUse(cluster, broker, segment);
        Assert.False(broker.Disk.DirectoryExists(copy));
    }

    public static void A_rejoining_broker_survives_any_of_its_files_being_in_use() => RejoinWithEachFileInUse(voters: 3);

    /// <summary>The only voter can't start without its journal, because no other broker has a copy.</summary>
    public static void A_rejoining_sole_voter_survives_any_of_its_files_being_in_use() => RejoinWithEachFileInUse(voters: 1);

    private static void RejoinWithEachFileInUse(int voters)
    {
        using var cluster = new Voters(voters, features: OnWindows);
        var broker = cluster[voters];
        var paths = BackupTool.FilesOf(broker).ToList();
        Assert.NotEmpty(paths);
        // The simulated disk doesn't list these files while the broker runs.
        paths.Add(Path.Combine(SimulatedBroker.DataFolder, ".lock"));
        paths.Add(Path.Combine(SimulatedBroker.DataFolder, "__cluster_metadata", "quorum", ".lock"));
        foreach (var path in paths)
        {
            RejoinWhileInUse(cluster, broker, path);
            RejoinWhileInUse(cluster, broker, path, isExclusive: true);
        }
    }

    private static void RejoinWhileInUse(Voters cluster, SimulatedBroker broker, string path, bool isExclusive = false)
    {
        var system = broker.Node!.System;
        var membership = Cluster.Get(system);
        broker.WindowsFiles!.Hold(path);
        broker.Disk.WatchReads(read =>
        {
            if (isExclusive && read == path) throw SharingViolations.InUse(path);
        });
        membership.Down(membership.SelfAddress);
        Assert.True(cluster.World.RunUntil(() => system.WhenTerminated.IsCompleted, Limit));
        cluster.Pass(7);
        Assert.True(broker.IsRunning, $"The broker exited while {path} was in use.");
        broker.Disk.Watch = null;
        broker.WindowsFiles.ReleaseAll();
        cluster.Serve(withinSeconds: 15, [.. cluster.All.Select(each => each.Id.Value)]);
        cluster.AreOneAkkaCluster(withinSeconds: 15);
    }
}
