using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Replicas;

namespace ActorBroker.Logs;

/// <summary>The move of one log to another data directory. <see cref="LogMover"/> copies the log, and then its replica switches to the
/// copy. All calls may block. They exclude each other, so a move that is given up never switches.</summary>
internal sealed class LogMove(DataDirectories directories, PartitionLog log, LogDirectory target) : ILogMove
{
    private readonly Lock _gate = new();
    private volatile LogCopy? _copy;
    private bool _hasEnded;

    public PartitionLog Log => log;

    public LogDirectory Target => target;

    public long CopiedBytes => _copy?.CopiedBytes ?? 0;

    /// <inheritdoc cref="IncomingLogs.Continue"/>
    public long Continue()
    {
        lock (_gate)
        {
            if (target.Reserve.IsFull || directories.HasFailed(target.Path))
                throw new LogStorageException(LogStorageFailure.Offline, target.Path, $"{target.Path} is full or has failed.");
            return target.Incoming.Continue(_copy ??= target.Incoming.Start(log));
        }
    }

    public bool Switch()
    {
        lock (_gate)
        {
            var isNewerCopy = DuplicatePartitions.HasNewerCopy(directories.All, log.Partition);
            if (_hasEnded || !target.Incoming.Complete(_copy!, directories.NextPlacement, isNewerCopy)) return false;
            _hasEnded = true; // From now on the copy may be the only folder of the partition.
            directories.Rehome(_copy!, target);
            return true;
        }
    }

    /// <summary>Removes the copy, unless the replica uses it.</summary>
    /// <exception cref="LogStorageException">The copy can't be removed completely. The next start removes the rest.</exception>
    public void End()
    {
        lock (_gate)
        {
            if (_hasEnded) return;
            _hasEnded = true;
            if (_copy is { } copy) target.Incoming.Remove(copy);
        }
    }
}
