using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Logs;

/// <summary>Finds the replicas that were in a replaced or rolled-back data directory, by comparing the directories with those that the
/// controller has recorded (KIP-858). Thread-safe.</summary>
/// <remarks>The next registration replaces the controller's record. So each superblock lists these replicas until the controller has
/// recorded their faults, and a restart meanwhile forgets nothing. One write stores that list and the raised generation. If it fails, the
/// registration repeats the old record, so that the next start finds the loss again.</remarks>
/// <param name="fail">Takes a directory offline after a failed flush, which must not be retried.</param>
internal sealed class DirectoryLosses(ImmutableArray<LogDirectory> directories, Action<LogDirectory, Exception> fail, ILogger log)
{
    private readonly Lock _gate = new();

    /// <summary>Each value is a <see cref="ReplicaFaultKind"/>. After <see cref="Identify"/>, every superblock has the same list in
    /// memory.</summary>
    private ImmutableDictionary<LostReplica, short> _losses = [];

    /// <summary>The directories that have not stored the list yet.</summary>
    private ImmutableArray<LogDirectory> _unsaved = [];

    /// <summary>True if <see cref="Identify"/> has found a loss that some directory could not save.</summary>
    public bool HasUnsavedLoss { get; private set; }

    /// <summary>Compares the directories, and raises their generations.</summary>
    /// <param name="recorded">The directories of the broker's last registration.</param>
    /// <param name="replicas">The broker's replicas, each with the directory that has it, if any.</param>
    /// <param name="hasFailedDirectory">True if a directory could not be opened. It may be any of those that are missing.</param>
    /// <returns>The directories for the next registration.</returns>
    /// <exception cref="LogStorageException">A superblock is in use. The broker must not register with the generation that a backup is
    /// copying.</exception>
    public ImmutableArray<DirectoryImage> Identify(
        ImmutableArray<DirectoryImage> recorded, IEnumerable<(TopicId Topic, int Index, LogDirectory? Home)> replicas,
        bool hasFailedDirectory)
    {
        var rolledBack = directories.RemoveAll(directory => !(directory.Superblock.Current.Generation < RecordedOf(directory)));
        var missing = recorded.RemoveAll(known => directories.Any(directory => directory.Identity.DirectoryId == known.Id));
        var isReplaced = !missing.IsEmpty && !hasFailedDirectory;
        foreach (var directory in rolledBack) Log.DirectoryRolledBack(log, directory.Path);
        foreach (var directory in isReplaced ? missing : []) Log.DirectoryReplaced(log, directory.Id);

        var losses = ImmutableDictionary.CreateBuilder<LostReplica, short>();
        foreach (var (topic, index, home) in replicas)
        {
            var replica = new LostReplica(topic, index);
            var kind = home is null && isReplaced ? ReplicaFaultKind.DiskReplaced
                : (home is null ? !rolledBack.IsEmpty : rolledBack.Contains(home)) ? ReplicaFaultKind.RolledBack
                : (ReplicaFaultKind)directories.Max(directory => directory.Superblock.Current.Losses.GetValueOrDefault(replica));
            if (kind != ReplicaFaultKind.None) losses[replica] = (short)kind;
        }
        lock (_gate) _losses = losses.ToImmutable();
        ImmutableArray<DirectoryImage> raised = [.. directories.Select(Raise)];
        HasUnsavedLoss = losses.Count > 0 && !_unsaved.IsEmpty;
        return hasFailedDirectory || HasUnsavedLoss ? [.. raised, .. missing] : raised;

        long RecordedOf(LogDirectory directory) => recorded.FirstOrDefault(each => each.Id == directory.Identity.DirectoryId).Generation;

        DirectoryImage Raise(LogDirectory directory)
        {
            var highest = Math.Max(directory.Superblock.Current.Generation ?? 0, RecordedOf(directory));
            directory.Superblock.Edit(state => state with { Generation = highest + 1, Losses = _losses });
            var failure = TrySave(directory);
            if (failure is not null && LogStorageException.IsInUse(failure)) throw failure;
            if (failure is not null) _unsaved = _unsaved.Add(directory);
            return new(directory.Identity.DirectoryId, failure is null ? highest + 1 : highest);
        }
    }

    public ReplicaFaultKind Of(TopicId topic, int index)
    {
        lock (_gate) return (ReplicaFaultKind)_losses.GetValueOrDefault(new(topic, index));
    }

    /// <summary>Saves the losses that <see cref="Identify"/> could not, before a lost replica is created in that directory. Its absence is
    /// the only other evidence of its loss.</summary>
    /// <exception cref="LogStorageException">The superblock still can't be saved, so the replica must not be created.</exception>
    public void SaveBeforeCreating(LogDirectory home, TopicId topic, int index)
    {
        if (!_unsaved.Contains(home) || Of(topic, index) == ReplicaFaultKind.None) return;
        if (TrySave(home) is { } failure) throw failure;
        ImmutableInterlocked.Update(ref _unsaved, unsaved => unsaved.Remove(home));
    }

    /// <summary>Forgets a replica. The superblocks are saved with the last one, and otherwise with their next checkpoint.</summary>
    public void Remove(TopicId topic, int index) => Remove([new(topic, index)]);

    /// <summary>Forgets the replicas that were deleted or moved away while the broker registered. Nobody will report them.</summary>
    public void KeepOnly(IEnumerable<(TopicId Topic, int Index)> replicas) =>
        Remove([.. Volatile.Read(ref _losses).Keys.Except(replicas.Select(replica => new LostReplica(replica.Topic, replica.Index)))]);

    private void Remove(LostReplica[] replicas)
    {
        lock (_gate)
        {
            if (!replicas.Any(_losses.ContainsKey)) return;
            _losses = _losses.RemoveRange(replicas);
            foreach (var directory in directories) directory.Superblock.Edit(state => state with { Losses = _losses });
            if (!_losses.IsEmpty) return;
        }
        foreach (var directory in directories) TrySave(directory);
    }

    /// <summary>A broker must be able to start on a full disk, and a disk that has failed is found by its next write.</summary>
    /// <returns>The failure, which has been logged.</returns>
    private LogStorageException? TrySave(LogDirectory directory)
    {
        try
        {
            directory.Superblock.Save();
            return null;
        }
        catch (LogStorageException e)
        {
            if (LogStorageException.IsFailedFlush(e)) fail(directory, e);
            else Log.IdentityNotUpdated(log, e, directory.Path);
            return e;
        }
    }
}
