namespace ActorBroker.Core.Controller.Quorum;

/// <summary>The id of a journal is a random number. A recovery keeps its lower half and raises its upper half, so every message with a
/// journal's id also says which journals it has replaced.</summary>
internal static class JournalId
{
    /// <summary>The id of the journal that is recovered from <paramref name="journal"/>.</summary>
    /// <param name="random">A random number, so that two recoveries from different disks of one journal get different ids.</param>
    public static UInt128 After(UInt128 journal, uint random) => journal + new UInt128(1UL + random, 0);

    /// <summary>True if <paramref name="journal"/> comes from one or more recoveries of <paramref name="older"/>.</summary>
    public static bool Replaces(UInt128 journal, UInt128 older) =>
        older != UInt128.Zero && (ulong)journal == (ulong)older && (long)(ulong)((journal - older) >> 64) > 0;
}
