using ActorBroker.Journal.Files;

namespace ActorBroker.Journal.Directories;

/// <summary>Removes a data directory's <c>-delete</c> and expired <c>-stray</c> folders, including those of an earlier process.</summary>
internal sealed class DeletedFolders(ILogFileSystem files, string directory, SuperblockStore superblock, BackgroundWork work)
{
    /// <summary>May take long. It stops when the directory is closed: its next owner removes the rest.</summary>
    /// <returns>False if a folder expires later.</returns>
    /// <exception cref="LogStorageException">A folder remains. That does not stop the work on the others.</exception>
    public bool Remove(long nowMs)
    {
        (string Path, long DueMs)[] folders = [];
        StorageErrors.Wrap("Listing", directory, () => folders = [.. List()]);
        var failure = RemoveAll(folders.Where(folder => folder.DueMs <= nowMs).Select(folder => folder.Path));
        superblock.SaveRemoval(); // This comes last, because a full disk may have had no room for it.
        return failure is null ? folders.All(folder => folder.DueMs <= nowMs) : throw failure;
    }

    private IEnumerable<(string Path, long DueMs)> List() =>
        from entry in files.List(directory)
        where entry.IsDirectory
        let dueMs = PartitionFolderName.IsDeleted(entry.Name) ? long.MinValue : PartitionFolderName.ExpiryOf(entry.Name)
        where dueMs is not null
        select (Path.Combine(directory, entry.Name), dueMs.GetValueOrDefault());

    /// <returns>The last failure.</returns>
    private LogStorageException? RemoveAll(IEnumerable<string> folders)
    {
        LogStorageException? failure = null;
        foreach (var folder in folders)
        {
            try
            {
                work.TryRun("Removing deleted partitions from", () =>
                {
                    if (!DirectoryOwnership.IsForeignFolder(files, folder)) files.DeleteDirectory(folder);
                });
            }
            catch (LogStorageException e)
            {
                failure = e;
            }
        }
        return failure;
    }
}
