using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using Xunit;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>The schema registry sees every acknowledged change.</summary>
internal static partial class Regressions
{
    /// <summary>A leader's lease outlasts its replacement, and its successor may have stored the schema by then.</summary>
    public static void A_deposed_leader_of_the_registry_does_not_say_that_a_schema_is_missing() => InFirstFittingSeed(seed =>
    {
        using var cluster = new Voters(3, seed, Features.None with { Registry = true });
        Assert.Equal(200, StatusOf(cluster[1], new("POST", "/subjects/s/versions", """{"schema":"\"int\""}"""u8.ToArray())));
        cluster.Pass(2);
        var (deposed, controller) = (cluster[LeaderAt(cluster[1]).Value], cluster.Controller);
        if (deposed == controller) return false;
        cluster.World.Network.Split([deposed.Host], [controller.Host]);
        Assert.True(cluster.World.RunUntil(() => LeaderAt(controller) != deposed.Id, Limit));
        cluster.World.Network.Split([deposed.Host], ClusterRun.Hosts.Remove(deposed.Host));
        Assert.True(deposed.IsServing);

        Assert.Equal(500, StatusOf(deposed, new("GET", "/schemas/ids/2", [])));
        return true;

        static BrokerId LeaderAt(SimulatedBroker broker) => broker.Metadata.Partition(new(Registrar.Topic, 0))!.Leader;

        int StatusOf(SimulatedBroker broker, SchemaRegistryRequest request) =>
            cluster.World.Ask(broker, link => link.AskAsync(request, 0, Limit)).Status;
    });
}
