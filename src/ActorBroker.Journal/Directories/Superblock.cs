using System.Collections.Immutable;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Journal.Recovery;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Journal.Directories;

/// <summary>Everything that a data directory records outside the folders of its logs.</summary>
internal sealed record Superblock(DirectoryIdentity Identity)
{
    public const string FileName = "superblock";

    /// <summary>A number that the broker raises before each registration. A directory that was restored from an older copy has a lower one
    /// than the controller has recorded. It is null if it was lost.</summary>
    public long? Generation { get; init; }

    /// <summary>The broker's epoch when it closed every log cleanly, or -1 if it had none. Null while the directory is open, and after a
    /// crash.</summary>
    public long? ClosedInEpoch { get; init; }

    /// <summary>The highest <c>metadata.version</c> that the broker has seen, or 0. It tells a stopped broker whether its upgrade is
    /// finalized.</summary>
    public short MetadataVersion { get; init; }

    /// <summary>The highest <see cref="PartitionEntry.Placement"/> that the directory has ever had.</summary>
    public long LastPlacement { get; init; }

    public ImmutableDictionary<TopicPartition, PartitionEntry> Partitions { get; init; } = [];

    /// <summary>The broker's replicas, in any directory, whose loss the controller has not recorded yet, each with the kind of its
    /// fault.</summary>
    public ImmutableDictionary<LostReplica, short> Losses { get; init; } = [];

    public static TwinFile FileIn(ILogFileSystem files, string directory) =>
        new(files, directory, FileName, EnvelopeKind.Superblock, salt: 0);

    /// <summary>Reads only the start of a superblock, which may list thousands of partitions.</summary>
    public static DirectoryIdentity ReadIdentity(ReadOnlySpan<byte> content)
    {
        var wire = new WireReader(content);
        return ReadIdentity(ref wire);
    }

    public static Superblock Read(ReadOnlySpan<byte> content)
    {
        var wire = new WireReader(content);
        var identity = ReadIdentity(ref wire);
        var generation = wire.Int64();
        var isClosed = wire.Boolean();
        var closedInEpoch = wire.Int64();
        var metadataVersion = wire.Int16();
        var lastPlacement = wire.Int64();
        var partitions = ImmutableDictionary.CreateBuilder<TopicPartition, PartitionEntry>();
        for (var count = wire.Int32(); count > 0; count--)
            partitions.Add(new(wire.String(flexible: false), wire.Int32()), PartitionEntry.Read(ref wire));
        var losses = ImmutableDictionary.CreateBuilder<LostReplica, short>();
        for (var count = wire.Int32(); count > 0; count--) losses.Add(new(wire.TopicId(), wire.Int32()), wire.Int16());
        Invariant.Holds(wire.Remaining == 0);
        return new(identity)
        {
            Generation = generation < 0 ? null : generation,
            ClosedInEpoch = isClosed ? closedInEpoch : null,
            MetadataVersion = metadataVersion,
            LastPlacement = lastPlacement,
            Partitions = partitions.ToImmutable(),
            Losses = losses.ToImmutable(),
        };
    }

    public void Write(WireWriter wire)
    {
        wire.TopicId(Identity.DirectoryId);
        wire.BrokerId(Identity.Broker);
        wire.String(Identity.ClusterId, flexible: false);
        wire.Int64(Generation ?? -1);
        wire.Boolean(ClosedInEpoch is not null);
        wire.Int64(ClosedInEpoch ?? -1);
        wire.Int16(MetadataVersion);
        wire.Int64(LastPlacement);
        wire.Int32(Partitions.Count);
        foreach (var (partition, entry) in Partitions)
        {
            wire.String(partition.Topic, flexible: false);
            wire.Int32(partition.Partition);
            entry.Write(wire);
        }
        wire.Int32(Losses.Count);
        foreach (var (replica, kind) in Losses)
        {
            wire.TopicId(replica.Topic);
            wire.Int32(replica.Index);
            wire.Int16(kind);
        }
    }

    /// <summary>Returns the same instance if the entry is unchanged, so that nothing is written.</summary>
    public Superblock With(TopicPartition partition, PartitionEntry entry) => Partitions.GetValueOrDefault(partition) == entry
        ? this
        : this with { Partitions = Partitions.SetItem(partition, entry), LastPlacement = Math.Max(LastPlacement, entry.Placement) };

    private static DirectoryIdentity ReadIdentity(ref WireReader wire) =>
        new(DirectoryId: wire.TopicId(), Broker: wire.BrokerId(), ClusterId: wire.String(flexible: false));
}

/// <summary>The cluster and the broker that a data directory belongs to.</summary>
/// <param name="ClusterId">Empty until the broker has joined a cluster.</param>
/// <param name="DirectoryId">Each directory of a broker has a different ID.</param>
internal sealed record DirectoryIdentity(string ClusterId, BrokerId Broker, TopicId DirectoryId);

/// <summary>What the superblock records of one partition. A partition that has never been written has nothing else on disk.</summary>
internal sealed record PartitionEntry(TopicId TopicId, LogCheckpoint Checkpoint)
{
    /// <summary>The partition was created here while another directory had failed. If that one returns with an older copy, this one is
    /// used.</summary>
    public bool IsNewerCopy { get; init; }

    /// <summary>Orders the creations and moves of logs in all of a broker's directories. If a rollback brings back an earlier folder of the
    /// partition, that one has a lower number. It is 0 if the broker has only found the folder.</summary>
    public long Placement { get; init; }

    /// <summary>The name of the <c>-future</c> folder with a complete copy of a log that is moving here, or null.</summary>
    public string? CopyFolder { get; init; }

    /// <summary>True if the log has had records, and so a folder.</summary>
    public bool WasWritten => Checkpoint with { Truncations = 0 } != default;

    public static PartitionEntry Read(ref WireReader wire) =>
        new(wire.TopicId(), new(wire.Int32(), wire.Offset(), wire.Offset(), wire.Offset(), wire.Offset()))
        {
            IsNewerCopy = wire.Boolean(),
            Placement = wire.Int64(),
            CopyFolder = wire.NullableString(flexible: false),
        };

    public void Write(WireWriter wire)
    {
        wire.TopicId(TopicId);
        wire.Int32(Checkpoint.Truncations);
        wire.Offset(Checkpoint.Flushed);
        wire.Offset(Checkpoint.HighWatermark);
        wire.Offset(Checkpoint.LogStart);
        wire.Offset(Checkpoint.RemovedBelow);
        wire.Boolean(IsNewerCopy);
        wire.Int64(Placement);
        wire.NullableString(CopyFolder, flexible: false);
    }
}

/// <summary>Names a replica by its topic's ID, because a new topic that reuses a name has lost nothing.</summary>
internal readonly record struct LostReplica(TopicId Topic, int Index);
