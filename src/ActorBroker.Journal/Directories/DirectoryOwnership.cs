using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Journal.Migration;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Directories;

/// <summary>Detects directories that belong to other software, brokers or clusters, so that the broker never modifies them.</summary>
internal static class DirectoryOwnership
{
    /// <summary>The folder of the controller's journal. Only ActorBroker has a folder with this name.</summary>
    public const string MetadataFolder = "__cluster_metadata";

    private const string LockFile = ".lock";

    private static readonly TopicId KafkasMetadataTopic = new(1);

    /// <summary>Checks that an existing directory is new or belongs to this owner. The check only reads.</summary>
    /// <exception cref="LogStorageException">The directory has another owner, or partitions without an owner.</exception>
    public static void Check(ILogFileSystem files, string path, DirectoryOwner owner) => Claim(files, path, owner);

    /// <summary>Works like <see cref="Check"/>, and returns the identity that the directory has under this owner.</summary>
    public static DirectoryIdentity Claim(ILogFileSystem files, string path, DirectoryOwner owner)
    {
        var fresh = new DirectoryIdentity(owner.ClusterId ?? "", owner.Broker, owner.NewDirectoryId);
        if (owner.IsNested) return fresh;
        var found = StoredIdentityOf(files, path);
        if (found is null) CheckIsNew(files, path);
        if (found is not { ClusterId.Length: > 0 })
            return found is { DirectoryId.IsNone: false } ? fresh with { DirectoryId = found.DirectoryId } : fresh;
        if (found.Broker != owner.Broker)
            throw new LogStorageException(LogStorageFailure.Directory, path,
                $"{path} belongs to broker {found.Broker}, but this is broker {owner.Broker}. Correct broker.id or log.dirs; a broker "
                + "can't use another broker's data.");
        if (owner.ClusterId is { } cluster && found.ClusterId != cluster) throw OfAnotherCluster(path, found.ClusterId, cluster);
        return found.DirectoryId.IsNone ? found with { DirectoryId = owner.NewDirectoryId } : found;
    }

    /// <exception cref="LogStorageException">Another process uses the directory.</exception>
    public static IDisposable Lock(ILogFileSystem files, string path) => files.TryLock(Path.Combine(path, LockFile))
        ?? throw new LogStorageException(LogStorageFailure.Directory, path,
            $"{path} is in use by another process. Stop that process or use a different directory (log.dirs for a broker, "
            + "store.dir for a client).");

    /// <summary>Makes the directory private. If it belongs to another user, like the root of a volume, its logs become private.</summary>
    public static void CloseToOthers(ILogFileSystem files, string path, ILogger logger)
    {
        if (files.TryRestrict(path)) return;
        var open = files.List(path)
            .Where(entry => entry.IsDirectory
                && (PartitionFolderName.TryParse(entry.Name, out _) || PartitionFolderName.IsDeleted(entry.Name)))
            .Count(entry => !files.TryRestrict(Path.Combine(path, entry.Name)));
        if (open > 0) Log.LogsStayReadable(logger, open, path);
    }

    /// <summary>Returns whether any release has used the directory.</summary>
    /// <inheritdoc cref="StoredIdentityOf" path="/exception"/>
    public static bool IsDataDirectory(ILogFileSystem files, string path) =>
        StoredIdentityOf(files, path) is not null || IsReserved(files, path);

    /// <returns>Null if the directory has not joined a cluster.</returns>
    /// <inheritdoc cref="StoredIdentityOf" path="/exception"/>
    public static DirectoryIdentity? IdentityOf(ILogFileSystem files, string path) =>
        StoredIdentityOf(files, path) is { ClusterId.Length: > 0 } identity ? identity : null;

    /// <exception cref="LogStorageException">The directory has Kafka's files, or only a corrupt <c>meta.properties</c>.</exception>
    private static DirectoryIdentity? StoredIdentityOf(ILogFileSystem files, string path)
    {
        if (Superblock.FileIn(files, path).Read() is { } superblock) return Superblock.ReadIdentity(superblock);
        if (MetaProperties.IsOfKafka(files, path) || files.FileExists(Path.Combine(path, "bootstrap.checkpoint"))
            || OldPartitionFiles.ReadTopicId(files, Path.Combine(path, $"{MetadataFolder}-0")) == KafkasMetadataTopic)
            throw new LogStorageException(LogStorageFailure.Directory, path,
                $"{path} contains Apache Kafka files. ActorBroker can't use Kafka data directories and has left this one unchanged. Set "
                + "log.dirs to an empty directory and copy the topics with a mirror.");
        return MetaProperties.Read(files, path);
    }

    internal static LogStorageException OfAnotherCluster(string path, string found, string cluster) => new(
        LogStorageFailure.Directory, path,
        $"{path} belongs to cluster {found}, but this is cluster {cluster}. Correct log.dirs or the cluster ID.");

    /// <summary>Earlier releases reserved a directory with the temporary file until they knew the cluster's ID.</summary>
    private static bool IsReserved(ILogFileSystem files, string path) =>
        files.FileExists(MetaProperties.PathIn(path) + WholeFile.Temporary);

    private static void CheckIsNew(ILogFileSystem files, string path)
    {
        if (IsReserved(files, path) || files.DirectoryExists(Path.Combine(path, MetadataFolder))) return;
        if (FindPartition(files, path, includesDeleted: true) is { } name)
            throw new LogStorageException(LogStorageFailure.Directory, path,
                $"{path} contains partition {name} but no {MetaProperties.FileName} identifying its owner. If the directory "
                + "belongs to this broker, create that file with the lines version=1, cluster.id=ID and node.id=ID, in that order. "
                + "Otherwise, correct log.dirs.");
    }

    /// <summary>Returns the name of a folder with the files of a log, or null if the directory has none.</summary>
    public static string? FindPartition(ILogFileSystem files, string path, bool includesDeleted) => files.List(path)
        .Where(entry => entry.IsDirectory).Select(entry => entry.Name)
        .Where(name => PartitionFolderName.TryParse(name, out _) || (includesDeleted && PartitionFolderName.IsDeleted(name)))
        .FirstOrDefault(name => files.List(Path.Combine(path, name)).Any(IsOfLog));

    /// <summary>Returns whether a folder only has the name of a partition, such as <c>backup-2026</c>: it has files, but none of a
    /// log.</summary>
    internal static bool IsForeignFolder(ILogFileSystem files, string folder) =>
        files.List(folder) is { Count: > 0 } all && !all.Any(IsOfLog);

    /// <summary>Returns whether a log writes files with such a name into its folder.</summary>
    internal static bool IsOfLog(LogFileInfo file) =>
        !file.IsDirectory && (SegmentName.TryParse(file.Name, out _, out _) || TwinFile.IsCopyOf(ManifestFile.Name, file.Name));
}

/// <summary>The broker that opens a data directory.</summary>
/// <param name="ClusterId">Null if the ID is not known yet. A new directory then gets it by <see cref="LogDirectory.Join"/>.</param>
/// <param name="NewDirectoryId">The ID for a directory that has none yet.</param>
internal sealed record DirectoryOwner(string? ClusterId, BrokerId Broker, TopicId NewDirectoryId)
{
    /// <summary>The directory lies in a data directory whose owner is checked, so it is this owner's whatever its files say.</summary>
    public bool IsNested { get; init; }
}
