using ActorBroker.Journal.Directories;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using ActorBroker.Tests.Simulation.Simulator.Faults;
using ActorBroker.Tests.Simulation.Simulator.World;
using Xunit;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>Failures that the simulation found, as explicit steps: after a change of the code a seed gives another run.</summary>
internal static partial class Regressions
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    /// <summary>Seed 3 lost records: a broker stopped cleanly before it was unfenced, and did not store its broker epoch. So the
    /// controller treated its stop as unclean, and elected a replica that really had lost records.</summary>
    public static void A_broker_that_stops_before_it_serves_has_stopped_cleanly_in_its_new_epoch()
    {
        using var run = new ClusterRun(1, features: Features.None);
        Assert.Null(run.Begin());
        var watcher = run.Brokers[0];
        var broker = run.Brokers[2];
        Stop();
        broker.Start();
        Assert.True(run.World.RunUntil(() => EpochAt(watcher, broker.Id) == 2, Limit));
        Assert.Null(broker.Broker);
        Stop();
        Assert.Equal(2, Superblock.Read(Superblock.FileIn(broker.Disk, SimulatedBroker.DataFolder).Read()).ClosedInEpoch);

        void Stop()
        {
            broker.Stop();
            Assert.True(run.World.RunUntil(() => !broker.IsRunning, Limit));
        }
    }

    /// <summary>Seed 528 returned an old committed offset: a broker lost its connection to a second one and fenced it, then lost
    /// that to the third, and still counted itself as half of the cluster.</summary>
    public static void A_controller_that_fenced_one_broker_and_is_cut_off_from_the_other_serves_no_more()
    {
        using var run = new ClusterRun(1, features: Features.None);
        Assert.Null(run.Begin());
        var controller = run.Brokers.Single(b => b.RunsController);
        SimulatedBroker[] others = [.. run.Brokers.Where(b => b != controller)];
        others[0].Crash();
        Assert.True(run.World.RunUntil(() => !controller.Metadata.IsActive(others[0].Id), Limit));
        Assert.True(controller.IsServing);
        run.World.Network.Split([controller.Host], [others[1].Host]);
        Assert.True(run.World.RunUntil(() => !controller.IsServing, TimeSpan.FromSeconds(4)));
    }

    /// <summary>In seed 1123 a consumer's committed offset was out of range: the client only knew the former leader, whose lease
    /// was still valid. The epoch of the committed offset shows that there is a newer leader (KIP-320).</summary>
    public static void A_client_that_heard_of_a_newer_epoch_asks_no_leader_of_an_older_one()
    {
        using var run = new ClusterRun(1, features: Features.None);
        Assert.Null(run.Begin());
        var partition = new TopicPartition("t", 0);
        ClusterClient? client = null;
        run.World.StartProcess("c3", node => _ = RefreshAsync(client = new ClusterClient(node, ClusterRun.Hosts)));
        var leader = BrokerId.None;
        var epoch = Epoch.None;
        Assert.True(run.World.RunUntil(() => client?.TryLeader(partition, out leader, out epoch) == true, Limit));
        client!.Heard(partition, new Epoch(epoch.Value + 1));
        Assert.False(client.TryLeader(partition, out _, out _));
        run.Brokers.Single(b => b.Id == leader).Crash();
        var next = BrokerId.None;
        Assert.True(run.World.RunUntil(() => client.TryLeader(partition, out next, out epoch), Limit));
        Assert.NotEqual(leader, next);

        async Task RefreshAsync(ClusterClient asking)
        {
            while (true) await asking.RefreshAsync(partition.Topic);
        }
    }

    /// <summary>In seed 2930 the cluster never recovered: a node joined the Akka cluster, but lost its connections before it
    /// received the welcome, so the others downed it. It tried to join again and again, which Akka refuses to that
    /// incarnation.</summary>
    public static void A_broker_that_was_let_in_and_given_up_before_it_heard_of_it_joins_again()
    {
        using var run = new ClusterRun(1, features: Features.None);
        Assert.Null(run.Begin());
        var late = run.Brokers[2];
        SimulatedBroker[] others = [.. run.Brokers[..2]];
        var first = UidOf(late);
        late.Crash();
        late.Start();
        Assert.True(run.World.RunUntil(() => others.Any(b => !MembersAt(b).Contains(first) && MembersAt(b).Length == 3), Limit));
        run.World.Network.Split([late.Host], [.. others.Select(b => b.Host)]);
        Assert.False(late.IsMember);
        run.World.RunFor(TimeSpan.FromSeconds(5));
        Akka.Cluster.Cluster.Get(others[0].Node!.System).Down(Akka.Cluster.Cluster.Get(late.Node!.System).SelfAddress);
        Assert.True(run.World.RunUntil(() => others.All(b => MembersAt(b).Length == 2), Limit));
        var process = late.Node;
        run.World.Network.HealAll();
        Assert.True(run.World.RunUntil(() => late.IsServing, Limit));
        Assert.Same(process, late.Node);
    }

    /// <summary>The leader removed tombstones and abort markers that the follower had not copied, so deleted keys returned with the
    /// follower.</summary>
    public static void A_replica_that_is_down_while_the_others_compact_reads_the_same_afterwards()
    {
        using var run = new ClusterRun(
            1, plan: [new(20, FaultKind.Crash, ["b3"], [], 30)], features: Features.None with { Compaction = true, Transactions = true });
        Assert.Null(run.TryExecute());
    }

    /// <summary>After a pause, the metadata actor gave a replica up between the replica's answer and its arrival, and nothing showed the
    /// replica again. The order of the steps after the pause is random, so the test has many pauses.</summary>
    public static void A_partition_works_after_a_pause_while_it_was_opened()
    {
        using var world = new SimulatedWorld(1);
        using var broker = new SimulatedBroker(world, 1, brokers: 1, Features.None, new LeaderLog());
        broker.Start();
        Assert.True(world.RunUntil(() => broker.IsServing, Limit));
        for (var steps = 0; steps < 40; steps++)
        {
            var topic = FormattableString.Invariant($"paused{steps}");
            var client = world.StartProcess(topic, node => _ = CreateAsync(new ClusterClient(node, [broker.Host]), topic));
            Assert.True(world.RunUntil(() => broker.Replicas?.Metadata.Newest.Topic(topic) is not null, Limit));
            var pauseAt = world.Steps + steps;
            world.RunUntil(() => world.Steps >= pauseAt, Limit);
            world.Pause(broker.Node!);
            world.RunFor(TimeSpan.FromSeconds(6));
            world.Resume(broker.Node!);
            world.RunFor(TimeSpan.FromSeconds(3));
            Assert.True(broker.Serves(topic, 0), topic);
            world.Crash(client);
        }

        static async Task CreateAsync(ClusterClient client, string topic)
        {
            using var link = await client.ConnectAnyAsync();
            var request = new CreateTopicsRequest([new() { Name = topic, NumPartitions = 1, ReplicationFactor = 1 }], 5000);
            await link.AskAsync(request, 5, Limit);
        }
    }

    /// <summary>In seed 205 a broker never joined: its first request only removed its last incarnation, and then its clock was set back,
    /// so Akka's deadline for the next request was hours away.</summary>
    public static void A_broker_whose_clock_is_set_back_while_it_joins_joins_nevertheless()
    {
        using var run = new ClusterRun(1, features: Features.None);
        Assert.Null(run.Begin());
        var broker = run.Brokers[1];
        broker.Crash();
        run.World.RunFor(TimeSpan.FromSeconds(1));
        broker.Start();
        var cluster = Akka.Cluster.Cluster.Get(run.Brokers[0].Node!.System);
        Assert.True(
            run.World.RunUntil(() => cluster.State.Members.Count(member => member.Status == Akka.Cluster.MemberStatus.Up) == 2, Limit));
        Assert.False(broker.IsMember);
        broker.Node!.Time.ShiftTimeOfDay(-TimeSpan.FromHours(1));
        run.World.RunFor(TimeSpan.FromSeconds(100));
        Assert.True(broker.IsServing);
    }

    /// <summary>With <c>seed % 3</c> no run had groups, transactions and share groups together.</summary>
    public static void The_first_hundred_seeds_have_each_pair_of_features_in_all_combinations()
    {
        bool[][] seeds = [.. Enumerable.Range(0, 100).Select(Features.Of).Select(f => new[]
        {
            f.Flushes, f.Members > 0, f.Administrator, f.Disks > 1, f.Racks, f.Transactions, f.Shares, f.Delays, f.Compaction,
            f.Exchanges, f.TopicConfigs, f.Amqp, f.LyingDisks,
        })];
        for (var one = 0; one < seeds[0].Length; one++)
        {
            Assert.Equal(2, seeds[..12].DistinctBy(seed => seed[one]).Count()); // The first level of tests runs these seeds.
            for (var other = 0; other < one; other++) Assert.Equal(4, seeds.DistinctBy(seed => (seed[one], seed[other])).Count());
        }
    }

    public static void A_search_prefers_lying_disks_and_still_runs_the_other_kinds_of_seed()
    {
        Features[] aimed = [.. Enumerable.Range(0, 2000).Where(Features.IsAimedAt).Select(Features.Of)];
        Assert.InRange(PercentOf(features => features.LyingDisks), 85, 95);
        Assert.InRange(PercentOf(features => features.Windows), 15, 25);
        Assert.InRange(PercentOf(features => features is { LyingDisks: false, Disks: 2 }), 2, 8);
        Assert.InRange(PercentOf(features => features is { LyingDisks: false, Disks: 1 }), 2, 8);

        int PercentOf(Func<Features, bool> has) => 100 * aimed.Count(has) / aimed.Length;
    }

    private static long[] MembersAt(SimulatedBroker broker) =>
        [.. Akka.Cluster.Cluster.Get(broker.Node!.System).State.Members.Select(member => (long)member.UniqueAddress.Uid)];

    private static long UidOf(SimulatedBroker broker) => Akka.Cluster.Cluster.Get(broker.Node!.System).SelfUniqueAddress.Uid;

    private static long EpochAt(SimulatedBroker watcher, BrokerId id) =>
        watcher.Metadata.Brokers.TryGetValue(id, out var known) ? known.Epoch : -1;
}
