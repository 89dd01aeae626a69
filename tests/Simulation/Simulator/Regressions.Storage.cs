using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using ActorBroker.Tests.Simulation.Simulator.Faults;
using ActorBroker.Tests.Simulation.Simulator.Mirrors;
using ActorBroker.Tests.Simulation.Simulator.Storage;
using Xunit;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>One bad disk or clock costs no record, and leadership moves away from a broker that makes no progress.</summary>
internal static partial class Regressions
{
    private static readonly Features Flushing = Features.None with { Flushes = true };
    private static readonly TopicPartition First = new("t", 0);
    private static readonly TimeSpan FailoverLimit = TimeSpan.FromSeconds(10);

    private static Action<string>? Trace => Environment.GetEnvironmentVariable("SIMULATION_TRACE") is null ? null : Console.WriteLine;

    /// <summary>The empty replica was elected as the last known leader, and the others truncated their logs to match it.</summary>
    public static void An_empty_disk_after_a_power_cut_of_all_brokers_costs_no_record()
    {
        foreach (var host in ClusterRun.Hosts)
        {
            // The machine with the new disk is unreachable for longer, so its replicas are the last to leave the ISR.
            Survives(
                Flushing,
                new(20, FaultKind.Split, [host], ClusterRun.Hosts.Remove(host)),
                Damage(20, [host], new(DamageKind.WipedDirectory, Downtime.PowerCutOfAll)),
                new(45, FaultKind.Heal, [], []));
        }
    }

    /// <summary>The first remaining segment became the log start, and the followers adopted it.</summary>
    public static void A_missing_first_segment_is_copied_from_another_replica() => Survives(
        Features.None,
        Damage(50, ["b1"], new(DamageKind.LostFile, Downtime.CleanStop, First.Topic) { Files = DamagedFiles.FirstSegment }));

    /// <summary>The follower appends to a page that it can't read, so only the leader has an intact copy of the new records. Without
    /// flushes, this plan loses acknowledged records.</summary>
    public static void A_follower_with_an_unreadable_last_page_and_a_power_cut_cost_no_flushed_record() => Survives(
        Flushing,
        Damage(0.5, ["b3"], new(DamageKind.UnreadableRange, Downtime.None, First.Topic)),
        new(0.6, FaultKind.Crash, ["b1"], [], Seconds: 30),
        Damage(4.6, ["b2"], new(DamageKind.LostFile, Downtime.PowerCutOfAll, First.Topic) { Files = DamagedFiles.DirectoryFiles }));

    public static void Replicas_that_are_all_corrupt_in_different_places_repair_each_other()
    {
        foreach (var downtime in (Downtime[])[Downtime.None, Downtime.PowerCutOfAll])
            Survives(Flushing, Damage(40, ClusterRun.Hosts, new(DamageKind.FlippedBit, downtime, First.Topic)));
    }

    public static void Replicas_of_a_compacted_topic_that_are_all_corrupt_in_different_places_repair_each_other()
    {
        foreach (var downtime in (Downtime[])[Downtime.None, Downtime.PowerCutOfAll])
            Survives(
                Flushing with { Compaction = true },
                Damage(40, ClusterRun.Hosts, new(DamageKind.FlippedBit, downtime, KeyValueTable.Topic)));
    }

    public static void A_directory_that_is_rolled_back_while_all_brokers_are_down_costs_no_record()
    {
        foreach (var (host, backup) in ClusterRun.Hosts.Zip([FaultKind.Backup, FaultKind.BackupAfterStop, FaultKind.Backup]))
            Survives(Flushing, new(5, backup, [host], []), Damage(45, [host], new(DamageKind.RolledBackDirectory, Downtime.CrashOfAll)));
    }

    public static void A_batch_that_is_corrupt_on_all_replicas_is_reported_and_skipped()
    {
        var damage = new DiskDamage(DamageKind.FlippedBit, Downtime.CleanStop, First.Topic) { HitsSameBatch = true };
        using var run = new ClusterRun(1, plan: [Damage(40, ClusterRun.Hosts, damage)], features: Flushing);
        Assert.Null(run.TryExecute());
        Assert.Null(run.EndedEarly);
        Assert.Equal(First.Topic, Assert.Single(run.Losses).Topic);
    }

    public static void A_partition_that_is_wiped_on_all_replicas_is_reported_and_starts_again()
    {
        var damage = new DiskDamage(DamageKind.WipedPartition, Downtime.CrashOfAll, First.Topic);
        using var run = new ClusterRun(1, plan: [Damage(40, ClusterRun.Hosts, damage)], features: Flushing);
        Assert.Null(run.TryExecute());
        Assert.Null(run.EndedEarly);
        Assert.Equal(First.Topic, Assert.Single(run.Losses).Topic);
    }

    public static void An_unclean_election_reports_the_records_that_it_loses()
    {
        foreach (var elections in (UncleanElections[])[UncleanElections.ByConfig, UncleanElections.ByOperator])
            InFirstFittingSeed(seed =>
            {
                var plan = FaultPlan.LoneLeader(5, leader: "b1", blocked: "b2", crashed: "b3");
                using var run = new ClusterRun(seed, plan: plan, features: Flushing with { UncleanElections = elections });
                if (run.TryExecute() is { } failure) Assert.Fail(failure);
                return run.Losses.Any();
            });
    }

    public static void A_cluster_that_loses_two_of_three_disks_stops_and_says_so()
    {
        var damage = new DiskDamage(DamageKind.WipedDirectory, Downtime.CrashOfAll, First.Topic);
        using var run = new ClusterRun(1, plan: [Damage(20, ["b1", "b2"], damage)], features: Flushing);
        Assert.Null(run.TryExecute());
        Assert.Contains("has stopped", run.EndedEarly, StringComparison.Ordinal);
    }

    /// <summary>The power cut lost the producer reset, so the source's producers fenced the new ones that got the same IDs.</summary>
    public static void A_promotion_survives_a_power_cut_although_writes_are_cached()
    {
        using var run = new ClusterRun(1, features: Features.None with { Mirror = true, Flushes = false });
        Assert.Null(run.Begin());
        Assert.True(run.World.RunUntil(() => MirroredTopics.Names.Length == run.Brokers[0].Metadata.Mirrors.TopicsOf(MirrorOperator.Name)
            .Count(topic => topic.Phase is MirrorPhase.Promoted), Limit * 3));
        foreach (var broker in run.Brokers)
        {
            broker.Crash();
            broker.Disk.CutPower();
            foreach (var partition in MirroredTopics.Partitions)
                Assert.Contains(LiveSegment.AllOf(broker, partition).SelectMany(each => each.Batches), each => each.Header.ResetsProducers);
        }
    }

    /// <summary>A broker applied retention by its own clock, and as the leader it made the others delete the records too.</summary>
    public static void A_clock_that_is_a_month_ahead_on_one_broker_deletes_no_record()
    {
        foreach (var host in ClusterRun.Hosts)
            Survives(Features.None with { WrongClock = true }, new Fault(20, FaultKind.WrongClock, [host], [], 30 * 86_400));
    }

    public static void When_the_flushes_of_a_leader_hang_another_replica_leads_within_ten_seconds() =>
        Assert.True(TryDelayLeader(1, TimeSpan.FromHours(1), affectsJournal: false));

    public static void When_the_flushes_of_a_leader_take_seconds_another_replica_leads_within_ten_seconds()
    {
        foreach (var seconds in (int[])[2, 3]) Assert.True(TryDelayLeader(1, TimeSpan.FromSeconds(seconds), affectsJournal: false));
    }

    public static void When_the_disk_of_a_leader_that_is_the_controller_hangs_another_replica_leads_within_ten_seconds() =>
        InFirstFittingSeed(seed => TryDelayLeader(seed, TimeSpan.FromHours(1), affectsJournal: true));

    /// <summary>The election timeout was shorter than the flushes of a campaign, so no campaign ever finished.</summary>
    public static void When_every_flush_is_slow_and_the_controller_dies_another_is_elected_within_fifteen_seconds()
    {
        using var run = new ClusterRun(1, features: Features.None);
        Assert.Null(run.Begin());
        foreach (var broker in run.Brokers) broker.DiskDelay.Latency = TimeSpan.FromSeconds(0.7);
        var controller = run.Brokers.Single(broker => broker.RunsController);
        var others = run.Brokers.Remove(controller);
        controller.Crash();
        Assert.True(run.World.RunUntil(() => others.Any(other => !other.Metadata.IsActive(controller.Id)), TimeSpan.FromSeconds(15)));
    }

    public static void When_all_disks_are_slow_the_leader_stays()
    {
        using var run = new ClusterRun(1, features: Flushing);
        Assert.Null(run.Begin());
        var epoch = run.Brokers[0].Metadata.Partition(First)!.LeaderEpoch;
        var acknowledged = run.AcknowledgedEnd(First);
        foreach (var broker in run.Brokers)
        {
            broker.DiskDelay.Latency = TimeSpan.FromSeconds(3);
            broker.DiskDelay.AffectsJournal = false;
        }
        run.World.RunFor(Limit);
        Assert.Equal(epoch, run.Brokers[0].Metadata.Partition(First)!.LeaderEpoch);
        Assert.True(run.AcknowledgedEnd(First) > acknowledged);
    }

    public static void When_only_the_controller_reaches_a_leader_another_replica_leads_within_ten_seconds()
    {
        using var run = new ClusterRun(1, features: Features.None);
        Assert.Null(run.Begin());
        var leader = LeaderOf(run);
        foreach (var follower in run.Brokers.Remove(leader)) run.World.Network.BlockPort(follower.Host, leader.Host, 9092);
        AssertIsReplaced(run, leader);
    }

    /// <summary>For a scenario that needs a role on a certain broker, which depends on the timing of the cluster's start.</summary>
    /// <param name="scenario">Returns false if the seed has given the role to another broker.</param>
    private static void InFirstFittingSeed(Func<int, bool> scenario) =>
        Assert.True(Enumerable.Range(1, 20).Any(scenario), "No seed gives the brokers the roles that the scenario needs.");

    private static bool TryDelayLeader(int seed, TimeSpan latency, bool affectsJournal)
    {
        using var run = new ClusterRun(seed, Trace, features: Flushing);
        Assert.Null(run.Begin());
        var leader = LeaderOf(run);
        if (affectsJournal && !leader.RunsController) return false;
        leader.DiskDelay.Latency = latency;
        leader.DiskDelay.AffectsJournal = affectsJournal;
        AssertIsReplaced(run, leader);
        return true;
    }

    private static Fault Damage(double atSeconds, IReadOnlyList<string> hosts, DiskDamage damage) =>
        new(atSeconds, FaultKind.Damage, hosts, [], Seconds: 2) { Damage = damage };

    /// <summary>Runs all checks of the simulation, and verifies that all planned damage happened and no record was lost.</summary>
    private static void Survives(Features features, params Fault[] plan)
    {
        using var run = new ClusterRun(1, Trace, plan, features);
        if (run.TryExecute() is { } failure) Assert.Fail(failure);
        Assert.Equal(plan.Where(fault => fault.Kind == FaultKind.Damage).Sum(fault => fault.Hosts.Count), run.Damages.Count);
        Assert.Null(run.EndedEarly);
        Assert.Empty(run.Losses);
    }

    private static SimulatedBroker LeaderOf(ClusterRun run) =>
        run.Brokers.Single(broker => broker.Id == run.Brokers[0].Metadata.Partition(First)!.Leader);

    /// <summary>Another replica must lead in time, and the partition must then accept records while the fault lasts.</summary>
    private static void AssertIsReplaced(ClusterRun run, SimulatedBroker leader)
    {
        var others = run.Brokers.Remove(leader);
        var start = run.World.Now;
        Assert.True(
            run.World.RunUntil(() => others.Any(other => other.Metadata.Partition(First)?.Leader == other.Id), Limit),
            $"{leader.Host} still leads.");
        Assert.InRange(run.World.Now - start, TimeSpan.Zero, FailoverLimit);
        var end = run.AcknowledgedEnd(First);
        Assert.True(run.World.RunUntil(() => run.AcknowledgedEnd(First) > end, FailoverLimit * 2), "The new leader accepts no records.");
    }
}
