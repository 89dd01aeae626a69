using System.Globalization;

namespace ActorBroker.Persistence;

/// <summary>The phases of a <see cref="JournalMigration"/>, in order.</summary>
public enum MigrationPhase
{
    /// <summary>Compares the target's existing contents with the source. Nothing is written.</summary>
    Checking,

    /// <summary>Reads all events of the source in order, and appends those that the target lacks.</summary>
    Copying,

    /// <summary>Copies deletions and snapshots, and reads back everything that was copied.</summary>
    Verifying,
    Finished,
}

/// <summary>What one run of a <see cref="JournalMigration"/> has done so far.</summary>
public sealed record MigrationProgress
{
    public MigrationPhase Phase { get; init; }

    /// <summary>The number of known persistence IDs.</summary>
    public long Entities { get; init; }

    /// <summary>The entities that the current phase has checked or verified.</summary>
    public long FinishedEntities { get; init; }

    /// <summary>The events that the copying phase has read, including those that the target already had.</summary>
    public long ReadEvents { get; init; }

    public long CopiedEvents { get; init; }

    public long CopiedSnapshots { get; init; }

    /// <summary>The events that were read from both journals and matched.</summary>
    public long VerifiedEvents { get; init; }

    /// <summary>The entities that received events in the source during the run. The next run copies these.</summary>
    public long EntitiesBehind { get; init; }

    /// <summary>
    /// The entities whose deleted events are not covered by a snapshot in the source. They will recover without those events. Unless the
    /// application deleted the events intentionally, this indicates the wrong snapshot store.
    /// </summary>
    public long EntitiesMissingSnapshot { get; init; }

    /// <summary>The persistence IDs of up to 100 of the <see cref="EntitiesMissingSnapshot"/>.</summary>
    public IReadOnlyList<string> IdsMissingSnapshot { get; init; } = [];

    public TimeSpan Elapsed { get; init; }

    /// <summary>
    /// Whether every entity was up to date in the target when it was verified. This is conclusive only if the source received no writes
    /// during the run.
    /// </summary>
    public bool IsComplete => Phase == MigrationPhase.Finished && EntitiesBehind == 0;

    /// <summary>Returns a one-line summary for logging.</summary>
    public override string ToString()
    {
        FormattableString details = Phase switch
        {
            MigrationPhase.Copying => $"{ReadEvents:N0} events read, {CopiedEvents:N0} copied",
            MigrationPhase.Finished =>
                $"{CopiedEvents:N0} events and {CopiedSnapshots:N0} snapshots copied, {EntitiesBehind:N0} of {Entities:N0} entities behind",
            _ => (FormattableString)$"{FinishedEntities:N0} of {Entities:N0} entities, {VerifiedEvents:N0} events verified",
        };
        var culture = CultureInfo.InvariantCulture;
        var line = string.Create(culture, $"{Elapsed.TotalSeconds:F1} s {Phase}: {details.ToString(culture)}");
        return Phase == MigrationPhase.Finished && EntitiesMissingSnapshot > 0
            ? string.Create(culture, $"{line}. Warning: {EntitiesMissingSnapshot:N0} entities have deleted events that no snapshot covers")
            : line;
    }
}
