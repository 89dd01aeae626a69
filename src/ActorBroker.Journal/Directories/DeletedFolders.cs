using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;

namespace ActorBroker.Journal.Directories;

/// <summary>Removes the <c>-delete</c> folders of a data directory, also those that an earlier process has left.</summary>
internal sealed class DeletedFolders(ILogFileSystem files, string directory, SuperblockStore superblock, BackgroundWork work)
{
    /// <summary>May take long. It stops when the directory is closed: its next owner removes the rest.</summary>
    /// <exception cref="LogStorageException">A folder remains. That does not stop the work on the others.</exception>
    public void Remove()
    {
        // A folder shows the next start that the superblock's entry is outdated, so it goes only after the entry. Its segments go first,
        // because a full disk may have no room for the superblock until then. The manifest stays, and shows that it belongs to a log.
        string[] folders = [];
        StorageErrors.Wrap("Listing", directory, () => folders = List());
        var failure = ForEach(folders, folder =>
        {
            var ofLog = files.List(folder).Where(DirectoryOwnership.IsOfLog).OrderBy(file => SegmentName.TryParse(file.Name, out _, out _));
            foreach (var file in ofLog.Skip(1)) files.DeleteFile(Path.Combine(folder, file.Name));
        });
        superblock.SaveRemoval();
        failure = ForEach(folders, files.DeleteDirectory) ?? failure;
        if (failure is not null) throw failure;
    }

    private string[] List() =>
    [
        .. files.List(directory).Where(entry => entry.IsDirectory && PartitionFolderName.IsDeleted(entry.Name))
            .Select(entry => Path.Combine(directory, entry.Name))
            .Where(folder => !DirectoryOwnership.IsForeignFolder(files, folder)),
    ];

    /// <returns>The last failure.</returns>
    private LogStorageException? ForEach(string[] folders, Action<string> remove)
    {
        LogStorageException? failure = null;
        foreach (var folder in folders)
        {
            try
            {
                work.TryRun("Removing deleted partitions from", () => remove(folder));
            }
            catch (LogStorageException e)
            {
                failure = e;
            }
        }
        return failure;
    }
}
