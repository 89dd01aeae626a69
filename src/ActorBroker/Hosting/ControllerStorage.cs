using ActorBroker.Configuration;
using ActorBroker.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Logs;

namespace ActorBroker.Hosting;

/// <summary>The folder of the controller's journal, in one of the data directories.</summary>
internal static class ControllerStorage
{
    private const string Folder = DirectoryOwnership.MetadataFolder;

    /// <summary>The folder name of a single broker's journal.</summary>
    private const string Journal = "journal";

    /// <summary>The folder name of a voter's journal in a cluster.</summary>
    private const string Quorum = "quorum";

    /// <summary>Returns the existing folder in any working directory, or for a new broker a folder in the first directory.</summary>
    public static string FolderIn(ILogFileSystem files, DataDirectories directories) => Path.Combine(
        (directories.All.FirstOrDefault(d => files.DirectoryExists(Path.Combine(d.Path, Folder))) ?? directories.All[0]).Path,
        Folder);

    /// <summary>True if the folder does not exist, but may be in a directory that has failed. Then the broker may not be new.</summary>
    public static bool MayBeLost(ILogFileSystem files, string folder, DataDirectories directories) =>
        directories.FailedCount > 0 && !files.DirectoryExists(folder);

    /// <summary>Checks that this release can read the metadata, that they fit the configuration, and that they are not lost. Without them,
    /// the broker would treat all its partitions as stray. The check only reads, so it leaves rejected directories as they were.</summary>
    /// <exception cref="LogStorageException">The metadata are lost, or belong to a later release or another kind of broker.</exception>
    public static void Check(ILogFileSystem files, BrokerOptions options)
    {
        var directories = options.Logs.Directories;
        try
        {
            if (directories.Select(path => Path.Combine(path, Folder)).FirstOrDefault(files.DirectoryExists) is { } folder)
                CheckFolder(files, folder, options);
            // In a cluster, other brokers may have the metadata. The same check follows when the controller has answered.
            else if (!options.Cluster.IsClustered)
                foreach (var path in directories.Where(files.DirectoryExists))
                    if (DirectoryOwnership.FindPartition(files, path, includesDeleted: false) is { } name)
                        throw Orphaned(Path.Combine(path, name));
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e) && LogStorageException.KindOf(e) != LogStorageFailure.Directory)
        {
            // Opening the directory or the journal reports the error of the disk.
        }
    }

    /// <summary>Makes the journal ready for the voter, after <see cref="Check"/>.</summary>
    /// <remarks>A single broker that starts as the only voter of a cluster keeps its journal, which already has one voter.</remarks>
    /// <exception cref="LogStorageException">The metadata are lost, or belong to another kind of broker.</exception>
    public static void Prepare(ILogFileSystem files, string folder, DataDirectories directories, BrokerOptions options)
    {
        CheckKind(files, folder, options); // A failing disk may have cut the first check short.
        if (options.Cluster.IsClustered)
        {
            if (!files.DirectoryExists(Path.Combine(folder, Journal))) return;
            files.RenameDirectory(Path.Combine(folder, Journal), Path.Combine(folder, Quorum));
            files.FlushDirectory(folder);
        }
        else if (MayBeLost(files, folder, directories))
            throw new LogStorageException(LogStorageFailure.Directory, folder,
                $"None of the healthy data directories contains the broker's metadata ({Folder}). Repair the failed directory (see the "
                + "log), or remove it from log.dirs if it never held the metadata.");
        else if (!files.DirectoryExists(folder)) CheckIsNew(directories);
    }

    /// <summary>Checks that a broker whose cluster has no metadata yet has no partitions.</summary>
    /// <exception cref="LogStorageException">The broker has partitions, so the journal is lost.</exception>
    public static void CheckIsNew(DataDirectories directories)
    {
        if (directories.All.SelectMany(d => d.Found).MaxBy(found => found.HasFolder) is not { } orphan) return;
        // Even an empty partition shows that there were metadata, and so possibly users and ACLs.
        throw orphan.HasFolder ? Orphaned(orphan.Directory) : new LogStorageException(LogStorageFailure.Directory, orphan.Directory,
            $"{Path.GetDirectoryName(orphan.Directory)} contains a partition, {orphan.Partition}, but no data directory has a {Folder} "
            + $"that lists its topic. Correct log.dirs, or restore {Folder}. All partitions are empty, so to start without the metadata, "
            + $"delete the files {Superblock.FileName}.1 and {Superblock.FileName}.2.");
    }

    /// <summary>Checks that the cluster knows at least one topic of an unknown broker. After the loss of all journals, a node without
    /// partitions starts an empty cluster, which has the old id if <c>cluster.id</c> is set.</summary>
    /// <exception cref="LogStorageException">The broker has partitions, and would treat them all as stray.</exception>
    public static void CheckIsKnown(DataDirectories directories, MetadataImage image)
    {
        var found = directories.All.SelectMany(d => d.Found).ToList();
        if (found.Count == 0 || found.Exists(partition => image.Topic(partition.TopicId) is not null)) return;
        throw new LogStorageException(LogStorageFailure.Directory, found[0].Directory,
            $"{Path.GetDirectoryName(found[0].Directory)} contains a partition, {found[0].Partition}, but the cluster has no record of "
            + "this broker or any of its topics. The voters may have lost their disks. "
            + $"Restore their {Folder}, or empty this broker's data directories to join as a new broker.");
    }

    /// <summary>The folder of the voter's journal.</summary>
    public static string JournalIn(string folder, bool isClustered) => Path.Combine(folder, isClustered ? Quorum : Journal);

    /// <summary>Like <see cref="JournalIn"/>, for a stopped broker whose configuration is unknown.</summary>
    public static string FindJournal(ILogFileSystem files, string folder) =>
        JournalIn(folder, isClustered: !files.DirectoryExists(Path.Combine(folder, Journal)));

    private static void CheckFolder(ILogFileSystem files, string folder, BrokerOptions options)
    {
        CheckKind(files, folder, options);
        var hasQuorum = files.DirectoryExists(Path.Combine(folder, Quorum));
        var voters = JournalFormat.Check(files, JournalIn(folder, hasQuorum));
        // Without the superblock and meta.properties, nothing else names the owner of a standalone broker's directory.
        if (!hasQuorum && voters is not null && !voters.Disks.ContainsKey(options.Id))
            throw new LogStorageException(LogStorageFailure.Directory, folder,
                $"{folder} belongs to broker {voters.Disks.Keys.First()}, but this is broker {options.Id}. Correct broker.id or log.dirs.");
    }

    private static void CheckKind(ILogFileSystem files, string folder, BrokerOptions options)
    {
        var hasQuorum = files.DirectoryExists(Path.Combine(folder, Quorum));
        if (!options.Cluster.IsClustered && hasQuorum)
            throw new LogStorageException(LogStorageFailure.Directory, folder,
                $"{folder} contains metadata for a cluster, but this broker is configured as standalone. Start it with the cluster's "
                + "configuration (controller.quorum.voters), or correct log.dirs.");
        // With other voters in the list, several single brokers would each continue as a separate cluster.
        if (options.Cluster.IsClustered && files.DirectoryExists(Path.Combine(folder, Journal))
            && (options.Cluster.Voters is not [var only] || only.Id != options.Id || hasQuorum))
            throw new LogStorageException(LogStorageFailure.Directory, folder,
                $"{folder} contains metadata for a standalone broker, which can't join another cluster. Correct the configuration or "
                + "log.dirs. To grow a cluster from this broker, start it with only itself in controller.quorum.voters "
                + $"({options.Id}@HOST:PORT), start the others with empty directories, and run: actorbroker cluster add-voter");
    }

    private static LogStorageException Orphaned(string partition) => new(LogStorageFailure.Directory, partition,
        $"{partition} contains a partition, but no data directory has a {Folder} that lists its topic. A directory may have been removed "
        + $"from log.dirs, or files may have been deleted. Correct log.dirs, restore {Folder}, or move the partitions elsewhere.");
}
