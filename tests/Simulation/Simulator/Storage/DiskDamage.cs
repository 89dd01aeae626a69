namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>Planned damage to the files of a broker. The file and the position are chosen when it happens.</summary>
/// <param name="Topic">The topic of the affected partition, or <see cref="Journal"/>. Null selects a random one.</param>
internal sealed record DiskDamage(DamageKind Kind, Downtime Downtime, string? Topic = null)
{
    /// <summary>Stands for the controller's journal in place of a topic.</summary>
    public const string Journal = "(journal)";

    public override string ToString() => $"{Kind}{(Topic is null ? "" : $" in {Topic}")}, downtime: {Downtime}";
}

internal enum DamageKind
{
    WipedDirectory,
    WipedPartition,

    /// <summary>A data directory is replaced with the broker's last backup.</summary>
    RolledBackDirectory,
    RolledBackPartition,

    /// <summary>A bit flips anywhere in a segment.</summary>
    RottenSegment,

    /// <summary>A bit flips in a batch's base offset, length, leader epoch or magic byte, which the CRC does not cover.</summary>
    RottenHeader,

    /// <summary>A bit flips in an index, a producer snapshot or the epoch file.</summary>
    RottenSideFile,
    RottenCheckpoint,
    TruncatedSegment,
    LostFirstSegment,
    LostMiddleSegment,
    LostLastSegment,
    LostSideFile,
    LostCheckpoint,

    /// <summary>Reads of a part of a segment fail with EIO until the file is replaced.</summary>
    UnreadableSegment,
    UnreadableSideFile,
}

/// <summary>How brokers go down before their files are damaged.</summary>
internal enum Downtime
{
    /// <summary>The broker keeps running.</summary>
    None,
    CleanStop,
    Crash,
    CrashOfAll,
    PowerCutOfAll,
}
