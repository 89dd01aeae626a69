using ActorBroker.Journal.Files;
using ActorBroker.Journal.Recovery;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Directories;

/// <summary>Finds the partitions of a data directory that is being opened, by comparing its folders with its superblock.</summary>
internal static class DirectoryInventory
{
    /// <summary>Also tells <paramref name="folders"/> the names that are taken.</summary>
    /// <remarks>An entry without a folder stays, even if the last process may have deleted its partition. Only the cluster's metadata can
    /// tell: a <c>-delete</c> folder may be that of an earlier replica of the same topic.</remarks>
    public static List<FoundPartition> Take(ILogFileSystem files, string directory, PartitionFolders folders, SuperblockStore superblock)
    {
        var names = files.List(directory).Where(entry => entry.IsDirectory).Select(entry => entry.Name).ToHashSet(StringComparer.Ordinal);
        var entries = superblock.Current.Partitions;
        Dictionary<TopicPartition, FoundPartition> found = [];
        foreach (var name in names)
        {
            if (!PartitionFolderName.TryParse(name, out var partition)) continue;
            folders.Add(partition, name);
            var folder = Path.Combine(directory, name);
            if (TopicOf(files, folder, partition) is not { } topic) continue;
            found[partition] = new(partition, topic.IsNone ? entries.GetValueOrDefault(partition)?.TopicId ?? topic : topic, folder);
        }
        foreach (var (partition, entry) in entries)
        {
            if (entry.CopyFolder is { } copy)
            {
                if (names.Contains(copy)) continue;
                superblock.Edit(state => state.With(partition, entry with { CopyFolder = null })); // The copy was renamed.
            }
            if (!found.ContainsKey(partition) && !entry.WasWritten)
                found[partition] = new(partition, entry.TopicId, folders.PathOf(partition)) { HasFolder = false };
        }
        return [.. found.Values.OrderBy(each => each.Partition.Topic, StringComparer.Ordinal).ThenBy(each => each.Partition.Partition)];
    }

    /// <summary>If the folder can't be read, opening that partition's log will fail, but the directory can be used.</summary>
    /// <returns>Null if the folder is not a partition. Such a folder is never renamed.</returns>
    private static TopicId? TopicOf(ILogFileSystem files, string folder, TopicPartition partition)
    {
        try
        {
            var topic = ManifestFile.TopicOf(files, folder, partition);
            return topic.IsNone && DirectoryOwnership.IsForeignFolder(files, folder) ? null : topic;
        }
        catch (Exception e) when (LogStorageException.KindOf(e) == LogStorageFailure.Inaccessible)
        {
            return TopicId.None;
        }
    }
}

/// <summary>A partition that a data directory had when it was opened.</summary>
/// <param name="TopicId"><see cref="TopicId.None"/> if neither the folder nor the superblock has it.</param>
/// <param name="Directory">The path of its folder.</param>
internal sealed record FoundPartition(TopicPartition Partition, TopicId TopicId, string Directory)
{
    /// <summary>False for a partition that has never been written. It has only an entry in the superblock.</summary>
    public bool HasFolder { get; init; } = true;
}
