using ActorBroker.Protocol;

namespace ActorBroker.Core.Metadata;

/// <summary>Something that is wrong with one replica.</summary>
/// <param name="Kind">Exactly one kind.</param>
/// <param name="From">The first affected offset, or none.</param>
/// <param name="To">The offset after the last affected record, or none if it is unknown.</param>
/// <param name="IsAccepted">An operator has accepted the loss of these records, so the replica may give them up.</param>
internal readonly record struct ReplicaFault(BrokerId Replica, ReplicaFaultKind Kind, Offset From, Offset To, bool IsAccepted = false)
{
    public bool Is(BrokerId replica, ReplicaFaultKind kinds) => Replica == replica && (Kind & kinds) != 0;

    /// <summary>Compares two faults, whether or not they are accepted.</summary>
    public bool IsSameAs(ReplicaFault other) => this with { IsAccepted = other.IsAccepted } == other;

    public override string ToString() => $"{Replica}: {Kind} {From}..{To}{(IsAccepted ? " (accepted)" : "")}";
}

/// <summary>The kinds of <see cref="ReplicaFault"/>. The controller's journal stores these numbers.</summary>
[Flags]
internal enum ReplicaFaultKind : short
{
    None = 0,

    /// <summary>The offsets are corrupt or missing within the log. The replica is copying them from another one.</summary>
    Corrupt = 1,

    /// <summary>The offsets are corrupt, and no replica that could be reached has them.</summary>
    Unrepairable = 2,

    /// <summary>The log ends before records that it had flushed.</summary>
    Truncated = 4,

    /// <summary>The log was in a data directory that the broker no longer has.</summary>
    DiskReplaced = 8,

    /// <summary>The log's data directory is an older copy of the one that the broker last used.</summary>
    RolledBack = 16,

    /// <summary>The log ends before its checkpointed high watermark, as after a power cut without flushes.</summary>
    UnflushedLost = 32,

    /// <summary>The follower has committed records that its leader lacks, and does not truncate them.</summary>
    Diverged = 64,

    /// <summary>The replica's disk does not complete its writes or flushes in time.</summary>
    Stalled = 128,

    /// <summary>The replica's broker is alive, but no follower can fetch from it.</summary>
    Unreachable = 256,

    /// <summary>The replica's disk is about to be reported as stalled, or is recovering from a stall. The replica keeps its role, but does
    /// not take over from another leader.</summary>
    Slow = 512,

    AnySlowDisk = Slow | Stalled,

    /// <summary>The log has a hole. The replica stays in the ISR, because it still stores new records.</summary>
    AnyCorruption = Corrupt | Unrepairable,

    /// <summary>The disk has lost records that it had confirmed.</summary>
    AnyDiskLoss = Truncated | DiskReplaced | RolledBack,

    /// <summary>The log has lost its end. The fault lasts until the replica is in sync again.</summary>
    AnyIncomplete = AnyDiskLoss | UnflushedLost,

    /// <summary>The replica leads only if no other in-sync replica can.</summary>
    UnfitToLead = AnyCorruption | Stalled | Unreachable,

    /// <summary>The fault ends with the broker's process. The next process reports it again if it still exists.</summary>
    OfProcess = AnySlowDisk | Unreachable,
}
