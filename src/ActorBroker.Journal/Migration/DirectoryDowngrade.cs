using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Migration;

/// <summary>Converts a data directory back to the format of release 0.2.0, and holds its lock meanwhile. It can be interrupted at any
/// point, and then repeated: see <see cref="ConversionMarks"/>.</summary>
internal sealed class DirectoryDowngrade : IDisposable
{
    private readonly ILogFileSystem _files;
    private readonly ILogger _logger;
    private readonly ConversionMarks _marks;
    private readonly IDisposable _lock;

    /// <summary>Null if the old files already count.</summary>
    private readonly Superblock? _superblock;
    private bool _isPrepared;

    private DirectoryDowngrade(ILogFileSystem files, string directory, ILogger logger, IDisposable held)
    {
        _files = files;
        Directory = directory;
        _logger = logger;
        _lock = held;
        _marks = new(files, directory);
        if (_marks.IsDowngrading) return;
        if (Superblock.FileIn(files, directory).Read() is { } content) _superblock = Superblock.Read(content);
        else if (!_marks.IsConverting && MetaProperties.IsCurrent(files, directory))
            throw new LogStorageException(LogStorageFailure.Corrupt, directory,
                $"Both copies of the superblock in {directory} are corrupt or missing. Start this release to rebuild it, then try again.");
    }

    public string Directory { get; }

    /// <inheritdoc cref="Superblock.MetadataVersion"/>
    public short MetadataVersion => _superblock?.MetadataVersion ?? 0;

    /// <summary>True if the directory has the old format, and no conversion has begun.</summary>
    public bool IsDone => _superblock is null && !_marks.IsConverting && !_marks.IsDowngrading;

    /// <summary>Locks the directory, and changes nothing else.</summary>
    /// <exception cref="IOException">It is in use, can't be read, or has lost its superblock.</exception>
    public static DirectoryDowngrade Open(ILogFileSystem files, string directory, ILogger logger)
    {
        var held = DirectoryOwnership.Lock(files, directory);
        try
        {
            return new(files, directory, logger, held);
        }
        catch // The directory must be unlocked for the next attempt.
        {
            held.Dispose();
            throw;
        }
    }

    /// <summary>Verifies every record, and adds the old files. This release can still use the directory, and then deletes them.</summary>
    /// <exception cref="LogStorageException">A log is corrupt or incomplete, which the old format could not record.</exception>
    public void Prepare(long nowMs)
    {
        if (_superblock is { } superblock) Prepare(superblock, nowMs);
        _isPrepared = true;
    }

    /// <summary>Deletes the new files. From now on, this release must convert the directory again.</summary>
    public void Commit()
    {
        Invariant.Holds(_isPrepared);
        if (IsDone) return;
        _marks.CommitDowngrade();
        foreach (var name in _files.FileNames(Directory).ToList())
            if (TwinFile.IsCopyOf(Superblock.FileName, name) || name.StartsWith(ScrubSchedule.FileName, StringComparison.Ordinal))
                _files.DeleteFile(Path.Combine(Directory, name));
        var folders = FolderNames().Where(name => PartitionFolderName.TryParse(name, out _) || PartitionFolderName.IsFuture(name))
            .Select(name => Path.Combine(Directory, name)).Where(folder => OldPartitionFiles.HasLog(_files, folder)).ToList();
        foreach (var folder in folders) PartitionDowngrade.DeleteNewFiles(_files, folder);
        foreach (var folder in folders) _files.FlushDirectory(folder);
        _files.FlushDirectory(Directory);
        var label = MetaProperties.PathIn(Directory);
        var identity = MetaProperties.Read(_files, Directory);
        // Until a broker has joined a cluster, earlier releases keep the file under its temporary name.
        if (identity is { ClusterId: "" }) _files.Rename(label, label + WholeFile.Temporary);
        else if (identity is not null) MetaProperties.Write(_files, Directory, identity, isOld: true);
        _marks.End();
    }

    public void Dispose() => _lock.Dispose();

    private void Prepare(Superblock superblock, long nowMs)
    {
        _marks.Begin();
        MetaProperties.Write(_files, Directory, superblock.Identity);
        var store = new SuperblockStore(_files, Directory, superblock, _logger);
        var found = DirectoryInventory.Take(_files, Directory, new(_files, Directory), store).FindAll(each => each.HasFolder);
        var entries = store.Current.Partitions;
        var logs = found.ConvertAll(each => new LogPlace(_files, each.Directory, each.Partition, each.TopicId));
        foreach (var (partition, entry) in entries)
            if (entry.CopyFolder is { } copy)
                logs.Add(new(_files, Path.Combine(Directory, copy), partition, entry.TopicId));
        var converted = ConversionProgress.Run(
            Directory, logs, log => new PartitionDowngrade(log, _logger).Prepare(entries.GetValueOrDefault(log.Partition), nowMs),
            _logger);

        // The offsets of a partition that has lost its folder are the evidence of that loss.
        var offsets = entries.Where(each => each.Value.WasWritten).ToDictionary(each => each.Key, each => OffsetsOf(each.Value));
        foreach (var (log, result) in logs.Zip(converted)) offsets[log.Partition] = result;
        new OldDirectoryFiles
        {
            Generation = superblock.Generation,
            ClosedInEpoch = superblock.ClosedInEpoch ?? -1, // Each log has just been recovered and flushed.
            Offsets = offsets,
            NewerCopies = entries.Where(each => each.Value.IsNewerCopy).Select(each => each.Key).ToHashSet(),
            Losses = superblock.Losses,
        }.Write(_files, Directory);
    }

    private static OldOffsets OffsetsOf(PartitionEntry entry) => new(
        entry.Checkpoint.Flushed, entry.Checkpoint.HighWatermark, entry.Checkpoint.LogStart, Offset.Zero, entry.Checkpoint.RemovedBelow);

    private List<string> FolderNames() => [.. _files.List(Directory).Where(entry => entry.IsDirectory).Select(entry => entry.Name)];
}
