using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Migration;
using ActorBroker.Journal.Recovery;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Directories;

/// <summary>
/// One of a broker's data directories (<c>log.dirs</c>): a <see cref="Directories.Superblock"/>, and a folder for each partition that has
/// been written. One process at a time may have it open. The class is thread-safe, because logs are opened and recovered in parallel.
/// </summary>
internal sealed class LogDirectory : IDisposable
{
    private const string Renaming = "Renaming a partition directory in";

    private readonly ILogFileSystem _files;
    private readonly ILogger _logger;
    private readonly IDisposable _lock;
    private readonly PartitionFolders _folders;
    private readonly DeferredChanges _deferred;
    private readonly DeletedFolders _deleted;

    /// <summary>Copies and removes folders, which may take long.</summary>
    private readonly BackgroundWork _folderWork;

    /// <summary>Writes the reserve and the scrubber's schedule, which must not wait for <see cref="_folderWork"/>.</summary>
    private readonly BackgroundWork _fileWork;
    private readonly ConcurrentDictionary<TopicPartition, FoundPartition> _unopened = new();
    private readonly ConcurrentDictionary<TopicPartition, PartitionLog> _logs = new();
    private ImmutableHashSet<TopicPartition> _vanished;

    private LogDirectory(ILogFileSystem files, string path, DirectoryOwner owner, ILogger logger, IDisposable held)
    {
        _files = files;
        Path = path;
        _logger = logger;
        _lock = held;
        Reserve = new(files, path);
        Reserve.ReleaseIfFull(); // The start of a broker writes to the superblock and to the controller's journal.
        var identity = DirectoryOwnership.Claim(files, path, owner);
        new DirectoryUpgrade(files, path, logger).Run(identity);
        var isNew = !files.FileExists(MetaProperties.PathIn(path));
        Superblock = new(files, path, new(identity) { Generation = isNew ? 0 : null }, logger);
        if (!Superblock.WasFound && !isNew) Log.SuperblockLost(logger, path);
        var closedInEpoch = Superblock.Current.ClosedInEpoch;
        Superblock.Edit(state => state with { Identity = identity, ClosedInEpoch = null });
        // A mark of a clean stop that stays is harmless: it has an epoch that the next registration replaces.
        if (Superblock.WasFound || !isNew) UnlessDiskIsFull("Writing the superblock", SaveIdentity);
        else SaveIdentity();

        _folders = new(files, path);
        _deferred = new(logger);
        _folderWork = new(path);
        _fileWork = new(path);
        _deleted = new(files, path, Superblock, _folderWork);
        Incoming = new(files, path, _folders, Superblock, _deferred, _folderWork);
        Found = DirectoryInventory.Take(files, path, _folders, Superblock);
        foreach (var found in Found) _unopened[found.Partition] = found;
        var entries = Superblock.Current.Partitions;
        _vanished = [.. entries.Where(entry => entry.Value.CopyFolder is null && !Has(entry.Key)).Select(entry => entry.Key)];
        WasClosedCleanly = closedInEpoch is not null;
        // Without a checkpoint, the directory can't notice that a log has lost its end, so it vouches for none of them.
        ClosedInEpoch = Found.All(found => entries.ContainsKey(found.Partition)) ? closedInEpoch ?? -1 : -1;
    }

    public string Path { get; }

    public SuperblockStore Superblock { get; }

    public DirectoryIdentity Identity => Superblock.Current.Identity;

    public DiskReserve Reserve { get; }

    public IncomingLogs Incoming { get; }

    /// <summary>The last process closed all logs of the directory cleanly.</summary>
    public bool WasClosedCleanly { get; }

    /// <summary>The broker's epoch when it closed the directory cleanly, or -1 if that is unknown.</summary>
    public long ClosedInEpoch { get; }

    /// <summary>The partitions that the directory had when it was opened.</summary>
    public IReadOnlyList<FoundPartition> Found { get; private set; }

    /// <summary>The partitions that had been written, but had no folder when the directory was opened. Only a log that is created here
    /// again notices what it has lost.</summary>
    public IReadOnlySet<TopicPartition> Vanished => _vanished;

    /// <summary>The logs that were opened.</summary>
    public IEnumerable<PartitionLog> Logs => _logs.Values;

    /// <summary>Unlike <see cref="Logs"/>, this enumeration is not a copy.</summary>
    private IEnumerable<PartitionLog> CurrentLogs => _logs.Select(static entry => entry.Value);

    /// <summary>Creates the directory if it is missing, locks it, and checks that it belongs to this broker.</summary>
    /// <exception cref="LogStorageException">
    /// Another process uses the directory, it belongs to another broker, cluster or program, or it can't be read and written.
    /// </exception>
    public static LogDirectory Open(ILogFileSystem files, string path, DirectoryOwner owner, ILogger logger)
    {
        IDisposable? held = null;
        try
        {
            files.CreateDirectory(path);
            DirectoryOwnership.Check(files, path, owner); // The lock would already create a file.
            held = DirectoryOwnership.Lock(files, path);
            DirectoryOwnership.CloseToOthers(files, path, logger);
            return new LogDirectory(files, path, owner, logger, held);
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            held?.Dispose();
            throw LogStorageException.From(e, path, "Opening data directory");
        }
    }

    /// <summary>Returns the log of a partition, or null if it was not opened.</summary>
    public PartitionLog? LogOf(TopicPartition partition) => _logs.GetValueOrDefault(partition);

    /// <summary>Returns whether the directory has a partition, whether or not its log was opened.</summary>
    public bool Has(TopicPartition partition) => _logs.ContainsKey(partition) || _unopened.ContainsKey(partition);

    /// <summary>Assigns the cluster's ID to a new directory, which was opened before the ID was known.</summary>
    /// <exception cref="LogStorageException">The directory belongs to another cluster, or can't be written.</exception>
    public void Join(string clusterId)
    {
        if (Identity.ClusterId == clusterId) return;
        if (Identity.ClusterId.Length > 0) throw DirectoryOwnership.OfAnotherCluster(Path, Identity.ClusterId, clusterId);
        Superblock.Edit(state => state with { Identity = state.Identity with { ClusterId = clusterId } });
        SaveIdentity();
    }

    /// <summary>Opens and recovers a partition's log. Opening a new partition writes nothing.</summary>
    /// <param name="placement">The <see cref="PartitionEntry.Placement"/> of a new log, or null for one that the directory has.</param>
    /// <exception cref="LogStorageException">The files can't be read or written, or belong to another topic.</exception>
    public PartitionLog OpenLog(TopicPartition partition, TopicId topicId, LogConfig config, long nowMs, long? placement = null)
    {
        StorageErrors.Wrap(Renaming, Path, () => _deferred.Complete(partition));
        if (_logs.TryGetValue(partition, out var previous)) Retire(previous);
        Superblock.SaveRemoval(partition); // After a crash, a new log must not get the checkpoint of a deleted one.
        var entry = Superblock.Current.Partitions.GetValueOrDefault(partition) ?? new(topicId, default);
        var checkpoint = entry.TopicId == topicId || entry.TopicId.IsNone ? entry.Checkpoint : default;
        var log = PartitionLog.Open(new(_files, _folders.PathOf(partition), partition, topicId), config, checkpoint, nowMs, _logger);
        _logs[partition] = log;
        _unopened.TryRemove(partition, out _);
        var opened = new PartitionEntry(topicId, log.Checkpoint)
        {
            IsNewerCopy = entry.IsNewerCopy,
            Placement = placement ?? entry.Placement,
        };
        Superblock.Edit(state => state.With(partition, opened));
        return log;
    }

    /// <summary>
    /// Deletes a partition, whose log must be closed. Its folder is only renamed; <see cref="RemoveDeleted"/> removes it.
    /// </summary>
    /// <exception cref="LogStorageException">The folder belongs to another topic, or can't be renamed.</exception>
    public void Delete(TopicPartition partition, TopicId topic) => Change(partition, () =>
    {
        var folder = _folders.PathOf(partition);
        ManifestFile.CheckOwner(folder, ManifestFile.TopicOf(_files, folder, partition), topic);
        Release(partition, id => PartitionFolderName.OfDeleted(partition, id), topic.ToString(), "Deleting");
    });

    /// <summary>Deletes a log whose copy in another directory is complete.</summary>
    /// <exception cref="LogStorageException">The folder may still be there. On a failed disk it only seems to be missing.</exception>
    public void DeleteCopied(PartitionLog log) =>
        Release(log.Partition, id => PartitionFolderName.OfDeleted(log.Partition, id), log.TopicId.ToString(), "Moving", log.HasFolder);

    /// <summary>
    /// Renames the folder of a stray partition, which the cluster's metadata does not have. An administrator may look at the files.
    /// </summary>
    /// <param name="expiresMs">When <see cref="RemoveDeleted"/> removes the folder, or null if only an administrator may.</param>
    public void RenameStray(TopicPartition partition, string uniqueId, long? expiresMs = null) => Change(partition, () =>
        Release(partition, id => PartitionFolderName.OfStray(partition, id, expiresMs), uniqueId, "Renaming stray partition"));

    /// <summary>Forgets a partition that has neither a folder nor an open log here.</summary>
    public void Forget(TopicPartition partition)
    {
        Invariant.Holds(!_logs.ContainsKey(partition));
        _unopened.TryRemove(partition, out _);
        Superblock.Remove(partition);
    }

    /// <summary>Uses or removes the copies that the last process has left. All directories of the broker must be open, because a failed one
    /// may have the partition's folder.</summary>
    /// <inheritdoc cref="IncomingLogs.Resolve" path="/*[not(self::summary or self::returns)]"/>
    public void ResolveCopies(Predicate<TopicPartition> hasFolder)
    {
        foreach (var partition in Incoming.Resolve(hasFolder))
        {
            var folder = _folders.PathOf(partition);
            var topic = Superblock.Current.Partitions[partition].TopicId;
            Found = [.. Found, _unopened[partition] = new(partition, topic, folder) { HasFolder = _files.DirectoryExists(folder) }];
        }
    }

    /// <summary>Returns whether the partition's directory is waiting to be renamed or removed.</summary>
    public bool HasDeferred(TopicPartition partition) => _deferred.Contains(partition);

    public bool HasDeferred() => !_deferred.IsEmpty;

    /// <summary>Retries the deferred renames and removals.</summary>
    /// <exception cref="LogStorageException">One failed with an error that isn't transient.</exception>
    public void RetryDeferred() => StorageErrors.Wrap(Renaming, Path, _deferred.Retry);

    /// <inheritdoc cref="DeletedFolders.Remove"/>
    public bool RemoveDeleted(long nowMs = 0) => _deleted.Remove(nowMs);

    /// <summary>Finds out whether the disk is full, or has room again. The broker does so every second.</summary>
    /// <exception cref="LogStorageException">The disk has failed.</exception>
    public void CheckRoom() => _fileWork.TryRun("Reserving space in", Reserve.Check);

    /// <summary>Saves the scrubber's progress, unless the directory is closed.</summary>
    /// <exception cref="LogStorageException">The file can't be written.</exception>
    public void Save(ScrubSchedule schedule) => _fileWork.TryRun("Writing the scrubber's schedule in", schedule.Save);

    /// <summary>Saves the superblock with the logs' checkpoints, if anything has changed. The broker does so every few seconds.</summary>
    /// <inheritdoc cref="SuperblockStore.Save" path="/exception"/>
    public void WriteCheckpoints()
    {
        Superblock.Record(CurrentLogs);
        Superblock.Save();
    }

    /// <summary>Closes the directory, and logs that are still open. If all logs are closed cleanly, the superblock says so.</summary>
    public void Close(bool clean, long brokerEpoch = -1)
    {
        try
        {
            foreach (var log in _logs.Values) log.Close(clean);
            if (!clean) return;
            if ((WasClosedCleanly || _unopened.IsEmpty) && _logs.Values.All(log => log.IsClosedCleanly))
            {
                Superblock.Record(CurrentLogs); // No save may store the mark without the last checkpoints.
                Superblock.Edit(state => state with { ClosedInEpoch = brokerEpoch });
            }
            WriteCheckpoints();
        }
        finally
        {
            Dispose();
        }
    }

    /// <summary>Closes the files as they are, and releases the lock.</summary>
    public void Dispose()
    {
        _deferred.Close();
        _folderWork.Close();
        _fileWork.Close();
        Superblock.Close();
        foreach (var log in _logs.Values) log.Dispose();
        _lock.Dispose();
    }

    private void SaveIdentity()
    {
        Superblock.Save();
        StorageErrors.Wrap("Writing meta.properties in", Path, () => MetaProperties.Write(_files, Path, Identity));
    }

    /// <summary>Closes a log that is about to be opened again, and keeps its checkpoint.</summary>
    private void Retire(PartitionLog log)
    {
        if (!log.IsClosed && !log.IsAbandoned) throw new InvalidOperationException($"{log.Partition} is open.");
        try
        {
            UnlessDiskIsFull("Closing a log before reopening it", () => log.Close(clean: true));
        }
        finally
        {
            log.Close(clean: false); // A log that stayed open could be neither recovered nor deleted.
        }
        Superblock.Record([log]);
    }

    private void UnlessDiskIsFull(string doing, Action write)
    {
        try
        {
            write();
        }
        catch (LogStorageException e) when (e.Failure == LogStorageFailure.DiskFull)
        {
            Log.MaintenanceFailed(_logger, e, Path, doing);
        }
    }

    private void Change(TopicPartition partition, Action change) =>
        StorageErrors.Wrap(Renaming, Path, () => _deferred.Run(partition, change));

    /// <summary>Renames a partition's folder if it has one, and forgets the partition.</summary>
    private void Release(TopicPartition partition, Func<string, string> nameOf, string uniqueId, string doing, bool mustExist = false)
    {
        if (_logs.TryGetValue(partition, out var log) && log.IsAbandoned) log.Close(clean: false);
        if (log is { IsClosed: false }) throw new InvalidOperationException($"{partition} is open.");
        var folder = _folders.PathOf(partition);
        StorageErrors.Wrap(doing, folder, () =>
        {
            var exists = mustExist || _files.DirectoryExists(folder);
            if (exists) _files.RenameDirectory(folder, _folders.FreePath(nameOf, uniqueId));
            if (exists || HasDeferred(partition)) _files.FlushDirectory(Path); // An earlier attempt may have renamed the folder.
        });
        _folders.Remove(partition);
        _logs.TryRemove(partition, out _);
        var owner = Superblock.Current.Partitions.GetValueOrDefault(partition)?.TopicId ?? TopicId.None;
        // A folder of another topic has taken the place of the partition's own. The entry is the evidence of that loss.
        if (_unopened.TryRemove(partition, out var found) && !found.TopicId.IsNone && !owner.IsNone && found.TopicId != owner)
            ImmutableInterlocked.Update(ref _vanished, all => all.Add(partition));
        else Forget(partition);
    }
}
