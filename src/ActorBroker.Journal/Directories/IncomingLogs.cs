using ActorBroker.Journal.Files;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Directories;

/// <summary>Receives logs that move to a data directory from another one of the broker (KIP-113). Thread-safe.</summary>
/// <remarks>
/// A log is copied into a <c>-future</c> folder, which the superblock names when it is complete. Then the other directory deletes its
/// folder, and only then does this one rename the copy. So a partition never has two folders, and after a crash a complete copy counts only
/// if no directory has a folder.
/// </remarks>
internal sealed class IncomingLogs(
    ILogFileSystem files, string directory, PartitionFolders folders, SuperblockStore superblock, DeferredChanges deferred,
    BackgroundWork work)
{
    private const string Copying = "Copying a log to";

    /// <summary>Creates the folder for a copy of a log.</summary>
    /// <exception cref="LogStorageException">The folder can't be created.</exception>
    public LogCopy Start(PartitionLog log)
    {
        var folder = folders.FreePath(id => PartitionFolderName.OfFuture(log.Partition, id), log.TopicId.ToString());
        Run(Copying, () => files.CreateDirectory(folder));
        return new LogCopy(files, log, folder);
    }

    /// <inheritdoc cref="LogCopy.Continue"/>
    /// <exception cref="LogStorageException">A file can't be read or written.</exception>
    public long Continue(LogCopy copy)
    {
        var bytes = 0L;
        Run(Copying, () => bytes = copy.Continue());
        return bytes;
    }

    /// <summary>Closes the log, and completes its copy. The caller must own the log.</summary>
    /// <param name="placement">The copy's <see cref="PartitionEntry.Placement"/>.</param>
    /// <param name="isNewerCopy">The log's <see cref="PartitionEntry.IsNewerCopy"/>.</param>
    /// <returns>False if too much is missing. The log is still open then.</returns>
    /// <exception cref="LogStorageException">The copy is not complete. The log may be closed, but it is intact.</exception>
    public bool Complete(LogCopy copy, long placement = 0, bool isNewerCopy = false)
    {
        var log = copy.Source;
        Run(Copying, () =>
        {
            if (!copy.IsNearlyComplete()) return;
            log.Close(clean: true);
            copy.Complete();
            files.FlushDirectory(directory);
            var entry = new PartitionEntry(log.TopicId, log.Checkpoint)
            {
                CopyFolder = Path.GetFileName(copy.Folder),
                Placement = placement,
                IsNewerCopy = isNewerCopy,
            };
            superblock.Edit(state => state.With(log.Partition, entry));
            superblock.Save();
        });
        return log.IsClosed;
    }

    /// <summary>Makes a complete copy the partition's folder. The other directory must have deleted its folder.</summary>
    /// <exception cref="LogStorageException">The folder may still have its name. The next start renames it.</exception>
    public void Use(LogCopy copy) => Change(copy, "Moving a log to", Use);

    /// <summary>Removes a copy that is not used.</summary>
    /// <exception cref="LogStorageException">The next start removes the rest.</exception>
    public void Remove(LogCopy copy) => Change(copy, "Removing a copy from", Remove);

    /// <summary>Uses or removes the copies that the last process has left.</summary>
    /// <param name="hasFolder">Returns whether any directory has a folder of the partition.</param>
    /// <returns>The partitions whose copies are now used.</returns>
    /// <exception cref="LogStorageException">A folder can't be renamed or removed.</exception>
    public List<TopicPartition> Resolve(Predicate<TopicPartition> hasFolder)
    {
        List<TopicPartition> used = [];
        Run("Completing log moves to", () =>
        {
            foreach (var (partition, entry) in superblock.Current.Partitions)
            {
                if (entry.CopyFolder is not { } name) continue;
                if (hasFolder(partition)) Remove(Path.Combine(directory, name), partition);
                else
                {
                    Use(Path.Combine(directory, name), partition);
                    used.Add(partition);
                }
            }
            foreach (var entry in files.List(directory).Where(entry => entry.IsDirectory && PartitionFolderName.IsFuture(entry.Name)))
                RemoveFolder(Path.Combine(directory, entry.Name));
        });
        return used;
    }

    private void Use(string folder, TopicPartition partition)
    {
        // A retry finds the folder gone. The copy of a log that has never been written is empty.
        if (files.DirectoryExists(folder) && files.List(folder).Count == 0) files.DeleteDirectory(folder);
        else if (files.DirectoryExists(folder)) files.RenameDirectory(folder, folders.PathOf(partition));
        files.FlushDirectory(directory);
        superblock.Edit(state => state.With(partition, state.Partitions[partition] with { CopyFolder = null }));
    }

    private void Remove(string folder, TopicPartition partition)
    {
        if (superblock.Current.Partitions.GetValueOrDefault(partition)?.CopyFolder == Path.GetFileName(folder))
            superblock.Remove(partition);
        superblock.SaveRemoval(partition); // A copy that lacks files must not count as complete.
        RemoveFolder(folder);
    }

    private void RemoveFolder(string folder)
    {
        if (files.DirectoryExists(folder) && !DirectoryOwnership.IsForeignFolder(files, folder)) files.DeleteDirectory(folder);
    }

    private void Change(LogCopy copy, string doing, Action<string, TopicPartition> change) => StorageErrors.Wrap(
        doing, directory, () => deferred.Run(copy.Source.Partition, () => Run(doing, () => change(copy.Folder, copy.Source.Partition))));

    private void Run(string doing, Action step)
    {
        if (!work.TryRun(doing, step)) throw new LogStorageException(LogStorageFailure.Offline, directory, $"{directory} is closed.");
    }
}
