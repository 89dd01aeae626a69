using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Controller;

/// <summary>The events of one command can span several journal entries, and the controller can fail between them.</summary>
public class InterruptedChangeProperties
{
    [Fact]
    [Trait("Category", "Property")]
    public void After_a_part_of_a_brokers_change_was_stored_the_next_controller_can_complete_it() =>
        Prop.ForAll(AnyCommands.All.ToArbitrary(), commands => InterruptEachChange(Clusters.Of(3), commands)).Check(Runs.Of(100));

    [Fact]
    public void A_sole_replica_leads_again_after_an_interrupted_registration_added_another()
    {
        var policy = Clusters.DefaultPolicy with { InternalTopics = [new("t", Replicas: 2, MinInSync: null)] };
        var cluster = Clusters.Of(2) with { Policy = policy };
        cluster.CreateOn("t", 0);
        var register = new ControllerCommand.RegisterBroker(new(0), Clusters.Endpoints, null, "cluster") { Versions = cluster.Versions };
        InterruptEachChange(cluster, [register]);
        Assert.Equal("[1]", Clusters.Ids(cluster.Partition("t").Adding));
    }

    private static void InterruptEachChange(Clusters cluster, ControllerCommand[] commands)
    {
        foreach (var command in commands.Select((c, index) => AnyCommands.Now(WithIncarnation(c, index), cluster.Image)))
        {
            var before = cluster.State;
            var count = cluster.Events.Count;
            cluster.Do(command);
            if (command is not (ControllerCommand.ChangeBroker or ControllerCommand.RegisterBroker)) continue;
            for (var stored = count; stored < cluster.Events.Count; stored++)
            {
                var state = Run(Apply(before, cluster.Events.Take(count..stored)), command);
                if (command is ControllerCommand.RegisterBroker { IsFenced: false } register)
                    state = ReportsAfterGrowth(before.Image, state.Image, register.Broker).Aggregate(state, Run);
                Assert.Equal(Roles(cluster.Image), Roles(state.Image));
                Assert.Equal(Active(cluster.Image), Active(state.Image));
            }
        }

        ClusterState Run(ClusterState state, ControllerCommand command) => Apply(state, state.Handle(command, cluster.Policy).Events);
    }

    /// <summary>If the interrupted attempt added replicas to a sole replica, they may hold records by the time of the retry, so the
    /// controller compares the logs first. Returns the reports for that comparison, in which the added replicas are still empty.</summary>
    private static IEnumerable<ControllerCommand> ReportsAfterGrowth(MetadataImage before, MetadataImage after, BrokerId broker) =>
        from topic in after.Topics.Values
        from p in topic.Partitions
        where p is { NeedsLogComparison: true, Replicas.Length: > 1 }
        where before.Topic(topic.Id)?.Partitions.ElementAtOrDefault(p.Index)?.Replicas is [var sole] && sole == broker
        from replica in p.Replicas
        let position = replica == broker
            ? new LogPosition(replica, new(1), new(1), [new(Epoch.Zero, Offset.Zero)])
            : new LogPosition(replica, Offset.Zero, Offset.Zero, [])
        select new ControllerCommand.ReportReplicas(replica, after.Brokers[replica].Epoch, [], [])
        {
            Positions = [new(topic.Id, p.Index, p.LeaderEpoch, position)],
        };

    private static ClusterState Apply(ClusterState start, IEnumerable<MetadataEvent> events) =>
        events.Aggregate(start, (state, change) => state.Apply(change));

    /// <summary>A retry has the same incarnation as the first attempt, so a registration that was stored is not repeated.</summary>
    private static ControllerCommand WithIncarnation(ControllerCommand command, int index) =>
        command is ControllerCommand.RegisterBroker register ? register with { Incarnation = (uint)index + 1 } : command;

    private static IEnumerable<(BrokerId, long)> Active(MetadataImage image) =>
        image.Brokers.Values.Where(b => b.IsActive).Select(b => (b.Id, b.Epoch));

    private static IEnumerable<string> Roles(MetadataImage image) =>
        from topic in image.Topics.Values
        orderby topic.Name
        from p in topic.Partitions
        select $"{topic.Name}-{p.Index}: {p.Leader} leads {Clusters.Ids(p.Isr)} {Clusters.Ids(p.Elr)}";
}
