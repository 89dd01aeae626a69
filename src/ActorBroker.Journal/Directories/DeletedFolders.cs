using ActorBroker.Journal.Files;

namespace ActorBroker.Journal.Directories;

/// <summary>Removes the <c>-delete</c> folders of a data directory, also those that an earlier process has left.</summary>
internal sealed class DeletedFolders(ILogFileSystem files, string directory, SuperblockStore superblock, BackgroundWork work)
{
    /// <summary>May take long. It stops when the directory is closed: its next owner removes the rest.</summary>
    /// <exception cref="LogStorageException">A folder remains. That does not stop the work on the others.</exception>
    public void Remove()
    {
        string[] folders = [];
        StorageErrors.Wrap("Listing", directory, () => folders = List());
        var failure = RemoveAll(folders);
        superblock.SaveRemoval(); // This comes last, because a full disk may have had no room for it.
        if (failure is not null) throw failure;
    }

    private string[] List() =>
    [
        .. files.List(directory).Where(entry => entry.IsDirectory && PartitionFolderName.IsDeleted(entry.Name))
            .Select(entry => Path.Combine(directory, entry.Name))
            .Where(folder => !DirectoryOwnership.IsForeignFolder(files, folder)),
    ];

    /// <returns>The last failure.</returns>
    private LogStorageException? RemoveAll(string[] folders)
    {
        LogStorageException? failure = null;
        foreach (var folder in folders)
        {
            try
            {
                work.TryRun("Removing deleted partitions from", () => files.DeleteDirectory(folder));
            }
            catch (LogStorageException e)
            {
                failure = e;
            }
        }
        return failure;
    }
}
