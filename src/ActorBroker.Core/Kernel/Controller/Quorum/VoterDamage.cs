using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>What a voter needs from the others before its journal is intact again.</summary>
/// <param name="SnapshotEnd">The end of the snapshot if that is corrupt, or 0.</param>
/// <param name="From">The first corrupt entry. Later ranges are reported once this one is repaired.</param>
/// <param name="To">The offset after the range of corrupt entries, or <paramref name="From"/> if there is none.</param>
/// <param name="LostTail">See <see cref="VoterMeta.LostTail"/>.</param>
internal sealed record VoterDamage(Offset SnapshotEnd, Offset From, Offset To, LostEntries? LostTail = null)
{
    public static readonly VoterDamage None = new(Offset.Zero, Offset.Zero, Offset.Zero);

    /// <summary>True if a copy of the log would have corrupt parts.</summary>
    public bool IsCorrupt => SnapshotEnd > Offset.Zero || To > From;

    public override string ToString() => string.Join(", and ", Parts());

    private IEnumerable<string> Parts()
    {
        if (SnapshotEnd > Offset.Zero) yield return $"the snapshot of entries 0 to {SnapshotEnd + -1} is corrupt";
        if (To > From) yield return $"entries {From} to {To + -1} are corrupt";
        if (LostTail is { } lost) yield return $"the last entries are missing, {lost}";
    }
}

/// <summary>The end that a voter's log has lost.</summary>
/// <param name="Tail">The log had this tail.</param>
/// <param name="IsExact">False after a crash. The record of the flushed end may then be outdated, so the log may have had further entries
/// of that epoch.</param>
internal sealed record LostEntries(LogTail Tail, bool IsExact)
{
    public LostEntries And(LostEntries? other) =>
        other is null ? this : new(other.Tail.IsNewerThan(Tail) ? other.Tail : Tail, IsExact && other.IsExact);

    /// <summary>True if a log with this tail is at least as new as the voter's was.</summary>
    public bool IsCoveredBy(LogTail tail) => IsExact ? !Tail.IsNewerThan(tail) : tail.LastEpoch > Tail.LastEpoch;

    public override string ToString() => $"up to {(IsExact ? "" : "at least ")}entry {Tail.End + -1} of epoch {Tail.LastEpoch}";
}
