using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Replication;

[Trait("Category", "Property")]
public sealed class ReplicationProperties
{
    /// <summary><see cref="ReplicationWorld"/> checks its invariants after every step.</summary>
    [Fact]
    public void No_acknowledged_record_is_lost_while_one_replica_has_all_of_them()
    {
        var acknowledged = 0;
        var epochs = 0;
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ArrayOf(700).ToArbitrary(), steps =>
        {
            var world = new ReplicationWorld();
            foreach (var step in steps) world.Step(step);
            world.Settle();
            Assert.Equal(0, world.UncleanElections);
            acknowledged = acknowledged + world.Acknowledged;
            epochs = epochs + world.LeaderEpochs;
        }).Check(Runs.Of(100));
        Assert.True(acknowledged > 500, $"{acknowledged} records acknowledged");
        Assert.True(epochs > 100, $"{epochs} leader epochs");
    }
}
