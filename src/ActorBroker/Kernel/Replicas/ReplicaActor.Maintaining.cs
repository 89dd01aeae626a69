using ActorBroker.Core;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Replicas;

/// <summary>This part lends the log to retention, compaction, moves, deletions and repairs.</summary>
internal sealed partial class ReplicaActor
{
    /// <summary>The senders of the deletions that wait for the followers.</summary>
    private readonly TicketTable<IActorRef> _deletions = new();
    private ReplicaRetention? _retention;

    private void Maintain(Replica.Maintain maintain)
    {
        if (_state is null or OfflineState || _isStopping) return;
        _disk!.FlushIfDue();
        _keys!.CatchUp(isMaintenance: true);
        if (WritesInBackground(maintain)) return;
        PublishOffsets(_state); // Retention deletes no records above the high watermark.
        var log = _disk.PartitionLog!;
        if (_disk.IsFull) log.Quarantine.Yield();
        var expiryMs = _environment.ExpiryMs(_assigned!.Image.Replicas.Length);
        _retention ??= new(_environment, _replica!, _disk);
        _retention.Apply(_state is LeaderState, expiryMs, maintain.Release, () =>
        {
            _state!.AdvanceLogStart(log.LogStartOffset);
            _disk.FlushIfDue(); // Maintenance may have closed a segment, which is compacted only after a flush.
            if (_state is FollowerState) _followerAppends!.Maintained();
        });
    }

    private void ReplaceSegments(Replica.ReplaceSegments replace)
    {
        var log = _disk?.PartitionLog;
        var segment = replace.By;
        var asker = _asker;
        if (_state is null or OfflineState || _isStopping || log != segment.Log)
        {
            asker.Tell(new Replica.SegmentsReplaced(segment, false), Self);
            return;
        }
        if (WritesInBackground(replace)) return;
        var isReplaced = false;
        _disk!.TryRun("replacing compacted segments", () => isReplaced = log.Replace(segment, _environment.NowMs), succeeded =>
        {
            if (_state is FollowerState) _followerAppends!.ReportCleaned();
            asker.Tell(new Replica.SegmentsReplaced(segment, succeeded && isReplaced), Self);
        });
    }

    /// <summary>Switches to the copy of the log. The replica keeps its role and its waiting requests, and only its files change.</summary>
    private void TrySwitchLog()
    {
        var (move, asker) = _switch!.Value;
        _disk?.HoldFlushes(true); // This also ends writes in the background, behind which the switch would never get its turn.
        if (_disk is { IsBusy: true }) return;
        if (_state is null or OfflineState || _stop is not null || _disk!.PartitionLog != move.Log || move.Log.IsOffline)
        {
            _switch = null;
            _disk?.HoldFlushes(false);
            asker.Tell(new Replica.LogSwitched(move, IsDone: false), Self);
            return;
        }
        _leaderAppends?.Write();
        if (!_disk.IsIdle) return;
        _switch = null;
        RunEffects(); // The copy gets the newest high watermark.
        _disk.Move(move, (hasMoved, failure) =>
        {
            if (hasMoved) Log.Moved(_environment.Log, _replica!.Partition, _disk.PartitionLog!.Directory);
            ReportStorage(); // The former directory may be full.
            if (hasMoved && _state is FollowerState) _followerAppends!.Maintained();
            asker.Tell(new Replica.LogSwitched(move, hasMoved, failure), Self);
        });
    }

    private void DeleteRecords(Replica.DeleteRecords delete)
    {
        var start = Offset.None;
        var error = _state?.CheckDeleteRecords(delete.Before, out start) ?? ErrorCode.KafkaStorageError;
        if (error != ErrorCode.None)
        {
            _asker.Tell(new Replica.RecordsDeleted(error, Offset.None), Self);
            return;
        }
        if (WritesInBackground(delete)) return;
        var log = _disk!.PartitionLog!;
        var asker = _asker;
        // An epoch that the log does not know has no end, so nothing is deleted.
        if (!delete.LastEpoch.IsNone) start = Offset.Min(start, log.EndOffsetForEpoch(delete.LastEpoch).EndOffset);
        _disk.TryRun("deleting records", () => log.AdvanceLogStart(start, _environment.NowMs), succeeded =>
        {
            _state!.AdvanceLogStart(log.LogStartOffset); // The start may have moved before a failure.
            if (succeeded) Log.RecordsDeleted(_environment.Log, _replica!.Partition, log.LogStartOffset);
            if (succeeded && delete.Timeout is { } timeout && _state is LeaderState leader)
                leader.DelayDeletion(_deletions.Add(asker), _environment.Now + timeout);
            else asker.Tell(new Replica.RecordsDeleted(succeeded ? ErrorCode.None : ErrorCode.KafkaStorageError, log.LogStartOffset), Self);
        });
    }

    /// <summary>Finds out which offsets around this one are corrupt.</summary>
    private void Verify(Offset at)
    {
        if (_state is null or OfflineState || _isStopping || at.IsNone || _disk!.PartitionLog!.Damage.Contains(at)) return;
        if (WritesInBackground(new Replica.CorruptionFound(at))) return;
        var log = _disk.PartitionLog;
        _disk.TryRun("verifying records", () => log.Verify(at), static _ => { });
    }

    private void RunRepairStep(Replica.RepairStep step)
    {
        var asker = _asker;
        if (_state is null or OfflineState || _isStopping || _disk!.PartitionLog != step.Log || _health!.HasUnconfirmedDamage)
        {
            asker.Tell(new Replica.RepairStepDone(false), Self);
            return;
        }
        if (WritesInBackground(step)) return;
        var isDone = false;
        _disk.TryRun("repairing", () => isDone = step.Work(), succeeded =>
        {
            _leaderAppends?.ForgetKeys(); // The known sequence numbers may lack those of the repaired records.
            if (_state is FollowerState) _followerAppends!.Repaired();
            asker.Tell(new Replica.RepairStepDone(succeeded && isDone), Self);
        });
    }
}
