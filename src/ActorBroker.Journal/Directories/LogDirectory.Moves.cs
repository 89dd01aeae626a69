using System.Text;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Directories;

/// <summary>Receives logs that move here from another data directory of the broker (KIP-113).</summary>
/// <remarks>
/// A log is copied into a <c>-future</c> folder, which gets a mark when it is complete. Then the other directory deletes its folder, and
/// only then does this one rename the copy. So a partition never has two folders, and after a crash a marked copy counts only if no
/// directory has a folder.
/// </remarks>
internal sealed partial class LogDirectory
{
    /// <summary>This file has the partition's name, which the name of the folder may shorten.</summary>
    private const string CompleteMark = "copy-complete";

    /// <summary>Creates the folder for a copy of a log.</summary>
    /// <exception cref="LogStorageException">The folder can't be created.</exception>
    public LogCopy StartCopy(PartitionLog log)
    {
        var folder = FreeName(id => PartitionFolderName.OfFuture(log.Partition, id), log.TopicId.ToString());
        WhileOpen("Copying a log to", () => _files.CreateDirectory(folder));
        return new LogCopy(_files, log, folder);
    }

    /// <inheritdoc cref="LogCopy.Continue"/>
    /// <exception cref="LogStorageException">A file can't be read or written.</exception>
    public long ContinueCopy(LogCopy copy)
    {
        var bytes = 0L;
        WhileOpen("Copying a log to", () => bytes = copy.Continue());
        return bytes;
    }

    /// <summary>Closes the log, and completes its copy. The caller must own the log.</summary>
    /// <returns>False if too much is missing. The log is still open then.</returns>
    /// <exception cref="LogStorageException">The copy is not complete. The log may be closed, but it is intact.</exception>
    public bool CompleteCopy(LogCopy copy)
    {
        var log = copy.Source;
        WhileOpen("Copying a log to", () =>
        {
            if (!copy.IsNearlyComplete()) return;
            log.Close(clean: true);
            copy.Complete();
            _files.FlushDirectory(Path);
            WholeFile.Write(
                _files, System.IO.Path.Combine(copy.Folder, CompleteMark), Encoding.UTF8.GetBytes($"{log.Partition}"), durable: true);
            // The checkpoints follow the mark, by which a later start finds these entries if the copy is not used.
            _checkpoints.Write([log]);
        });
        return log.IsClosed;
    }

    /// <summary>Deletes a log whose copy in another directory is complete.</summary>
    /// <exception cref="LogStorageException">The folder may still be there. On a failed disk it only seems to be missing.</exception>
    public void DeleteCopied(PartitionLog log) =>
        RenameFolder(
            log.Partition, id => PartitionFolderName.OfDeleted(log.Partition, id), log.TopicId.ToString(), "Moving", mustExist: true);

    /// <summary>Makes a complete copy the partition's folder. The other directory must have deleted its folder.</summary>
    /// <exception cref="LogStorageException">The folder may still have its name. The next start renames it.</exception>
    public void UseCopy(LogCopy copy) =>
        Change(copy.Source.Partition, () => WhileOpen("Moving a log to", () => UseCopy(copy.Folder, copy.Source.Partition)));

    /// <summary>Removes a copy that is not used.</summary>
    /// <exception cref="LogStorageException">The next start removes the rest.</exception>
    public void RemoveCopy(LogCopy copy) =>
        Change(copy.Source.Partition, () => WhileOpen("Removing a copy from", () => RemoveCopy(copy.Folder)));

    /// <summary>Uses or removes the copies that the last process has left. All directories of the broker must be open, because a failed one
    /// may have the partition's folder.</summary>
    /// <param name="hasFolder">Returns whether any directory has the partition.</param>
    /// <exception cref="LogStorageException">A folder can't be renamed or removed.</exception>
    public void ResolveCopies(Predicate<TopicPartition> hasFolder) => WhileOpen("Completing log moves to", () =>
    {
        foreach (var folder in FutureFolders())
        {
            if (CompletedIn(folder) is not { } partition || hasFolder(partition)) RemoveCopy(folder);
            else
            {
                UseCopy(folder, partition);
                Found =
                    [.. Found, _unopened[partition] = new(partition, TopicOf(FolderOf(partition)) ?? TopicId.None, FolderOf(partition))];
            }
        }
    });

    private IEnumerable<string> FutureFolders() => _files.List(Path)
        .Where(entry => entry.IsDirectory && PartitionFolderName.IsFuture(entry.Name))
            .Select(entry => System.IO.Path.Combine(Path, entry.Name))
        .Order(StringComparer.Ordinal);

    private TopicPartition? CompletedIn(string folder) =>
        System.IO.Path.Combine(folder, CompleteMark) is var mark && _files.FileExists(mark)
        && PartitionFolderName.TryParse(Encoding.UTF8.GetString(WholeFile.Read(_files, mark)), out var partition)
            ? partition
            : null;

    private void UseCopy(string folder, TopicPartition partition)
    {
        // A retry may find the rename done.
        if (_files.DirectoryExists(folder) || !_files.DirectoryExists(FolderOf(partition)))
            _files.RenameDirectory(folder, FolderOf(partition));
        _files.FlushDirectory(Path);
        _files.DeleteFile(System.IO.Path.Combine(FolderOf(partition), CompleteMark));
    }

    private void RemoveCopy(string folder)
    {
        if (CompletedIn(folder) is { } partition)
        {
            // A later log of that name must not get the offsets of the copy, and a copy that lacks files must not have the mark.
            if (!_files.DirectoryExists(FolderOf(partition))) _checkpoints.Remove(partition);
            _checkpoints.WriteRemoved(partition);
            _files.DeleteFile(System.IO.Path.Combine(folder, CompleteMark));
            _files.FlushDirectory(folder);
        }
        if (_files.DirectoryExists(folder) && !DirectoryOwnership.IsForeignFolder(_files, folder)) _files.DeleteDirectory(folder);
    }

    /// <summary>A closed directory may have its next owner.</summary>
    private void WhileOpen(string doing, Action work)
    {
        lock (_whileRemoving)
        {
            if (_isClosed) throw new LogStorageException(LogStorageFailure.Offline, Path, $"{Path} is closed.");
            Guarded(doing, work);
        }
    }
}
