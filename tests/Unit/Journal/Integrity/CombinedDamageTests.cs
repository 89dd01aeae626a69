using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>One log under several faults at once. A case takes milliseconds, so this finds faults of recovery and repair much sooner than
/// the simulation of a cluster.</summary>
public sealed class CombinedDamageTests
{
    [Fact]
    [Trait("Category", "Property")]
    public void A_damaged_log_serves_nothing_wrong_reports_all_that_it_lacks_and_is_repaired() => Seeds.ForAnySeed(Run);

    internal static void Run(int seed)
    {
        using var follower = new DamagedFollower(new(seed));
        var failure = Record.Exception(follower.Run);
        if (failure is null or DamagedFollower.UnknowableDamage) return;
        throw new InvalidOperationException(string.Join(Environment.NewLine, follower.History), failure);
    }
}
