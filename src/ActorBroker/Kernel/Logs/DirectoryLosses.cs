using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Checkpoints;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Logs;

/// <summary>Finds the replicas that were in a replaced or rolled-back data directory, by comparing the directories with those that the
/// controller has recorded (KIP-858). Thread-safe.</summary>
/// <remarks>The next registration replaces the controller's record. So each directory lists these replicas in a file until the controller
/// has recorded their faults, and a restart meanwhile forgets nothing. If that file can't be saved, the registration repeats the old
/// record, so that the next start finds the loss again.</remarks>
/// <param name="fail">Takes a directory offline after a failed flush, which must not be retried.</param>
internal sealed class DirectoryLosses(
    ILogFileSystem files, ImmutableArray<LogDirectory> directories, Action<LogDirectory, Exception> fail, ILogger log)
{
    /// <summary>The file has the format of Kafka's checkpoints, with a topic id for each name, and a
    /// <see cref="ReplicaFaultKind"/> for each offset.</summary>
    private const string FileName = "lost-replicas-checkpoint";

    private readonly Lock _gate = new();
    private readonly Dictionary<TopicPartition, Offset> _losses = [];

    /// <summary>The directories whose file could not be deleted yet. The next start would report its replicas as lost again.</summary>
    private readonly HashSet<LogDirectory> _withStaleFile = [];

    /// <summary>Serializes the late saves of replicas that open at the same time, without blocking readers of the losses.</summary>
    private readonly Lock _lateSave = new();
    private bool _isSavedLate;

    /// <summary>True if <see cref="Identify"/> has found a loss that no directory could save.</summary>
    public bool HasUnsavedLoss { get; private set; }

    /// <summary>Compares the directories, and raises their generations.</summary>
    /// <param name="recorded">The directories of the broker's last registration.</param>
    /// <param name="replicas">The broker's replicas, each with its directory if it has a folder.</param>
    /// <param name="hasFailedDirectory">True if a directory could not be opened. It may be any of those that are missing.</param>
    /// <returns>The directories for the next registration.</returns>
    /// <exception cref="IOException">A file is in use. The broker must not register yet, because that would erase the evidence of a
    /// loss.</exception>
    public ImmutableArray<DirectoryImage> Identify(
        ImmutableArray<DirectoryImage> recorded, IEnumerable<(TopicId Topic, int Index, LogDirectory? Home)> replicas,
        bool hasFailedDirectory)
    {
        Dictionary<LogDirectory, long?> generations = [];
        Dictionary<TopicPartition, Offset> saved = [];
        foreach (var directory in directories)
            Try(directory, () =>
            {
                generations[directory] = DirectoryGeneration.Read(files, directory.Path);
                foreach (var (partition, kind) in FileIn(directory).Read(out _)) saved[partition] = kind;
            });
        var rolledBack = directories.RemoveAll(directory => !(generations.GetValueOrDefault(directory) < RecordedOf(directory)));
        var missing = recorded.RemoveAll(known => directories.Any(directory => directory.Identity.DirectoryId == known.Id));
        var isReplaced = !missing.IsEmpty && !hasFailedDirectory;
        foreach (var directory in rolledBack) Log.DirectoryRolledBack(log, directory.Path);
        foreach (var directory in isReplaced ? missing : []) Log.DirectoryReplaced(log, directory.Id);

        Dictionary<TopicPartition, Offset> losses = [];
        foreach (var (topic, index, home) in replicas)
        {
            var partition = KeyOf(topic, index);
            var kind = home is null && isReplaced ? ReplicaFaultKind.DiskReplaced
                : (home is null ? !rolledBack.IsEmpty : rolledBack.Contains(home)) ? ReplicaFaultKind.RolledBack
                : (ReplicaFaultKind)saved.GetValueOrDefault(partition).Value;
            if (kind is ReplicaFaultKind.DiskReplaced or ReplicaFaultKind.RolledBack) losses[partition] = new((long)kind);
        }
        var unsaved = losses.Count == 0 && saved.Count == 0 ? []
            : directories.RemoveAll(directory => Try(directory, () => Save(directory, losses)));
        HasUnsavedLoss = losses.Count > 0 && unsaved.Length == directories.Length;
        lock (_gate)
            foreach (var (partition, kind) in losses)
                _losses[partition] = kind;
        return [.. directories.Select(Raised), .. hasFailedDirectory || HasUnsavedLoss ? missing : []];

        long RecordedOf(LogDirectory directory) => recorded.FirstOrDefault(each => each.Id == directory.Identity.DirectoryId).Generation;

        DirectoryImage Raised(LogDirectory directory)
        {
            var found = generations.GetValueOrDefault(directory) ?? 0;
            var highest = Math.Max(found, RecordedOf(directory));
            if (unsaved.Contains(directory)) return new(directory.Identity.DirectoryId, highest);
            var isWritten = Try(directory, () => DirectoryGeneration.Write(files, directory.Path, highest + 1));
            return new(directory.Identity.DirectoryId, isWritten ? highest + 1 : found);
        }
    }

    public ReplicaFaultKind Of(TopicId topic, int index)
    {
        lock (_gate) return (ReplicaFaultKind)_losses.GetValueOrDefault(KeyOf(topic, index)).Value;
    }

    /// <summary>Saves the losses that <see cref="Identify"/> could not, before a lost replica gets a new folder. The missing folder is
    /// the only other evidence of its loss.</summary>
    /// <exception cref="LogStorageException">The file still can't be saved, so the folder must not be created.</exception>
    public void SaveBeforeCreating(LogDirectory home, TopicId topic, int index)
    {
        if (!HasUnsavedLoss || Of(topic, index) == ReplicaFaultKind.None) return;
        lock (_lateSave)
        {
            if (_isSavedLate) return;
            Dictionary<TopicPartition, Offset> losses;
            lock (_gate) losses = new(_losses);
            try
            {
                Save(home, losses);
            }
            catch (Exception e) when (LogStorageException.IsStorageError(e))
            {
                if (e is FailedFlushException) fail(home, e);
                throw LogStorageException.From(e, home.Path, "Saving the lost replicas in");
            }
            _isSavedLate = true;
        }
    }

    /// <summary>Forgets a replica. The files are deleted with the last one.</summary>
    public void Remove(TopicId topic, int index) => Remove(KeyOf(topic, index));

    /// <summary>Forgets the replicas that were deleted or moved away while the broker registered. Nobody will report them.</summary>
    public void KeepOnly(IEnumerable<(TopicId Topic, int Index)> replicas)
    {
        List<TopicPartition> known;
        lock (_gate) known = [.. _losses.Keys];
        if (known.Count == 0) return;
        foreach (var gone in known.Except(replicas.Select(replica => KeyOf(replica.Topic, replica.Index)))) Remove(gone);
    }

    /// <summary>Deletes the directory's file if an earlier attempt failed, for example because a backup tool had it open.</summary>
    public void RetryDeletion(LogDirectory directory)
    {
        lock (_gate)
            if (!_withStaleFile.Contains(directory))
                return;
        DeleteFile(directory);
    }

    /// <summary>A new topic that reuses a name has lost nothing, so the key has the topic's id instead of its name.</summary>
    private static TopicPartition KeyOf(TopicId topic, int index) => new(topic.ToString(), index);

    private void Remove(TopicPartition key)
    {
        lock (_gate)
            if (!_losses.Remove(key) || _losses.Count > 0)
                return;
        foreach (var directory in directories) DeleteFile(directory);
    }

    private void DeleteFile(LogDirectory directory)
    {
        try
        {
            Save(directory, []);
            lock (_gate) _withStaleFile.Remove(directory);
        }
        catch (FailedFlushException e)
        {
            lock (_gate) _withStaleFile.Remove(directory);
            fail(directory, e);
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            bool isFirstFailure;
            lock (_gate) isFirstFailure = _withStaleFile.Add(directory);
            if (isFirstFailure) Log.IdentityNotUpdated(log, e, directory.Path);
        }
    }

    private void Save(LogDirectory directory, Dictionary<TopicPartition, Offset> losses)
    {
        if (losses.Count > 0) FileIn(directory).Write(losses);
        else files.DeleteFile(FileIn(directory).Path);
        files.FlushDirectory(directory.Path);
    }

    private OffsetCheckpoint FileIn(LogDirectory directory) => new(files, Path.Combine(directory.Path, FileName));

    /// <summary>A broker must be able to start on a full disk, and a disk that has failed is found by its next write.</summary>
    private bool Try(LogDirectory directory, Action work)
    {
        try
        {
            work();
            return true;
        }
        catch (FailedFlushException e)
        {
            fail(directory, e);
            return false;
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e) && !LogStorageException.IsInUse(e))
        {
            Log.IdentityNotUpdated(log, e, directory.Path);
            return false;
        }
    }
}
