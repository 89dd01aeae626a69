using System.Globalization;
using ActorBroker.Tests.Simulation.Simulator.Storage;

namespace ActorBroker.Tests.Simulation.Simulator.Faults;

/// <summary>A fault with its time.</summary>
/// <param name="Hosts">The affected hosts. <see cref="FaultPlan.Controller"/> and <see cref="FaultPlan.Leader"/> are replaced at
/// that time.</param>
/// <param name="Others">The other side of a network fault.</param>
/// <param name="Seconds">The duration, or the size of a clock jump.</param>
internal sealed record Fault(
    double AtSeconds, FaultKind Kind, IReadOnlyList<string> Hosts, IReadOnlyList<string> Others, double Seconds = 0)
{
    /// <summary>The details of <see cref="FaultKind.Damage"/>.</summary>
    public DiskDamage? Damage { get; init; }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture,
        $"{AtSeconds,6:F1}s {Kind} {string.Join(',', Hosts)}{(Others.Count > 0 ? " | " + string.Join(',', Others) : "")}"
        + $"{(Seconds != 0 ? $" {Seconds:F1}s" : "")}{(Damage is null ? "" : $" ({Damage})")}");
}

internal enum FaultKind
{
    /// <summary>Cuts both directions.</summary>
    Split,

    CutOneWay,
    Heal,

    /// <summary>Resets the connections.</summary>
    Reset,

    Slow,

    /// <summary>A broker can't fetch from another, but their voters still reach each other.</summary>
    BlockedFetches,

    /// <summary>kill -9.</summary>
    Crash,

    /// <summary>The machine loses power: unflushed writes are lost or torn.</summary>
    PowerLoss,

    /// <summary>A power loss after the next <see cref="Fault.Seconds"/> times 100 changes of the disk.</summary>
    PowerLossWhileWriting,

    /// <summary>SIGSTOP, and SIGCONT later.</summary>
    Pause,

    /// <summary>SIGTERM.</summary>
    Stop,

    /// <summary>All disks of a broker are full.</summary>
    DiskFull,

    /// <summary>Writes or flushes of one disk fail. The broker restarts when the disk is repaired.</summary>
    DiskFails,

    /// <summary>The process is killed and restarts with one or all disks empty.</summary>
    DiskReplaced,

    /// <summary>An administrator sets the time of day.</summary>
    ClockJump,

    /// <summary>The files of the same partition are damaged on each host.</summary>
    Damage,

    /// <summary>A running broker's files are copied for a later rollback.</summary>
    Backup,

    BackupAfterStop,

    /// <summary>Flushes and other work on a broker's disks don't complete.</summary>
    DiskHangs,

    /// <summary>Flushes and other work on the disks take up to about a second.</summary>
    DiskSlow,

    /// <summary>A broker's clock is off by <see cref="Fault.Seconds"/> until the faults end, also after restarts.</summary>
    WrongClock,
}
