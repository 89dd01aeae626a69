using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.MetadataSync;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Logs;

/// <summary>The broker's data directories (<c>log.dirs</c>): finds the directory of a partition, chooses the directory with the fewest
/// partitions for a new partition, and tracks failed directories. Thread-safe; all calls may block.</summary>
/// <remarks>When a directory fails, at the start or later, its partitions are offline until the broker restarts; the other
/// directories still work. The partitions are not moved. They return with the repaired directory, or are replicated again when it
/// is removed from <c>log.dirs</c>.</remarks>
internal sealed partial class DataDirectories : IDataDirectories
{
    private readonly ImmutableArray<string> _paths;
    private readonly ImmutableArray<LogDirectory> _directories;
    private readonly ILogFileSystem _files;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Lock _gate = new();
    private readonly PartitionLocations _homes = new();

    /// <summary>Partitions whose directory could not be opened.</summary>
    private readonly HashSet<TopicPartition> _unopened = [];

    private readonly DirectoryLosses _losses;

    /// <summary>The errors of the failed directories, by path.</summary>
    private readonly Dictionary<string, Exception> _failures;
    private Action<DirectoryFailed> _whenFailed = static _ => { };

    /// <summary>The directories that may have folders of deleted partitions. At the start these are all, because an earlier process may
    /// have left some.</summary>
    private readonly HashSet<LogDirectory> _withDeleted;

    private DataDirectories(
        ImmutableArray<string> paths, ImmutableArray<LogDirectory> directories, Dictionary<string, Exception> failures,
        ILogFileSystem files, TimeProvider time, ILogger logger)
    {
        _paths = paths;
        _directories = directories;
        _failures = failures;
        _files = files;
        _time = time;
        _logger = logger;
        _withDeleted = [.. directories];
        _losses = new(directories, Fail, logger);
        if (failures.Count == 0) ResolveCopies();
        foreach (var (partition, home) in DuplicatePartitions.Resolve(directories, logger)) _homes.Set(partition, home);
        if (failures.Count == 0) DuplicatePartitions.ClearNewerCopies(directories); // Otherwise an older copy may still exist.
    }

    /// <summary>The directories that could be opened.</summary>
    public ImmutableArray<LogDirectory> All => _directories;

    public int FailedCount
    {
        get
        {
            lock (_gate) return _failures.Count;
        }
    }

    /// <inheritdoc cref="PartitionEntry.Placement"/>
    public long NextPlacement => _directories.Max(directory => directory.Superblock.Current.LastPlacement) + 1;

    public bool AllFailed => FailedCount == _paths.Length;

    /// <summary>The broker's epoch when it closed all directories cleanly, or -1 if it did not or can't vouch for all of them.</summary>
    public long ClosedInEpoch
    {
        get
        {
            if (FailedCount > 0 || _losses.HasUnsavedLoss) return -1;
            var epoch = _directories[0].ClosedInEpoch;
            return _directories.All(d => d.ClosedInEpoch == epoch) ? epoch : -1;
        }
    }

    /// <summary>Opens all directories. If a disk does not work, the broker starts without that directory, unless no other directory
    /// works.</summary>
    /// <param name="clusterId">The cluster's id, or null if it is not known yet; see <see cref="Join"/>.</param>
    /// <param name="newId">Creates ids for new directories.</param>
    /// <exception cref="LogStorageException">A directory is in use or belongs to another broker, or all have failed.</exception>
    public static DataDirectories Open(
        ILogFileSystem files, IReadOnlyList<string> paths, BrokerId broker, string? clusterId, Func<TopicId> newId,
        TimeProvider time, ILogger logger)
    {
        // Opening changes files, so all directories are checked first.
        CheckOwners(files, paths, broker, clusterId);
        var opened = ImmutableArray.CreateBuilder<LogDirectory>();
        var failures = new Dictionary<string, Exception>(StringComparer.Ordinal);
        try
        {
            foreach (var path in paths)
            {
                try
                {
                    var directory = LogDirectory.Open(files, path, new DirectoryOwner(clusterId, broker, newId()), logger);
                    opened.Add(directory);
                    if (directory is { WasClosedCleanly: false, Found.Count: > 0 })
                        Log.RecoversDirectory(logger, path, directory.Found.Count);
                }
                catch (LogStorageException e) when (LogStorageException.IsOfDirectory(e) && failures.Count + 1 < paths.Count)
                {
                    failures.Add(path, e);
                    Log.DirectoryNotOpened(logger, e, path);
                }
            }
            return new DataDirectories([.. paths], opened.ToImmutable(), failures, files, time, logger);
        }
        catch
        {
            foreach (var directory in opened) directory.Dispose();
            throw;
        }
    }

    /// <summary>Checks that each directory is new or belongs to this broker. The check only reads.</summary>
    /// <exception cref="LogStorageException">A directory has another owner.</exception>
    public static void CheckOwners(ILogFileSystem files, IReadOnlyList<string> paths, BrokerId broker, string? clusterId)
    {
        foreach (var path in paths) CheckOwner(files, path, new DirectoryOwner(clusterId, broker, TopicId.None));
    }

    private static void CheckOwner(ILogFileSystem files, string path, DirectoryOwner owner)
    {
        try
        {
            if (files.DirectoryExists(path)) DirectoryOwnership.Check(files, path, owner);
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e) && LogStorageException.KindOf(e) != LogStorageFailure.Directory)
        {
            // Opening the directory repeats the check, and reports the error of the disk.
        }
    }

    /// <summary>Returns the cluster that the directories belong to, or null if all are new.</summary>
    public static string? ClusterIdOf(ILogFileSystem files, IEnumerable<string> paths) =>
        paths.Select(path => ClusterIdOf(files, path)).FirstOrDefault(id => id is not null);

    private static string? ClusterIdOf(ILogFileSystem files, string path)
    {
        try
        {
            return files.DirectoryExists(path) ? DirectoryOwnership.IdentityOf(files, path)?.ClusterId : null;
        }
        catch (Exception e) when (LogStorageException.IsOfDirectory(e))
        {
            return null; // Opening the directory will report the error.
        }
    }

    public bool HasFailed(string path)
    {
        lock (_gate) return _failures.ContainsKey(path);
    }

    /// <summary>Sets the listener for directories that fail from now on.</summary>
    public void WhenFailed(Action<DirectoryFailed> listener)
    {
        lock (_gate) _whenFailed = listener;
    }

    /// <summary>Assigns the cluster's id to new directories.</summary>
    /// <exception cref="LogStorageException">A directory belongs to another cluster, or can't be written.</exception>
    public void Join(string clusterId)
    {
        foreach (var directory in Healthy) directory.Join(clusterId);
    }

    /// <summary>Records the cluster's level with the next checkpoint, so that a downgrade can tell whether it is too late.</summary>
    public void Record(MetadataVersion level)
    {
        foreach (var directory in _directories)
            directory.Superblock.Edit(
                state => state.MetadataVersion < (short)level ? state with { MetadataVersion = (short)level } : state);
    }

    /// <summary>Compares the directories with those of the broker's last registration.</summary>
    /// <returns>The directories for the next registration.</returns>
    /// <exception cref="LogStorageException">All directories have failed.</exception>
    public ImmutableArray<DirectoryImage> Identify(MetadataImage image, BrokerId broker)
    {
        var replicas =
            from topic in image.Topics.Values
            from partition in topic.Partitions
            where partition.Replicas.Contains(broker)
            let name = new TopicPartition(topic.Name, partition.Index)
            select (topic.Id, partition.Index, _directories.FirstOrDefault(directory => directory.Has(name)));
        var recorded = image.Brokers.GetValueOrDefault(broker)?.Directories ?? [];
        var identified = _losses.Identify(recorded, replicas, _directories.Length < _paths.Length);
        return AllFailed ? throw AllHaveFailed() : identified;
    }

    public ReplicaFaultKind LossOf(TopicPartition partition, TopicId topic) => _losses.Of(topic, partition.Partition);

    public void AcknowledgeLoss(TopicPartition partition, TopicId topic) => _losses.Remove(topic, partition.Partition);

    /// <summary>Renames the folders of stray partitions, which the metadata does not have, so that a new topic of that name does not use
    /// them. If a directory could not be opened, partitions without a folder are expected to be there.</summary>
    /// <remarks>A folder expires like quarantined records if the metadata says that its replica was removed. Any other one may be the only
    /// copy of a log, and stays.</remarks>
    public void RenameStrays(ReplicaPlan plan)
    {
        var known = plan.Replicas.ToDictionary(a => a.Partition, a => a.Topic);
        var wasRemoved = plan.Removed();
        var nowMs = NowMs;
        var expiresMs = nowMs + Math.Min(plan.QuarantineMs, long.MaxValue - nowMs);
        _losses.KeepOnly(known.Select(replica => (replica.Value, replica.Key.Partition)));
        foreach (var directory in _directories) Guarded(directory, RenameStraysOf);
        lock (_gate)
        {
            if (_directories.Length < _paths.Length) _unopened.UnionWith(known.Keys.Where(p => !_homes.Contains(p)));
        }

        void RenameStraysOf(LogDirectory directory)
        {
            foreach (var partition in directory.Vanished)
                if (!known.ContainsKey(partition) && !directory.Has(partition))
                    directory.Forget(partition);
            foreach (var found in directory.Found)
            {
                // The older of two copies is renamed already, or will be. That may happen at any time, so the order of the checks matters.
                if (directory.HasDeferred(found.Partition) || !directory.Has(found.Partition)) continue;
                // A folder without a topic id belongs to the topic with its name.
                if (known.TryGetValue(found.Partition, out var topic) && (found.TopicId.IsNone || found.TopicId == topic))
                    continue;
                var expires = wasRemoved(found.TopicId, found.Partition.Partition);
                try
                {
                    if (found.HasFolder) directory.RenameStray(found.Partition, found.TopicId.ToString(), expires ? expiresMs : null);
                    else directory.Forget(found.Partition);
                }
                catch (LogStorageException e) when (!LogStorageException.IsOfDisk(e) && _files.DirectoryExists(directory.Path))
                {
                    Log.RenameStrayFailed(_logger, e, found.Directory);
                    continue;
                }
                lock (_gate)
                {
                    _homes.Remove(found.Partition, out _);
                    _withDeleted.Add(directory);
                }
                if (found.HasFolder && expires) Log.Obsolete(_logger, found.Directory, found.Partition, plan.QuarantineMs);
                else if (found.HasFolder) Log.Stray(_logger, found.Directory, found.Partition);
            }
        }
    }

    public PartitionLog Open(TopicPartition partition, TopicId topic, LogConfig config)
    {
        var home = HomeOf(partition);
        if (home.Has(partition)) return home.OpenLog(partition, topic, config, NowMs);
        _losses.SaveBeforeCreating(home, topic, partition.Partition);
        // An outdated entry would make the partition look empty if this directory fails or is replaced.
        foreach (var other in Healthy.Where(other => other != home)) Write(other, other => other.Superblock.SaveRemoval(partition));
        return home.OpenLog(partition, topic, config, NowMs, NextPlacement);
    }

    public string DirectoryOf(TopicPartition partition)
    {
        if (_directories.Length == 1) return _directories[0].Path;
        lock (_gate) return _homes.TryGet(partition, out var home) ? home.Path : "";
    }

    public DiskReserve? ReserveOf(TopicPartition partition)
    {
        lock (_gate) return _homes.TryGet(partition, out var home) ? home.Reserve : null;
    }

    public bool IsOffline(TopicPartition partition, Exception cause)
    {
        LogDirectory? home;
        lock (_gate)
            if (!_homes.TryGet(partition, out home)) return _unopened.Contains(partition);
        // If a file is missing, the whole directory may be missing.
        if (LogStorageException.IsOfDisk(cause) || (LogStorageException.IsOfDirectory(cause) && !_files.DirectoryExists(home.Path)))
            Fail(home, cause);
        return HasFailed(home.Path);
    }

    public void Delete(TopicPartition partition, TopicId topic)
    {
        _losses.Remove(topic, partition.Partition);
        LogDirectory? home;
        lock (_gate)
        {
            _targets.Remove(partition);
            _unopened.Remove(partition);
            if (!_homes.Remove(partition, out home)) return;
        }
        try
        {
            // In a failed directory, the next start renames the folder as a stray.
            if (!HasFailed(home.Path)) FailIfFlushFails(home, () => home.Delete(partition, topic));
        }
        finally
        {
            lock (_gate) _withDeleted.Add(home);
        }
    }

    /// <summary>The directories with their open logs, in the order of <c>log.dirs</c>.</summary>
    public IEnumerable<DirectoryContent> Describe()
    {
        foreach (var path in _paths)
        {
            var directory = HasFailed(path) ? null : _directories.First(d => d.Path == path);
            yield return directory is null
                ? new DirectoryContent(path, HasFailed: true, [], DiskSpace.Unknown)
                : new DirectoryContent(path, HasFailed: false, [.. directory.Logs], SpaceOf(directory));
        }
    }

    /// <summary>The open logs in the working directories.</summary>
    public IEnumerable<(string Directory, PartitionLog Log)> Logs() =>
        Healthy.SelectMany(d => d.Logs.Select(log => (Path.GetFullPath(d.Path), log)));

    /// <summary>The size and the free space of the disks with the working directories.</summary>
    public IEnumerable<(string Directory, DiskSpace Space)> Spaces() => Healthy.Select(d => (Path.GetFullPath(d.Path), SpaceOf(d)));

    /// <summary>Writes the checkpoints of a directory, and logs a failure.</summary>
    public void WriteCheckpoints(LogDirectory directory) => Write(directory, static directory => directory.WriteCheckpoints());

    /// <summary>Rewrites the superblock of a directory, which repairs it and finds a failed disk, and logs a failure.</summary>
    public void Probe(LogDirectory directory) => Write(directory, static directory => directory.Superblock.Rewrite());

    /// <summary>Finds out whether a directory is full, and logs a failure.</summary>
    public void CheckRoom(LogDirectory directory)
    {
        try
        {
            Guarded(directory, static directory => directory.CheckRoom());
        }
        catch (LogStorageException e)
        {
            Log.ReserveFailed(_logger, e, directory.Path);
        }
    }

    /// <summary>Retries the deletions and moves that had to wait, and logs a failure.</summary>
    public void RetryDeferred(LogDirectory directory)
    {
        if (!directory.HasDeferred()) return;
        try
        {
            FailIfFlushFails(directory, directory.RetryDeferred);
        }
        catch (LogStorageException e)
        {
            Log.RemoveFailed(_logger, e, directory.Path);
        }
        lock (_gate) _withDeleted.Add(directory);
    }

    /// <summary>Removes the files of deleted partitions.</summary>
    public void RemoveDeleted(LogDirectory directory)
    {
        lock (_gate)
            if (!_withDeleted.Remove(directory)) return;
        var isDone = false;
        try
        {
            FailIfFlushFails(directory, () => isDone = directory.RemoveDeleted(NowMs));
        }
        catch (LogStorageException e)
        {
            Log.RemoveFailed(_logger, e, directory.Path);
        }
        if (!isDone)
            lock (_gate) _withDeleted.Add(directory);
        if (directory.Reserve.IsFull) CheckRoom(directory); // Whoever sees the free space expects writes to succeed.
    }

    /// <summary>Closes all directories. A log that still has an owner is closed as it is. After one directory has failed, the others do not
    /// store the broker's epoch: if the failed directory is missing at the next start, the broker must not claim that it has all its
    /// records.</summary>
    public void Close(bool clean, long brokerEpoch)
    {
        if (FailedCount > 0) brokerEpoch = -1;
        foreach (var directory in _directories)
        {
            try
            {
                foreach (var log in directory.Logs)
                    if (!log.IsAbandoned) log.Close(clean: false);
                directory.Close(clean && !HasFailed(directory.Path), brokerEpoch);
            }
            catch (LogStorageException e)
            {
                Log.CloseFailed(_logger, e, directory.Path);
            }
        }
    }

    /// <summary>The directories that have not failed.</summary>
    public IEnumerable<LogDirectory> Healthy => _directories.Where(d => !HasFailed(d.Path));

    private LogDirectory HomeOf(TopicPartition partition)
    {
        lock (_gate)
        {
            if (_homes.TryGet(partition, out var home))
                return !_failures.TryGetValue(home.Path, out var cause) ? home
                    : throw Unusable(home.Path, $"{partition} is in data directory {home.Path}, which has failed: {cause.Message}");
            if (_unopened.Contains(partition))
                throw Unusable(
                    _failures.Keys.First(),
                    $"{partition} is presumed to be in data directory {string.Join(" or ", _failures.Keys)}, which could not be opened. "
                    + "Repair it, or remove it from log.dirs so that the partition is replicated again.");
            _targets.Remove(partition, out var target);
            home = _directories.Where(d => !_failures.ContainsKey(d.Path))
                // A deferred deletion must finish first, or a crash would leave the partition in two directories.
                .MinBy(d => (!d.HasDeferred(partition), !d.Vanished.Contains(partition), d.Reserve.IsFull, d != target, _homes.CountIn(d)))
                ?? throw AllHaveFailed();
            if (_failures.Count > 0) DuplicatePartitions.AddNewerCopy(home, partition);
            _homes.Set(partition, home);
            return home;
        }
    }

    private LogStorageException AllHaveFailed()
    {
        lock (_gate) return Unusable(_paths[0], $"All data directories have failed. {_failures[_paths[0]].Message}");
    }

    private static LogStorageException Unusable(string path, string message) => new(LogStorageFailure.Offline, path, message);

    private void Write(LogDirectory directory, Action<LogDirectory> write)
    {
        try
        {
            Guarded(directory, write);
        }
        catch (LogStorageException e)
        {
            Log.CheckpointFailed(_logger, e, directory.Path);
        }
    }

    /// <summary>Takes the directory offline if the action fails because of the disk.</summary>
    private void Guarded(LogDirectory directory, Action<LogDirectory> action)
    {
        try
        {
            action(directory);
        }
        catch (LogStorageException e) when (LogStorageException.IsOfDirectory(e))
        {
            Fail(directory, e);
        }
    }

    /// <summary>Runs work that is retried or left to the next start if it fails. A failed flush can't be made up for in that way.</summary>
    private void FailIfFlushFails(LogDirectory directory, Action work)
    {
        try
        {
            work();
        }
        catch (LogStorageException e) when (LogStorageException.IsFailedFlush(e))
        {
            Fail(directory, e);
            throw;
        }
    }

    private void Fail(LogDirectory directory, Exception cause)
    {
        Action<DirectoryFailed> whenFailed;
        int partitions;
        lock (_gate)
        {
            if (!_failures.TryAdd(directory.Path, cause)) return;
            partitions = _homes.CountIn(directory);
            whenFailed = _whenFailed;
        }
        Log.DirectoryHasFailed(_logger, cause, directory.Path, partitions);
        whenFailed(new DirectoryFailed(directory, cause));
    }

    /// <summary>Records can't use the room that is left in a full directory.</summary>
    private DiskSpace SpaceOf(LogDirectory directory)
    {
        var space = DiskSpace.Of(_files, directory.Path);
        return directory.Reserve.IsFull ? space with { UsableBytes = 0 } : space;
    }

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();
}

/// <summary>Reports that the broker no longer uses a directory and its logs.</summary>
internal sealed record DirectoryFailed(LogDirectory Directory, Exception Cause);

/// <summary>A data directory with its open logs.</summary>
internal sealed record DirectoryContent(string Path, bool HasFailed, ImmutableArray<PartitionLog> Logs, DiskSpace Space);
