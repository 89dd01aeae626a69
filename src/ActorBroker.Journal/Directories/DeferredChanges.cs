using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Directories;

/// <summary>Renames and removals of partition directories that have to wait. Windows rejects them while any file in the directory is open,
/// whether in a backup tool or in one of the broker's own fetch responses. They also wait while the disk is full or the
/// process is out of file handles. Thread-safe.</summary>
/// <remarks>A partition's changes run in order, and must be safe to retry. They are kept only in memory: to the next process, a deferred
/// change looks like a crash just before it.</remarks>
internal sealed class DeferredChanges(ILogger logger)
{
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<TopicPartition, Queue<Action>> _changes = new();
    private bool _isClosed;

    public bool IsEmpty => _changes.IsEmpty;

    public bool Contains(TopicPartition partition) => _changes.ContainsKey(partition);

    /// <summary>Makes a change now, or defers it if it has to wait.</summary>
    public void Run(TopicPartition partition, Action change)
    {
        try
        {
            Complete(partition);
            change();
        }
        catch (IOException e) when (MustWait(e))
        {
            Log.ChangeDeferred(logger, partition.ToString(), e.Message);
            lock (_gate) _changes.GetOrAdd(partition, static _ => new()).Enqueue(change);
        }
    }

    /// <summary>Makes the deferred changes of a partition.</summary>
    /// <exception cref="IOException">A change failed again, and stays deferred.</exception>
    public void Complete(TopicPartition partition)
    {
        if (!Contains(partition)) return;
        lock (_gate)
        {
            if (_isClosed || !_changes.TryGetValue(partition, out var changes)) return;
            while (changes.TryPeek(out var change))
            {
                change();
                changes.Dequeue();
            }
            _changes.TryRemove(partition, out _);
        }
    }

    /// <summary>Makes all changes that no longer have to wait.</summary>
    /// <exception cref="IOException">The last failure for another reason. It does not hold up the other partitions.</exception>
    public void Retry()
    {
        ExceptionDispatchInfo? failure = null;
        // The fixed order keeps simulations reproducible.
        foreach (var partition in _changes.Keys.OrderBy(key => key.ToString(), StringComparer.Ordinal))
        {
            try
            {
                Complete(partition);
            }
            catch (IOException e) when (MustWait(e))
            {
                // The cause was logged when the change was deferred.
            }
            catch (Exception e) when (LogStorageException.IsStorageError(e))
            {
                failure = ExceptionDispatchInfo.Capture(e);
            }
        }
        failure?.Throw();
    }

    /// <summary>Waits for a running change and prevents further ones, because another process may take over the directory.</summary>
    public void Close()
    {
        lock (_gate) _isClosed = true;
    }

    private static bool MustWait(IOException failure) =>
        LogStorageException.KindOf(failure) is LogStorageFailure.InUse or LogStorageFailure.DiskFull or LogStorageFailure.OutOfHandles;
}
