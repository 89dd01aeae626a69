using System.Collections.Immutable;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Migration;

/// <summary>Converts a data directory that an earlier release has written. It can be interrupted at any point, and then continues: see
/// <see cref="ConversionMarks"/>.</summary>
internal sealed class DirectoryUpgrade(ILogFileSystem files, string directory, ILogger logger)
{
    private readonly ConversionMarks _marks = new(files, directory);

    /// <summary>Does nothing if the directory is new or has the current format. The caller must hold its lock.</summary>
    /// <exception cref="IOException">The directory is still not converted.</exception>
    public void Run(DirectoryIdentity identity)
    {
        if (_marks.IsDowngrading && MetaProperties.IsCurrent(files, directory))
            throw new LogStorageException(LogStorageFailure.Directory, directory,
                $"The downgrade of {directory} was interrupted. Run 'actorbroker log downgrade' again, then start either release.");
        var superblock = Superblock.FileIn(files, directory);
        var hasSuperblock = superblock.Read() is not null;
        if (!_marks.IsConverting && (hasSuperblock || !IsOld())) return;
        if (!hasSuperblock)
        {
            _marks.Begin();
            MetaProperties.Write(files, directory, identity);
            var converted = Convert(identity);
            superblock.Write(converted.Write);
        }
        else if (!superblock.IsWhole) superblock.Write(Superblock.Read(superblock.Read()).Write);
        DeleteOldFiles();
        _marks.End();
        Log.Converted(logger, directory);
    }

    private bool IsOld() => files.FileExists(MetaProperties.PathIn(directory))
        ? !MetaProperties.IsCurrent(files, directory)
        : DirectoryOwnership.FindPartition(files, directory, includesDeleted: true) is not null;

    private Superblock Convert(DirectoryIdentity identity)
    {
        var old = OldDirectoryFiles.Read(files, directory, logger);
        var logs = FindLogs();
        Log.Converting(logger, directory, logs.Count);
        var converted = ConversionProgress.Run(directory, logs, log => new PartitionUpgrade(log, logger).Run(old), logger);

        var entries = ImmutableDictionary.CreateBuilder<TopicPartition, PartitionEntry>();
        // The offsets of a partition that has lost its folder are the evidence of that loss.
        foreach (var (partition, offsets) in old.Offsets)
            entries[partition] = new(
                TopicId.None, new(0, offsets.RecoveryPoint ?? Offset.Zero, offsets.HighWatermark, offsets.LogStart, offsets.RemovedBelow));
        foreach (var name in FolderNames())
            if (PartitionFolderName.TryParseRemoved(name, out var removed))
                entries.Remove(removed);
        foreach (var (log, checkpoint) in logs.Zip(converted))
            entries[log.Partition] = new(log.TopicId, checkpoint)
            {
                IsNewerCopy = old.NewerCopies.Contains(log.Partition),
                CopyFolder = Path.GetFileName(log.Directory) is var name && PartitionFolderName.IsFuture(name) ? name : null,
            };
        // Without its recovery point, a log may have lost its end unnoticed.
        var isComplete = logs.TrueForAll(log => old.Offsets.GetValueOrDefault(log.Partition).RecoveryPoint is not null);
        return new(identity)
        {
            Generation = old.Generation,
            ClosedInEpoch = isComplete || old.ClosedInEpoch is null ? old.ClosedInEpoch : -1,
            Partitions = entries.ToImmutable(),
            Losses = old.Losses,
        };
    }

    /// <summary>Returns the folders of partitions, and the complete copies of those that have no folder here.</summary>
    private List<LogPlace> FindLogs()
    {
        List<LogPlace> logs = [];
        foreach (var name in FolderNames().OrderBy(PartitionFolderName.IsFuture))
        {
            var folder = Path.Combine(directory, name);
            var found = PartitionFolderName.TryParse(name, out var named) ? named
                : PartitionFolderName.IsFuture(name) ? OldPartitionFiles.ReadCompleteMark(files, folder)
                : null;
            if (found is { } partition && OldPartitionFiles.HasLog(files, folder))
                logs.Add(new(files, folder, partition, PartitionUpgrade.TopicOf(files, folder, partition)));
        }
        return [.. logs.DistinctBy(log => log.Partition)];
    }

    /// <summary>Stray folders stay as they are, for the operator.</summary>
    private void DeleteOldFiles()
    {
        List<string> cleaned = [];
        foreach (var name in FolderNames())
        {
            var folder = Path.Combine(directory, name);
            if (PartitionFolderName.IsDeleted(name))
            {
                if (OldPartitionFiles.HasLog(files, folder)) files.DeleteDirectory(folder);
            }
            else if (PartitionFolderName.TryParse(name, out _) || PartitionFolderName.IsFuture(name))
            {
                if (PartitionUpgrade.IsUnwritten(files, folder)) files.DeleteDirectory(folder);
                else if (OldPartitionFiles.HasLog(files, folder)) cleaned.Add(folder);
            }
        }
        // One commit of the file system's journal then covers most folders.
        foreach (var folder in cleaned) OldPartitionFiles.Delete(files, folder);
        foreach (var folder in cleaned) files.FlushDirectory(folder);
        OldDirectoryFiles.Delete(files, directory);
    }

    private List<string> FolderNames() =>
        [.. files.List(directory).Where(entry => entry.IsDirectory).Select(entry => entry.Name).Order(StringComparer.Ordinal)];
}
