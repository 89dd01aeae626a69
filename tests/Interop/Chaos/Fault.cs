namespace ActorBroker.Tests.Interop.Chaos;

/// <summary>A kind of fault in the cluster.</summary>
internal enum Fault
{
    KillLeader,
    KillController,
    KillCoordinator,
    KillAny,

    /// <summary>SIGSTOP for 15 s. Meanwhile its partitions get other leaders, and the process continues as a stale leader.</summary>
    PauseLeader,

    /// <summary>All brokers are stopped cleanly and restarted, one after the other.</summary>
    RollingRestart,

    /// <summary>A broker can't exchange messages with the others. Clients reach all brokers.</summary>
    CutOff,

    /// <summary>Messages from a broker to the others are blocked.</summary>
    CutFrom,

    /// <summary>Messages from the others to a broker are blocked.</summary>
    CutTo,

    /// <summary>Only the link between two brokers is cut, in one direction or in both.</summary>
    CutLink,

    /// <summary>No broker reaches another one for a while.</summary>
    CutAll,

    /// <summary>Two brokers are killed. One returns, and the other one only when records are written again.</summary>
    KillTwo,

    /// <summary>A broker is cut off while another one restarts, so the Akka cluster removes it, and it has to join again.</summary>
    CutOffAndRestart,

    /// <summary>The disk of a broker is full for a while.</summary>
    FillDisk,

    /// <summary>kill -9 of any broker. Before its restart, a bit of a record that was not flushed is flipped.</summary>
    FlipBit,

    /// <summary>A broker is stopped cleanly, and a bit flips anywhere in one of its segments.</summary>
    BitRot,

    /// <summary>kill -9 of any broker. Before its restart, one of its segments is deleted.</summary>
    LoseSegment,

    /// <summary>kill -9 of all brokers. One of them restarts with an empty data directory.</summary>
    KillAllAndWipe,
}

/// <param name="Seed">Decides the details of the fault.</param>
internal sealed record PlannedFault(Fault Fault, int Seed);

/// <summary>An endless list of faults from a seed. Each kind occurs once before any is repeated.</summary>
internal static class FaultPlan
{
    public static IEnumerable<PlannedFault> Of(int seed)
    {
        var random = new Random(seed);
        while (true)
        {
            var faults = Enum.GetValues<Fault>();
            random.Shuffle(faults);
            foreach (var fault in faults) yield return new(fault, random.Next());
        }
    }
}
