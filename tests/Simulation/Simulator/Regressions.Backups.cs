using ActorBroker.Tests.Simulation.Simulator.Faults;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>A backup moves between coordinators without losing data or raising a false alarm.</summary>
internal static partial class Regressions
{
    /// <summary>In seed 731000635, a coordinator was paused for longer than the backup's retention. It then reported that its last recovery
    /// point had disappeared, although its successor had only expired it.</summary>
    public static void A_recovery_point_that_another_coordinator_has_expired_is_not_a_loss() =>
        Survives(Features.None with { Backups = true }, new Fault(5, FaultKind.Pause, ["b1"], [], 45));
}
