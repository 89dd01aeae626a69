namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>Planned damage to the files of a broker. The file and the position are chosen when it happens.</summary>
/// <param name="Topic">The topic of the affected partition, or <see cref="Journal"/>. Null leaves it to <see cref="Place"/>.</param>
internal sealed record DiskDamage(DamageKind Kind, Downtime Downtime, string? Topic = null)
{
    /// <summary>Stands for the controller's journal in place of a topic.</summary>
    public const string Journal = "(journal)";

    /// <summary>The files that may be hit. Damage to a whole folder ignores it.</summary>
    public DamagedFiles Files { get; init; }

    /// <summary>Selects the folder at random. Damage with the same number usually hits the same partition.</summary>
    public int Place { get; init; }

    /// <summary>True if the same batch is hit on each broker, where the kind of damage allows that.</summary>
    public bool HitsSameBatch { get; init; }

    public override string ToString() => FormattableString.Invariant(
        $"{Kind} of {Files} in {Topic ?? $"place {Place}"}{(HitsSameBatch ? ", same batch" : "")}, downtime: {Downtime}");
}

internal enum DamageKind
{
    FlippedBit,

    /// <summary>A bit flips in a batch's base offset, length, leader epoch or magic byte, which its CRC does not cover.</summary>
    FlippedHeaderBit,

    /// <summary>A range is filled with random bytes, or with bytes from another place in the file.</summary>
    OverwrittenRange,
    ZeroedPage,

    /// <summary>A recent write never reached the disk, so its range has its earlier contents.</summary>
    LostWrite,

    /// <summary>A recent write is lost, and its bytes overwrite a range of some file.</summary>
    MisdirectedWrite,

    /// <summary>Reads of a range fail with EIO until the file is replaced.</summary>
    UnreadableRange,
    TruncatedFile,
    LostFile,

    /// <summary>All files that are named after the same offset are lost.</summary>
    LostFileGroup,

    /// <summary>A file is replaced with its copy from the broker's last backup.</summary>
    RolledBackFile,
    RolledBackPartition,
    RolledBackDirectory,
    WipedPartition,
    WipedDirectory,
}

internal enum DamagedFiles
{
    /// <summary>The <c>.log</c> files of the folder.</summary>
    Segments,
    FirstSegment,
    LastSegment,

    /// <summary>The other files of the folder.</summary>
    SideFiles,

    /// <summary>The files directly in the folder's data directory.</summary>
    DirectoryFiles,

    /// <summary>Any file of the broker.</summary>
    AllFiles,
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
