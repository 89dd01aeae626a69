using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas.Fetching;

namespace ActorBroker.Replicas;

/// <summary>Applies the leader's fetch responses to the log of a follower, in one leader epoch: appends records, and truncates the log
/// where it diverges from the leader's. The fetcher sends the next response when the current response is processed.</summary>
internal sealed class FollowerAppends(
    ReplicaEnvironment environment, LocalReplica replica, FollowerState follower, ReplicaDisk disk, ReplicaHealth health)
{
    /// <summary>A response whose records are in the log but not yet flushed (<c>flush.messages</c>).</summary>
    private FetchedPartition? _unflushed;

    private bool _isThrottled;

    /// <summary>The data directory whose fetcher has this partition.</summary>
    private string? _directory;

    /// <summary>The <see cref="Cleaned"/> offsets that the fetcher knows.</summary>
    private (Offset LogStart, Offset UpTo) _reported;

    /// <summary>The log is not kept in a field, because it may move to another directory.</summary>
    private PartitionLog PartitionLog => disk.PartitionLog!;

    private (Offset LogStart, Offset UpTo) Cleaned => (PartitionLog.Manifest.LogStart, PartitionLog.Compaction.CleanedUpTo);

    /// <summary>Starts to copy from the leader.</summary>
    public void Start(bool isThrottled)
    {
        PartitionLog.RemoveEmptyEpochs();
        environment.Replicas.RoleChanges.AddFollower(replica.Partition);
        Log.Follows(environment.Log, replica.Partition, follower.Leader, follower.LeaderEpoch);
        if (follower.Leader.IsNone)
        {
            Stop();
            return;
        }
        _isThrottled = isThrottled;
        Follow();
    }

    public void Stop() => environment.Fetchers.Tell(new ReplicaFetchers.Unfollow(replica.Id), replica.Actor);

    public void SetThrottled(bool isThrottled)
    {
        if (_isThrottled == isThrottled) return;
        _isThrottled = isThrottled;
        environment.Fetchers.Tell(new ReplicaFetchers.Throttle(replica.Id, isThrottled), replica.Actor);
    }

    /// <summary>Reports the durable log start and the end of the last compaction to the leader, if they have changed.</summary>
    public void ReportCleaned()
    {
        if (_reported == Cleaned) return;
        _reported = Cleaned;
        environment.Fetchers.Tell(new ReplicaFetchers.Cleaned(replica.Id, _reported.LogStart, _reported.UpTo), replica.Actor);
    }

    /// <summary>Changes to the fetcher of the directory that the log has moved to. Also begins to lower a log start that is above the
    /// leader's. Responses and repairs take the further steps.</summary>
    public void Maintained()
    {
        ReportCleaned();
        if (disk.IsFull) return;
        follower.CompareStarts(PartitionLog.ExpiredBelow);
        var hasMoved = _directory is not null && _directory != environment.Logs.DirectoryOf(replica.Partition);
        if ((hasMoved || follower.FetchOffset < follower.LogEnd) && _unflushed is null) Follow();
        else LowerLogStart();
    }

    public void Repaired()
    {
        ReportCleaned();
        LowerLogStart();
    }

    public void Apply(FetchedPartition fetched)
    {
        if (!follower.Expects(fetched.Position.LeaderEpoch, fetched.FetchOffset)
            || FollowerState.IsStaleTruncation(fetched.Outcome, fetched.Position.LastFetchedEpoch, PartitionLog.LastEpoch))
        {
            Processed(fetched, succeeded: false);
            return;
        }
        follower.Responded(fetched.Outcome, fetched.LogStart);
        switch (fetched.Outcome)
        {
            case FetchOutcome.Append: Append(fetched); break;
            case FetchOutcome.Truncate: Truncate(fetched, TruncationOffset(fetched)); break;
            default:
                // The response has the bounds of the leader's log.
                if (follower.LogEnd >= fetched.LogStart) Truncate(fetched, fetched.HighWatermark);
                else if (TryRestart(fetched))
                    Log.RestartsLog(environment.Log, replica.Partition, follower.LogEnd, fetched.LogStart, follower.Leader);
                break;
        }
    }

    /// <summary>Continues after the log was flushed up to this offset.</summary>
    public void Flushed(Offset upTo)
    {
        if (_unflushed is not { } fetched) return;
        if (PartitionLog.LogEndOffset > upTo)
        {
            disk.Flush();
            return;
        }
        _unflushed = null;
        Appended(fetched);
    }

    /// <summary>Drops the unflushed response, when the leader epoch ends or the log has failed.</summary>
    public void DropUnflushed()
    {
        _unflushed?.Refuse(); // The answer omits the new log end, which would acknowledge the records.
        _unflushed = null;
    }

    private void Follow()
    {
        _reported = Cleaned;
        _directory = environment.Logs.DirectoryOf(replica.Partition);
        var position = new FollowedPartition(
            replica.Topic, replica.Partition.Partition, follower.LeaderEpoch, follower.FetchOffset, PartitionLog.LastEpoch)
        {
            LogStart = _reported.LogStart,
            CleanedUpTo = _reported.UpTo,
            IsThrottled = _isThrottled,
        };
        environment.Fetchers.Tell(
            new ReplicaFetchers.Follow(replica.Id, replica.Partition, follower.Leader, position, replica.Actor) { Directory = _directory },
            replica.Actor);
    }

    private void Append(FetchedPartition fetched)
    {
        if (follower.MissesRemovals(
            fetched.Compaction, PartitionLog.Compaction.RemovedBelow, hasOpenTransaction: !PartitionLog.FirstOpenTransaction.IsNone))
        {
            if (TryRestart(fetched))
                Log.MissesRemovals(environment.Log, replica.Partition, follower.LogEnd, follower.Leader, fetched.Compaction.RemovedBelow);
            return;
        }
        if (follower.HasUnverifiableTail(fetched.LogStart, PartitionLog.LastEpoch, health.Image))
        {
            if (TryRestart(fetched))
                Log.RestartsLog(environment.Log, replica.Partition, follower.LogEnd, fetched.LogStart, follower.Leader);
            return;
        }
        follower.Accept(fetched.Compaction);
        if (fetched.Records.IsEmpty)
        {
            Appended(fetched);
            return;
        }
        if (disk.IsFull)
        {
            // The leader's high watermark and log start may allow this log to delete segments.
            follower.Appended(PartitionLog.LogEndOffset, fetched.HighWatermark, bytes: 0);
            Processed(fetched, succeeded: false);
            AdvanceLogStart(fetched.LogStart);
            return;
        }
        // The log start may be within a batch after DeleteRecords. A log without undeleted records then starts with the whole batch.
        // Such a log also remembers its last epoch, which a leader from an unclean election may never have had.
        var isEmpty = PartitionLog.LogEndOffset <= Offset.Max(PartitionLog.LogStartOffset, fetched.LogStart);
        if (isEmpty && RecordBatchHeader.TryRead(fetched.Records.Span, out var first) && first.NextOffset > fetched.FetchOffset
            && (first.BaseOffset < follower.LogEnd || first.LeaderEpoch < PartitionLog.Epochs.Latest))
            StartAt(Offset.Min(first.BaseOffset, follower.LogEnd), fetched);
        else Write(fetched);
    }

    private void StartAt(Offset baseOffset, FetchedPartition fetched) =>
        Truncate(fetched, () => PartitionLog.ResetTo(baseOffset, environment.NowMs), () =>
        {
            follower.Truncated(PartitionLog.LogEndOffset);
            Write(fetched);
        });

    private void Write(FetchedPartition fetched)
    {
        if (!PartitionLog.TryStageFromLeader(fetched.Records, environment.NowMs, follower.LeaderEpoch))
        {
            Log.InvalidFetchedRecords(environment.Log, replica.Partition, fetched.FetchOffset, follower.Leader);
            Processed(fetched, succeeded: false);
            return;
        }
        disk.Write(failure => Written(fetched, failure));
    }

    private void Written(FetchedPartition fetched, Exception? failure)
    {
        if (PartitionLog.IsOffline)
        {
            fetched.Refuse();
            return;
        }
        // This check also applies after a failure, because the log may have the first batches.
        if (PartitionLog.MustFlushBeforeAcknowledging)
        {
            // The leader treats the next fetch offset as the acknowledgement of all records before it.
            _unflushed = fetched;
            disk.Flush();
        }
        else if (failure is null) Appended(fetched);
        else
        {
            follower.Appended(PartitionLog.LogEndOffset, Offset.Zero, bytes: 0);
            Processed(fetched, succeeded: false);
        }
        disk.FlushIfDue();
    }

    /// <summary>Adopts the leader's high watermark and log start, after the records are in the log.</summary>
    private void Appended(FetchedPartition fetched)
    {
        PartitionLog.Compaction.AdvanceRemovedBelow(fetched.Compaction.RemovedBelow);
        follower.Appended(PartitionLog.LogEndOffset, fetched.HighWatermark, fetched.Records.Length);
        ReportCleaned();
        Processed(fetched, succeeded: true);
        AdvanceLogStart(fetched.LogStart);
    }

    private void AdvanceLogStart(Offset leaderStart)
    {
        var start = Offset.Min(leaderStart, follower.HighWatermark);
        if (start > follower.LogStart) DeleteBefore(start);
        else LowerLogStart();
    }

    private void DeleteBefore(Offset start) => MoveLogStart(() => PartitionLog.AdvanceLogStart(start, environment.NowMs));

    private void LowerLogStart()
    {
        if (follower.LowerStart is { } start && !disk.IsFull && PartitionLog.CanLowerLogStart) LowerTo(start);
    }

    private void LowerTo(Offset start) => MoveLogStart(() => PartitionLog.LowerLogStart(start));

    private void MoveLogStart(Action move) => disk.TryRun("moving the log start offset", move, _ =>
    {
        if (PartitionLog.IsOffline) return;
        follower.StartsAt(PartitionLog.LogStartOffset);
        ReportCleaned();
    });

    private Offset TruncationOffset(FetchedPartition fetched)
    {
        var leader = fetched.Diverging;
        var own = PartitionLog.EndOffsetForEpoch(leader.Epoch);
        return follower.TruncationOffset(leader.Epoch, leader.EndOffset, own.Epoch, own.EndOffset);
    }

    private void Truncate(FetchedPartition fetched, Offset end)
    {
        if (end.IsNone || end >= follower.LogEnd)
        {
            Log.NothingToTruncate(
                environment.Log, replica.Partition, fetched.Diverging.Epoch, fetched.Diverging.EndOffset, follower.LogEnd);
            Processed(fetched, succeeded: false);
            return;
        }
        var discardsCommitted = follower.DiscardsCommitted(end, PartitionLog.Config.CleanupCompact ? fetched.Diverging.EndOffset : null);
        var committed = new OffsetRange(Offset.Max(end, follower.LogStart), follower.HighWatermark);
        if (discardsCommitted && !health.Image.MayHaveRevoked(PartitionLog.Epochs.At(committed.To + -1)) && health.MustKeep(committed))
        {
            Processed(fetched, succeeded: false);
            return;
        }
        Log.Truncates(
            environment.Log, replica.Partition, follower.LogEnd, end, follower.HighWatermark, follower.Leader, follower.LeaderEpoch);
        var logEnd = PartitionLog.LogEndOffset;
        var highWatermark = follower.HighWatermark;
        // The high watermark lags, so after an unclean election the records above it may have been committed too. Other uncommitted
        // records are truncated at any change of leaders, which is no loss.
        var isLoss = discardsCommitted || health.Image.MayHaveRevoked(PartitionLog.LastEpoch);
        Truncate(fetched, () => PartitionLog.TruncateTo(end, environment.NowMs, quarantines: isLoss), () =>
        {
            var wanted = new OffsetRange(PartitionLog.LogEndOffset, Offset.Min(end, highWatermark));
            if (!wanted.IsEmpty) health.ReportDropped(wanted);
            if (isLoss) ReportLoss(PartitionLog.LogEndOffset, logEnd, highWatermark);
            follower.Truncated(PartitionLog.LogEndOffset);
            Processed(fetched, succeeded: true);
        });
    }

    /// <summary>Deletes all records, so that the follower copies the leader's log from its start.</summary>
    /// <returns>False if the log has the only copy of committed records. The response is refused then.</returns>
    private bool TryRestart(FetchedPartition fetched)
    {
        if (health.KeepsDiverged)
        {
            Processed(fetched, succeeded: false);
            return false;
        }
        Truncate(fetched, () => PartitionLog.ResetTo(fetched.LogStart, environment.NowMs), () =>
        {
            follower.Restarted(PartitionLog.LogEndOffset);
            Processed(fetched, succeeded: true);
        });
        return true;
    }

    private void Truncate(FetchedPartition fetched, Action truncate, Action truncated) =>
        disk.TryRun("truncating", truncate, succeeded =>
        {
            ReportCleaned();
            if (succeeded) truncated();
            else Processed(fetched, succeeded: false);
        });

    /// <summary>Reports committed records that an unclean leader lacks. Only a follower can know of them.</summary>
    private void ReportLoss(Offset from, Offset to, Offset highWatermark)
    {
        Log.LosesRecords(environment.Log, replica.Partition, from, to, highWatermark, follower.Leader, follower.LeaderEpoch);
        environment.Replicas.CountLost(to - from);
        environment.Offline.Tell(
            new OfflineReplicas.Lost(
                new(replica.Topic, replica.Partition.Partition, follower.LeaderEpoch, from, to, highWatermark)),
            replica.Actor);
    }

    private void Processed(FetchedPartition fetched, bool succeeded) => fetched.Fetcher.Tell(
        new FetchProcessed(
            fetched, succeeded, follower.FetchOffset < follower.LogEnd ? follower.FetchOffset : PartitionLog.LogEndOffset,
            PartitionLog.LastEpoch),
        replica.Actor);
}
