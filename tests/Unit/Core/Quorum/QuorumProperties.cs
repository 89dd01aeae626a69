using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Quorum;

/// <summary>Voters and rival candidates with faults of all kinds; <see cref="QuorumWorld"/> checks the invariants after every
/// step.</summary>
[Trait("Category", "Property")]
public sealed class QuorumProperties
{
    [Fact]
    [Trait("Category", "Slow")]
    public void Committed_entries_never_change_and_one_candidate_commits_in_each_epoch() => Check(disksFail: false);

    [Fact]
    public void Committed_entries_never_change_while_disks_of_a_minority_are_lost_one_after_the_other() => Check(disksFail: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    public void Committed_entries_never_change_while_voters_are_added_and_removed(bool disksFail) => Check(disksFail, votersChange: true);

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [Trait("Category", "Slow")]
    public void Corrupt_journals_are_repaired_if_a_copy_is_left_and_otherwise_elect_no_leader(bool disksFail, bool votersChange)
    {
        var healed = 0;
        var stopped = 0;
        var repairs = 0;
        Prop.ForAll(
            (from voters in Gen.Elements(2, 3, 3, 3, 5)
             from steps in Gen.Choose(0, int.MaxValue).ArrayOf(600)
             select (voters, steps)).ToArbitrary(),
            c =>
            {
                var world = new QuorumWorld(c.voters, disksFail, votersChange) { Corrupts = true };
                world.Step(46);
                foreach (var step in c.steps) world.Step(step);
                if (world.Settle()) healed++;
                else stopped++;
                repairs += world.Repairs;
            }).Check(Runs.Of(200));
        Assert.True(healed > 100 && stopped > 0 && repairs > 200, $"{healed} runs healed, {stopped} stopped, {repairs} repairs");
    }

    private static void Check(bool disksFail, bool votersChange = false)
    {
        var events = 0;
        var elections = 0;
        var changes = 0;
        Prop.ForAll(
            (from voters in Gen.Elements(1, 2, 3, 3, 3, 5)
             from steps in Gen.Choose(0, int.MaxValue).ArrayOf(600)
             select (voters, steps)).ToArbitrary(),
            c =>
            {
                var world = new QuorumWorld(c.voters, disksFail, votersChange);
                world.Step(46);
                foreach (var step in c.steps) world.Step(step);
                events = events + world.Events;
                elections = elections + world.Elections;
                changes += world.Changes;
                Assert.True(world.Settle());
            }).Check(Runs.Of(200));
        // Runs without elections and commits would prove nothing.
        Assert.True(elections > 400, $"{elections} elections");
        Assert.True(events > 2000, $"{events} events");
        Assert.True(!votersChange || changes > 300, $"{changes} changes of the voters");
    }
}
