using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>What a voter needs from the others before its journal is intact again.</summary>
/// <param name="SnapshotEnd">The end of the snapshot if that is corrupt, or 0.</param>
/// <param name="From">The first corrupt entry. Later ranges are reported once this one is repaired.</param>
/// <param name="To">The offset after the range of corrupt entries, or <paramref name="From"/> if there is none.</param>
/// <param name="LostTail">See <see cref="VoterMeta.LostTail"/>.</param>
internal sealed record VoterDamage(Offset SnapshotEnd, Offset From, Offset To, LogTail? LostTail = null)
{
    public static readonly VoterDamage None = new(Offset.Zero, Offset.Zero, Offset.Zero);

    /// <summary>True if a copy of the log would have corrupt parts.</summary>
    public bool IsCorrupt => SnapshotEnd > Offset.Zero || To > From;

    public override string ToString() => string.Join(", and ", Parts());

    private IEnumerable<string> Parts()
    {
        if (SnapshotEnd > Offset.Zero) yield return $"the snapshot of entries 0 to {SnapshotEnd + -1} is corrupt";
        if (To > From) yield return $"entries {From} to {To + -1} are corrupt";
        if (LostTail is { } lost) yield return $"the last entries are missing, up to entry {lost.End + -1} of epoch {lost.LastEpoch}";
    }
}
