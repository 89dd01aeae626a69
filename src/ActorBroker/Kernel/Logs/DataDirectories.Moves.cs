using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;

namespace ActorBroker.Logs;

/// <summary>The moves of logs between the directories that administrators have requested (KIP-113). A restart of the broker forgets
/// them.</summary>
internal sealed partial class DataDirectories
{
    /// <summary>The directory that each partition should have. A partition without a folder is created in this directory.</summary>
    private readonly Dictionary<TopicPartition, LogDirectory> _targets = [];

    private LogMove? _move;

    /// <summary>Requests a move. A request for the partition's current directory cancels an earlier request.</summary>
    /// <returns><see cref="ErrorCode.ReplicaNotAvailable"/> if the broker has no such replica yet, and will create it in that
    /// directory.</returns>
    public ErrorCode RequestMove(TopicPartition partition, string path)
    {
        if (_paths.FirstOrDefault(own => IsSame(own, path)) is not { } found) return ErrorCode.LogDirNotFound;
        // A copy that fills the disk would take the other replicas there offline.
        var room = Healthy.FirstOrDefault(d => d.Path == found) is { } open ? SpaceOf(open).UsableBytes : -1;
        lock (_gate)
        {
            var hasHome = _homes.TryGet(partition, out var home);
            if (_failures.ContainsKey(found) || _unopened.Contains(partition) || (hasHome && _failures.ContainsKey(home!.Path)))
                return ErrorCode.KafkaStorageError;
            var target = _directories.First(d => d.Path == found);
            if (target != home && (target.Reserve.IsFull || (room >= 0 && home?.LogOf(partition)?.SizeBytes > room)))
                return ErrorCode.KafkaStorageError;
            _targets[partition] = target;
            return hasHome ? ErrorCode.None : ErrorCode.ReplicaNotAvailable;
        }
    }

    /// <summary>Starts the first of the requested moves. One log moves at a time.</summary>
    /// <returns>Null if no move is requested.</returns>
    public LogMove? NextMove()
    {
        lock (_gate)
        {
            foreach (var (partition, target) in _targets) // .NET allows removing during the enumeration.
                if (_homes.TryGet(partition, out var home) && home == target) _targets.Remove(partition);
            // The copy of a canceled move must be gone first. After a crash, it could be mistaken for the new one.
            return _move = RequestedMoves().FirstOrDefault(move => move.Log is { IsClosed: false, IsAbandoned: false }
                && !_directories.Any(directory => directory.HasDeferred(move.Log.Partition)));
        }
    }

    public bool IsRequested(LogMove move)
    {
        lock (_gate) return _targets.GetValueOrDefault(move.Log.Partition) == move.Target;
    }

    /// <summary>Removes the request of a move that has failed, so that it is not repeated for ever.</summary>
    public void GiveUp(LogMove move)
    {
        lock (_gate)
            if (_targets.GetValueOrDefault(move.Log.Partition) == move.Target) _targets.Remove(move.Log.Partition);
    }

    /// <summary>The moves that run or wait.</summary>
    public List<LogMove> Moves()
    {
        lock (_gate) return [.. RequestedMoves()
            .Select(move => _move is { } now && (now.Log, now.Target) == (move.Log, move.Target) ? now : move)];
    }

    /// <summary>Deletes the folder of a closed log, and gives the partition its complete copy.</summary>
    /// <exception cref="LogStorageException">A directory has failed. Only the next start can find out which folder the disk has
    /// kept.</exception>
    public void Rehome(LogCopy copy, LogDirectory target)
    {
        var partition = copy.Source.Partition;
        var changing = HomeOf(partition);
        try
        {
            changing.DeleteCopied(copy.Source);
            lock (_gate)
            {
                _withDeleted.Add(changing);
                _homes.Set(partition, changing = target);
            }
            target.Incoming.Use(copy);
        }
        catch (LogStorageException e) when (LogStorageException.IsInUse(e) && _files.DirectoryExists(copy.Source.Directory))
        {
            target.Incoming.Remove(copy); // The original is untouched, and the log continues there.
            throw;
        }
        catch (LogStorageException e)
        {
            Fail(changing, e);
            throw;
        }
    }

    private static bool IsSame(string own, string given) => given.Length > 0 && !given.Contains('\0', StringComparison.Ordinal)
        && Path.TrimEndingDirectorySeparator(Path.GetFullPath(own)) == Path.TrimEndingDirectorySeparator(Path.GetFullPath(given));

    /// <summary>Returns the moves in the order of their partitions, so that a simulation can be replayed.</summary>
    private IEnumerable<LogMove> RequestedMoves()
    {
        foreach (var (partition, target) in _targets.OrderBy(t => t.Key.Topic, StringComparer.Ordinal).ThenBy(t => t.Key.Partition))
            if (_homes.TryGet(partition, out var home) && home != target && home.LogOf(partition) is { } log)
                yield return new LogMove(this, log, target);
    }

    /// <summary>Finishes or undoes the moves that the last process has left. It runs only if all directories are open.</summary>
    private void ResolveCopies()
    {
        foreach (var directory in _directories)
            directory.ResolveCopies(partition => _directories.Any(d => d.Found.Any(f => f.Partition == partition && f.HasFolder)));
    }
}
