using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.World;
using Akka.Actor;
using Akka.Cluster;
using Xunit;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>While a majority of the voters reach each other there is a controller, and a broker that reaches it serves. The times are
/// virtual, so they can be asserted.</summary>
internal static partial class Regressions
{
    public static void When_two_of_three_brokers_die_and_one_returns_it_serves_within_five_seconds()
    {
        using var cluster = new Voters(3);
        cluster[2].Crash();
        cluster[3].Crash();
        cluster.Pass(5);
        cluster[2].Start();
        cluster.Serve(withinSeconds: 5, 1, 2);
    }

    public static void A_broker_that_was_paused_or_cut_off_for_long_returns_with_its_actor_system()
    {
        using var cluster = new Voters(3);
        var broker = cluster.Controller;
        var system = cluster.Controller.Node!.System;
        cluster.World.Pause(broker.Node!);
        cluster.Pass(120);
        cluster.World.Resume(broker.Node!);
        cluster.Serve(withinSeconds: 3, 1, 2, 3);
        cluster.World.Network.Split([broker.Host], ClusterRun.Hosts.Remove(broker.Host));
        cluster.Pass(120);
        cluster.World.Network.HealAll();
        cluster.Serve(withinSeconds: 3, 1, 2, 3);
        Assert.Same(system, broker.Node!.System);
    }

    public static void A_broker_that_was_removed_while_it_was_away_joins_again_in_its_process()
    {
        using var cluster = new Voters(3);
        var process = cluster[3].Node!;
        var system = cluster[3].Node!.System;
        cluster.World.Pause(process);
        cluster[2].Crash();
        cluster[2].Start();
        cluster.Serve(withinSeconds: 10, 1, 2);
        cluster.World.Resume(process);
        cluster.Serve(withinSeconds: 8, 1, 2, 3);
        Assert.Same(process, cluster[3].Node);
        Assert.NotSame(system, process.System);
        cluster.AreOneAkkaCluster(withinSeconds: 1);
    }

    /// <summary>In seed 5104 all others had seen that the node was down, so Akka stopped it without an event about that status.</summary>
    public static void A_broker_that_is_the_last_to_learn_that_it_was_downed_joins_again_in_its_process()
    {
        for (var seed = 0; seed < 8; seed++) LearnsLastThatItWasDowned(seed); // Akka's stop overtakes the event only in some orders.
    }

    private static void LearnsLastThatItWasDowned(int seed)
    {
        using var cluster = new Voters(3, seed);
        var process = cluster[3].Node!;
        var system = cluster[3].Node!.System;
        var downed = Cluster.Get(system).SelfAddress;
        var other = Cluster.Get(cluster[2].Node!.System);
        cluster.World.Network.Split([cluster[3].Host], ClusterRun.Hosts.Remove(cluster[3].Host));
        cluster[1].Crash(); // Without it, Akka can't agree to remove the node.
        cluster.Pass(10);
        other.Down(downed);
        cluster.Pass(1);
        cluster.World.Network.HealAll();
        Assert.True(cluster.World.RunUntil(() => system.WhenTerminated.IsCompleted, TimeSpan.FromSeconds(30)));
        cluster.Serve(withinSeconds: 10, 2, 3);
        Assert.Same(process, cluster[3].Node);
    }

    /// <summary>In seed 1032 two brokers had each removed the other, so Akka dropped their messages and told neither of them.</summary>
    public static void Two_brokers_that_have_removed_each_other_elect_a_controller_without_the_third() =>
        RemoveEachOther(secondsApart: 0);

    /// <summary>In seed 6612 their connections had ended before. Akka then publishes no event about its own quarantine.</summary>
    public static void Two_brokers_that_have_removed_each_other_while_they_were_connecting_elect_a_controller() =>
        RemoveEachOther(secondsApart: 40);

    private static void RemoveEachOther(int secondsApart)
    {
        using var cluster = new Voters(3);
        foreach (var (away, other) in new[] { (cluster[1], cluster[3]), (cluster[3], cluster[1]) })
        {
            cluster[2].Crash();
            cluster.World.Network.HealOneWay(other.Host, cluster[2].Host);
            cluster.World.Network.HealOneWay(cluster[2].Host, other.Host);
            cluster.World.Network.Split([away.Host], [cluster[2].Host, other.Host]);
            cluster.Pass(secondsApart);
            cluster[2].Start();
            cluster.Serve(withinSeconds: 10, other.Id.Value, 2);
        }
        cluster[2].Crash();
        cluster.World.Network.HealAll();
        cluster.Serve(withinSeconds: 15, 1, 3);
    }

    public static void A_bad_link_between_two_other_brokers_keeps_no_broker_out()
    {
        using var cluster = new Voters(5);
        SimulatedBroker[] others = [.. cluster.All.Where(broker => broker != cluster.Controller)];
        var systems = cluster.All.Where(broker => broker != others[2]).ToDictionary(broker => broker, broker => broker.Node!.System);
        cluster.World.Network.Cut(others[0].Host, others[1].Host);
        cluster.World.Network.Cut(others[0].Host, others[2].Host);
        cluster.Pass(20);
        others[2].Crash();
        others[2].Start();
        cluster.Serve(withinSeconds: 6, 1, 2, 3, 4, 5);
        Assert.All(systems, before => Assert.Same(before.Value, before.Key.Node!.System));
    }

    public static void A_broker_that_is_cut_off_from_the_controller_does_not_depose_it()
    {
        using var cluster = new Voters(3);
        var controller = cluster.Controller;
        var other = cluster.All.First(broker => broker != cluster.Controller);
        cluster.World.Network.Cut(controller.Host, other.Host);
        Assert.False(cluster.World.RunUntil(() => !controller.RunsController, Limit));
        Assert.False(other.IsServing);
    }

    /// <summary>Without check-quorum the one voter that still hears the controller would refuse each pre-vote.</summary>
    public static void A_controller_without_a_majority_gives_way_to_the_voters_that_have_one()
    {
        using var cluster = new Voters(5);
        var controller = cluster.Controller;
        SimulatedBroker[] others = [.. cluster.All.Where(broker => broker != controller)];
        others[3].Crash();
        cluster.World.Network.Split([controller.Host], [others[1].Host, others[2].Host]);
        Assert.True(cluster.World.RunUntil(() => others.Any(broker => broker.RunsController), TimeSpan.FromSeconds(8)));
    }

    /// <summary>Seed 1046667060 had two members with one address, of which Akka can down only one. Here a member that Akka never downs has
    /// the same effect: its cluster admits no node again.</summary>
    public static void When_an_Akka_cluster_admits_no_node_the_brokers_move_to_a_new_one()
    {
        using var cluster = new Voters(3);
        var stranger = cluster.World.StartProcess("stranger", node =>
        {
            var config = Akka.Configuration.ConfigurationFactory.ParseString("akka.remote.dot-netty.tcp.hostname = stranger")
                .WithFallback(node.DefaultConfig).WithFallback(SimulatedOptions.Of(1, 3, Features.None).Config);
            var system = Threads.TimeProviderScheduler.CreateSystem(node.Time, () => ActorSystem.Create("actorbroker", config));
            Cluster.Get(system).Join(Cluster.Get(cluster[1].Node!.System).SelfAddress);
        });
        cluster.Pass(5);
        Assert.Equal(4, MembersAt(cluster[1]).Length);
        cluster.World.Crash(stranger);
        cluster[3].Crash();
        cluster[3].Start();
        cluster.Serve(withinSeconds: 15, 1, 2, 3);
        Assert.Single(MembersAt(cluster[3]));
        cluster.AreOneAkkaCluster(withinSeconds: 120);
        cluster.Serve(withinSeconds: 5, 1, 2, 3);
        Assert.All(cluster.All, broker => Assert.Equal(0, broker.EndedByItself));
    }

    /// <summary>If the only voter is rolled back to before it became one, no broker campaigns, and so only this warning is left.</summary>
    public static void A_broker_that_is_no_voter_says_how_to_recover_if_the_voters_respond_but_elect_nobody()
    {
        using var cluster = new Voters(2, observers: 1);
        cluster[2].Crash();
        cluster[2].Disk.DeleteDirectory(SimulatedBroker.DataFolder);
        cluster[2].Start();

        Assert.True(cluster.World.RunUntil(() => cluster[3].Voter.HasReportedNoQuorum, Limit * 2));
    }

    /// <summary>Voters, and brokers with higher ids that are none, without clients.</summary>
    private sealed class Voters : IDisposable
    {
        public Voters(int count, int seed = 1, Features? features = null, int observers = 0)
        {
            World = new(seed, Trace);
            var leaders = new LeaderLog();
            int[] ids = [.. Enumerable.Range(1, count + observers)];
            All = [.. ids.Select(id => new SimulatedBroker(World, id, count, features ?? Features.None, leaders))];
            foreach (var broker in All) broker.Start();
            Serve(withinSeconds: 5, ids);
            AreOneAkkaCluster(withinSeconds: 1);
        }

        public SimulatedWorld World { get; }

        public SimulatedBroker[] All { get; }

        public SimulatedBroker Controller => All.Single(broker => broker.RunsController);

        public SimulatedBroker this[int id] => All[id - 1];

        public void Pass(double seconds) => World.RunFor(TimeSpan.FromSeconds(seconds));

        public void Serve(double withinSeconds, params int[] ids) => Assert.True(World.RunUntil(
            () => ids.All(id => this[id].IsServing && ids.All(other => this[id].Metadata.IsActive(new(other))))
                && ids.Select(id => this[id].Metadata.Version).Distinct().Count() == 1 && ids.Any(id => this[id].RunsController),
            TimeSpan.FromSeconds(withinSeconds)));

        public void AreOneAkkaCluster(double withinSeconds) => Assert.True(World.RunUntil(
            () => All.All(broker => broker.IsServing && MembersAt(broker).Order().SequenceEqual(All.Select(UidOf).Order())),
            TimeSpan.FromSeconds(withinSeconds)));

        public void Dispose()
        {
            World.Dispose();
            foreach (var broker in All) broker.Dispose();
        }
    }
}
