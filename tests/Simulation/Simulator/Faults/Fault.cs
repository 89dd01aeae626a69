using System.Globalization;

namespace ActorBroker.Tests.Simulation.Simulator.Faults;

/// <summary>A fault with its time.</summary>
/// <param name="Hosts">The affected hosts. <see cref="FaultPlan.Controller"/> and <see cref="FaultPlan.Leader"/> are replaced at
/// that time.</param>
/// <param name="Others">The other side of a network fault.</param>
/// <param name="Seconds">The duration, or the size of a clock jump.</param>
internal sealed record Fault(
    double AtSeconds, FaultKind Kind, IReadOnlyList<string> Hosts, IReadOnlyList<string> Others, double Seconds = 0)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture,
        $"{AtSeconds,6:F1}s {Kind} {string.Join(',', Hosts)}{(Others.Count > 0 ? " | " + string.Join(',', Others) : "")}"
        + $"{(Seconds != 0 ? $" {Seconds:F1}s" : "")}");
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

    /// <summary>kill -9.</summary>
    Crash,

    /// <summary>The machine loses power: unflushed writes are lost or torn. One broker at a time, until it is in sync again; all
    /// together if brokers flush before they acknowledge.</summary>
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

    /// <summary>The process is killed and restarts with one or all disks empty. Only while all other brokers are in
    /// sync.</summary>
    DiskReplaced,

    /// <summary>An administrator sets the time of day.</summary>
    ClockJump,
}
