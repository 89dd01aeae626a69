using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Logs;

/// <summary>Decides which directory keeps a partition that two of them have. That happens if one directory had failed while the replica was
/// moved away and back, or if the broker crashed before a superblock had forgotten a partition that moved.</summary>
internal static class DuplicatePartitions
{
    /// <summary>Removes each partition from all directories but one.</summary>
    /// <returns>The directory of each partition.</returns>
    /// <exception cref="LogStorageException">Two directories have a folder of a partition, and neither is known to be newer.</exception>
    public static Dictionary<TopicPartition, LogDirectory> Resolve(IReadOnlyList<LogDirectory> directories, ILogger log)
    {
        Dictionary<TopicPartition, Copy> kept = [];
        foreach (var directory in directories)
            foreach (var found in directory.Found)
                kept[found.Partition] =
                    kept.TryGetValue(found.Partition, out var other) ? Choose(other, new(directory, found), log) : new(directory, found);
        // An operator may have moved the folder.
        foreach (var directory in directories)
            foreach (var partition in directory.Vanished)
                if (kept.TryGetValue(partition, out var copy) && (copy.Found.HasFolder || copy.IsNewer)) directory.Forget(partition);
                else if (kept.Remove(partition, out copy)) copy.Directory.Forget(partition); // An empty log must not hide the loss.
        return kept.ToDictionary(each => each.Key, each => each.Value.Directory);
    }

    /// <summary>Records that a partition is created while another directory, which may have an older copy, has failed.</summary>
    /// <exception cref="LogStorageException">The superblock can't be written.</exception>
    public static void AddNewerCopy(LogDirectory directory, TopicPartition partition)
    {
        directory.Superblock.Edit(state => state.With(
            partition, (state.Partitions.GetValueOrDefault(partition) ?? new(TopicId.None, default)) with { IsNewerCopy = true }));
        directory.Superblock.Save();
    }

    public static bool HasNewerCopy(IEnumerable<LogDirectory> directories, TopicPartition partition) =>
        directories.Any(directory => directory.Superblock.Current.Partitions.GetValueOrDefault(partition) is { IsNewerCopy: true });

    /// <summary>Clears those records after <see cref="Resolve"/> has seen all directories.</summary>
    public static void ClearNewerCopies(IReadOnlyList<LogDirectory> directories)
    {
        if (directories.Any(directory => directory.HasDeferred())) return; // An older copy may still exist.
        foreach (var directory in directories)
            directory.Superblock.Edit(state => state.Partitions.Where(each => each.Value.IsNewerCopy)
                .Aggregate(state, (cleared, each) => cleared.With(each.Key, each.Value with { IsNewerCopy = false })));
    }

    private static Copy Choose(Copy one, Copy other, ILogger log)
    {
        var partition = one.Found.Partition;
        var areRivals = one.IsNewer == other.IsNewer && one.Found.HasFolder && other.Found.HasFolder;
        var lead = one.Entry?.Placement - other.Entry?.Placement ?? 0;
        if (areRivals && lead == 0)
            throw new LogStorageException(LogStorageFailure.Directory, other.Found.Directory,
                $"{partition} exists in two data directories, {one.Directory.Path} and {other.Directory.Path}. Move one of the copies "
                + "elsewhere.");
        var keepsOne = areRivals ? lead > 0 : one.IsNewer != other.IsNewer ? one.IsNewer : one.Found.HasFolder;
        var (newer, old) = keepsOne ? (one, other) : (other, one);
        if (old.Found.HasFolder)
        {
            old.Directory.RenameStray(partition, old.Found.TopicId.ToString());
            Log.OldCopy(log, old.Directory.Path, partition, newer.Directory.Path);
        }
        else old.Directory.Forget(partition);
        return newer;
    }

    private sealed record Copy(LogDirectory Directory, FoundPartition Found)
    {
        public PartitionEntry? Entry => Directory.Superblock.Current.Partitions.GetValueOrDefault(Found.Partition);

        public bool IsNewer => Entry is { IsNewerCopy: true };
    }
}
