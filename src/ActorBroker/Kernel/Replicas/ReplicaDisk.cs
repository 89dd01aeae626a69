using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using Akka.Actor;

namespace ActorBroker.Replicas;

/// <summary>
/// Everything that may block on the disk of one replica. Work that changes the log runs on <c>log-dispatcher</c>, one piece at a
/// time. Meanwhile the log is lent to that work: the replica's actor may only read it, and defers other messages.
/// </summary>
/// <param name="goesOffline">Takes the replica offline after this failure. The flag says that the whole data directory has
/// failed.</param>
internal sealed class ReplicaDisk(ReplicaEnvironment environment, LocalReplica replica, Action<Exception, bool> goesOffline)
{
    /// <summary>The replica's actor uses the log.</summary>
    private const int Owned = 0;

    /// <summary>Background work changes the log. When the work ends, the actor uses the log again.</summary>
    private const int Lent = 1;

    /// <summary>The actor has ended while background work changed the log. When the work ends, it closes the log.</summary>
    private const int Abandoned = 2;

    /// <summary><see cref="Owned"/>, <see cref="Lent"/> or <see cref="Abandoned"/>.</summary>
    private int _ownership;

    /// <summary>True if the log may be damaged, and no actor has handled the failure.</summary>
    private bool _hasFailed;
    private Action? _released;
    private bool _isFlushing;
    private bool _writesFail;

    /// <summary>True if no flush may start, because the log is about to move. Otherwise a busy replica would always have a flush
    /// pending.</summary>
    private bool _holdsFlushes;
    private bool _isFlushHeld;

    /// <summary>Where this replica's work waits for its disk.</summary>
    private DiskQueue _queue = environment.Disks.Of(environment.Logs.DirectoryOf(replica.Partition));

    /// <summary>The reserve of the log's data directory, or null until the log is open.</summary>
    private DiskReserve? _reserve;

    /// <summary>The log, or null until it is open. The work that opens or moves the log sets this property on its own thread.</summary>
    public PartitionLog? PartitionLog { get; private set; }

    /// <summary>True if the data directory is full, so that the replica must write no records.</summary>
    public bool IsFull => _reserve is { IsFull: true };

    /// <summary>True while the log is lent.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>True while the log is lent and may be closed, so that it can't even be read.</summary>
    public bool IsMoving { get; private set; }

    public bool IsIdle => !IsBusy && !_isFlushing;

    /// <summary>Reports the end of background work to the replica's actor, which passes it to <see cref="Complete"/>.</summary>
    public sealed record WorkDone(string Name, Action<Exception?> Completed, Exception? Failure);

    public void Open(LogConfig config, Action<Exception?> completed) => Run(
        "opening", () => PartitionLog = environment.Logs.Open(replica.Partition, replica.Topic, config), failure =>
        {
            // A new partition has a data directory only now.
            if (failure is null) _queue = environment.Disks.Of(environment.Logs.DirectoryOf(replica.Partition));
            _reserve = environment.Logs.ReserveOf(replica.Partition);
            completed(failure);
        });

    /// <summary>Delays flushes until <see cref="Move"/> has ended, or until this is called with false.</summary>
    public void HoldFlushes(bool holds)
    {
        _holdsFlushes = holds;
        if (holds || !_isFlushHeld) return;
        _isFlushHeld = false;
        if (!PartitionLog!.IsOffline) Flush();
    }

    /// <summary>Replaces the log with its copy in another data directory. If that fails, the log is opened again where it is.</summary>
    /// <param name="completed">Receives whether the log has moved, and the failure of the move.</param>
    public void Move(ILogMove move, Action<bool, Exception?> completed)
    {
        var old = PartitionLog!;
        var hasMoved = false;
        var cause = default(Exception);
        IsMoving = true;
        Run("moving the log", () =>
        {
            try
            {
                hasMoved = move.Switch();
            }
            catch (LogStorageException e)
            {
                cause = e;
            }
            if (!old.IsClosed) return;
            PartitionLog = environment.Logs.Open(replica.Partition, replica.Topic, old.Config);
            // The replica's state has the former end. The actor starts again, and reports the loss.
            if (PartitionLog.LogEndOffset != old.LogEndOffset)
                throw new InvalidOperationException($"The log end offset changed from {old.LogEndOffset} to {PartitionLog.LogEndOffset}.");
            PartitionLog.InheritDamage(old);
            // Opening drops a leader epoch without records, and the leader needs it to compare its followers' logs.
            if (PartitionLog.Epochs.Latest < old.Epochs.Latest) PartitionLog.BeginEpoch(old.Epochs.Latest);
        },
        failure =>
        {
            IsMoving = false;
            _queue = environment.Disks.Of(environment.Logs.DirectoryOf(replica.Partition));
            _reserve = environment.Logs.ReserveOf(replica.Partition);
            if (failure is not null) PartitionLog!.TakeOffline();
            if (PartitionLog!.IsOffline) GoOffline(failure ?? cause!);
            HoldFlushes(false);
            completed(hasMoved, cause ?? failure);
        });
    }

    /// <summary>Lends the log to <paramref name="work"/>; then <paramref name="completed"/> runs in the actor.</summary>
    /// <param name="isWrite">See <see cref="DiskQueue.Schedule"/>.</param>
    public void Run(string name, Action work, Action<Exception?> completed, bool isWrite = false)
    {
        IsBusy = true;
        Volatile.Write(ref _ownership, Lent);
        var queue = _queue;
        queue.Schedule(Work, isWrite);

        void Work()
        {
            Exception? failure = null;
            try
            {
                queue.Maintenance.Measure(work);
            }
            catch (Exception e) // Complete handles the failure, on the actor's thread.
            {
                failure = e;
                _hasFailed = true;
            }
            if (Interlocked.CompareExchange(ref _ownership, Owned, Lent) != Abandoned)
            {
                replica.Actor.Tell(new WorkDone(name, completed, failure), ActorRefs.NoSender);
                return;
            }
            // No actor handles the failure any more, and the log may be damaged.
            if (failure is not null) Log.LastWorkFailed(environment.Log, failure, replica.Partition, name);
            Release();
        }
    }

    /// <summary>Works like <see cref="Run"/>, for work that is retried later if it fails.</summary>
    /// <param name="completed">Receives whether the work succeeded.</param>
    public void TryRun(string name, Action work, Action<bool> completed) => Run(name, work, failure =>
    {
        if (failure is not null && !TakesOffline(failure)) Log.WorkFailed(environment.Log, failure, replica.Partition, name);
        completed(failure is null);
    });

    /// <summary>Runs work that only reads. It needs no loan.</summary>
    public void Read(Action work) => _queue.Schedule(work);

    /// <inheritdoc cref="DiskQueue.Load"/>
    public void Load(Action read) => _queue.Load(read);

    public void Complete(WorkDone done)
    {
        IsBusy = false;
        _hasFailed = false;
        if (done.Failure is { } failure && !LogStorageException.IsStorageError(failure))
            throw new InvalidOperationException($"{replica.Partition}: {done.Name} failed", done.Failure);
        done.Completed(done.Failure);
    }

    /// <summary>Writes the staged batches: at once, or in the background if that starts a new segment or may wait for the disk.</summary>
    /// <param name="written">Runs in the actor. After a failure the log may have the first batches.</param>
    /// <param name="isUrgent">True if other work needs the log next. Behind a steady producer that work would never get its turn, so only
    /// a new segment is left to the background.</param>
    public void Write(Action<Exception?> written, bool isUrgent = false)
    {
        var log = PartitionLog!;
        if (log.WritingRolls || (log.WritingMayWait && !isUrgent && !_holdsFlushes))
        {
            WriteInBackground(log, written);
            return;
        }
        LogStorageException? failure = null;
        try
        {
            WriteStaged(log);
        }
        catch (LogStorageException e)
        {
            failure = e;
        }
        Written(failure, written);
        if (log.Flushes.IsWriteBackDue) FlushIfDue();
    }

    /// <summary>Starts a flush, unless one runs. The replica's actor passes the result to <see cref="Flushed"/>.</summary>
    /// <param name="isWriteBack">True for a step of write-back instead of a flush.</param>
    public void Flush(bool isWriteBack = false)
    {
        _isFlushHeld |= _holdsFlushes && !isWriteBack;
        if (_isFlushing || _holdsFlushes) return;
        try
        {
            var log = PartitionLog!;
            var group = log.Config.HasFlushRule ? _queue.Flushes : _queue.BulkFlushes;
            group.Submit(isWriteBack ? log.Flushes.BeginWriteBack() : log.BeginFlush(), replica.Actor);
            _isFlushing = true;
        }
        catch (LogStorageException e)
        {
            GoOffline(e);
        }
    }

    /// <summary>Flushes if <c>flush.messages</c> or <c>flush.ms</c> asks for it, or if a segment was closed: recovery after a
    /// crash does not read flushed segments. Write-back comes first, and leaves little to that flush.</summary>
    public void FlushIfDue()
    {
        if (!IsIdle || PartitionLog!.IsOffline) return;
        if (PartitionLog.Flushes.IsWriteBackDue) Flush(isWriteBack: true);
        else if (PartitionLog.Flushes.IsDue(environment.NowMs)) Flush();
    }

    /// <returns>Whether the flush succeeded.</returns>
    public bool Flushed(PendingFlush flush)
    {
        _isFlushing = false;
        PartitionLog!.CompleteFlush(flush, environment.NowMs);
        if (flush.Failure is not { } failure) return true;
        TakesOffline(failure);
        return false;
    }

    /// <summary>Takes the replica offline if the failure makes its log, or the whole data directory, unusable.</summary>
    /// <returns>True if the replica was taken offline.</returns>
    public bool TakesOffline(Exception failure)
    {
        if (LogStorageException.IsFull(failure)) _reserve?.SetFull();
        if (LogStorageException.KindOf(failure) == LogStorageFailure.Corrupt && PartitionLog is { } suspect)
            environment.Repairer.Tell(new SuspectLog(suspect), replica.Actor);
        var isDirectory = environment.Logs.IsOffline(replica.Partition, failure);
        if (isDirectory || LogStorageException.KindOf(failure) == LogStorageFailure.Inaccessible) PartitionLog?.TakeOffline();
        if (!isDirectory && PartitionLog is not { IsOffline: true }) return false;
        goesOffline(failure, isDirectory);
        return true;
    }

    /// <summary>Returns whether the replica is offline only because a file was in use, or its folder could not be created.</summary>
    public bool CanReopenAfter(Exception failure) => PartitionLog is { IsOffline: true, IsClosed: false } log
        ? log.IsInterrupted || !log.HasFolder
        : LogStorageException.IsInUse(failure);

    /// <summary>Takes the replica offline after any failure.</summary>
    public void GoOffline(Exception failure)
    {
        if (!TakesOffline(failure)) goesOffline(failure, false);
    }

    /// <summary>Closes the log, or deletes it with all files that a failed attempt to open it left.</summary>
    public void Close(bool delete, Action closed)
    {
        var name = delete ? "deleting the log" : "closing the log";
        var log = PartitionLog;
        Run(name, () =>
        {
            log?.Close(clean: !delete);
            if (delete) environment.Logs.Delete(replica.Partition, replica.Topic);
        },
        failure =>
        {
            if (failure is not null && !environment.Logs.IsOffline(replica.Partition, failure))
                Log.LastWorkFailed(environment.Log, failure, replica.Partition, name);
            closed();
        });
    }

    /// <summary>Releases the log after the actor has ended: now, or when the work that has the log ends.</summary>
    /// <param name="hasFailed">True if the actor failed, so that the log may be damaged.</param>
    /// <param name="released">Runs after the release, on any thread. Until then the work may write from staged requests' buffers.</param>
    public void Abandon(bool hasFailed, Action released)
    {
        _released = released;
        if (hasFailed) _hasFailed = true;
        if (Interlocked.CompareExchange(ref _ownership, Abandoned, Lent) != Lent) Release();
    }

    /// <summary>An actor that was not asked to stop, for example because the cluster removed its node, must not wait for the
    /// disk. Its log stays open until the data directory is closed, or the next actor opens the log.</summary>
    private void Release()
    {
        if (_hasFailed) PartitionLog?.Close(clean: false);
        else PartitionLog?.Abandon();
        _released!();
    }

    private void WriteInBackground(PartitionLog log, Action<Exception?> written) =>
        Run("writing", () => WriteStaged(log), isWrite: true, completed: failure =>
        {
            Written(failure, written);
            FlushIfDue();
        });

    private void WriteStaged(PartitionLog log)
    {
        var started = environment.Time.GetTimestamp();
        var calls = _queue.Calls;
        var call = calls.Begin();
        try
        {
            log.WriteStaged(environment.NowMs);
        }
        finally
        {
            calls.End(call);
        }
        replica.Traffic.Written(environment.Time.GetElapsedTime(started));
    }

    private void Written(Exception? failure, Action<Exception?> written)
    {
        if (failure is not null)
        {
            if (!TakesOffline(failure) && !_writesFail) Log.AppendFailed(environment.Log, failure, replica.Partition);
            _writesFail = true;
        }
        else if (_writesFail)
        {
            _writesFail = false;
            Log.AppendsAgain(environment.Log, replica.Partition);
        }
        written(failure);
    }
}
